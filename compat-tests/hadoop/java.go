package hadoop

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// driverSources holds small Java programs that call Hadoop classes for which there is no suitable command.
//
//go:embed java/*.java
var driverSources embed.FS

// javaCommand describes one JVM to start.
type javaCommand struct {
	conf  string   // configuration directory
	heap  string   // -Xmx
	flags []string // JVM flags; if nil, QuickJVM is used
	class string
	args  []string
}

// argv returns the command line for c, with tmp as the JVM's temporary directory and more added to the class path.
// Hadoop's jars come first on the class path, as class data sharing requires.
func (i *Installation) argv(c javaCommand, tmp string, more ...string) []string {
	flags := c.flags
	if flags == nil {
		flags = i.QuickJVM(c.heap)
	}
	argv := append([]string{i.Tool("java")}, flags...)
	argv = append(argv, "-Djava.net.preferIPv4Stack=true", "-Djava.io.tmpdir="+tmp)
	argv = append(argv, i.Release.jvm...)
	path := append([]string{i.jars()}, more...)
	if c.conf != "" {
		path = append(path, c.conf)
	}
	argv = append(argv, "-cp", strings.Join(append(path, i.dir), ":"), c.class)
	return append(argv, c.args...)
}

// QuickJVM returns the flags of a JVM that is small and starts quickly. Benchmarks do not use them.
func (i *Installation) QuickJVM(heap string) []string {
	return append([]string{"-Xmx" + heap, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"}, i.sharing...)
}

func (i *Installation) jars() string { return filepath.Join(i.dir, "lib", "*") }

// drivers compiles this package's Java drivers against the release's jars and returns their class directory.
func (i *Installation) drivers(ctx context.Context) (string, error) {
	sources, err := fs.Sub(driverSources, "java")
	if err != nil {
		return "", err
	}
	return i.compile(ctx, sources)
}

// compile calls [Installation.Compile] on the *.java files in the root of sources.
func (i *Installation) compile(ctx context.Context, sources fs.FS) (string, error) {
	names, err := fs.Glob(sources, "*.java")
	if err != nil {
		return "", err
	}
	texts := make(map[string][]byte)
	for _, name := range names {
		if texts[name], err = fs.ReadFile(sources, name); err != nil {
			return "", err
		}
	}
	return i.Compile(ctx, "drivers", texts)
}

// Compile compiles Java sources, keyed by their paths relative to the source root, against the release's jars and the
// class path entries in more. It returns the class directory, which is cached by release, name, and content.
func (i *Installation) Compile(ctx context.Context, name string, sources map[string][]byte, more ...string) (string, error) {
	sum := sha256.New()
	names := slices.Sorted(maps.Keys(sources))
	for _, name := range names {
		fmt.Fprintf(sum, "%s %d\n", name, len(sources[name]))
		sum.Write(sources[name])
	}
	dir := filepath.Join(i.cache, i.Release.Name()+"-"+name+"-"+hex.EncodeToString(sum.Sum(nil))[:12])
	err := ensureCached(i.cache, dir, func() bool { return exists(dir) }, func(tmp string) error {
		argv := []string{"-nowarn", "-proc:none", "-d", tmp, "-cp", i.ClassPath(more...)}
		for _, name := range names {
			path := filepath.Join(tmp, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				return err
			}
			if err := os.WriteFile(path, sources[name], 0o644); err != nil {
				return err
			}
			argv = append(argv, path)
		}
		if out, err := exec.CommandContext(ctx, i.Tool("javac"), argv...).CombinedOutput(); err != nil {
			return fmt.Errorf("javac: %w\n%s", err, out)
		}
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("compile the Java %s for %s: %w", name, i.Release.Version, err)
	}
	return dir, nil
}

// ClassPath returns a class path that consists of more, the installation's directory, and its jars.
func (i *Installation) ClassPath(more ...string) string {
	return strings.Join(append(slices.Clone(more), i.dir, i.jars()), ":")
}

// JVM returns the flags that the release needs to run on its JDK.
func (r Release) JVM() []string { return slices.Clone(r.jvm) }
