package compat_test

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
)

// TestHA_InQuorum: /in-quorum of a restarted node succeeds only once the node accepts the NameNode's edits again. The
// three nodes, one of which runs Java, are restarted in turn while the NameNode is idle.
func TestHA_InQuorum(t *testing.T) {
	onReleases(t, releases{Long: "all"}, inQuorum)
}

func inQuorum(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if isControlRun() {
		t.Skip("Java's JournalNode has no /in-quorum")
	}
	p := newPair(t, ctx, site, hadoop.ClusterOptions{
		Journals:  []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Ours},
		NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "-1"}, // only the test rolls
	})
	p.configurePeers(nil)
	p.startManualHA()
	writer := p.active()
	for _, j := range p.Journals {
		before := must(writer.LastTxID())(t)
		check(t, j.Stop())
		check(t, j.Start(ctx))
		if j.Kind == hadoop.Ours {
			p.awaitQuorum(j, false, "may have the active NameNode's segment open")
		}
		p.roll()
		if j.Kind == hadoop.Ours {
			p.awaitQuorum(j, true, "is open here")
			continue
		}
		for end := time.Now().Add(time.Minute); p.newestSegment(j).First <= before; time.Sleep(50 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("%s is not in the segment behind txid %d", j.Name, before)
			}
		}
	}
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(50)
	p.stopLoad()
	if now := p.active(); now != writer || !writer.Running() {
		t.Errorf("%s writes, %s did", now.ID, writer.ID)
	}

	must(p.HAAdmin(ctx, "-transitionToStandby", writer.ID))(t)
	j := p.Journals[0]
	check(t, j.Stop())
	check(t, j.Start(ctx))
	p.awaitQuorum(j, true, "no NameNode is writing")
	if !p.newestSegment(p.Journals[1]).InProgress { // A NameNode that steps down may drop its finalize call to a lagging node.
		p.awaitQuorum(j, true, "no NameNode is writing: 3 of 3 nodes")
	}
	must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", writer.ID))(t)
	check(t, writer.WaitState(ctx, "active"))
	p.awaitQuorum(j, true, "is open here")
	p.checkNothingLost()
}

// awaitQuorum waits until /in-quorum returns the wanted result and reason. If yes is false, any positive result fails
// the test, because it would let a rolling restart proceed.
func (p *pair) awaitQuorum(j *hadoop.JournalNode, yes bool, reason string) {
	p.t.Helper()
	var last string
	for end := time.Now().Add(time.Minute); time.Now().Before(end) && p.ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		answer := p.inQuorum(j)
		if last = answer.Reason; answer.InQuorum == yes && strings.Contains(last, reason) {
			return
		}
		if answer.InQuorum && !yes {
			p.t.Fatalf("%s is in the quorum of an idle NameNode that has left it out: %s", j.Name, last)
		}
	}
	p.t.Fatalf("/in-quorum of %s: %q, want %q", j.Name, last, reason)
}

type quorumAnswer struct {
	InQuorum bool
	Reason   string
}

func (p *pair) inQuorum(j *hadoop.JournalNode) quorumAnswer {
	p.t.Helper()
	req := must(http.NewRequestWithContext(p.ctx, http.MethodGet, "http://"+j.HTTP+"/in-quorum", nil))(p.t)
	resp, err := http.DefaultClient.Do(req)
	check(p.t, err)
	defer resp.Body.Close()
	var answer quorumAnswer
	check(p.t, json.NewDecoder(resp.Body).Decode(&answer))
	if answer.InQuorum != (resp.StatusCode == http.StatusOK) {
		p.t.Errorf("%s: %+v", resp.Status, answer)
	}
	return answer
}
