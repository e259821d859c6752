package test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
)

// binaryVariable is the environment variable that passes the path of the journalnode binary to the child process that
// isolated starts. It is set only in that process.
const binaryVariable = "GOJN_HELM_BINARY"

var (
	repository, scratch string
	check               = nodetest.Must
)

func TestMain(m *testing.M) {
	var errRoot, errScratch, errCache error
	repository, errRoot = filepath.Abs("../../..")
	scratch, errScratch = os.MkdirTemp("", "gojn-helm")
	defer func() { _ = os.RemoveAll(scratch) }()
	if os.Getenv("GOJN_HADOOP_CACHE") == "" {
		errCache = os.Setenv("GOJN_HADOOP_CACHE", repository+"/.cache/hadoop")
	}
	path := fmt.Sprintf("%[1]s/.cache/kubernetes/bin:%[2]s:/usr/sbin:/sbin:%[1]s/.cache/helm/bin", repository, os.Getenv("PATH"))
	// Override KUBECONFIG so that no test can reach the user's real cluster.
	if err := errors.Join(errRoot, errScratch, errCache, os.Setenv("PATH", path), os.Setenv("KUBECONFIG", scratch+"/kubeconfig")); err != nil {
		panic(err)
	}
	m.Run()
}

var build = sync.OnceValue(func() error {
	_, err := output("env", "CGO_ENABLED=0", "go", "build", "-C", repository, "-trimpath", "-buildvcs=false", "-o", scratch, "./cmd/journalnode")
	return err
})

// isolated reruns the test in a child process with private network, mount and PID namespaces, which disappear when the
// child exits. It returns an empty cluster in the child and nil in the parent.
func isolated(t *testing.T, release hadoop.Release) *cluster {
	t.Parallel()
	requirePrograms(t, "helm", "ip", "iptables-restore", "nsenter", "chroot")
	if _, err := output("unshare", "--net", "--mount", "true"); err != nil {
		skipOrFail(t, err)
	}
	install, err := hadoop.Provision(t.Context(), release)
	if errors.Is(err, hadoop.ErrNoRuntime) {
		skipOrFail(t, err)
	}
	check(t, err)
	if os.Getenv(binaryVariable) != "" && os.Getpid() == 1 {
		return newCluster(t, install)
	}
	check(t, build())
	cmd := exec.Command("unshare", "--net", "--uts", "--pid", "--mount-proc", "--kill-child",
		os.Args[0], "-test.v", "-test.timeout=15m", "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$")
	home := t.TempDir()
	cmd.Env = append(os.Environ(), binaryVariable+"="+scratch+"/journalnode", "TMPDIR="+home, "HOME="+home)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.CombinedOutput()
	t.Logf("\n%s", regexp.MustCompile(`(?m)^ *(===|--- PASS|PASS).*\n`).ReplaceAll(out, nil))
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatalf("the test did not pass in its namespaces: %v", err)
	}
	return nil
}

// onReleases runs test with the QJM client of the given Hadoop release, or of every release if COMPAT_LONG=all is set.
func onReleases(t *testing.T, always hadoop.Release, test func(*testing.T, *cluster)) {
	t.Parallel()
	for _, release := range hadoop.Releases() {
		if release.Version != always.Version && os.Getenv("COMPAT_LONG") != "all" {
			continue
		}
		t.Run(release.Version, func(t *testing.T) {
			if c := isolated(t, release); c != nil {
				test(t, c)
			}
		})
	}
}

func skipUnlessLong(t *testing.T) {
	if os.Getenv("COMPAT_LONG") == "" {
		t.Skip("runs with COMPAT_LONG=1")
	}
}

func requirePrograms(t *testing.T, programs ...string) {
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			skipOrFail(t, err)
		}
	}
}

func skipOrFail(t *testing.T, err error) {
	if hadoop.Required() {
		t.Fatal(err)
	}
	t.Skip(err)
}

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }

// output runs a command and returns its standard output. If the command fails, the error includes all of its output.
func output(argv ...string) (string, error) {
	out, err := exec.Command(argv[0], argv[1:]...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s%s", argv[0], err, out, exit.Stderr)
	}
	return string(out), err
}

func shell(t *testing.T, format string, args ...any) string {
	t.Helper()
	return must(output("bash", "-ec", fmt.Sprintf(format, args...)))(t)
}

// manualBlocks returns the code blocks of docs/kubernetes.md, keyed by name.
func manualBlocks(t *testing.T) map[string]string {
	page := string(must(os.ReadFile(repository + "/docs/kubernetes.md"))(t))
	blocks := map[string]string{}
	for _, m := range regexp.MustCompile("(?s)<!-- run: (\\S+) -->\n```\\w+\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks[m[1]] = m[2]
	}
	if strings.Count(page, "```") != 2*len(blocks) {
		t.Fatal("docs/kubernetes.md has a block without a name of its own")
	}
	return blocks
}
