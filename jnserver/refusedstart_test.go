package jnserver_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// missedRecovery returns a journal that has txids 1-8 in progress and has also started a segment at txid 8, which the
// other nodes would have refused.
func missedRecovery(t *testing.T) (*jnserver.Journal, jnserver.Env, *jt.Writer) {
	mem := memfs.New()
	env := jnservertest.NewEnv(mem, jt.NoFetch)
	env.WatchFiles = true
	mem.SetClock(env.Clock.Now)
	j := jnservertest.Open(t, env)
	jt.Must(t, j.Format(jt.FormatRequest()))
	first, misled := &jt.Writer{Epoch: 1}, &jt.Writer{Epoch: 2}
	jt.Must(t, errors.Join(j.StartLogSegment(first.Info(), 1, jt.Layout), j.Write(first.Info(), jt.Writes(1, 1, 8))))
	jt.Must(t, j.StartLogSegment(misled.Info(), 8, jt.Layout))
	return j, env, misled
}

// copyIn adds a finalized segment file to the directory, and runs enough scans for the node to process it.
func copyIn(t *testing.T, j *jnserver.Journal, env jnserver.Env, first, last storage.TxID) {
	clock := env.Clock.(*jt.Clock)
	clock.Advance(time.Minute)
	jt.WriteFile(t, env.FS, jt.Root+"/current/"+storage.FinalizedName(first, last), jt.SegmentFile(first, last))
	for range 3 {
		jt.Must(t, j.CheckFiles(t.Context()))
		clock.Advance(time.Minute)
	}
}

// TestSync_OverEmptyInProgressSegment: an in-progress segment that starts inside a missing segment prevents the
// download only if it contains edits.
func TestSync_OverEmptyInProgressSegment(t *testing.T) {
	for _, written := range []bool{false, true} {
		j, env, misled := missedRecovery(t)
		if written {
			jt.Must(t, j.Write(misled.Info(), jt.Writes(8, 8, 8)))
		}
		next := &jt.Writer{Epoch: 3, Committed: 8}
		jt.Must(t, errors.Join(j.StartLogSegment(next.Info(), 9, jt.Layout), j.Write(next.Info(), jt.Writes(9, 9, 9)), j.Close()))
		j = jnservertest.Open(t, env)
		plan, err := j.PlanSync([]fetch.SyncOffer{{Segments: []storage.Range{{First: 1, Last: 8}}}})
		if err != nil || len(plan.Fetch)+len(plan.Disputed) != 1 || (len(plan.Disputed) == 1) != written {
			t.Fatalf("written %t: %+v, %v", written, plan, err)
		}
		if !written {
			jt.Must(t, jnservertest.SyncIn(t, j, 8, 1, 8))
		}
	}
}

// TestEmptySegmentProvesNoEnd: a manually added file does not truncate the log merely because an empty segment starts
// directly after it.
func TestEmptySegmentProvesNoEnd(t *testing.T) {
	j, env, _ := missedRecovery(t)
	copyIn(t, j, env, 1, 7)
	jt.Must(t, j.Close())
	if m, err := jnservertest.Open(t, env).EditLogManifest(0, true); err != nil || fmt.Sprint(m.Logs) != "[[1,8]]" {
		t.Errorf("%v, %v", m, err)
	}
}

// TestCommittedTxIDIsSyncedBeforeVotingAgain: a node that stopped voting because of an unadopted file syncs its
// committed txid before it votes again.
func TestCommittedTxIDIsSyncedBeforeVotingAgain(t *testing.T) {
	j, env, _ := missedRecovery(t)
	jt.NewWriter(t, j, 3)
	copyIn(t, j, env, 20, 30)
	if j.VoteError() == nil {
		t.Fatal("the node votes")
	}
	jt.Must(t, errors.Join(j.StartLogSegment((&jt.Writer{Epoch: 3}).Info(), 41, jt.Layout), j.VoteError()))
	env.FS = env.FS.(*memfs.Mem).CrashClone(nil)
	if committed := jnservertest.Open(t, env).Snapshot().CommittedTxID(); committed != 40 {
		t.Errorf("txid %d is committed after a power cut", committed)
	}
}

// TestRestoredSegmentNeedsNoProofOfEnd: a segment that was in the index earlier is adopted even if the next segment is
// empty.
func TestRestoredSegmentNeedsNoProofOfEnd(t *testing.T) {
	j, env, _ := missedRecovery(t)
	w := jt.NewWriter(t, j, 3)
	jt.Must(t, errors.Join(j.FinalizeLogSegment(w.Info(), 1, 8), j.StartLogSegment(w.Info(), 9, jt.Layout)))
	jt.Must(t, errors.Join(env.FS.Remove(jt.Root+"/current/"+storage.FinalizedName(1, 8)), j.DropMissing()))
	copyIn(t, j, env, 1, 8)
	if m, err := j.EditLogManifest(0, false); err != nil || fmt.Sprint(m.Logs) != "[[1,8]]" {
		t.Errorf("%v, %v", m, err)
	}
}
