package harness

import (
	"os"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// Releases names the Hadoop releases that a test runs on, as versions separated by spaces. The word "all" stands for
// [hadoop.Releases]. A version with the suffix -jdk8 runs on that JDK.
type Releases struct {
	// CI applies by default, as in make compat, which downloads only 2.7.7 and 3.4.2. If it is empty, the test is skipped.
	CI string
	// Long applies in a soak run. Any other long run takes one of them: 3.4.2, or else the first.
	Long string
	// Each makes every long run take all of Long. It is for tests that are about the differences between releases or sites.
	Each bool
}

// For returns the releases for this run. It skips the test if there are none.
func (r Releases) For(t *testing.T) []hadoop.Release {
	t.Helper()
	list := slices.DeleteFunc(r.WithRepeats(t), func(release hadoop.Release) bool { return r.IsRepeat(t, release) })
	if len(list) == 0 {
		t.Skip("the release check runs this scenario on all its releases") // scripts/release-check.sh matches this text.
	}
	return list
}

// WithRepeats is like For, but keeps the release check's releases in make soak. It is for tests that add controls or variants on those.
func (r Releases) WithRepeats(t *testing.T) []hadoop.Release {
	t.Helper()
	ci, long := parseReleases(t, r.CI), parseReleases(t, r.Long) // CI finds a mistake in either.
	if len(long) == 0 {
		t.Fatal("the test names no release for a long run")
	}
	if len(ci) == 0 {
		OnlyLong(t)
	}
	if !IsLongRun() {
		return ci
	}
	if r.Each {
		return long
	}
	return Variants(usualRelease(long), long...)
}

// IsRepeat reports whether this run leaves a release to the release check.
func (r Releases) IsRepeat(t *testing.T, release hadoop.Release) bool {
	t.Helper()
	long := parseReleases(t, r.Long)
	return IsRestRun() && (r.Each || release.Name() == long[usualRelease(long)].Name())
}

// usualRelease returns the index of the release that the release check takes.
func usualRelease(long []hadoop.Release) int {
	return max(0, slices.IndexFunc(long, func(r hadoop.Release) bool { return r.Version == hadoop.Hadoop342.Version }))
}

// Variants returns all variants of a scenario in a soak run. Otherwise it returns only the one with the given index,
// modulo their number, so that the scenarios of a table can take turns.
func Variants[T any](index int, all ...T) []T {
	if IsSoakRun() {
		return all
	}
	return []T{all[index%len(all)]}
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
		version, onJDK8 := strings.CutSuffix(version, "-jdk8")
		i := slices.IndexFunc(known, func(r hadoop.Release) bool { return r.Version == version })
		switch {
		case version == "all":
			list = append(list, hadoop.Releases()...)
		case i >= 0 && onJDK8:
			list = append(list, known[i].OnJDK8())
		case i >= 0:
			list = append(list, known[i])
		default:
			t.Fatalf("package hadoop does not define the release %s", version)
		}
	}
	return list
}

// OnlyLong skips the test unless this is a long run. It is for tests that run no Hadoop release.
func OnlyLong(t *testing.T) {
	t.Helper()
	if !IsLongRun() {
		t.Skip("only with COMPAT_LONG=1, as in make release-check")
	}
}

// IsLongRun reports whether every scenario should run. The release check sets COMPAT_LONG=1 for that.
func IsLongRun() bool { return os.Getenv("COMPAT_LONG") != "" }

// IsSoakRun reports whether this is a long run with every release, mix of nodes and Java control, as with COMPAT_LONG=all.
func IsSoakRun() bool { return os.Getenv("COMPAT_LONG") == "all" || IsRestRun() }

// IsRestRun reports whether this is a soak run that need not repeat the release check. Make soak sets COMPAT_LONG=rest for that.
func IsRestRun() bool { return os.Getenv("COMPAT_LONG") == "rest" }

// SameRelease returns the property that makes gojn imitate the installed release, for example in its directory
// permissions. The Java JournalNode ignores it.
func SameRelease(install *hadoop.Installation) hadoop.Properties {
	return hadoop.Properties{"gojn.compat.release": install.Release.Version}
}
