package journal

import (
	"context"
	"errors"
	"fmt"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
)

// checkVote refuses what would count as a vote of this node in an election or a recovery, if it has no record of what it has
// promised and acknowledged (storage.Vote). Java votes with 0 and nothing: with nodes 1 and 3 having acknowledged a
// transaction, 1 wiped and 3 down, a recovery from 1 and 2 loses it.
func (j *Journal) checkVote() error {
	j.dir.NoticeVote()
	if err := j.dir.PutIn(); err != nil {
		return filesPutIn(err)
	}
	if !j.dir.Vote().Withheld {
		return nil
	}
	return voteWithheld(j.dir.Root(), j.dir.Vote(), j.NoClaim())
}

func filesPutIn(why error) error {
	return refuse(javaerr.IOException, "This node takes no part in elections and recoveries: %w", why)
}

// voteWithheld names what helps in the case at hand, as far as noClaim, the answer of the other nodes, knows it.
func voteWithheld(root string, vote storage.Vote, noClaim error) error {
	kind, why := fault.Wiped, "was emptied, or was not formatted by a NameNode"
	if vote.Forgot {
		kind, why = fault.UnderRepair, "was repaired"
	}
	f := kind.Errorf("This node does not know what it has promised and acknowledged, and takes no part in elections and recoveries: "+
		"%s %s. To fix it, %s", root, why, voteRemedy(vote, noClaim))
	if noClaim == nil {
		return refuse(javaerr.IOException, "%w", f)
	}
	return refuse(javaerr.IOException, "%w (%w)", f, noClaim)
}

// voteRemedy is what an operator can do, by the other nodes' answer. That does not show what a repaired node has.
func voteRemedy(vote storage.Vote, noClaim error) string {
	var known interface{ Remedy() string }
	switch {
	case vote.Forgot:
		return fault.Roll + " if a NameNode is active, and otherwise do as 'journalnode status' says"
	case errors.As(noClaim, &known):
		return known.Remedy()
	}
	return "start the other nodes and " + fault.Roll
}

// VoteError is why this node takes no part in elections and recoveries of the journal, nil if it does.
func (j *Journal) VoteError() error {
	s := j.Snapshot()
	if s.PutIn != nil {
		return filesPutIn(s.PutIn)
	}
	if !s.Vote.Withheld {
		return nil
	}
	return voteWithheld(s.Root, s.Vote, j.NoClaim())
}

// VoteRemedy is what helps a journal that does not vote, "" if it votes.
func (j *Journal) VoteRemedy() string {
	switch s := j.Snapshot(); {
	case s.PutIn != nil:
		return s.PutIn.Error()
	case !s.Vote.Withheld:
		return ""
	}
	return voteRemedy(j.Snapshot().Vote, j.NoClaim())
}

// ClaimVote gives a withheld vote back if the other nodes say that nothing was ever promised, as in a cluster that has
// never had a writer. If one of them has promised something, it is promised here too: a fenced writer stays so, and the next
// NameNode that asks this node first does not propose an epoch that is taken. The question goes out without the journal's
// lock. Nothing is asked if the vote is not withheld.
func (j *Journal) ClaimVote(ctx context.Context) {
	if s := j.Snapshot(); !s.Vote.Withheld || s.EpochErr != nil || j.env.Peers == nil {
		return
	}
	highest, noClaim := j.env.Peers.NothingPromised(ctx, j.jid)
	if highest > storage.MaxLearned {
		noClaim = fmt.Errorf("a node says that it has promised epoch %d, which no NameNode gets to", highest)
		highest = 0
	}
	j.noClaim.Store(&noClaim)
	if noClaim != nil && highest <= j.Snapshot().Promised {
		return
	}
	err := j.withLockSilent("vote", func() (err error) {
		if unchanged := j.dir.Vote().Withheld && j.epochErr == nil && !j.dir.MidUpgrade(); !unchanged {
			return err
		}
		mayVote := noClaim == nil && (j.fence.promised == 0 || j.fence.promised == highest) // else a writer came meanwhile
		if highest > j.fence.promised {
			err = j.raisePromise(highest, "other JournalNodes")
		}
		if err == nil && mayVote {
			err = j.dir.GrantVote("")
		}
		return err
	})
	if err != nil {
		j.noClaim.Store(&err)
	}
}

// withWriter is withLock for the calls that let a writer in. Its other calls need a segment that one of these has put here, or
// acknowledge nothing new.
func (j *Journal) withWriter(ctx context.Context, op string, r RequestInfo, first storage.TxID, call func() error) error {
	before := j.Snapshot()
	if before.Vote.Withheld { // the answers of the other nodes must not grow old while the call waits
		if _, err := j.waitWhile(ctx, verifies(first)); err != nil {
			return err
		}
	}
	heard := j.askPromises(ctx)
	return j.withLock(op, verifies(first), func() error {
		// The call names no namespace, and Java's node would have done it before that format or rollback.
		if before.Vote.Withheld && before.generation != j.dir.Generation() {
			return refuse(javaerr.IOException, "The journal was replaced while this node asked the others about the NameNode of epoch %d", r.Epoch)
		}
		if err := j.checkPromises(r, heard); err != nil {
			return err
		}
		return call()
	})
}

// promises is what the other nodes have answered for one call of a writer.
type promises struct {
	highest storage.Epoch
	err     error // too few have answered
}

var errNotAsked = errors.New("the other nodes were not asked yet")

// askPromises asks the other nodes what they have promised, if this journal has forgotten its own promises. mu is not held.
func (j *Journal) askPromises(ctx context.Context) promises {
	if !j.Snapshot().Vote.Withheld || j.env.Peers == nil {
		return promises{err: errNotAsked} // it counts if a rollback or a format takes the vote before the call has the lock
	}
	var heard promises
	if peers, ok := j.env.Peers.(PromisePeers); ok {
		heard.highest, heard.err = peers.HighestPromise(ctx, j.jid)
	} else {
		heard.highest, _ = j.env.Peers.NothingPromised(ctx, j.jid)
	}
	return heard
}

// checkPromises refuses a writer that may have been fenced by a promise which this journal has forgotten. Java accepts it: with
// one more node that missed the election, it acknowledges txids a second time. mu is held.
func (j *Journal) checkPromises(r RequestInfo, heard promises) error {
	if !j.dir.Vote().Withheld || j.env.Peers == nil {
		return nil
	}
	if err := j.checkEpochs(); err != nil {
		return err
	}
	// A promise would undo an upgrade between its halves, which a fenced writer must not cause.
	if heard.highest > j.fence.promised && heard.highest <= storage.MaxLearned && !j.dir.MidUpgrade() {
		if err := j.raisePromise(heard.highest, "other JournalNodes"); err != nil {
			return err
		}
	}
	if highest := max(heard.highest, j.fence.promised); r.Epoch < highest {
		return admit(fence{promised: highest}, r).err
	}
	if heard.err == nil {
		return nil
	}
	if err := j.begin(r); err != nil { // as any refused call, it raises the promise
		return err
	}
	return refuse(javaerr.IOException, "This node does not know what it has promised, and cannot rule out that the NameNode of epoch %d "+
		"is fenced. To fix it, %s (%w)", r.Epoch, voteRemedy(storage.Vote{}, heard.err), heard.err)
}

// LearnPromise promises what other nodes have promised, if this journal does not vote and has promised less.
func (j *Journal) LearnPromise(e storage.Epoch) error {
	return j.withLockSilent("vote", func() error {
		if !j.dir.Vote().Withheld || j.epochErr != nil || e <= j.fence.promised || e > storage.MaxLearned {
			return j.epochErr
		}
		return j.raisePromise(e, "other JournalNodes")
	})
}

// WasEmptied reports whether an unformatted journal is one that was emptied: another node has promised something. A format without
// force, as of namenode -initializeSharedEdits, is refused by all nodes that have something, and done by the one that has
// lost it: it is no proof then that there was nothing.
func (j *Journal) WasEmptied(ctx context.Context) bool {
	if j.env.Peers == nil {
		return false
	}
	_ = j.withLockSilent(opFormat, func() error { // it may have been emptied since the last Inspect; the format meets any error again
		j.noticeEmptied()
		return nil
	})
	if j.Snapshot().Formatted() {
		return false
	}
	highest, _ := j.env.Peers.NothingPromised(ctx, j.jid)
	return highest > 0
}

// Permission is an operator's word that a journal may vote although it does not know what it has promised.
type Permission struct {
	// Note is who gives it, when and why.
	Note string
	// Promised is the highest promise of another node. A journal that votes asks nobody, and would accept a writer that they have fenced.
	Promised storage.Epoch
	// GiveUp, if not nil, replaces a higher committed txid, for which every recovery would fail.
	GiveUp *storage.TxID
}

// AllowVote gives a withheld vote back (journalnode allow-vote). The caller has asked the other nodes.
func (j *Journal) AllowVote(p Permission) error {
	return j.withLockSilent("vote", func() error {
		if err := j.checkUsable(); err != nil || !j.dir.Vote().Withheld {
			return err
		}
		if p.Promised > j.fence.promised && p.Promised <= storage.MaxLearned {
			if err := j.raisePromise(p.Promised, "other JournalNodes"); err != nil {
				return err
			}
		}
		if p.GiveUp != nil && *p.GiveUp < j.fence.committedTxID() {
			if err := j.dir.SetCommitted(*p.GiveUp); err != nil {
				return err
			}
			j.fence.committed = *p.GiveUp
		}
		return j.dir.GrantVote(p.Note)
	})
}

// NoClaim is why a withheld vote could not be given back when the others were last asked, nil if they were not.
func (j *Journal) NoClaim() error {
	if err := j.noClaim.Load(); err != nil {
		return *err
	}
	return nil
}

// tellVote emits what has changed of the vote since the last time. mu is held.
func (j *Journal) tellVote() {
	now := j.dir.Vote()
	if now == j.toldVote {
		return
	}
	was := j.toldVote
	j.toldVote = now
	switch {
	case now.Withheld:
		j.emit(VoteWithheld{})
	case now.Granted != "":
		j.emit(VoteGranted{Note: now.Granted})
	case was.Withheld && j.dir.State() == storage.Normal:
		j.emit(VoteGranted{})
	}
}
