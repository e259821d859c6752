package scenarios

import (
	"context"
	"fmt"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
)

// A Stream consists of Hadoop's QuorumJournalManager and the three JournalNodes that it writes to, usually through
// proxies. Transactions are numbered from 1, and every batch that was written has been acknowledged.
type Stream struct {
	T      *testing.T
	Ctx    context.Context
	Site   *hadoop.Site
	Nodes  []*hadoop.JournalNode
	fronts []*hadoop.Front
	Writer *hadoop.Interactive
	Last   int64 // last acknowledged txid
}

// newStream starts the nodes, their proxies, and the writer.
func newStream(t *testing.T, ctx context.Context, site *hadoop.Site) *Stream {
	t.Helper()
	s := &Stream{T: t, Ctx: ctx, Site: site}
	var seen []*hadoop.JournalNode
	for i, kind := range hacluster.JournalKinds(site) {
		node := must(site.JournalNode(fmt.Sprintf("jn%d", i+1), kind, harness.Binary(t), nil))(t)
		front := must(node.Front())(t)
		t.Cleanup(func() { check(t, front.Close()) })
		check(t, node.Start(ctx))
		s.Nodes, s.fronts = append(s.Nodes, node), append(s.fronts, front)
		seen = append(seen, front.Through(node))
	}
	s.Writer = must(site.JournalWriter(ctx, "writer", seen))(t)
	return s
}

// Do sends commands to the Java writer, and fails the test if one fails.
func (s *Stream) Do(commands ...string) {
	s.T.Helper()
	for _, command := range commands {
		must(s.Writer.Do(s.Ctx, command))(s.T)
	}
}

// mustFail sends a command to the writer and checks that the command fails.
func (s *Stream) mustFail(command string) {
	s.T.Helper()
	_, err := s.Writer.Do(s.Ctx, command)
	if err == nil {
		s.T.Errorf("%s succeeded", command)
	}
	if !s.Writer.Running() {
		s.T.Fatalf("the writer ended: %v", err)
	}
}

// Write writes n transactions.
func (s *Stream) Write(n int) {
	s.T.Helper()
	s.Do(fmt.Sprintf("write %d", n))
	s.Last += int64(n)
}

// Segment writes and finalizes a segment, and waits until all nodes have it.
func (s *Stream) Segment() {
	s.T.Helper()
	s.Do("start")
	s.Write(10)
	s.Do("finalize")
	s.AwaitTxID(s.Last, false, s.Nodes...)
}

// AwaitTxID waits until the last segment of each node ends at txid and is in the given state. The writer continues
// after two responses, but the third node must catch up before the next step.
func (s *Stream) AwaitTxID(txid int64, inProgress bool, nodes ...*hadoop.JournalNode) {
	s.T.Helper()
	for _, node := range nodes {
		nodeset.WaitWritten(s.T, s.Ctx, node, txid, inProgress)
	}
}

// requests counts the HTTP connections of peers.
func (s *Stream) requests() int {
	total := 0
	for _, f := range s.fronts {
		n, _ := f.Passed()
		total += n
	}
	return total
}

func (s *Stream) heal() {
	for _, f := range s.fronts {
		f.Heal()
	}
}

// revive starts j unless it is already running.
func (s *Stream) revive(j *hadoop.JournalNode) error {
	if j.Running() {
		return nil
	}
	return j.Start(s.Ctx)
}

// Finish stops the writer and the nodes, and checks that each acknowledged transaction is on two nodes.
func (s *Stream) Finish() {
	s.T.Helper()
	if last := must(s.Writer.Do(s.Ctx, "txid"))(s.T); last != fmt.Sprint(s.Last) {
		s.T.Errorf("the stream ends at txid %s, want %d", last, s.Last)
	}
	check(s.T, s.Writer.End())
	var copies []oracle.Copy
	for _, node := range s.Nodes {
		check(s.T, node.Stop())
		copies = append(copies, must(oracle.ReadCopy(node.Name, node.Current(hadoop.JournalID)))(s.T))
	}
	copies = oracle.Live(copies)
	onAll, problems := oracle.CheckQuorum(copies, 1, s.Last)
	harness.Report(s.T, "quorum", problems)
	s.T.Logf("%d transactions, %d of them on all nodes", s.Last, onAll)
	lost := []oracle.Copy{copies[0], copies[1].Without(s.Last), copies[2].Without(s.Last)}
	if _, problems := oracle.CheckQuorum(lost, 1, s.Last); len(problems) == 0 {
		s.T.Error("control: a lost transaction was not seen")
	}
}

// Await waits until ready returns nil.
func (s *Stream) Await(what string, ready func() error) {
	s.T.Helper()
	if err := poll.UntilNil(s.Ctx, time.Minute, 10*time.Millisecond, ready); err != nil {
		s.T.Fatalf("%s: %v", what, err)
	}
}
