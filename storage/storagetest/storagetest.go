// Package storagetest provides helpers for testing package storage and its extensions. It imports no extension.
//
//   - storagetest.go opens and modifies a journal directory, and want.go contains assertions about it.
//   - disk.go and files.go build and inspect in-memory disks.
//   - durable.go and growth.go set up a failed sync and a growing segment.
//   - rig.go runs the scenarios in scenarios.go under errors and power cuts. trials.go contains more shared tests.
package storagetest

import (
	"errors"
	"path"
	"syscall"
	"testing"
	"time"

	"gojn/storage"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// The directories of the test journal, and the owner recorded in its lock file.
const (
	RootDir    = "/data/jn/ns1"
	CurrentDir = RootDir + "/current"
	Owner      = "4711@jn1.example.com"
)

// FixtureInfo identifies the namespace of the Hadoop directories captured in testdata.
var FixtureInfo = storage.StorageInfo{
	LayoutVersion: -67,
	NamespaceID:   1073741825,
	ClusterID:     "CID-11111111-2222-3333-4444-555555555555",
	CTime:         1500000000000,
}

// UpgradedInfo is the StorageInfo that tests pass to Dir.Upgrade.
var UpgradedInfo = storage.StorageInfo{LayoutVersion: -99, NamespaceID: 1, ClusterID: "not taken", CTime: 1600000000000}

// AcceptedRecord is a recovery record that shortens the segment 7-9 of a Formatted disk to 7-8.
var AcceptedRecord = storage.PaxosRecord{Start: 7, End: 8, InProgress: true, AcceptedIn: 5}

// OpenSegment is the in-progress segment of a Formatted disk.
var OpenSegment = storage.Segment{First: 7, Last: storage.InvalidTxID, InProgress: true, Name: storage.InProgressName(7)}

// FixedNow returns a constant time. Options uses it as the clock.
func FixedNow() time.Time { return time.Date(2026, 11, 21, 22, 30, 51, 0, time.UTC) }

// Options returns the options for opening the journal at RootDir in fsys.
func Options(fsys vfs.FS) storage.Options {
	return storage.Options{FS: fsys, Root: RootDir, CurrentPerm: 0o700, LockOwner: Owner, Now: FixedNow}
}

// OsOptions is like Options, but for a journal at root on the real file system.
func OsOptions(root string) storage.Options {
	o := Options(vfs.OS())
	o.Root = root
	return o
}

// MustOpen opens the journal at RootDir without extensions and closes it when the test ends.
func MustOpen(t testing.TB, fsys vfs.FS) *storage.Dir {
	t.Helper()
	d, err := storage.Open(Options(fsys))
	if err != nil {
		t.Fatalf("Open: %v", err)
	}
	t.Cleanup(func() { _ = d.Close() })
	return d
}

// FailingAt wraps mem so that, while *failing is true, operations of the given kind on paths with the given base name
// fail with EIO.
func FailingAt(mem *memfs.Mem, kind, base string) (fsys vfs.FS, failing *bool) {
	failing = new(bool)
	return memfs.Inject(mem, func(op memfs.Op) error {
		if *failing && op.Kind == kind && path.Base(op.Path) == base {
			return syscall.EIO
		}
		return nil
	}), failing
}

// Must ends the test if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// SegmentNames returns the file names of the segments in d's index.
func SegmentNames(d *storage.Dir) []string {
	var out []string
	for _, s := range d.Segments() {
		out = append(out, s.Name)
	}
	return out
}

// StartSegment starts a segment at txid first, and fails the test on error.
func StartSegment(t *testing.T, d *storage.Dir, first storage.TxID) *storage.SegmentWriter {
	t.Helper()
	w, err := d.StartSegment(first, -67)
	Must(t, err)
	return w
}

// Write writes, syncs and closes an in-progress segment with the transactions first to last.
func Write(t testing.TB, d *storage.Dir, first, last storage.TxID) {
	t.Helper()
	w, err := d.StartSegment(first, -67)
	Must(t, err)
	Must(t, errors.Join(w.Append(frame.Range(first, last)), w.Sync(), w.Close()))
}

// Finalize finalizes the in-progress segment that starts at first.
func Finalize(t testing.TB, d *storage.Dir, first, last storage.TxID) {
	t.Helper()
	s, _, err := d.Find(first)
	Must(t, err)
	Must(t, d.Finalize(s, last))
}

// Rollback calls d.Rollback and returns only the error.
func Rollback(d *storage.Dir) error { _, err := d.Rollback(); return err }

// Wiped deletes current/ and formats the journal with FormatLikePeer, which leaves the node unable to vote in
// failovers.
func Wiped(t *testing.T, mem *memfs.Mem, d *storage.Dir) {
	t.Helper()
	Must(t, mem.RemoveAll(CurrentDir))
	Must(t, mem.SyncDir(RootDir))
	Must(t, d.FormatLikePeer(FixtureInfo))
	WantVote(t, "after FormatLikePeer", d, storage.Vote{Withheld: true})
}

// WipeAndPromise calls Wiped and then promises epoch 7, as a writer's request other than startLogSegment would. The node
// still cannot vote.
func WipeAndPromise(t *testing.T, mem *memfs.Mem, d *storage.Dir) {
	t.Helper()
	Wiped(t, mem, d)
	Must(t, d.SetPromisedEpoch(7))
	WantVote(t, "after a promise", d, storage.Vote{Withheld: true})
}
