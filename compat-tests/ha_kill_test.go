package compat_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
)

// TestHA_JournalsKilled: killing one of three JournalNodes fails no operation and loses no acknowledged edit. Each node
// is killed in turn under load and rejoins at the next segment.
func TestHA_JournalsKilled(t *testing.T) {
	onReleases(t, releases{Long: "all"}, journalsKilled)
}

func journalsKilled(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{})
	p.startManualHA()
	active, _ := p.roles()
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(50)
	for _, j := range p.Journals {
		p.killJournal(j)
	}
	p.stopLoad()
	if now, _ := p.roles(); now != active {
		t.Errorf("%s is active, %s was", now.ID, active.ID)
	}
	if _, unknown := p.history.Counts(); unknown != 0 {
		t.Errorf("%d operations failed although two JournalNodes were up all the time", unknown)
	}
	p.checkNothingLost()
}

// killJournal kills j under load. It checks that the clients continue, that j still has the edits it acknowledged, and
// that j rejoins at the next segment after a restart.
func (p *pair) killJournal(j *hadoop.JournalNode) {
	p.t.Helper()
	var v findings
	p.examineKill(&v, j)
	v.report(p.t)
	p.rejoin(j)
	p.awaitOps(50)
}

// examineKill kills j and records in v any acknowledged transactions that are missing from the end of its journal.
func (p *pair) examineKill(v *findings, j *hadoop.JournalNode) {
	p.t.Helper()
	written := p.lastWritten(j)
	j.Kill()
	p.awaitOps(100)
	segment := p.newestSegment(j)
	p.t.Logf("%s was killed after it had acknowledged txid %d; %s ends at %d", j.Name, written, segment.Name, segment.Last)
	if written <= 0 {
		p.t.Errorf("%s had acknowledged nothing: this shows nothing", j.Name)
	}
	if segment.Last < written {
		v.add("directory of "+j.Name, int(written-segment.Last),
			fmt.Sprintf("it ends at txid %d, the node had acknowledged %d", segment.Last, written))
	}
}

// lastWritten returns the last txid that j has acknowledged. It retries a slow query, because the edits acknowledged
// during the query must be fewer than faultfs.Forget holds back.
func (p *pair) lastWritten(j *hadoop.JournalNode) int64 {
	p.t.Helper()
	for tries := 0; ; tries++ {
		asked := time.Now()
		written := must(j.Metrics(hadoop.JournalID))(p.t).LastWrittenTxID
		if time.Since(asked) < 100*time.Millisecond || tries == 20 {
			return written
		}
	}
}

// newestSegment reads the last segment of j.
func (p *pair) newestSegment(j *hadoop.JournalNode) oracle.Segment {
	p.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		// The read fails if a segment is finalized after it was listed.
		all, err := oracle.ReadJournal(j.Current(hadoop.JournalID))
		if err == nil && len(all) > 0 {
			return all[len(all)-1]
		}
		if time.Now().After(end) || p.ctx.Err() != nil {
			p.t.Fatalf("%s has no segment to read (%v)", j.Name, err)
		}
	}
}

// rejoin starts j, rolls the edit log, and waits until j writes the new segment.
func (p *pair) rejoin(j *hadoop.JournalNode) {
	p.t.Helper()
	check(p.t, j.Start(p.ctx))
	last := must(p.active().LastTxID())(p.t)
	p.roll()
	p.awaitSegmentAfter(j, last)
}

// awaitSegmentAfter waits until the last segment of j starts after the given txid and contains more than one
// transaction.
func (p *pair) awaitSegmentAfter(j *hadoop.JournalNode, behind int64) {
	p.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		// The read fails if a segment is finalized after it was listed.
		now, err := oracle.ReadJournal(j.Current(hadoop.JournalID))
		if n := len(now); err == nil && n > 0 && now[n-1].First > behind && len(now[n-1].Frames) > 1 {
			return
		}
		if time.Now().After(end) || p.ctx.Err() != nil {
			p.t.Fatalf("%s does not take part in a segment behind %d (%v)", j.Name, behind, err)
		}
	}
}

func (p *pair) active() *hadoop.NameNode {
	p.t.Helper()
	active, _ := p.roles()
	return active
}

// roll rolls the edit log with a direct RPC, which avoids starting a JVM for dfsadmin.
func (p *pair) roll() {
	p.t.Helper()
	conn := must(p.active().Connect(p.ctx))(p.t)
	defer conn.Close()
	must(conn.Call("rollEdits", nil))(p.t)
}
