package hacluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/wire"
)

// KillActive kills the active NameNode under load, calls failover to activate the other one, and restarts the killed
// NameNode as a standby. The clients must make progress. It returns the first txid of the recovered segment, or 0.
func (p *Pair) KillActive(failover func(dead, next *hadoop.NameNode)) (recovered int64) {
	p.T.Helper()
	p.AwaitOps(200)
	dead, next := p.Roles()
	dead.Kill()
	open := p.OpenSegment()
	failover(dead, next)
	check(p.T, next.WaitState(p.Ctx, "active"))
	p.AwaitOps(200)
	p.requireRecovered(open)
	check(p.T, dead.Start(p.Ctx))
	check(p.T, dead.WaitState(p.Ctx, "standby"))
	return open
}

// NewestSegment reads the last segment of j.
func (p *Pair) NewestSegment(j *hadoop.JournalNode) oracle.Segment {
	p.T.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		// The read fails if a segment is finalized after it was listed.
		all, err := oracle.ReadJournal(j.Current(hadoop.JournalID))
		if err == nil && len(all) > 0 {
			return all[len(all)-1]
		}
		if time.Now().After(end) || p.Ctx.Err() != nil {
			p.T.Fatalf("%s has no segment to read (%v)", j.Name, err)
		}
	}
}

// Rejoin starts j, rolls the edit log, and waits until j writes the new segment.
func (p *Pair) Rejoin(j *hadoop.JournalNode) {
	p.T.Helper()
	check(p.T, j.Start(p.Ctx))
	last := must(p.Active().LastTxID())(p.T)
	p.Roll()
	p.AwaitSegmentAfter(j, last)
}

// AwaitSegmentAfter waits until the last segment of j starts after the given txid and contains more than one
// transaction.
func (p *Pair) AwaitSegmentAfter(j *hadoop.JournalNode, behind int64) {
	p.T.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		// The read fails if a segment is finalized after it was listed.
		now, err := oracle.ReadJournal(j.Current(hadoop.JournalID))
		if n := len(now); err == nil && n > 0 && now[n-1].First > behind && len(now[n-1].Frames) > 1 {
			return
		}
		if time.Now().After(end) || p.Ctx.Err() != nil {
			p.T.Fatalf("%s does not take part in a segment behind %d (%v)", j.Name, behind, err)
		}
	}
}

// Roll rolls the edit log with a direct RPC, which avoids starting a JVM for dfsadmin.
func (p *Pair) Roll() {
	p.T.Helper()
	conn := must(p.Active().Connect(p.Ctx))(p.T)
	defer conn.Close()
	must(conn.Call("rollEdits", nil))(p.T)
}

// AcknowledgedTxID returns a txid up to which all edits have been acknowledged. It reads the active NameNode's last
// txid and waits for an operation that started later to complete.
func (p *Pair) AcknowledgedTxID(active *hadoop.NameNode) int64 {
	p.T.Helper()
	last := must(active.LastTxID())(p.T)
	p.AwaitOps(Clients + 1)
	return last
}

// AwaitAbort waits for n to exit with code 1, and checks that it logged the loss of its quorum.
func (p *Pair) AwaitAbort(n *hadoop.NameNode) {
	p.T.Helper()
	p.AwaitAbortFor(n, LostQuorum)
}

// A NameNode logs LostQuorum if a call to its journal fails. It logs Overtaken if another NameNode has begun the next
// segment between this one's recovery and its first write (FSEditLog.openForWrite).
const (
	LostQuorum = "failed for required journal"
	Overtaken  = "when there is a stream available for read"
)

// AwaitAbortFor waits for n to exit with code 1, and checks that it logged one of the reasons.
func (p *Pair) AwaitAbortFor(n *hadoop.NameNode, reasons ...string) {
	p.T.Helper()
	ctx, cancel := context.WithTimeout(p.Ctx, time.Minute)
	defer cancel()
	if code := must(n.ExitCode(ctx))(p.T); code != 1 {
		p.T.Errorf("%s ended with %d, want 1, by itself", n.ID, code)
	}
	if text := n.FullLog(); !slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(text, reason) }) {
		p.T.Errorf("%s ended for another reason than its journal: %s", n.ID, n.Tail(10))
	}
}

// RequireDownloaded checks that the node behind has the same complete, recovered segment as source, and that it has
// logged the download.
func (p *Pair) RequireDownloaded(behind, source *hadoop.JournalNode, full oracle.Segment) {
	p.T.Helper()
	var both [2]oracle.Copy
	for i, j := range []*hadoop.JournalNode{behind, source} {
		both[i].Node = j.Name
		for _, s := range must(oracle.ReadJournal(j.Current(hadoop.JournalID)))(p.T) {
			if s.First == full.First && !s.InProgress {
				both[i].Segments = append(both[i].Segments, s)
			}
		}
	}
	transactions, problems := oracle.CheckSame(both[0], both[1])
	if len(problems) > 0 || len(both[0].Segments) != 1 || both[0].Segments[0].Last < full.Last {
		p.T.Errorf("the recovered segment %s, up to %d: %q, %d segments", full.Name, full.Last, problems,
			len(both[0].Segments))
	}
	p.T.Logf("%s and %s have the same %d transactions", behind.Name, source.Name, transactions)
	said := "downloaded=true"
	if behind.Kind == hadoop.Java {
		said = "Synchronizing log "
	}
	if !strings.Contains(behind.FullLog(), said) {
		p.T.Errorf("%s does not say that it has downloaded the segment", behind.Name)
	}
}

// MarkFailoverDone excludes the operations started so far from later checks for failures. An operation that started
// during a failover may fail much later, while it waits for block replication. Waiting for more operations than there
// are clients ensures that one of them started after this call.
func (p *Pair) MarkFailoverDone() {
	p.T.Helper()
	p.AwaitOps(Clients + 1)
	p.ackedAtFailover, _ = p.History.Counts()
}

// RequireUndisturbed calls do, and checks that the same NameNode process is still active, that the clients make
// progress, and that no operation started since the last failover has failed.
func (p *Pair) RequireUndisturbed(what string, do func()) {
	p.T.Helper()
	active, _ := p.Roles()
	process := active.Process
	acknowledged, _ := p.History.Counts()
	do()
	p.AwaitOps(50)
	if now, _ := p.Roles(); now != active || now.Process != process {
		p.T.Errorf("%s: %s is active, %s was", what, now.ID, active.ID)
	}
	after, _ := p.History.Counts()
	failed := p.History.UnknownSince(p.ackedAtFailover)
	if failed > 0 {
		p.T.Errorf("%s: %d operations failed", what, failed)
	}
	p.T.Logf("%s: %d operations acknowledged meanwhile, %d failed since the last failover", what, after-acknowledged, failed)
}

// largeEditsBytes exceeds the space that is preallocated for a segment.
const largeEditsBytes = 9 << 18

// WriteLargeEdits creates directories with paths so long that the segment must grow beyond its preallocated space.
func (p *Pair) WriteLargeEdits() error {
	p.T.Helper()
	conn := must(p.Active().Connect(p.Ctx))(p.T)
	defer conn.Close()
	for i, size := 0, 0; size < largeEditsBytes; i++ {
		path := fmt.Sprintf("/push%d", time.Now().UnixNano())
		for len(path) < 7600 {
			path += "/" + strings.Repeat(string(rune('a'+i%26)), 250)
			size += len(path)
		}
		permission := wire.Message{}.Int(1, 0o755)
		if _, err := conn.Call("mkdirs", wire.Message{}.String(1, path).Bytes(2, permission).Bool(3, true)); err != nil {
			return err
		}
	}
	return nil
}
