package power

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"gojn/compat-tests/internal/wire"
	"gojn/storage/storagetest/frame"
)

// faults holds the first violation of each kind found after one power cut.
type faults map[string]error

// Kinds of violations.
const (
	lostPromise  = "promise or writer's epoch"
	lostBatch    = "batch"
	lostFinalize = "finalize"
	lostAccept   = "accepted recovery"
	wrongVote    = "vote"
	unusable     = "does not go on"
)

func (f faults) add(kind string, node int, err error) {
	if err != nil && f[kind] == nil {
		f[kind] = fmt.Errorf("node %d: %w", node, err)
	}
}

func atLeast(what string, got, want int64) error {
	if got < want {
		return fmt.Errorf("%s is %d, and %d was acknowledged", what, got, want)
	}
	return nil
}

// checkNodes starts the nodes after a power cut and checks over RPC and HTTP that they are in the expected state s.
func (c *cluster) checkNodes(s state) faults {
	defer c.kill(c.all...)
	err := c.start(c.all...)
	if err == nil && s.repeat != nil {
		err = s.repeat()
	}
	if err != nil {
		return faults{unusable: err}
	}
	const epoch = 1000
	f := faults{}
	for node, n := range s.acked {
		answer, err := c.call(node, "getJournalState", id())
		if err != nil {
			return faults{unusable: err}
		}
		f.add(lostPromise, node, atLeast("the promised epoch", field(answer, 1), n.promised))
		if answer, err = c.call(node, "getJournalCTime", id()); err != nil || field(answer, 1) != s.cTime {
			f.add(unusable, node, cmp.Or(err, errors.New("an upgrade or a rollback was undone")))
		}
	}
	var voters []int
	for node, n := range s.acked {
		_, err := c.call(node, "newEpoch", id().Bytes(2, namespace(s.cTime).Message()).Int(3, epoch))
		switch {
		case err == nil && n.withheld:
			f.add(wrongVote, node, errors.New("it votes although it cannot know what it has promised"))
		case err == nil:
			voters = append(voters, node)
		case n.writer > 0: // a node may refuse to vote until a writer has started a segment on it
			f.add(wrongVote, node, err)
		}
	}
	for node, n := range s.acked {
		for first := range n.segments {
			if slices.Contains(voters, node) {
				c.checkRecovery(f, node, n, first, epoch)
			}
		}
		c.checkSegments(f, node, s)
	}
	if len(f) == 0 {
		f.add(unusable, 0, c.checkUsable(s))
	}
	return f
}

func (c *cluster) checkRecovery(f faults, node int, n ackedState, first, epoch int64) {
	answer, err := c.call(node, "prepareRecovery", c.info(epoch, -1).Int(2, first))
	has, _ := wire.Parse([]byte(answer.Text(1)))
	if err != nil {
		f.add(unusable, node, err)
		return
	}
	f.add(lostPromise, node, atLeast("the writer's epoch", field(answer, 3), n.writer))
	f.add(lostBatch, node, atLeast("the last txid", field(has, 2), n.segments[first].last))
	if inProgress := field(has, 3) != 0; inProgress {
		f.add(lostAccept, node, atLeast("the epoch of the recovery", field(answer, 2), n.segments[first].acceptedIn))
	}
}

func (c *cluster) checkSegments(f faults, node int, s state) {
	listed, err := c.writer(0).Manifest(c.t.Context(), node)
	f.add(unusable, node, err)
	for first, seg := range s.acked[node].segments {
		if seg.finalized && !slices.Contains(listed, [2]int64{first, seg.last}) {
			f.add(lostFinalize, node, fmt.Errorf("%d-%d is not among %v", first, seg.last, listed))
		}
		f.add(lostBatch, node, c.checkSegment(node, first, s.edits[first:seg.last+1]))
	}
}

// checkUsable checks that a new writer can recover and write a segment. For gojn, each node must also eventually have
// the complete log and be healthy.
func (c *cluster) checkUsable(s state) error {
	ctx, w := c.t.Context(), c.writer(s.cTime)
	recovered, err := w.Recover(ctx)
	if err != nil {
		return err
	}
	if recovered.Last < s.committed || s.ends && recovered.Last > s.committed {
		return fmt.Errorf("the log ends at txid %d, and not at %d", recovered.Last, s.committed)
	}
	next := recovered.Last + 1
	edits := [][]byte{frame.Encode(wire.OpStartLogSegment, next, nil), frame.Encode(wire.OpEndLogSegment, next+1, nil)}
	err = cmp.Or(w.Start(ctx, next), w.Write(ctx, next, edits...), w.Finalize(ctx, next+1))
	for _, node := range c.all {
		err = cmp.Or(err, c.checkSegment(node, next, edits))
	}
	if err != nil || c.java != nil {
		return err
	}
	return eventually(func() (err error) {
		for _, node := range c.all {
			errLog := c.checkLog(node, s)
			_, errHealth := c.get(node, "/health")
			err = errors.Join(err, errLog, errHealth)
		}
		return err
	})
}

// checkLog checks that a node lists and serves all committed edits.
func (c *cluster) checkLog(node int, s state) error {
	listed, err := c.writer(0).Manifest(c.t.Context(), node)
	next := s.kept
	for _, r := range listed {
		if r[0] == next && next <= s.committed {
			next = min(r[1], s.committed) + 1
			err = cmp.Or(err, c.checkSegment(node, r[0], s.edits[r[0]:next]))
		}
	}
	return cmp.Or(err, atLeast(fmt.Sprintf("on node %d the end of %v", node, listed), next-1, s.committed))
}
