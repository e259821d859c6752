package storagetest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// A Scenario is one change to a journal directory, to be tested with an error or a power cut at each file operation.
type Scenario[D any] struct {
	Name   string
	Before func(t *testing.T, mem *memfs.Mem, d *storage.Dir) // optional setup, run before any fault is injected
	Run    func(d D) error
	// AllowsIntermediate reports whether v is a valid intermediate state. If the field is nil, only old and new are valid.
	AllowsIntermediate func(old, new, v View) bool
	WithCommitted      bool
	MayLagDisk         bool // after an error, the Dir may show the old state although reopening would complete the change
	Retryable          bool // Run may be repeated after an error, and then reaches the new state
}

// Allows reports whether v is a valid state after the scenario has failed or been interrupted.
func (s Scenario[D]) Allows(old, new, v View) bool {
	return v == old || v == new || s.AllowsIntermediate != nil && s.AllowsIntermediate(old, new, v)
}

// coreScenarios returns the scenarios that need no extension.
func coreScenarios() []Scenario[*storage.Dir] {
	find := func(d *storage.Dir, first storage.TxID) (storage.Segment, error) {
		s, ok, err := d.Find(first)
		if err == nil && !ok {
			err = errors.New("no segment")
		}
		return s, err
	}
	setRecord := func(t *testing.T, _ *memfs.Mem, d *storage.Dir) { Must(t, d.SetPaxos(AcceptedRecord)) }
	setPromisedRecord := func(t *testing.T, mem *memfs.Mem, d *storage.Dir) {
		setRecord(t, mem, d)
		Must(t, d.SetPromisedEpoch(6))
	}
	download := func(t *testing.T, _ *memfs.Mem, d *storage.Dir) {
		w, err := d.CreateDownload(7, 5)
		Must(t, err)
		_, err = w.Write([]byte(SegmentFile(7, 8)))
		Must(t, err)
		Must(t, w.Finish())
	}
	// A lagging node writes committed batches without a sync (HDFS-3885).
	unsynced := func(t *testing.T, mem *memfs.Mem, _ *storage.Dir) {
		WriteTo(t, mem, RootDir+"/"+InProgress(7), []byte(SegmentFile(7, 10)))
	}
	other := storage.StorageInfo{LayoutVersion: -66, NamespaceID: 42, ClusterID: "CID-other", CTime: 1}
	preUpgrade := func(t *testing.T, _ *memfs.Mem, d *storage.Dir) { Must(t, d.PreUpgrade()) }
	upgrade := func(t *testing.T, mem *memfs.Mem, d *storage.Dir) {
		preUpgrade(t, mem, d)
		Must(t, d.Upgrade(UpgradedInfo))
	}
	return append(VoteScenarios(), []Scenario[*storage.Dir]{
		{Name: "SetPromisedEpoch", Retryable: true, Run: func(d *storage.Dir) error { return d.SetPromisedEpoch(6) }},
		{Name: "SetWriterEpoch", Retryable: true, Run: func(d *storage.Dir) error { return d.SetWriterEpoch(5) }},
		{Name: "SetPaxos", Retryable: true, Run: func(d *storage.Dir) error { return d.SetPaxos(AcceptedRecord) }},
		{Name: "SetPaxos over a record", Retryable: true, Before: setPromisedRecord, Run: func(d *storage.Dir) error {
			return d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 6})
		}},
		{Name: "DeletePaxos", Retryable: true, Before: setRecord, Run: func(d *storage.Dir) error { return d.DeletePaxos(7) }},
		{Name: "StartSegment", Retryable: true, Run: func(d *storage.Dir) error {
			w, err := d.StartSegment(10, -67)
			if err != nil {
				return err
			}
			return w.Abort()
		}},
		{Name: "Finalize", Retryable: true, Before: unsynced, Run: func(d *storage.Dir) error {
			s, err := find(d, 7)
			if err != nil || !s.InProgress {
				return err
			}
			return d.Finalize(s, 10)
		}, AllowsIntermediate: func(old, _, v View) bool { // the unsynced batch may or may not be there
			return v.Segments == old.Segments && (v.Ends == "3 6 9 " || v.Ends == "3 6 10 ")
		}},
		{Name: "SetAside", Run: func(d *storage.Dir) error {
			s, ok, err := d.Find(7)
			if err != nil || !ok {
				return err
			}
			return d.SetAside(s, storage.SuffixStale)
		}, Retryable: true},
		{Name: "Discard", WithCommitted: true, Retryable: true, Before: setRecord, Run: func(d *storage.Dir) error {
			_, err := d.Discard(4)
			return err
		}, AllowsIntermediate: func(_, new, v View) bool {
			// The committed txid is lowered first, and then the segments are removed from newest to oldest.
			return v.Committed <= new.Committed && slices.Contains([]string{
				fmt.Sprint([]string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6), storage.InProgressName(7)}),
				fmt.Sprint([]string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6)}),
				fmt.Sprint([]string{storage.FinalizedName(1, 3)}),
			}, v.Segments)
		}},
		{Name: "Purge", Retryable: true, Before: func(t *testing.T, _ *memfs.Mem, d *storage.Dir) {
			Must(t, d.SetPaxos(storage.PaxosRecord{Start: 4, End: 6, AcceptedIn: 2}))
		}, Run: func(d *storage.Dir) error {
			r, err := d.Purge(7, 7)
			for _, f := range r.Failed {
				err = errors.Join(err, f.Err)
			}
			return err
		}, AllowsIntermediate: func(_, _, v View) bool {
			// Any of the purged files may be missing, but the journal must open normally and retain segment 7.
			return v.State == storage.Normal && strings.Contains(v.Segments, storage.InProgressName(7))
		}},
		{Name: "CompleteAccept", Retryable: true, MayLagDisk: true,
			Before: func(t *testing.T, mem *memfs.Mem, d *storage.Dir) { download(t, mem, d); setRecord(t, mem, d) },
			Run:    func(d *storage.Dir) error { _, err := d.CompleteAccept(AcceptedRecord); return err }},
		{Name: "complete acceptRecovery", MayLagDisk: true, Run: func(d *storage.Dir) error {
			w, err := d.CreateDownload(7, 5)
			if err != nil {
				return err
			}
			if _, err = w.Write([]byte(SegmentFile(7, 8))); err == nil {
				_, err = w.Scan()
			}
			if err == nil {
				err = w.Finish()
			}
			if err == nil {
				err = d.SetPaxos(AcceptedRecord)
			}
			if err != nil {
				return errors.Join(err, w.Abandon())
			}
			return w.Promote(AcceptedRecord)
		}, Retryable: true},
		{Name: "Format", Run: func(d *storage.Dir) error { return d.Format(FixtureInfo, true) },
			WithCommitted: true, Retryable: true},
		{Name: "Format with previous", Before: upgrade, Run: func(d *storage.Dir) error { return d.Format(other, true) },
			WithCommitted: true, Retryable: true},
		{Name: "Format with previous.tmp", Before: preUpgrade,
			Run: func(d *storage.Dir) error { return d.Format(other, true) }, WithCommitted: true, MayLagDisk: true},
		{Name: "Format of an empty journal", Before: func(t *testing.T, _ *memfs.Mem, d *storage.Dir) { Must(t, d.Format(other, true)) },
			Run: func(d *storage.Dir) error { return d.Format(FixtureInfo, true) }, WithCommitted: true, Retryable: true},
		{Name: "PreUpgrade", Run: (*storage.Dir).PreUpgrade, WithCommitted: true},
		{Name: "Upgrade", Before: preUpgrade, Run: func(d *storage.Dir) error { return d.Upgrade(UpgradedInfo) },
			WithCommitted: true, MayLagDisk: true},
		{Name: "FinalizeUpgrade", Before: upgrade, Run: (*storage.Dir).FinalizeUpgrade, WithCommitted: true, Retryable: true},
		{Name: "Rollback", Before: upgrade, Run: func(d *storage.Dir) error { _, err := d.Rollback(); return err },
			WithCommitted: true, Retryable: true},
	}...)
}

// VoteScenarios returns scenarios for a node that has lost its directory and so may not vote in failovers. Some restore
// its vote, and the others must not.
func VoteScenarios() []Scenario[*storage.Dir] {
	setPromise := func(d *storage.Dir) error { return d.SetPromisedEpoch(7) }
	setWriter := func(d *storage.Dir) error { return d.SetWriterEpoch(7) }
	grant := func(note string) func(d *storage.Dir) error {
		return func(d *storage.Dir) error { return d.GrantVote(note) }
	}
	return []Scenario[*storage.Dir]{
		{Name: "promise on a wiped node", Before: Wiped, Run: setPromise, Retryable: true, MayLagDisk: true},
		{Name: "new writer on a wiped node", Before: WipeAndPromise, Run: setWriter, Retryable: true, MayLagDisk: true},
		{Name: "GrantVote", Before: Wiped, Run: grant(""), Retryable: true, MayLagDisk: true},
		{Name: "GrantVote after a promise", Before: WipeAndPromise, Run: grant(""), Retryable: true, MayLagDisk: true},
		{Name: "GrantVote by hand", Before: Wiped, Run: grant("root: a new cluster"), Retryable: true, MayLagDisk: true,
			AllowsIntermediate: func(old, new, v View) bool { return v.Vote == old.Vote && v.Promised == new.Promised }},
		{Name: "GrantVote by hand after a promise", Before: WipeAndPromise, Run: grant("root"), Retryable: true, MayLagDisk: true},
		{Name: "Format of a wiped node", Before: WipeAndPromise, Run: func(d *storage.Dir) error { return d.Format(UpgradedInfo, true) },
			WithCommitted: true, Retryable: true, MayLagDisk: true, AllowsIntermediate: func(_, new, v View) bool {
				v.Vote.Withheld = false // The marker that withholds the vote is removed last.
				return v == new
			}},
		{Name: "Upgrade of a wiped node", Before: func(t *testing.T, mem *memfs.Mem, d *storage.Dir) {
			Wiped(t, mem, d)
			Must(t, d.PreUpgrade())
		}, Run: func(d *storage.Dir) error { return d.Upgrade(UpgradedInfo) }, WithCommitted: true, MayLagDisk: true},
	}
}
