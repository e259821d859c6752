package journal_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"gojn/internal/core/journal/coretest"
	"gojn/internal/core/storage"
	"gojn/internal/testing/watched"
	"gojn/jnserver/journal"
	"gojn/storage/vfs"
)

// missedRecovery returns a journal that has txids 1-8 in progress and has also started a segment at txid 8, which the
// other nodes would have refused.
func missedRecovery(t *testing.T) (*journal.Journal, journal.Env, *writer) {
	mem := vfs.NewMem()
	env := newEnv(mem, noFetch)
	env.WatchFiles = true
	mem.SetClock(env.Clock.Now)
	j := openJournal(t, env)
	must(t, j.Format(coretest.FormatRequest()))
	first, misled := &writer{Epoch: 1}, &writer{Epoch: 2}
	must(t, errors.Join(j.StartLogSegment(first.Info(), 1, layout), j.Write(first.Info(), coretest.Writes(1, 1, 8))))
	must(t, j.StartLogSegment(misled.Info(), 8, layout))
	return j, env, misled
}

// copyIn adds a finalized segment file to the directory, and runs enough scans for the node to process it.
func copyIn(t *testing.T, j *journal.Journal, env journal.Env, first, last storage.TxID) {
	clock := env.Clock.(*coretest.Clock)
	clock.Advance(time.Minute)
	coretest.WriteFile(t, env.FS, coretest.Root+"/current/"+storage.FinalizedName(first, last), segmentFile(first, last))
	for range 3 {
		must(t, j.CheckFiles(t.Context()))
		clock.Advance(time.Minute)
	}
}

// TestSync_OverEmptyInProgressSegment: an in-progress segment that starts inside a missing segment prevents the
// download only if it contains edits.
func TestSync_OverEmptyInProgressSegment(t *testing.T) {
	for _, written := range []bool{false, true} {
		j, env, misled := missedRecovery(t)
		if written {
			must(t, j.Write(misled.Info(), coretest.Writes(8, 8, 8)))
		}
		next := &writer{Epoch: 3, Committed: 8}
		must(t, errors.Join(j.StartLogSegment(next.Info(), 9, layout), j.Write(next.Info(), coretest.Writes(9, 9, 9)), j.Close()))
		j = openJournal(t, env)
		plan, err := j.PlanSync([]journal.SyncOffer{{Segments: []storage.Range{{First: 1, Last: 8}}}})
		if err != nil || len(plan.Fetch)+len(plan.Disputed) != 1 || (len(plan.Disputed) == 1) != written {
			t.Fatalf("written %t: %+v, %v", written, plan, err)
		}
		if !written {
			must(t, watched.SyncIn(t, j, 8, 1, 8))
		}
	}
}

// TestEmptySegmentProvesNoEnd: a manually added file does not truncate the log merely because an empty segment starts
// directly after it.
func TestEmptySegmentProvesNoEnd(t *testing.T) {
	j, env, _ := missedRecovery(t)
	copyIn(t, j, env, 1, 7)
	must(t, j.Close())
	if m, err := openJournal(t, env).EditLogManifest(0, true); err != nil || fmt.Sprint(m.Logs) != "[[1,8]]" {
		t.Errorf("%v, %v", m, err)
	}
}

// TestCommittedTxIDIsSyncedBeforeVotingAgain: a node that stopped voting because of an unadopted file syncs its
// committed txid before it votes again.
func TestCommittedTxIDIsSyncedBeforeVotingAgain(t *testing.T) {
	j, env, _ := missedRecovery(t)
	coretest.NewWriter(t, j, 3)
	copyIn(t, j, env, 20, 30)
	if j.VoteError() == nil {
		t.Fatal("the node votes")
	}
	must(t, errors.Join(j.StartLogSegment((&writer{Epoch: 3}).Info(), 41, layout), j.VoteError()))
	env.FS = env.FS.(*vfs.Mem).CrashClone(nil)
	if committed := openJournal(t, env).Snapshot().CommittedTxID(); committed != 40 {
		t.Errorf("txid %d is committed after a power cut", committed)
	}
}

// TestRestoredSegmentNeedsNoProofOfEnd: a segment that was in the index earlier is adopted even if the next segment is
// empty.
func TestRestoredSegmentNeedsNoProofOfEnd(t *testing.T) {
	j, env, _ := missedRecovery(t)
	w := coretest.NewWriter(t, j, 3)
	must(t, errors.Join(j.FinalizeLogSegment(w.Info(), 1, 8), j.StartLogSegment(w.Info(), 9, layout)))
	must(t, errors.Join(env.FS.Remove(coretest.Root+"/current/"+storage.FinalizedName(1, 8)), j.DropMissing()))
	copyIn(t, j, env, 1, 8)
	if m, err := j.EditLogManifest(0, false); err != nil || fmt.Sprint(m.Logs) != "[[1,8]]" {
		t.Errorf("%v, %v", m, err)
	}
}
