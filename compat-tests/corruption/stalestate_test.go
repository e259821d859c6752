package corruption

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/successor"
	"gojn/compat-tests/internal/wire"
)

// runBareOnBothKinds runs a scenario without NameNodes in parallel subtests: once on gojn nodes, and once on Java
// JournalNodes of each of the test's releases.
func runBareOnBothKinds(t *testing.T, on harness.Releases, keys hadoop.Properties, history func(t *testing.T, q *nodeset.BareQuorum)) {
	t.Helper()
	t.Parallel()
	java := on.For(t)
	harness.ParallelCase(t, "ours", func(t *testing.T) { history(t, newBareQuorum(t, keys)) })
	for _, release := range java {
		harness.ParallelCase(t, release.Version+" Java", func(t *testing.T) {
			history(t, nodeset.StartBareQuorum(t, harness.NewSite(t, harness.Context(t), release), hadoop.Java, keys, "", "", ""))
		})
	}
}

// writerLimitedTo returns a copy of w that calls only the given nodes, to simulate calls that reach those nodes at a
// different time.
func writerLimitedTo(q *nodeset.BareQuorum, w *wire.Writer, nodes ...int) *wire.Writer {
	late := *w
	late.Nodes, late.Reach = nil, nil
	for i, n := range nodes {
		late.Nodes, late.Reach = append(late.Nodes, q.Nodes[n].RPC), append(late.Reach, i)
	}
	return &late
}

// TestHAEnabledAgain: when HA is enabled again with two new nodes and one that was emptied while running, a
// writer becomes active even if the format reaches the old node last. Java JournalNodes behave the same.
func TestHAEnabledAgain(t *testing.T) {
	runBareOnBothKinds(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, q *nodeset.BareQuorum) {
		check(t, q.WriteSegment(q.TakeOver(0), 1, 10))
		q.Kill(nodeset.NodeB, nodeset.NodeC)
		check(t, errors.Join(os.RemoveAll(q.Nodes[nodeset.NodeB].Edits), os.RemoveAll(q.Nodes[nodeset.NodeC].Edits)))
		q.Start(nodeset.NodeB, nodeset.NodeC)
		for _, path := range must(filepath.Glob(filepath.Join(q.Nodes[nodeset.NodeA].Edits, hadoop.JournalID, "*")))(t) {
			check(t, os.RemoveAll(path))
		}

		// gojn may take a second to notice the deletion, which is less than a NameNode needs to start. The Java
		// JournalNode never notices, and no peer queries it.
		q.Await(func() error {
			answer, err := successor.CallNode(q.Set, nodeset.NodeA, "getJournalState", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
			if _, refused := errors.AsType[*wire.RemoteError](err); refused || q.Nodes[nodeset.NodeA].Kind == hadoop.Java {
				return nil
			}
			if promised, _ := must(wire.Parse(answer))(t).Int(1); promised > 0 {
				return fmt.Errorf("A still reports its old promise, epoch %d", promised)
			}
			return err
		})
		w := q.Writer()
		w.Namespace.SoftwareVersion = hadoop.Hadoop342.Version // In this release, -initializeSharedEdits does not force the format.
		check(t, writerLimitedTo(q, w, nodeset.NodeB, nodeset.NodeC).Format(q.Ctx))
		check(t, writerLimitedTo(q, w, nodeset.NodeA).Format(q.Ctx))
		check(t, q.WriteSegment(q.TakeOver(0), 11, 20))
		for _, n := range q.All() {
			check(t, q.CheckServes(n, 11, q.Content(11, 20)))
		}
	})
}

// TestGapBelowOldPurge: after a rolling upgrade is rolled back to a txid below an earlier purge, a node still
// fetches missing segments in that range, as the Java JournalNode does.
func TestGapBelowOldPurge(t *testing.T) {
	runBareOnBothKinds(t, harness.Releases{Long: "3.4.2"}, nodeset.EagerSync, func(t *testing.T, q *nodeset.BareQuorum) {
		w := writeThreeSegments(q)
		check(t, w.Purge(q.Ctx, 21))
		for _, n := range q.All() {
			q.Await(func() error { // gojn deletes the files after it responds.
				if _, err := os.Stat(q.FinalizedPath(n, 11, 20)); !errors.Is(err, fs.ErrNotExist) {
					return fmt.Errorf("%s has not purged", q.Nodes[n].Name)
				}
				return nil
			})
		}
		for _, n := range q.All() {
			must(successor.CallNode(q.Set, n, "discardSegments", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, 11)))(t)
		}

		w = q.Writer()
		must(w.Recover(q.Ctx))(t)
		w.Reach = []int{nodeset.NodeA, nodeset.NodeB}
		check(t, q.WriteSegment(w, 11, 15))
		w.Reach = q.All()
		check(t, q.WriteOpenSegment(w, 16, 18))
		q.Await(func() error { return q.CheckServes(nodeset.NodeC, 11, q.Content(11, 15)) })
	})
}

// TestShorterCopyInGap: a node that is given a dead NameNode's segment 1-19 to fill the gap before txid 21
// still fetches the complete segment 1-20 from its peers.
func TestShorterCopyInGap(t *testing.T) {
	t.Parallel()
	harness.OnlyLong(t)
	q := newBareQuorum(t, nodeset.EagerSync)
	dead := q.TakeOver(0, nodeset.NodeB, nodeset.NodeC)
	check(t, q.WriteOpenSegment(dead, 1, 19))
	check(t, q.WriteBatch(dead, 20, 20))
	w := q.TakeOver(20, nodeset.NodeB, nodeset.NodeC)
	check(t, q.WriteOpenSegment(w, 21, 25))

	// Start the new segment on A while its peers are down, so that A cannot fetch anything before the file is copied
	// in.
	q.Kill(nodeset.NodeB, nodeset.NodeC)
	late := writerLimitedTo(q, w, nodeset.NodeA)
	check(t, late.Start(q.Ctx, 21))
	check(t, late.Write(q.Ctx, 21, q.Frames[21], q.Frames[22], q.Frames[23], q.Frames[24], q.Frames[25]))
	check(t, os.WriteFile(q.FinalizedPath(nodeset.NodeA, 1, 19), q.Content(1, 19), 0o644))
	must(w.Manifest(q.Ctx, nodeset.NodeA))(t) // A manifest request makes the node rescan its files.
	q.Start(nodeset.NodeB, nodeset.NodeC)
	q.Await(func() error { return q.CheckServes(nodeset.NodeA, 1, q.Content(1, 20)) })

	check(t, q.Nodes[nodeset.NodeA].Stop())
	q.Start(nodeset.NodeA)
	check(t, q.CheckServes(nodeset.NodeA, 1, q.Content(1, 20)))
}
