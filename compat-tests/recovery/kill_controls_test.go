package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
)

// runNegativeControls lowers promises and removes a transaction on stopped nodes, to verify that the checks detect such
// faults.
func (q *killCluster) runNegativeControls() {
	q.t.Helper()
	q.roundName = "control"
	q.run(rollsOften)
	q.awaitInSync()
	q.kill(q.nodes...)
	q.abandon()
	two := q.nodes[:2]

	var undo []func()
	for _, v := range two {
		undo = append(undo, lowerPromise(q.t, v.Current(hadoop.JournalID)))
	}
	mustFind(q.t, "a lower promise of two nodes", q.checkPromises(), "has promised")
	mustFind(q.t, "a lower promise of two nodes", q.checkPromises(), "of a writer is promised by 1 nodes")
	for _, u := range undo {
		u()
	}
	mustFind(q.t, "nothing", append(q.checkPromises(), q.record.found...), "")

	lost := q.record.last
	for _, v := range two {
		q.loseFrom(v, lost)
	}
	mustFind(q.t, "a lost transaction", q.record.problems(q.copies()), fmt.Sprintf("acknowledged txid %d lies", lost))
	for _, v := range two {
		// Otherwise the client would notice that a committed transaction is missing, and refuse to recover.
		check(q.t, os.Truncate(filepath.Join(v.Current(hadoop.JournalID), "committed-txid"), 0))
		v.start(q.ctx, hadoop.JournalID)
	}
	check(q.t, q.takeOver())
	mustFind(q.t, "a lost transaction, and a takeover by the two that lost it", q.record.found, "are not in the log")
}

// loseFrom truncates the last segment of a stopped node just before txid.
func (q *killCluster) loseFrom(v *victim, txid int64) {
	q.t.Helper()
	for {
		segments := q.copyOf(v).Segments
		if segments[len(segments)-1].Last < txid {
			return
		}
		loseLastTransaction(q.t, v.Current(hadoop.JournalID))
	}
}

// mustFind checks that one of the problems contains text or, if text is empty, that there are no problems.
func mustFind(t *testing.T, after string, problems []string, text string) {
	t.Helper()
	found := strings.Contains(strings.Join(problems, "\n"), text)
	if text == "" {
		found = len(problems) == 0
	}
	if !found {
		t.Errorf("control: after %s, the checks find %q", after, problems)
	}
}

// loseLastTransaction removes the last transaction from the last segment of a stopped node.
func loseLastTransaction(t *testing.T, current string) (undo func()) {
	t.Helper()
	segments := must(oracle.ReadJournal(current))(t)
	s := segments[len(segments)-1]
	if len(s.Frames) == 0 {
		t.Fatalf("%s has nothing to lose", s.Path)
	}
	length := int64(len(s.Header))
	for _, f := range s.Frames[:len(s.Frames)-1] {
		length += int64(len(f.Bytes))
	}
	content := must(os.ReadFile(s.Path))(t)
	check(t, os.Truncate(s.Path, length))
	return func() { check(t, os.WriteFile(s.Path, content, 0o644)) }
}

// lowerPromise decrements the promised epoch of a stopped node.
func lowerPromise(t *testing.T, current string) (undo func()) {
	t.Helper()
	name := filepath.Join(current, "last-promised-epoch")
	epoch := must(readEpoch(name))(t)
	check(t, os.WriteFile(name, []byte(fmt.Sprintf("%d\n", epoch-1)), 0o644))
	return func() { check(t, os.WriteFile(name, []byte(fmt.Sprintf("%d\n", epoch)), 0o644)) }
}
