package failover

import (
	"context"
	"fmt"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestOneNodeKilled: killing one of three JournalNodes fails no operation and loses no acknowledged edit. Each node
// is killed in turn under load and rejoins at the next segment.
func TestOneNodeKilled(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, journalsKilled)
}

func journalsKilled(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
	p.StartManualHA()
	active, _ := p.Roles()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(50)
	for _, j := range p.Journals {
		killJournal(p, j)
	}
	p.StopLoad()
	if now, _ := p.Roles(); now != active {
		t.Errorf("%s is active, %s was", now.ID, active.ID)
	}
	if _, unknown := p.History.Counts(); unknown != 0 {
		t.Errorf("%d operations failed although two JournalNodes were up all the time", unknown)
	}
	p.CheckNothingLost()
}

// killJournal kills j under load. It checks that the clients continue, that j still has the edits it acknowledged, and
// that j rejoins at the next segment after a restart.
func killJournal(p *hacluster.Pair, j *hadoop.JournalNode) {
	p.T.Helper()
	var v hacluster.Findings
	examineKill(p, &v, j)
	v.Report(p.T)
	p.Rejoin(j)
	p.AwaitOps(50)
}

// examineKill kills j and records in v any acknowledged transactions that are missing from the end of its journal.
func examineKill(p *hacluster.Pair, v *hacluster.Findings, j *hadoop.JournalNode) {
	p.T.Helper()
	written := lastWritten(p, j)
	j.Kill()
	p.AwaitOps(100)
	segment := p.NewestSegment(j)
	p.T.Logf("%s was killed after it had acknowledged txid %d; %s ends at %d", j.Name, written, segment.Name, segment.Last)
	if written <= 0 {
		p.T.Errorf("%s had acknowledged nothing: this shows nothing", j.Name)
	}
	if segment.Last < written {
		v.Add("directory of "+j.Name, int(written-segment.Last),
			fmt.Sprintf("it ends at txid %d, the node had acknowledged %d", segment.Last, written))
	}
}

// lastWritten returns the last txid that j has acknowledged. It retries a slow query, because the edits acknowledged
// during the query must be fewer than faultfs.Forget holds back.
func lastWritten(p *hacluster.Pair, j *hadoop.JournalNode) int64 {
	p.T.Helper()
	for tries := 0; ; tries++ {
		asked := time.Now()
		written := must(j.Metrics(hadoop.JournalID))(p.T).LastWrittenTxID
		if time.Since(asked) < 100*time.Millisecond || tries == 20 {
			return written
		}
	}
}
