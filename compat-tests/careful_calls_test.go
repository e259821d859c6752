package compat_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/wire"
)

// bareBesideJava runs a history without NameNodes as parallel subtests: on our nodes, and on Java's of the test's releases.
func bareBesideJava(t *testing.T, keys hadoop.Properties, history func(t *testing.T, q *bareQuorum)) {
	t.Helper()
	t.Parallel()
	on := releases(t)
	parallelCase(t, "ours", func(t *testing.T) { history(t, newBareQuorum(t, keys)) })
	for _, release := range on {
		parallelCase(t, release.Version+" Java", func(t *testing.T) {
			history(t, startBareQuorum(t, newSite(t, deadline(t), release), hadoop.Java, keys, "", "", ""))
		})
	}
}

// lateAt returns a writer that makes the next calls of w to these nodes alone, as if they arrived there at another time.
func (q *bareQuorum) lateAt(w *wire.Writer, nodes ...int) *wire.Writer {
	late := *w
	late.Nodes, late.Reach = nil, nil
	for i, n := range nodes {
		late.Nodes, late.Reach = append(late.Nodes, q.nodes[n].RPC), append(late.Reach, i)
	}
	return &late
}

// TestCareful_EnabledAgain: when HA is enabled a second time, over two new nodes and one whose old journal was emptied while it runs, a
// writer becomes active although the format reaches the old node last, as with Java's nodes.
func TestCareful_EnabledAgain(t *testing.T) {
	bareBesideJava(t, nil, func(t *testing.T, q *bareQuorum) {
		check(t, q.segment(q.takeOver(0), 1, 10))
		q.kill(nodeB, nodeC)
		check(t, errors.Join(os.RemoveAll(q.nodes[nodeB].Edits), os.RemoveAll(q.nodes[nodeC].Edits)))
		q.start(nodeB, nodeC)
		for _, path := range must(filepath.Glob(filepath.Join(q.nodes[nodeA].Edits, hadoop.JournalID, "*")))(t) {
			check(t, os.RemoveAll(path))
		}

		// Our node may take a second to notice, which is less than a NameNode needs to start. Java's never does, and no node asks it.
		q.eventually(func() error {
			answer, err := q.ask(nodeA, "getJournalState", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
			if _, refused := errors.AsType[*wire.RemoteError](err); refused || q.nodes[nodeA].Kind == hadoop.Java {
				return nil
			}
			if promised, _ := must(wire.Parse(answer))(t).Int(1); promised > 0 {
				return fmt.Errorf("A still reports its old promise, epoch %d", promised)
			}
			return err
		})
		w := q.writer()
		w.Namespace.SoftwareVersion = hadoop.Hadoop342.Version // whose -initializeSharedEdits does not force the format
		check(t, q.lateAt(w, nodeB, nodeC).Format(q.ctx))
		check(t, q.lateAt(w, nodeA).Format(q.ctx))
		check(t, q.segment(q.takeOver(0), 11, 20))
		for _, n := range q.all() {
			check(t, q.sends(n, 11, q.content(11, 20)))
		}
	})
}

// TestCareful_GapBelowOldPurge: after a purge and the rollback of a rolling upgrade to a txid below it, a node fetches a segment that it
// misses there, as Java's does.
func TestCareful_GapBelowOldPurge(t *testing.T) {
	bareBesideJava(t, eagerSync, func(t *testing.T, q *bareQuorum) {
		w := q.threeSegments()
		check(t, w.Purge(q.ctx, 21))
		for _, n := range q.all() {
			q.eventually(func() error { // our files are deleted after the answer
				if _, err := os.Stat(q.finalFile(n, 11, 20)); !errors.Is(err, fs.ErrNotExist) {
					return fmt.Errorf("%s has not purged", q.nodes[n].Name)
				}
				return nil
			})
		}
		for _, n := range q.all() {
			must(q.ask(n, "discardSegments", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, 11)))(t)
		}

		w = q.writer()
		must(w.Recover(q.ctx))(t)
		w.Reach = []int{nodeA, nodeB}
		check(t, q.segment(w, 11, 15))
		w.Reach = q.all()
		check(t, q.openSegment(w, 16, 18))
		q.eventually(func() error { return q.sends(nodeC, 11, q.content(11, 15)) })
	})
}

// TestCareful_ShorterCopyInGap: a node that is given a dead NameNode's 1-19 before its segment 21 still gets the 1-20 of the other nodes.
func TestCareful_ShorterCopyInGap(t *testing.T) {
	t.Parallel()
	onlyLong(t)
	q := newBareQuorum(t, eagerSync)
	dead := q.takeOver(0, nodeB, nodeC)
	check(t, q.openSegment(dead, 1, 19))
	check(t, q.batch(dead, 20, 20))
	w := q.takeOver(20, nodeB, nodeC)
	check(t, q.openSegment(w, 21, 25))

	// A hears of the new segment when the others are down, so that it cannot fetch anything before the file is put in.
	q.kill(nodeB, nodeC)
	late := q.lateAt(w, nodeA)
	check(t, late.Start(q.ctx, 21))
	check(t, late.Write(q.ctx, 21, q.frames[21], q.frames[22], q.frames[23], q.frames[24], q.frames[25]))
	check(t, os.WriteFile(q.finalFile(nodeA, 1, 19), q.content(1, 19), 0o644))
	must(w.Manifest(q.ctx, nodeA))(t) // a reader's question, before which the node looks at its files
	q.start(nodeB, nodeC)
	q.eventually(func() error { return q.sends(nodeA, 1, q.content(1, 20)) })

	check(t, q.nodes[nodeA].Stop())
	q.start(nodeA)
	check(t, q.sends(nodeA, 1, q.content(1, 20)))
}
