package harness

import (
	"os"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// Releases names the Hadoop releases that a test runs on, as versions separated by spaces. The word "all" stands for
// [hadoop.Releases]. Write the literal in the test's first lines, from where rules.md is generated.
type Releases struct {
	// CI applies by default, as in make compat, which downloads only 2.7.7 and 3.4.2. If it is empty, the test is skipped.
	CI string
	// Long applies with COMPAT_LONG=1, as in make long.
	Long string
}

// For returns the releases for this run. It skips the test if there are none.
func (r Releases) For(t *testing.T) []hadoop.Release {
	t.Helper()
	ci, long := parseReleases(t, r.CI), parseReleases(t, r.Long) // CI finds a mistake in either.
	if len(long) == 0 {
		t.Fatal("the test names no release for a long run")
	}
	if len(ci) == 0 {
		OnlyLong(t)
	}
	if IsLongRun() {
		return long
	}
	return ci
}

// One is like For, for a test that runs on a single release.
func (r Releases) One(t *testing.T) hadoop.Release {
	t.Helper()
	all := r.For(t)
	if len(all) != 1 {
		t.Fatalf("the test can run on only one release, but names %d", len(all))
	}
	return all[0]
}

func parseReleases(t *testing.T, versions string) []hadoop.Release {
	t.Helper()
	known := slices.Concat(hadoop.AllReleases(), hadoop.FirstOfEachLine(), []hadoop.Release{hadoop.Hadoop324})
	var list []hadoop.Release
	for version := range strings.FieldsSeq(versions) {
		i := slices.IndexFunc(known, func(r hadoop.Release) bool { return r.Version == version })
		switch {
		case version == "all":
			list = append(list, hadoop.Releases()...)
		case i >= 0:
			list = append(list, known[i])
		default:
			t.Fatalf("package hadoop does not define the release %s", version)
		}
	}
	return list
}

// OnlyLong skips the test unless COMPAT_LONG=1 is set. It is for tests that run no Hadoop release.
func OnlyLong(t *testing.T) {
	t.Helper()
	if !IsLongRun() {
		t.Skip("only with COMPAT_LONG=1, as in make long")
	}
}

// IsLongRun reports whether COMPAT_LONG=1 is set, as it is by make long.
func IsLongRun() bool { return os.Getenv("COMPAT_LONG") == "1" }

// SameRelease returns the property that makes gojn imitate the installed release, for example in its directory
// permissions. The Java JournalNode ignores it.
func SameRelease(install *hadoop.Installation) hadoop.Properties {
	return hadoop.Properties{"gojn.compat.release": install.Release.Version}
}
