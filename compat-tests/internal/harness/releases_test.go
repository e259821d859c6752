package harness

import (
	"strings"
	"testing"
)

func TestReleasesOfEachRun(t *testing.T) {
	usual := Releases{CI: "2.7.7", Long: "all 2.10.2"}
	for _, c := range []struct {
		long string
		on   Releases
		want string
	}{
		{"", usual, "2.7.7"},
		{"1", usual, "3.4.2"},
		{"all", usual, "2.7.7 3.4.2 3.5.0 2.10.2"},
		{"rest", usual, "2.7.7 3.5.0 2.10.2"},
		{"1", Releases{Long: "2.10.2 3.5.0"}, "2.10.2"},
		{"1", Releases{Long: "2.10.2-jdk8 3.4.2", Each: true}, "2.10.2-jdk8 3.4.2"},
	} {
		t.Setenv("COMPAT_LONG", c.long)
		var got []string
		for _, release := range c.on.For(t) {
			got = append(got, release.Name())
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("COMPAT_LONG=%s, %+v: got %v, want %s", c.long, c.on, got, c.want)
		}
	}
}

// TestRepeatsInSoak: the soak keeps the release check's release for a test's controls, and knows that it is a repeat.
func TestRepeatsInSoak(t *testing.T) {
	t.Setenv("COMPAT_LONG", "rest")
	for on, want := range map[Releases][2]bool{{Long: "2.7.7 3.4.2"}: {false, true}, {Long: "2.7.7 3.4.2", Each: true}: {true, true}} {
		list := on.WithRepeats(t)
		if len(list) != 2 || [2]bool{on.IsRepeat(t, list[0]), on.IsRepeat(t, list[1])} != want {
			t.Errorf("%+v has %d releases; want two, with the repeats %v", on, len(list), want)
		}
	}
}
