package compat_test

import (
	"cmp"
	"context"
	"errors"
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
	"gojn/internal/testing/errtest"
)

// binary returns the path of the gojn binary, which is built once for all tests unless GOJN_JOURNALNODE names one. The
// path is empty in a control run.
var binary = sync.OnceValues(func() (string, error) {
	if isControlRun() {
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

// A scenario is the body of a test. It runs on a site that has one Hadoop release installed.
type scenario func(t *testing.T, ctx context.Context, site *hadoop.Site)

// scratch is a temporary directory for files that all tests share.
var scratch string

func TestMain(m *testing.M) {
	slowdisk.ServeIfAsked()
	var err error
	if scratch, err = os.MkdirTemp("", "gojn-compat-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code := m.Run()
	if err := os.RemoveAll(scratch); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(code)
}

// isControlRun reports whether CONTROL=java is set, which runs the tests against the Java JournalNode instead of gojn.
func isControlRun() bool { return os.Getenv("CONTROL") == "java" }

// kindUnderTest returns the JournalNode implementation to test: gojn, or Java in a control run.
func kindUnderTest() hadoop.Kind {
	if isControlRun() {
		return hadoop.Java
	}
	return hadoop.Ours
}

// onReleases runs a scenario as one subtest per release. The subtests run in parallel with each other and with other
// tests.
func onReleases(t *testing.T, on releases, run scenario) {
	t.Helper()
	t.Parallel()
	for _, release := range on.For(t) {
		t.Run(release.Version, func(t *testing.T) {
			t.Parallel()
			ctx := testContext(t)
			run(t, ctx, newSite(t, ctx, release))
		})
	}
}

// testContext returns a context that expires shortly before the test's deadline, so that a scenario that times out can
// still stop its processes and print their logs.
func testContext(t *testing.T) context.Context {
	t.Helper()
	ctx := t.Context()
	if at, ok := t.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, at.Add(-20*time.Second))
		t.Cleanup(cancel)
	}
	return ctx
}

// newSite installs the release if necessary and creates a site for one test. If the test fails, the last lines of the
// site's logs are printed.
func newSite(t *testing.T, ctx context.Context, release hadoop.Release) *hadoop.Site {
	t.Helper()
	install, err := hadoop.Provision(ctx, release)
	if errors.Is(err, hadoop.ErrNoRuntime) && !hadoop.Required() {
		t.Skip(err)
	}
	check(t, err)
	if release.Version != hadoop.Hadoop324.Version { // Too few JVMs run 3.2.4 to justify a class archive.
		install = must(install.WithArchive(ctx))(t)
	}
	site, err := hadoop.NewSite(siteDir(t), install)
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

// siteDir creates the directory of a site. The logs are preserved if the test fails. If COMPAT_KEEP is set, the whole
// directory is always preserved.
func siteDir(t *testing.T) string {
	t.Helper()
	dir := must(os.MkdirTemp(cmp.Or(os.Getenv("COMPAT_KEEP"), t.TempDir()), "site-"))(t)
	t.Cleanup(func() {
		if t.Failed() {
			fmt.Fprintln(t.Output(), hadoop.KeepLogs(t.Name(), dir))
		}
	})
	return dir
}

// journalnode returns the path of the gojn binary, or "" in a control run.
func journalnode(t *testing.T) string {
	t.Helper()
	path, err := binary()
	check(t, err)
	return path
}

// superuser returns the name of the user that the NameNodes run as.
func superuser(t *testing.T) string {
	t.Helper()
	return must(user.Current())(t).Username
}

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
