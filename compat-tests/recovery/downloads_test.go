package recovery

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/scenarios"
	"gojn/compat-tests/internal/wire"
)

// TestRecovery_Downloads: a node downloads the edits that it lacks during a recovery, and an interrupted download
// changes nothing. Hadoop's QuorumJournalManager recovers segments that are incomplete on the third node. A proxy in
// front of each node counts, truncates, or stalls its HTTP responses. In all but one case the second node is down, so
// the recovery needs the third.
func TestRecovery_Downloads(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, scenarios.Downloads)
}

// TestRecovery_OtherSource: if the source of a recovery is unreachable, the node downloads the segment from a peer that
// has exactly the accepted range. Here that peer is a Java JournalNode that has finalized the segment.
func TestRecovery_OtherSource(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's node tries no other source")
	}
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, otherSource)
}

func otherSource(t *testing.T, ctx context.Context, site *hadoop.Site) {
	java := must(site.JournalNode("java", hadoop.Java, "", nil))(t)
	ours := must(site.JournalNode("ours", hadoop.Ours, harness.Binary(t), nil))(t)
	nobody := must(site.JournalNode("nobody", hadoop.Java, "", nil))(t) // never started
	check(t, ours.Configure(hadoop.Properties{
		"dfs.namenode.shared.edits.dir": fmt.Sprintf("qjournal://%s;%s;%s/%s", ours.RPC, java.RPC, nobody.RPC, hadoop.JournalID),
		"dfs.journalnode.enable.sync":   "false", // Otherwise the syncer might fetch the segment before the recovery.
	}))
	const first, short, last = 1, 5, 20
	for node, end := range map[*hadoop.JournalNode]int64{java: last, ours: short} {
		check(t, node.Start(ctx))
		s := &nodeset.Script{JID: hadoop.JournalID}
		s.Format("format", nodeset.Hadoop34Namespace, true)
		s.NewEpoch("newEpoch", nodeset.Hadoop34Namespace, 1)
		s.Start("startLogSegment", s.Info(1, -1), first)
		s.JournalBytes("journal", s.Info(1, -1), first, first, int(end), nodeset.Mkdirs(first, int(end)))
		if node == java {
			s.Finalize("finalize", s.Info(1, -1), first, last)
		}
		check(t, callAll(ctx, s, node))
	}

	s := &nodeset.Script{JID: hadoop.JournalID}
	url := fmt.Sprintf("http://%s/getJournal?jid=%s&segmentTxId=%d", nobody.HTTP, hadoop.JournalID, first)
	s.NewEpoch("newEpoch", nodeset.Hadoop34Namespace, 2)
	s.Prepare("prepareRecovery", s.Info(2, -1), first)
	check(t, callAll(ctx, s, ours))
	s.Accept("acceptRecovery", s.Info(2, -1), first, last-1, true, url)
	if err := callAll(ctx, s, ours); err == nil || !strings.Contains(err.Error(), "java.net.ConnectException") {
		t.Errorf("accept of a range that no node has finalized: %v", err)
	}
	s.Accept("acceptRecovery", s.Info(2, -1), first, last, false, url)
	s.Finalize("finalize", s.Info(2, -1), first, last)
	check(t, callAll(ctx, s, ours))

	name := fmt.Sprintf("edits_%019d-%019d", first, last)
	got := must(os.ReadFile(filepath.Join(ours.Current(hadoop.JournalID), name)))(t)
	want := must(os.ReadFile(filepath.Join(java.Current(hadoop.JournalID), name)))(t)
	if !bytes.Equal(got, want) {
		t.Errorf("%s has %d bytes, Java's %d, or others", name, len(got), len(want))
	}
	if log := ours.FullLog(); !strings.Contains(log, "trying the remaining nodes") || !strings.Contains(log, "url=\"http://"+java.HTTP) {
		t.Errorf("the log does not say where it came from: %s", ours.Tail(10))
	}
}

// callAll sends the script's calls to node in order, stopping at the first error, and clears the script.
func callAll(ctx context.Context, s *nodeset.Script, node *hadoop.JournalNode) error {
	steps := s.Steps
	s.Steps = nil
	conn, err := wire.Dial(ctx, node.RPC, wire.QJournalProtocol, "hdfs")
	if err != nil {
		return err
	}
	defer conn.Close()
	for _, step := range steps {
		if _, err := conn.Call(step.Method, step.Request); err != nil {
			return fmt.Errorf("%s: %w", step.Label, err)
		}
	}
	return nil
}
