package harness

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/slowdisk"
)

// BuildBinary returns the path of the gojn binary, which is built once for all tests unless GOJN_JOURNALNODE names one. The
// path is empty in a control run.
var BuildBinary = sync.OnceValues(func() (string, error) {
	if IsControlRun() {
		return "", nil
	}
	path := filepath.Join(scratch, "journalnode")
	if err := os.Chmod(scratch, 0o755); err != nil { // The daemons may run as another user.
		return "", err
	}
	if given := os.Getenv("GOJN_JOURNALNODE"); given != "" {
		return path, exec.Command("install", given, path).Run()
	}
	return path, hadoop.BuildJournalNode(context.Background(), path)
})

// A Scenario is the body of a test. It runs on a site that has one Hadoop release installed.
type Scenario func(t *testing.T, ctx context.Context, site *hadoop.Site)

// scratch is a temporary directory for files that all tests share.
var scratch string

// Main runs the tests of a topic. Call it from TestMain.
func Main(m *testing.M) {
	slowdisk.ServeIfAsked()
	var err error
	if scratch, err = os.MkdirTemp("", "gojn-compat-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	flag.Parse()
	if IsLongRun() && flag.Lookup("test.timeout").Value.String() == "10m0s" {
		fmt.Fprintln(os.Stderr, "A whole topic may need more than the ten minutes that go test allows by default: add -timeout 3h.")
	}
	code := m.Run()
	if err := os.RemoveAll(scratch); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(code)
}

// IsControlRun reports whether CONTROL=java is set, which runs the tests against the Java JournalNode instead of gojn.
func IsControlRun() bool { return os.Getenv("CONTROL") == "java" }

// KindUnderTest returns the JournalNode implementation to test: gojn, or Java in a control run.
func KindUnderTest() hadoop.Kind {
	if IsControlRun() {
		return hadoop.Java
	}
	return hadoop.Ours
}

// Run runs a scenario as one subtest per release. The subtests run in parallel with each other and with other
// tests.
func Run(t *testing.T, on Releases, run Scenario) {
	t.Helper()
	t.Parallel()
	for _, release := range on.For(t) {
		t.Run(release.Name(), func(t *testing.T) {
			t.Parallel()
			ctx := Context(t)
			run(t, ctx, NewSite(t, ctx, release))
		})
	}
}

// Context returns a context that expires shortly before the test's deadline, so that a scenario that times out can
// still stop its processes and print their logs.
func Context(t *testing.T) context.Context {
	t.Helper()
	ctx := t.Context()
	if at, ok := t.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, at.Add(-20*time.Second))
		t.Cleanup(cancel)
	}
	return ctx
}

// NewSite installs the release if necessary and creates a site for one test. If the test fails, the last lines of the
// site's logs are printed.
func NewSite(t *testing.T, ctx context.Context, release hadoop.Release) *hadoop.Site {
	t.Helper()
	install, err := hadoop.Provision(ctx, release)
	if errors.Is(err, hadoop.ErrNoRuntime) && !hadoop.Required() {
		t.Skip(err)
	}
	check(t, err)
	awaitTurn()
	// Too few JVMs run 3.2.4 to justify a class archive, and JDK 8 cannot archive an application's classes.
	if release.Version != hadoop.Hadoop324.Version && release.JDK() != hadoop.JDK8 {
		install = must(install.WithArchive(ctx))(t)
	}
	site, err := hadoop.NewSite(SiteDir(t), install)
	check(t, err)
	t.Cleanup(func() {
		site.Close()
		if t.Failed() {
			for _, log := range site.Logs(25) {
				fmt.Fprintln(t.Output(), log) // Avoid t.Log, because the report repeats the last logged messages.
			}
		}
	})
	return site
}

// SiteDir creates the directory of a site. The logs are preserved if the test fails. If COMPAT_KEEP is set, the whole
// directory is always preserved.
func SiteDir(t *testing.T) string {
	t.Helper()
	dir := must(os.MkdirTemp(cmp.Or(os.Getenv("COMPAT_KEEP"), t.TempDir()), "site-"))(t)
	t.Cleanup(func() {
		if t.Failed() {
			fmt.Fprintln(t.Output(), hadoop.KeepLogs(t.Name(), dir))
		}
	})
	return dir
}

// Binary returns the path of the gojn binary, or "" in a control run.
func Binary(t *testing.T) string {
	t.Helper()
	path, err := BuildBinary()
	check(t, err)
	return path
}

// Superuser returns the name of the user that the NameNodes run as.
func Superuser(t *testing.T) string {
	t.Helper()
	return must(user.Current())(t).Username
}

// ParallelCase runs a function as a parallel subtest.
func ParallelCase(t *testing.T, name string, history func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		history(t)
	})
}

// RunOnGojn runs a scenario that needs gojn's commands, and skips it in a control run. The tests that start on Java
// JournalNodes serve as the controls.
func RunOnGojn(t *testing.T, on Releases, s Scenario) {
	t.Helper()
	if IsControlRun() {
		t.Skip("Java's node has no such commands")
	}
	Run(t, on, s)
}
