package compat_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// runBareOnBothKinds runs a scenario without NameNodes in parallel subtests: once on gojn nodes, and once on Java
// JournalNodes of each of the test's releases.
func runBareOnBothKinds(t *testing.T, on releases, keys hadoop.Properties, history func(t *testing.T, q *bareQuorum)) {
	t.Helper()
	t.Parallel()
	java := on.For(t)
	parallelCase(t, "ours", func(t *testing.T) { history(t, newBareQuorum(t, keys)) })
	for _, release := range java {
		parallelCase(t, release.Version+" Java", func(t *testing.T) {
			history(t, startBareQuorum(t, newSite(t, testContext(t), release), hadoop.Java, keys, "", "", ""))
		})
	}
}

// writerLimitedTo returns a copy of w that calls only the given nodes, to simulate calls that reach those nodes at a
// different time.
func (q *bareQuorum) writerLimitedTo(w *wire.Writer, nodes ...int) *wire.Writer {
	late := *w
	late.Nodes, late.Reach = nil, nil
	for i, n := range nodes {
		late.Nodes, late.Reach = append(late.Nodes, q.nodes[n].RPC), append(late.Reach, i)
	}
	return &late
}

// TestCareful_HAEnabledAgain: when HA is enabled again with two new nodes and one that was emptied while running, a
// writer becomes active even if the format reaches the old node last. Java JournalNodes behave the same.
func TestCareful_HAEnabledAgain(t *testing.T) {
	runBareOnBothKinds(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, q *bareQuorum) {
		check(t, q.writeSegment(q.takeOver(0), 1, 10))
		q.kill(nodeB, nodeC)
		check(t, errors.Join(os.RemoveAll(q.nodes[nodeB].Edits), os.RemoveAll(q.nodes[nodeC].Edits)))
		q.start(nodeB, nodeC)
		for _, path := range must(filepath.Glob(filepath.Join(q.nodes[nodeA].Edits, hadoop.JournalID, "*")))(t) {
			check(t, os.RemoveAll(path))
		}

		// gojn may take a second to notice the deletion, which is less than a NameNode needs to start. The Java
		// JournalNode never notices, and no peer queries it.
		q.await(func() error {
			answer, err := q.callNode(nodeA, "getJournalState", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
			if _, refused := errors.AsType[*wire.RemoteError](err); refused || q.nodes[nodeA].Kind == hadoop.Java {
				return nil
			}
			if promised, _ := must(wire.Parse(answer))(t).Int(1); promised > 0 {
				return fmt.Errorf("A still reports its old promise, epoch %d", promised)
			}
			return err
		})
		w := q.writer()
		w.Namespace.SoftwareVersion = hadoop.Hadoop342.Version // In this release, -initializeSharedEdits does not force the format.
		check(t, q.writerLimitedTo(w, nodeB, nodeC).Format(q.ctx))
		check(t, q.writerLimitedTo(w, nodeA).Format(q.ctx))
		check(t, q.writeSegment(q.takeOver(0), 11, 20))
		for _, n := range q.all() {
			check(t, q.checkServes(n, 11, q.content(11, 20)))
		}
	})
}

// TestCareful_GapBelowOldPurge: after a rolling upgrade is rolled back to a txid below an earlier purge, a node still
// fetches missing segments in that range, as the Java JournalNode does.
func TestCareful_GapBelowOldPurge(t *testing.T) {
	runBareOnBothKinds(t, releases{Long: "3.4.2"}, eagerSync, func(t *testing.T, q *bareQuorum) {
		w := q.threeSegments()
		check(t, w.Purge(q.ctx, 21))
		for _, n := range q.all() {
			q.await(func() error { // gojn deletes the files after it responds.
				if _, err := os.Stat(q.finalizedPath(n, 11, 20)); !errors.Is(err, fs.ErrNotExist) {
					return fmt.Errorf("%s has not purged", q.nodes[n].Name)
				}
				return nil
			})
		}
		for _, n := range q.all() {
			must(q.callNode(n, "discardSegments", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, 11)))(t)
		}

		w = q.writer()
		must(w.Recover(q.ctx))(t)
		w.Reach = []int{nodeA, nodeB}
		check(t, q.writeSegment(w, 11, 15))
		w.Reach = q.all()
		check(t, q.writeOpenSegment(w, 16, 18))
		q.await(func() error { return q.checkServes(nodeC, 11, q.content(11, 15)) })
	})
}

// TestCareful_ShorterCopyInGap: a node that is given a dead NameNode's segment 1-19 to fill the gap before txid 21
// still fetches the complete segment 1-20 from its peers.
func TestCareful_ShorterCopyInGap(t *testing.T) {
	t.Parallel()
	onlyLong(t)
	q := newBareQuorum(t, eagerSync)
	dead := q.takeOver(0, nodeB, nodeC)
	check(t, q.writeOpenSegment(dead, 1, 19))
	check(t, q.writeBatch(dead, 20, 20))
	w := q.takeOver(20, nodeB, nodeC)
	check(t, q.writeOpenSegment(w, 21, 25))

	// Start the new segment on A while its peers are down, so that A cannot fetch anything before the file is copied
	// in.
	q.kill(nodeB, nodeC)
	late := q.writerLimitedTo(w, nodeA)
	check(t, late.Start(q.ctx, 21))
	check(t, late.Write(q.ctx, 21, q.frames[21], q.frames[22], q.frames[23], q.frames[24], q.frames[25]))
	check(t, os.WriteFile(q.finalizedPath(nodeA, 1, 19), q.content(1, 19), 0o644))
	must(w.Manifest(q.ctx, nodeA))(t) // A manifest request makes the node rescan its files.
	q.start(nodeB, nodeC)
	q.await(func() error { return q.checkServes(nodeA, 1, q.content(1, 20)) })

	check(t, q.nodes[nodeA].Stop())
	q.start(nodeA)
	check(t, q.checkServes(nodeA, 1, q.content(1, 20)))
}
