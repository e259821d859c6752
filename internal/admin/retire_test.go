package admin

import (
	"net/http"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
	"gojn/jnserver/health"
)

// TestCheckAbandoned: a journal is abandoned only if no NameNode is running, a majority responds, and no node has had a call for two
// roll periods.
func TestCheckAbandoned(t *testing.T) {
	const recent = "has called jn3:8485"
	for name, c := range map[string]struct {
		nameNode http.Handler
		down     int           // the number of nodes that are down
		silence  time.Duration // the age of the last call to jn3
		period   string
		want     string
	}{
		"abandoned":             {silence: 4 * time.Minute},
		"one node is down":      {silence: time.Hour, down: 1},
		"two nodes are down":    {silence: time.Hour, down: 2, want: "only 1 of 3 JournalNodes respond"},
		"a standby is running":  {silence: time.Hour, nameNode: nodetest.NameNodeBeans{State: "standby"}, want: "NameNode a is running"},
		"a recent call":         {silence: 3 * time.Minute, want: recent + " 3m0s ago: stop it, and wait until 4m0s have passed"},
		"and a node is down":    {silence: 3 * time.Minute, down: 1, want: recent},
		"a long period":         {silence: time.Hour, period: "1h", want: recent},
		"a period of zero":      {silence: time.Second, period: "0"},
		"the rolls are off":     {silence: 3 * time.Minute, period: "-1", want: recent},
		"the period is invalid": {silence: 3 * time.Minute, period: "soon", want: recent},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			called := health.Journal{LastCall: &health.WriterCall{Client: "10.0.0.1", At: time.Now().Add(-c.silence)}}
			nodes := []*fakeNode{{down: c.down > 0}, {down: c.down > 1}, {health: called}}
			cluster := fakeCluster{nodes: nodes, nameNode: c.nameNode, noRPC: true, keys: []string{"dfs.ha.log-roll.period", c.period}}.open(t)
			unchecked, err := cluster.CheckAbandoned(t.Context(), cluster.Journals[0])
			if !errorMatches(err, c.want) || err == nil && len(unchecked) != c.down { // Only a node that is down leaves a doubt.
				t.Errorf("%v, want %q; unchecked: %q", err, c.want, unchecked)
			}
		})
	}
}

// TestLongestSilence: an active NameNode calls at least once in two of the standby's periods. The default applies if no standby rolls.
func TestLongestSilence(t *testing.T) {
	for _, c := range []struct {
		nameNodes  int
		roll, tail string
		want       time.Duration
	}{
		{2, "600", "60", 20 * time.Minute}, {3, "10", "30", time.Minute}, {2, "0", "0", 2 * time.Second},
		{1, "600", "60", 4 * time.Minute}, {2, "-1", "1", 4 * time.Minute}, {2, "soon", "1", 4 * time.Minute},
	} {
		cluster := fakeCluster{keys: []string{"dfs.ha.log-roll.period", c.roll, "dfs.ha.tail-edits.period", c.tail}}.open(t)
		if got := cluster.longestSilence(c.nameNodes); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
