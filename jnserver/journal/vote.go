package journal

import (
	"context"
	"errors"
	"fmt"

	"gojn/internal/base/javaerr"
	"gojn/internal/fault"
	"gojn/storage"
)

// checkVote refuses newEpoch and prepareRecovery if this node has no record of what it has promised and acknowledged (storage.Vote), or if
// an operator's files put that record in doubt. A wiped Java node answers with epoch 0 and no segments, which can lose edits: if nodes 1
// and 3 have acknowledged a transaction, 1 is wiped and 3 is down, then a recovery from 1 and 2 drops the transaction.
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

// voteWithheld returns the refusal of a node that does not vote, with a remedy. noClaim is the result of Journal.NoClaim.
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
	return refuse(javaerr.IOException, "%w (%s)", f, noClaim.Error()) // An error of another node must not count as this node's.
}

// voteRemedy tells an operator how to restore the vote, based on the other nodes' answers in noClaim. It ignores them for a node that fsck
// has repaired, because they do not show which edits that node still has.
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

// VoteRemedy tells an operator how to restore the journal's vote. It returns "" if the journal votes.
func (j *Journal) VoteRemedy() string {
	switch s := j.Snapshot(); {
	case s.PutIn != nil:
		return s.PutIn.Error()
	case !s.Vote.Withheld:
		return ""
	}
	return voteRemedy(j.Snapshot().Vote, j.NoClaim())
}

// ClaimVote restores a withheld vote if the other nodes answer that they have never promised an epoch, as in a cluster that has never had a
// writer. If one of them has promised an epoch, this node promises it too. A fenced writer then stays fenced, and a NameNode that hears
// this node first does not propose an epoch that is taken. The other nodes are asked without the journal's lock, and only if the vote is
// withheld.
func (j *Journal) ClaimVote(ctx context.Context) {
	if s := j.Snapshot(); !s.Vote.Withheld || s.EpochErr != nil || j.env.Peers == nil {
		return
	}
	highest, noClaim := j.env.Peers.NothingPromised(ctx, j.jid)
	if highest > storage.MaxLearned {
		noClaim = fmt.Errorf("a node says that it has promised epoch %d, which is implausibly high", highest)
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

// withWriter is withLock for startLogSegment and acceptRecovery. A journal that does not vote first asks the other nodes whether they have
// fenced the writer. The writer's other calls need no such check: they either need a segment that one of these two calls has created, or
// acknowledge no new edits.
func (j *Journal) withWriter(ctx context.Context, op string, r RequestInfo, first storage.TxID, call func() error) error {
	before := j.Snapshot()
	if before.Vote.Withheld { // wait for the rewrite first, so that the other nodes' answers are fresh
		if _, err := j.waitWhile(ctx, rewrites(first)); err != nil {
			return err
		}
	}
	heard := j.askPromises(ctx)
	return j.withLock(op, rewrites(first), func() error {
		// A format or rollback has overtaken the call, which Java's node would have run first. The call names no namespace, so no later
		// check would keep it out of the new journal.
		if before.Vote.Withheld && before.generation != j.dir.Generation() {
			return refuse(javaerr.IOException, "The journal was replaced while this node asked the others about the NameNode of epoch %d", r.Epoch)
		}
		if err := j.checkPromises(r, heard); err != nil {
			return err
		}
		return call()
	})
}

// promises is the result of asking the other nodes for their promised epochs, for one call of a writer.
type promises struct {
	highest storage.Epoch
	err     error // set if too few nodes have answered
}

var errNotAsked = errors.New("the other nodes were not asked yet")

// askPromises asks the other nodes what they have promised, if this journal has forgotten its own promises. mu is not held.
func (j *Journal) askPromises(ctx context.Context) promises {
	if !j.Snapshot().Vote.Withheld || j.env.Peers == nil {
		return promises{err: errNotAsked} // refuses the call if a rollback or a format withholds the vote before the call gets mu
	}
	var heard promises
	if peers, ok := j.env.Peers.(PromisePeers); ok {
		heard.highest, heard.err = peers.HighestPromise(ctx, j.jid)
	} else {
		heard.highest, _ = j.env.Peers.NothingPromised(ctx, j.jid)
	}
	return heard
}

// checkPromises refuses a writer that may have been fenced by a promise which this journal has forgotten. Java's node accepts such a
// writer, and together with a node that missed the election it then acknowledges txids a second time. mu is held.
func (j *Journal) checkPromises(r RequestInfo, heard promises) error {
	if !j.dir.Vote().Withheld || j.env.Peers == nil {
		return nil
	}
	if err := j.checkEpochs(); err != nil {
		return err
	}
	// Between doPreUpgrade and doUpgrade, raising the promised epoch would abandon the upgrade. A fenced writer must not cause that.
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
	if err := j.begin(r); err != nil { // like any refused call, this one still raises the promised epoch
		return err
	}
	return refuse(javaerr.IOException, "This node does not know what it has promised, and cannot rule out that the NameNode of epoch %d "+
		"is fenced. To fix it, %s (%w)", r.Epoch, voteRemedy(storage.Vote{}, heard.err), heard.err)
}

// errMidUpgrade refuses a change between doPreUpgrade and doUpgrade. It would abandon the upgrade, or go into a current/ that is not valid yet.
var errMidUpgrade = errors.New("a NameNode is upgrading the journal: try again when it has finished, or restart this node if it has failed")

// LearnPromise raises the promised epoch to e, which another node has promised. It does nothing if this journal votes.
func (j *Journal) LearnPromise(e storage.Epoch) error {
	return j.withLockSilent("vote", func() error {
		if !j.dir.Vote().Withheld || j.epochErr != nil || e <= j.fence.promised || e > storage.MaxLearned {
			return j.epochErr
		}
		if j.dir.MidUpgrade() {
			return errMidUpgrade
		}
		return j.raisePromise(e, "other JournalNodes")
	})
}

// WasEmptied reports whether the journal is unformatted although another node has promised an epoch, which means that this node was wiped.
// A format without force, as from namenode -initializeSharedEdits, is refused by the nodes that have data but succeeds on a wiped node. So
// such a format does not prove that the journal is new.
func (j *Journal) WasEmptied(ctx context.Context) bool {
	if j.env.Peers == nil {
		return false
	}
	_ = j.withLockSilent(opFormat, func() error { // the directory may have just been emptied; Format will meet any error again
		j.noticeEmptied()
		return nil
	})
	if j.Snapshot().Formatted() {
		return false
	}
	highest, _ := j.env.Peers.NothingPromised(ctx, j.jid)
	return highest > 0
}

// Permission is an operator's decision that a journal may vote although it does not know what it has promised.
type Permission struct {
	// Note says who gave the permission, when and why.
	Note string
	// Promised is the highest epoch that another node has promised. A journal that votes no longer asks the other nodes, so without this
	// epoch it would accept a writer that they have fenced.
	Promised storage.Epoch
	// GiveUp, if not nil, is the txid to which the committed txid is lowered. While lost edits count as committed, every recovery fails.
	GiveUp *storage.TxID
}

// AllowVote gives a withheld vote back (journalnode allow-vote). The caller has asked the other nodes.
func (j *Journal) AllowVote(p Permission) error {
	return j.withLockSilent("vote", func() error {
		if err := j.checkUsable(); err != nil || !j.dir.Vote().Withheld {
			return err
		}
		if j.dir.MidUpgrade() {
			return errMidUpgrade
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

// NoClaim returns the reason why ClaimVote could not restore the vote when it last asked the other nodes. It returns nil if there was no
// such reason, or if ClaimVote has not asked yet.
func (j *Journal) NoClaim() error {
	if err := j.noClaim.Load(); err != nil {
		return *err
	}
	return nil
}

// tellVote emits VoteWithheld or VoteGranted if the vote has changed since the last call. mu is held.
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
