package journal_test

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"gojn/internal/base/javaerr"
	"gojn/internal/fault"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// wantPromised checks the promised epoch.
func wantPromised(t *testing.T, j *journal.Journal, want storage.Epoch) {
	t.Helper()
	if epoch, err := j.LastPromisedEpoch(); err != nil || epoch != want {
		t.Fatalf("LastPromisedEpoch = %d, %v; want %d", epoch, err, want)
	}
}

// TestWipedNodeRefusesToVote: a wiped node refuses to vote, that is, to serve newEpoch and prepareRecovery, until a writer starts a segment
// on it. It serves all other calls, but restarts, higher epochs and accepted recoveries do not restore its vote.
func TestWipedNodeRefusesToVote(t *testing.T) {
	j, _, env := jt.Wiped(t, nil)
	jt.WantWithheld(t, j, true)
	w := &jt.Writer{Epoch: 5}
	_, err := j.PrepareRecovery(w.Info(), 1)
	if err == nil || !strings.Contains(err.Error(), "does not know what it has promised") {
		t.Fatalf("prepareRecovery: %v", err)
	}
	wantPromised(t, j, 5)
	_, err = j.EditLogManifest(0, true)
	jt.Must(t, errors.Join(err, j.Heartbeat(w.Info()), j.Close()))

	env.Fetcher = jt.FetchBytes(jt.SegmentFile(1, 4))
	j = jt.Open(t, env)
	jt.WantWithheld(t, j, true)
	jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 1, End: 4, InProgress: true}, "x")) // the others elected w
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 1, 4))
	jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(j.Snapshot().Info), j.DoFinalize(), j.Close()))

	j = jt.Open(t, env)
	jt.WantWithheld(t, j, true)
	jt.Must(t, j.StartLogSegment(w.Info(), 101, jt.Layout))
	jt.WantWithheld(t, j, false)
	_, _, err = j.NewEpoch(j.Snapshot().Info, 6, "10.0.0.1")
	jt.Must(t, errors.Join(err, j.Close()))
	jt.WantWithheld(t, jt.Open(t, env), false)
}

// TestFormattedNodeVotes: a node that a NameNode has formatted votes, and asks no other node about it.
func TestFormattedNodeVotes(t *testing.T) {
	peers := &jt.Peers{Promised: errors.New("no answer")}
	j, _, env := jt.Wiped(t, peers)
	jt.WantWithheld(t, j, true)
	request, force := jt.FormatRequest(), true
	request.Force = &force
	jt.Must(t, j.Format(request))
	jt.WantWithheld(t, j, false)
	jt.Must(t, j.Close())
	j = jt.Open(t, env)
	j.ClaimVote(t.Context())
	if _, _, err := j.NewEpoch(j.Snapshot().Info, 1, "10.0.0.1"); err != nil || peers.Asked != 0 {
		t.Fatalf("newEpoch: %v; the others were asked %d times", err, peers.Asked)
	}
}

// TestPeersGiveTheVoteBack: a wiped node votes again if its peers report that no epoch was ever promised, unless it has promised one itself
// in the meantime.
func TestPeersGiveTheVoteBack(t *testing.T) {
	peers := &jt.Peers{Promised: errors.New("jn2:8485 has promised epoch 3")}
	j, _, _ := jt.Wiped(t, peers)
	j.ClaimVote(t.Context())
	jt.WantWithheld(t, j, true)
	peers.Promised = nil
	peers.Meantime = func() { jt.Must(t, j.Heartbeat((&jt.Writer{Epoch: 4}).Info())) }
	j.ClaimVote(t.Context())
	jt.WantWithheld(t, j, true)
	peers.Meantime = nil
	j.ClaimVote(t.Context())
	jt.WantWithheld(t, j, true) // it has promised 4 itself

	for _, other := range []storage.Epoch{0, 7} { // in a five-node cluster, one node may have promised an epoch that no other knows
		j, _, env := jt.Wiped(t, &jt.Peers{Highest: other})
		j.ClaimVote(t.Context())
		jt.WantWithheld(t, j, false)
		wantPromised(t, j, other)
		jt.Must(t, j.Close())
		jt.WantWithheld(t, jt.Open(t, env), false)
	}
}

// TestLearnedPromise: a non-voting node adopts its peers' promised epoch if that is higher than its own and at most storage.MaxLearned.
// This does not restore its vote.
func TestLearnedPromise(t *testing.T) {
	peers := &jt.Peers{Promised: errors.New("jn2:8485 has promised it")}
	j, _, env := jt.Wiped(t, peers)
	for _, c := range []struct{ others, want storage.Epoch }{
		{1<<63 - 1, 0}, {1<<48 + 1, 0}, {-1, 0}, {7, 7}, {6, 7},
	} {
		peers.Highest = c.others
		j.ClaimVote(t.Context())
		wantPromised(t, j, c.want)
		jt.Must(t, j.LearnPromise(c.others))
		wantPromised(t, j, c.want)
		jt.WantWithheld(t, j, true)
	}
	jt.Must(t, j.Close())
	j = jt.Open(t, env)
	wantPromised(t, j, 7)
	if err := j.StartLogSegment((&jt.Writer{Epoch: 6}).Info(), 1, jt.Layout); err == nil {
		t.Fatal("a fenced writer started a segment")
	}
	jt.Must(t, j.StartLogSegment((&jt.Writer{Epoch: 8}).Info(), 1, jt.Layout))
	jt.Must(t, j.LearnPromise(9))
	wantPromised(t, j, 8) // a voting node ignores LearnPromise
}

// TestVoteEvents: the journal emits one event whenever its voting state changes, and one at each startup while it votes by an operator's
// permission.
func TestVoteEvents(t *testing.T) {
	var seen []string
	_, mem, env := jt.Wiped(t, &jt.Peers{})
	env.Events = func(_ string, e journal.Event) {
		switch e := e.(type) {
		case journal.VoteWithheld:
			seen = append(seen, "withheld")
		case journal.VoteGranted:
			seen = append(seen, "granted "+e.Note)
		}
	}
	want := func(what string, events ...string) {
		t.Helper()
		if strings.Join(seen, ",") != strings.Join(events, ",") {
			t.Errorf("%s: events %q, want %q", what, seen, events)
		}
		seen = nil
	}
	env.FS = jt.Everything(mem)
	j := jt.Open(t, env)
	want("open", "withheld")
	_, _, _ = j.NewEpoch(j.Snapshot().Info, 1, "") // refused
	want("refused")
	j.ClaimVote(t.Context())
	want("claimed", "granted ")
	jt.Must(t, j.Close())
	_ = jt.Open(t, env)
	want("open again")

	env.FS = jt.Everything(mem)
	d, err := storage.Open(storage.Options{FS: env.FS, Root: jt.Root, LockOwner: "1@x", Now: env.Clock.Now})
	jt.Must(t, err)
	jt.Must(t, errors.Join(d.GrantVote("root@jn1"), d.Close()))
	for range 2 {
		j = jt.Open(t, env)
		want("granted by an operator", "granted root@jn1")
		_, _, err := j.NewEpoch(j.Snapshot().Info, j.Snapshot().Promised+1, "")
		jt.Must(t, errors.Join(err, j.Close()))
	}
	j = jt.Open(t, env)
	seen = nil
	jt.Must(t, j.StartLogSegment((&jt.Writer{Epoch: 9}).Info(), 1, jt.Layout))
	jt.Must(t, j.Close())
	_ = jt.Open(t, env)
	want("after a writer started a segment")
}

// TestWipedCurrentWithPreviousDirectory: a wiped current/ next to a previous/ is not mistaken for an interrupted upgrade, and the promised
// epoch in previous/ still applies.
func TestWipedCurrentWithPreviousDirectory(t *testing.T) {
	mem := memfs.New()
	env := jt.NewEnv(mem, jt.NoFetch)
	j, _ := jt.Written(t, env)
	jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.UpgradedInfo)))
	w := jt.NewWriter(t, j, 2)
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 12)))
	jt.Must(t, j.Close())
	for _, name := range jt.Names(t, mem, jt.Root+"/current") {
		if name != "VERSION" { // as if an operator had restored VERSION
			jt.Must(t, mem.RemoveAll(jt.Root+"/current/"+name))
		}
	}
	jt.Must(t, mem.SyncDir(jt.Root+"/current"))
	for range 2 {
		j = jt.Open(t, env)
		jt.WantWithheld(t, j, true)
		if s := j.Snapshot(); s.Promised != 1 || s.Writer != 0 {
			t.Errorf("promised %d, writer %d", s.Promised, s.Writer)
		}
		jt.Must(t, j.Close())
	}
}

// TestRollbackToWiped: a vote that was given back after an upgrade is withheld again by a rollback to the wiped state.
func TestRollbackToWiped(t *testing.T) {
	j, _, env := jt.Wiped(t, nil)
	jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.UpgradedInfo)))
	jt.Must(t, j.StartLogSegment((&jt.Writer{Epoch: 5}).Info(), 101, jt.Layout))
	jt.WantWithheld(t, j, false)
	jt.Must(t, j.DoRollback())
	jt.WantWithheld(t, j, true)
	jt.Must(t, j.Close())
	j = jt.Open(t, env)
	jt.WantWithheld(t, j, true)
	wantPromised(t, j, 5)
}

// TestLearnedPromiseInAnUpgrade: a peer's promised epoch is adopted only after doUpgrade, so that it does not abandon an upgrade in
// progress.
func TestLearnedPromiseInAnUpgrade(t *testing.T) {
	j, _, _ := jt.Wiped(t, &jt.Peers{Promised: errors.New("jn2:8485 has promised epoch 9"), Highest: 9})
	jt.Must(t, j.DoPreUpgrade())
	j.ClaimVote(t.Context())
	jt.Must(t, j.DoUpgrade(jt.UpgradedInfo))
	j.ClaimVote(t.Context())
	wantPromised(t, j, 9)
	jt.WantWithheld(t, j, true)
}

// errorWithRemedy is an error from the peers that includes advice for the operator.
type errorWithRemedy struct{ error }

func (errorWithRemedy) Remedy() string { return "start jn3" }

// TestVoteErrorIncludesRemedy: the newEpoch error of a non-voting node gives the reason and what an operator can do about it, and
// VoteRemedy returns the same advice.
func TestVoteErrorIncludesRemedy(t *testing.T) {
	silent := errors.New("jn3 is silent")
	peers := &jt.Peers{}
	j, _, _ := jt.Wiped(t, peers)
	for _, c := range []struct {
		answer error
		want   string
	}{
		{silent, "start the other nodes and roll the edits"},
		{fmt.Errorf("asked: %w", errorWithRemedy{silent}), "start jn3"},
	} {
		peers.Promised = c.answer
		j.ClaimVote(t.Context())
		_, _, err := j.NewEpoch(j.Snapshot().Info, 9, "")
		if err == nil || !strings.Contains(err.Error(), "To fix it, "+c.want) || !strings.Contains(err.Error(), silent.Error()) {
			t.Errorf("newEpoch: %v, want %s", err, c.want)
		}
		if got := j.VoteRemedy(); !strings.HasPrefix(got, c.want) {
			t.Errorf("remedy %q, want %s", got, c.want)
		}
	}
	peers.Promised = nil
	j.ClaimVote(t.Context())
	if got := j.VoteRemedy(); got != "" {
		t.Errorf("VoteRemedy = %q for a voting journal, want none", got)
	}
}

// TestWipedJournalQueriesPeersBeforeAcceptingWriter: a wiped journal queries its peers' promised epochs, without holding its lock, before
// it accepts a writer. If its Peers do not implement PromisePeers, it accepts any writer that is not known to be fenced.
func TestWipedJournalQueriesPeersBeforeAcceptingWriter(t *testing.T) {
	peers := &jt.Peers{Highest: 2, Unheard: errors.New("jn3 is silent")}
	j, _, _ := jt.Wiped(t, peers)
	w := &jt.Writer{Epoch: 2}
	peers.Meantime = func() { jt.Must(t, j.LearnPromise(1)) } // takes the lock
	for _, err := range []error{
		j.StartLogSegment(w.Info(), 1, jt.Layout),
		j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 1, End: 4}, "x"),
	} {
		if !errors.Is(err, peers.Unheard) {
			t.Error(err)
		}
	}
	peers.Meantime = nil
	j, _, _ = jt.Wiped(t, struct{ journal.Peers }{peers})
	if err := j.StartLogSegment((&jt.Writer{Epoch: 1}).Info(), 1, jt.Layout); err == nil {
		t.Error("a fenced writer started a segment")
	}
	jt.Must(t, j.StartLogSegment(w.Info(), 1, jt.Layout))
}

// TestRegainingVotePersistsCommittedTxID: a wiped node that regains its vote through startLogSegment durably records all earlier txids as
// committed, and refuses to start a segment among them. The new segment alone is not enough, because a recovery ignores it while it is
// empty.
func TestRegainingVotePersistsCommittedTxID(t *testing.T) {
	other, _ := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	mem := memfs.New()
	j := jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, j.FormatLikePeer(other.Snapshot().Info))
	jt.Must(t, j.StartLogSegment(journal.RequestInfo{Epoch: 1}, 9, jt.Layout))

	j = jt.Open(t, jt.NewEnv(mem.CrashClone(nil), jt.NoFetch))
	w := jt.NewWriter(t, j, 2)
	if answer, err := j.PrepareRecovery(w.Info(), 4); err != nil || !answer.HasCommitted || answer.Committed != 8 {
		t.Errorf("prepareRecovery = %+v, %v; want committed txid 8", answer, err)
	}
	jt.WantError(t, j.StartLogSegment(w.Info(), 8, jt.Layout), javaerr.IllegalState, "txid 8 is committed")
	jt.Must(t, j.StartLogSegment(withCommitted(w.Info(), 20), 9, jt.Layout)) // a lagging node may receive a later committed txid
}

// TestVoteDoesNotBringBackADroppedBatch: a wiped node that regained its vote through a still empty segment accepts only a finalized copy of
// the previous segment. An in-progress copy may come from a node that missed a recovery, and may reach the committed txid with a batch that
// the recovery dropped.
func TestVoteDoesNotBringBackADroppedBatch(t *testing.T) {
	other, _ := jt.Written(t, jt.NewEnv(memfs.New(), jt.NoFetch))
	for _, end := range []storage.TxID{8, 20} {
		mem := memfs.New()
		j := jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
		jt.Must(t, j.FormatLikePeer(other.Snapshot().Info))
		jt.Must(t, j.StartLogSegment(journal.RequestInfo{Epoch: 1}, 9, jt.Layout))

		j = jt.Open(t, jt.NewEnv(mem.CrashClone(nil), jt.FetchBytes(jt.SegmentFile(4, end))))
		w := jt.NewWriter(t, j, 2)
		state := journal.SegmentState{Start: 4, End: end, InProgress: true}
		jt.WantError(t, j.AcceptRecovery(t.Context(), w.Info(), state, "url"), javaerr.IOException, "a NameNode has started segment 9 here")
		if state.InProgress = false; end == 8 {
			jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), state, "url"))
		}
	}
}

// TestWhichPromisesAreLearned: however a non-voting journal learns of a peer's promised epoch, it adopts the epoch only if that is higher
// than its own and at most storage.MaxLearned.
func TestWhichPromisesAreLearned(t *testing.T) {
	for name, hear := range map[string]func(*journal.Journal, storage.Epoch){
		"ClaimVote": func(j *journal.Journal, _ storage.Epoch) { j.ClaimVote(t.Context()) },
		"StartLogSegment": func(j *journal.Journal, _ storage.Epoch) {
			_ = j.StartLogSegment(journal.RequestInfo{Epoch: -1}, 1, jt.Layout)
		},
		"LearnPromise": func(j *journal.Journal, e storage.Epoch) { jt.Must(t, j.LearnPromise(e)) },
	} {
		peers := &jt.Peers{Promised: errors.New("something was promised")}
		j, _, env := jt.Wiped(t, peers)
		jt.Must(t, j.Close())
		raised := jt.RecordEvents[journal.PromiseRaised](&env.Events)
		j = jt.Open(t, env)
		for _, peers.Highest = range []storage.Epoch{5, 5, 4, storage.MaxLearned + 1, storage.MaxLearned} {
			hear(j, peers.Highest)
		}
		if got := *raised; len(got) != 2 || got[0].New != 5 || got[1].New != storage.MaxLearned {
			t.Errorf("%s: %+v", name, got)
		}
		if name == "ClaimVote" && !errors.Is(j.NoClaim(), peers.Promised) {
			t.Errorf("NoClaim = %v, want the peers' error", j.NoClaim())
		}
	}
}

// TestClaimVoteDoesNotRaiseEpochNeedlessly: ClaimVote does not raise the promised epoch in a new cluster, or if a writer restores the vote
// while the peers are being queried.
func TestClaimVoteDoesNotRaiseEpochNeedlessly(t *testing.T) {
	peers := &jt.Peers{}
	j, _, env := jt.Wiped(t, peers)
	jt.Must(t, j.Close())
	raised := jt.RecordEvents[journal.PromiseRaised](&env.Events)
	j = jt.Open(t, env)
	j.ClaimVote(t.Context())
	if jt.WantWithheld(t, j, false); len(*raised) > 0 {
		t.Errorf("%+v", *raised)
	}

	j, _, _ = jt.Wiped(t, peers)
	peers.Meantime = func() {
		peers.Meantime = nil
		jt.Must(t, j.StartLogSegment(journal.RequestInfo{Epoch: 3}, 1, jt.Layout))
		peers.Highest = 4
	}
	j.ClaimVote(t.Context())
	wantPromised(t, j, 3)
}

// TestAllowVote: AllowVote restores the vote, adopts the peers' promised epoch, and lowers the committed txid only if GiveUp is set. It has
// no effect on a journal that already votes.
func TestAllowVote(t *testing.T) {
	for _, c := range []struct {
		promised, wantPromised storage.Epoch
		giveUp                 *storage.TxID
		wantCommitted          storage.TxID
	}{
		{2, 3, nil, 9}, {3, 3, new(storage.TxID(9)), 9}, {4, 4, new(storage.TxID(5)), 5},
		{storage.MaxLearned, storage.MaxLearned, new(storage.TxID(10)), 9}, {storage.MaxLearned + 1, 3, nil, 9},
	} {
		j, _, env := jt.Wiped(t, nil)
		jt.Must(t, j.Heartbeat((&jt.Writer{Epoch: 3, Committed: 9}).Info()))
		jt.Must(t, j.Close())
		raised := jt.RecordEvents[journal.PromiseRaised](&env.Events)
		j = jt.Open(t, env)
		jt.Must(t, j.AllowVote(journal.Permission{Note: "by ann", Promised: c.promised, GiveUp: c.giveUp}))
		jt.Must(t, j.AllowVote(journal.Permission{Note: "by bob", Promised: 77, GiveUp: new(storage.TxID)}))
		if (len(*raised) > 0) != (c.wantPromised > 3) {
			t.Errorf("%+v: %+v", c, *raised)
		}
		before := j.Snapshot()
		jt.Must(t, j.Close())
		for _, s := range []*journal.Snapshot{before, jt.Open(t, env).Snapshot()} {
			if s.Vote != (storage.Vote{Granted: "by ann"}) || s.Promised != c.wantPromised || s.Committed != c.wantCommitted {
				t.Errorf("%+v: %+v, promised %d, committed %d", c, s.Vote, s.Promised, s.Committed)
			}
		}
	}
}

// TestFormatWhileAWriterIsChecked: a writer's call is refused if the journal is formatted while the call waits for the peers' promised
// epochs.
func TestFormatWhileAWriterIsChecked(t *testing.T) {
	peers := &jt.Peers{}
	j, _, _ := jt.Wiped(t, peers)
	peers.Meantime = func() {
		peers.Meantime = nil
		other := jt.FormatRequest()
		other.Info.NamespaceID, other.Force = other.Info.NamespaceID+1, new(true)
		jt.Must(t, j.Format(other))
	}
	jt.WantError(t, j.StartLogSegment((&jt.Writer{Epoch: 3, Committed: 5}).Info(), 6, jt.Layout), javaerr.IOException, "was replaced while")
	wantPromised(t, j, 0)
}

// TestFirstSegmentOnAWipedNode: the startLogSegment that restores the vote records the preceding txid as committed, unless the committed
// txid is already higher or the segment starts at txid 1.
func TestFirstSegmentOnAWipedNode(t *testing.T) {
	for _, c := range []struct{ first, told, want storage.TxID }{{1, 0, storage.InvalidTxID}, {10, 0, 9}, {10, 10, 10}} {
		j, _, _ := jt.Wiped(t, &jt.Peers{})
		jt.Must(t, j.StartLogSegment((&jt.Writer{Epoch: 3, Committed: c.told}).Info(), c.first, jt.Layout))
		if got := j.Snapshot().CommittedTxID(); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}

// TestWasEmptied: a journal that is not formatted was emptied if another node has promised something.
func TestWasEmptied(t *testing.T) {
	for _, c := range []struct {
		peers           journal.Peers
		formatted, want bool
	}{{&jt.Peers{Highest: 1}, false, true}, {&jt.Peers{Highest: 1}, true, false}, {&jt.Peers{}, false, false}, {nil, false, false}} {
		env := jt.NewEnv(memfs.New(), jt.NoFetch)
		env.Peers = c.peers
		j := jt.Open(t, env)
		if c.formatted {
			jt.Must(t, j.Format(jt.FormatRequest()))
		}
		if j.WasEmptied(t.Context()) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

// TestFormatOfAnEmptiedNode: a journal that was wiped while running detects this before a format, and does not vote after that format.
func TestFormatOfAnEmptiedNode(t *testing.T) {
	env := jt.NewEnv(memfs.New(), jt.NoFetch)
	env.Peers = &jt.Peers{Highest: 1}
	j, _ := jt.Written(t, env)
	jt.Must(t, env.FS.RemoveAll(jt.Root+"/current"))
	r := jt.FormatRequest()
	r.Emptied = j.WasEmptied(t.Context())
	jt.Must(t, j.Format(r))
	jt.WantWithheld(t, j, true)
}

// TestFailedClaimVoteReportsReason: if a peer reports an implausibly high epoch or the disk fails, ClaimVote does not restore the vote, and
// the journal reports why. ClaimVote does not take the journal's lock if the peers' responses change nothing.
func TestFailedClaimVoteReportsReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peers, f := &jt.Peers{Highest: storage.MaxLearned + 1}, failingOn("rename", "")
		_, mem, env := jt.Wiped(t, peers)
		env.FS = memfs.Inject(jt.Everything(mem), f.Hook)
		j := jt.Open(t, env)
		journal.AccessOf(j).Hold(func() { j.ClaimVote(t.Context()) })
		jt.WantError(t, j.VoteError(), javaerr.IOException, "which is implausibly high")
		peers.Highest, f.Armed = 0, true
		j.ClaimVote(t.Context())
		wantCause(t, j.NoClaim(), syscall.EIO)
	})
}

// TestVoteErrorOfRepairedNode: if fsck has withdrawn the vote, VoteError reports that the journal was repaired rather than wiped, and ends
// with the remedy.
func TestVoteErrorOfRepairedNode(t *testing.T) {
	j, mem, env := jt.Wiped(t, nil)
	jt.Must(t, errors.Join(j.LearnPromise(3), j.Close()))
	jt.WriteFile(t, mem, jt.Root+"/"+storage.VoteName, []byte("withheld by fsck, at epoch 3\n"))
	j = jt.Open(t, env)
	if err := j.VoteError(); err == nil || !strings.HasSuffix(err.Error(), "was repaired. To fix it, "+j.VoteRemedy()) {
		t.Error(err)
	}
}

// TestPromiseOfARefusedWriter: a non-voting journal that refuses a writer because too few peers respond still promises that writer's epoch.
// It refuses a fenced writer even during an upgrade, and never replaces an unreadable promised epoch with that of its peers, which may be
// lower.
func TestPromiseOfARefusedWriter(t *testing.T) {
	peers := &jt.Peers{Unheard: errors.New("jn3 is silent")}
	j, mem, env := jt.Wiped(t, peers)
	w := &jt.Writer{Epoch: 3}
	wantCause(t, j.StartLogSegment(w.Info(), 1, jt.Layout), peers.Unheard)
	wantPromised(t, j, 3)

	peers.Highest, peers.Unheard = 4, nil
	jt.Must(t, j.DoPreUpgrade())
	jt.WantError(t, j.StartLogSegment(w.Info(), 1, jt.Layout), javaerr.IOException, "less than the last promised epoch 4")
	jt.Must(t, errors.Join(j.DoUpgrade(jt.UpgradedInfo), j.DoFinalize(), j.Close()))

	f := failingOn("open", storage.PromisedName)
	env.FS, peers.Highest = memfs.Inject(mem, f.Hook), 2
	env.Add = func(journal.Access) journal.Extensions { f.Armed = true; return journal.Extensions{} }
	j = jt.Open(t, env)
	wantCause(t, j.StartLogSegment(w.Info(), 1, jt.Layout), syscall.EIO)
	f.Armed = false
	jt.WantError(t, j.StartLogSegment(journal.RequestInfo{Epoch: 2}, 1, jt.Layout), javaerr.IOException, "less than the last promised epoch 3")
}

// TestWriterFencedDuringRewriteIsRefused: a non-voting journal refuses a writer that was fenced while its call waited for the rewrite of a
// segment.
func TestWriterFencedDuringRewriteIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peers := &jt.Peers{}
		j, mem, env := jt.Wiped(t, peers)
		jt.Must(t, j.Close())
		jt.WriteFile(t, mem, jt.InProgressPath, jt.SegmentFile(4, 8))
		var verify func()
		env.Background = func(task func()) { verify = task }
		j = jt.Open(t, env)
		result := startBlockedCall(t, func() error { return accept(t, j, &jt.Writer{Epoch: 3}, 4, 8) })
		peers.Highest = 4
		verify()
		jt.WantError(t, <-result, javaerr.IOException, "less than the last promised epoch 4")
	})
}

// TestRepairedNodeKeepsItsFault: a journal that fsck has repaired is still reported as UnderRepair, not as Wiped, after ClaimVote.
func TestRepairedNodeKeepsItsFault(t *testing.T) {
	j, mem, env := jt.Wiped(t, &jt.Peers{Promised: errors.New("jn2 has promised epoch 3")})
	jt.Must(t, errors.Join(j.LearnPromise(3), j.Close()))
	jt.WriteFile(t, mem, jt.Root+"/"+storage.VoteName, []byte("withheld by fsck, at epoch 3\n"))
	j = jt.Open(t, env)
	for claims := range 2 {
		if f, _ := errors.AsType[fault.Fault](j.VoteError()); f.Kind != fault.UnderRepair {
			t.Errorf("after %d claims the kind is %q", claims, f.Kind)
		}
		j.ClaimVote(t.Context())
	}
}

// TestVoteDuringAnUpgrade: allow-vote is refused between doPreUpgrade and doUpgrade, and the upgrade can still complete.
func TestVoteDuringAnUpgrade(t *testing.T) {
	j, _, _ := jt.Wiped(t, nil)
	p := journal.Permission{Note: "lost disks", Promised: 7}
	jt.Must(t, j.DoPreUpgrade())
	for _, err := range []error{j.AllowVote(p), j.LearnPromise(7)} {
		if err == nil || !strings.Contains(err.Error(), "is upgrading the journal") {
			t.Error(err)
		}
	}
	jt.Must(t, j.DoUpgrade(j.Snapshot().Info))
	jt.WantWithheld(t, j, true)
	jt.Must(t, j.AllowVote(p))
	jt.WantWithheld(t, j, false)
}
