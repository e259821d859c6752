package hadoop

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"time"

	"golang.org/x/sys/unix"
)

// provisionTimeout limits the download of one release. It allows for a slow connection.
const provisionTimeout = 8 * time.Minute

// An Installation is a local directory that holds a release's jars, plus the empty web applications and the log4j
// configuration needed to run them. It is not modified after [Provision] returns.
type Installation struct {
	Release Release
	dir     string
	cache   string
	jdk     string   // the directory of the release's JDK
	sharing []string // JVM flags for class data sharing; see WithArchive
}

// Dir returns the directory that contains lib/ (the jars), webapps/, and log4j.properties.
func (i *Installation) Dir() string { return i.dir }

// Tool returns the path of a program, such as java, in the JDK on which the release runs.
func (i *Installation) Tool(name string) string { return filepath.Join(i.jdk, "bin", name) }

var pom = template.Must(template.New("pom").Parse(`<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>gojn</groupId>
  <artifactId>hadoop-under-test</artifactId>
  <version>{{.Version}}</version>
  <dependencies>
  {{- range .Dependencies}}
    <dependency>
      <groupId>{{index .Is 0}}</groupId>
      <artifactId>{{index .Is 1}}</artifactId>
      <version>{{index .Is 2}}</version>
      {{- if gt (len .Is) 3}}
      <classifier>{{index .Is 3}}</classifier>
      {{- end}}
      {{- if .Without}}
      <exclusions><exclusion>
        <groupId>{{index .Without 0}}</groupId>
        <artifactId>{{index .Without 1}}</artifactId>
      </exclusion></exclusions>
      {{- end}}
    </dependency>
  {{- end}}
  </dependencies>
</project>
`))

const log4j = `log4j.rootLogger=INFO, console
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.target=System.err
log4j.appender.console.layout=org.apache.log4j.PatternLayout
log4j.appender.console.layout.ConversionPattern=%d{ISO8601} %p %c{2}: %m%n
`

// cacheRoot returns $GOJN_HADOOP_CACHE, or by default the repository's .cache/hadoop.
func cacheRoot() (string, error) {
	if dir := os.Getenv("GOJN_HADOOP_CACHE"); dir != "" {
		return filepath.Abs(dir)
	}
	cache, err := repositoryCache()
	return filepath.Join(cache, "hadoop"), err
}

// repositoryCache returns the path of the repository's .cache directory.
func repositoryCache() (string, error) {
	root, err := RepositoryRoot()
	if err != nil {
		return "", err
	}
	cache := filepath.Join(root, ".cache")
	// A class data sharing archive records the paths of its jars, so they must not go through a symlink in a temporary
	// clone.
	if target, err := filepath.EvalSymlinks(cache); err == nil {
		cache = target
	}
	return cache, nil
}

// Provision returns the release's installation, fetching it with Maven if it is not cached. Concurrent test processes
// wait for each other. An interrupted download is never used, because a directory is renamed into place only when it is
// complete.
func Provision(ctx context.Context, release Release) (*Installation, error) {
	return ProvisionWith(ctx, release, "", nil, nil)
}

// ProvisionWith is like [Provision], but adds artifacts and appends name to the name of the installation's directory.
// Each artifact has the form group:artifact:version[:classifier], optionally followed by " without group:artifact" to
// exclude a dependency.
//
// If finish is not nil, it may modify the directory before it enters the cache. Its effect must depend only on the
// other arguments, since the result is reused.
func ProvisionWith(ctx context.Context, release Release, name string, artifacts []string,
	finish func(dir string) error) (*Installation, error) {
	jdk, err := FindJDK(ctx, release.jdk)
	if err != nil {
		return nil, err
	}
	cache, err := cacheRoot()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(cache, release.Version+name)
	project, err := release.project(artifacts)
	if err != nil {
		return nil, fmt.Errorf("provision Hadoop %s: %w", release.Version, err)
	}
	complete := func() bool { // also requires the same list of artifacts
		text, err := os.ReadFile(filepath.Join(dir, "pom.xml"))
		return err == nil && bytes.Equal(text, project)
	}
	err = ensureCached(cache, dir, complete, func(tmp string) error {
		if err := findTools("mvn"); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, provisionTimeout)
		defer cancel()
		if err := fetch(ctx, project, tmp); err != nil || finish == nil {
			return err
		}
		return finish(tmp)
	})
	if err != nil {
		return nil, fmt.Errorf("provision Hadoop %s: %w", release.Version, err)
	}
	return &Installation{Release: release, dir: dir, cache: cache, jdk: jdk}, nil
}

// project returns a Maven POM that depends on the release and on the artifacts in more.
func (r Release) project(more []string) ([]byte, error) {
	type dependency struct{ Is, Without []string }
	var dependencies []dependency
	for _, artifact := range r.artifacts {
		dependencies = append(dependencies, dependency{Is: []string{"org.apache.hadoop", artifact, r.Version}})
	}
	for _, coordinates := range append(slices.Clone(r.pinned), more...) {
		is, without, excluded := strings.Cut(coordinates, " without ")
		d := dependency{Is: strings.Split(is, ":")}
		if excluded {
			d.Without = strings.Split(without, ":")
		}
		dependencies = append(dependencies, d)
	}
	var text bytes.Buffer
	err := pom.Execute(&text, map[string]any{"Version": r.Version, "Dependencies": dependencies})
	return text.Bytes(), err
}

// fetch fills dir with lib/, webapps/ and log4j.properties.
func fetch(ctx context.Context, project []byte, dir string) error {
	if err := os.WriteFile(filepath.Join(dir, "pom.xml"), project, 0o644); err != nil {
		return err
	}
	mvn := exec.CommandContext(ctx, "mvn", "-q", "-B", "dependency:copy-dependencies",
		"-DoutputDirectory="+filepath.Join(dir, "lib"), "-DincludeScope=runtime")
	mvn.Dir = dir
	if out, err := mvn.CombinedOutput(); err != nil {
		return fmt.Errorf("mvn dependency:copy-dependencies: %w\n%s", err, tail(string(out), 30))
	}
	for _, app := range []string{"hdfs", "journal", "datanode", "secondary", "static"} {
		if err := os.MkdirAll(filepath.Join(dir, "webapps", app), 0o755); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, "log4j.properties"), []byte(log4j), 0o644)
}

// ensureCached creates or replaces dir, unless complete returns true. It calls fill on a temporary directory and
// renames that directory to dir. A lock file serializes processes; the kernel releases the lock if its holder dies.
func ensureCached(cache, dir string, complete func() bool, fill func(tmp string) error) error {
	if complete() {
		return nil
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return err
	}
	lock, err := os.OpenFile(dir+".lock", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	if complete() {
		return nil
	}
	tmp := dir + ".tmp"
	if err := os.RemoveAll(tmp); err != nil {
		return err
	}
	if err := os.Mkdir(tmp, 0o755); err != nil {
		return err
	}
	if err := fill(tmp); err != nil {
		return errors.Join(err, os.RemoveAll(tmp))
	}
	old := dir + ".old"
	if err := errors.Join(os.RemoveAll(old), os.Mkdir(old, 0o755)); err != nil {
		return err
	}
	// Another test run may be using the old directory, so keep the time in which dir is missing short.
	if err := os.Rename(dir, filepath.Join(old, "1")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(os.Rename(tmp, dir), os.RemoveAll(old))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
