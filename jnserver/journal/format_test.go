package journal

import "testing"

// TestForceFormat: a format is forced if the request sets the force flag, or comes from a release before 2.9, which has no such flag
// (HDFS-11112).
func TestForceFormat(t *testing.T) {
	yes, no := true, false
	for _, c := range []struct {
		force   *bool
		version string
		want    bool
	}{
		{&yes, "3.4.2", true}, {&no, "2.7.7", false}, {nil, "2.7.7", true}, {nil, "2.8.5-SNAPSHOT", true}, {nil, "2.9.0", false},
		{nil, "2.10.2", false}, {nil, "3.4.2", false}, {nil, "1.2", true}, {nil, "", false}, {nil, "x.y", false}, {nil, "2", false},
		{nil, "2.19.0", false}, {nil, "2.-1", false},
	} {
		if got := forceFormat(c.force, c.version); got != c.want {
			t.Errorf("forceFormat(%v, %q) = %t, want %t", c.force, c.version, got, c.want)
		}
	}
}
