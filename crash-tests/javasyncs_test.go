package crashtests

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protodelim"

	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/qjournalpb"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// This file is the positive control for the simulated disk. With only the Java JournalNode's syncs, power cuts must
// lose a promised epoch, a finalizing rename, a recovery record and acknowledged edits. A simulation too lenient to
// find those losses would prove nothing about gojn, which must lose nothing under the same calls.

const (
	javaRoot   = "/java/ns1"
	javaLayout = -67
)

var javaInfo = storage.StorageInfo{LayoutVersion: javaLayout, NamespaceID: 7, ClusterID: "CID-java", CTime: 1}

func javaLong(n int64) []byte { return fmt.Appendf(nil, "%d\n", n) }

func javaCommittedTxID(t storage.TxID) []byte { return binary.BigEndian.AppendUint64(nil, uint64(t)) }

// javaSegment returns the contents of a segment file without padding.
func javaSegment(first, last storage.TxID) []byte {
	return append(editlog.AppendHeader(nil, javaLayout), frame.Range[storage.TxID](first, last)...)
}

// javaRecord returns the contents of paxos/<first>, without the trailing human-readable text.
func javaRecord(first, last storage.TxID, e storage.Epoch) ([]byte, error) {
	start, end, accepted, inProgress := uint64(first), uint64(last), uint64(e), true
	var out recordBytes
	_, err := protodelim.MarshalTo(&out, &qjournalpb.PersistedRecoveryPaxosData{
		SegmentState:    &qjournalpb.SegmentStateProto{StartTxId: &start, EndTxId: &end, IsInProgress: &inProgress},
		AcceptedInEpoch: &accepted,
	})
	return out, err
}

type recordBytes []byte

func (b *recordBytes) Write(p []byte) (int, error) {
	*b = append(*b, p...)
	return len(p), nil
}

// acknowledgedState records what a node has acknowledged and must therefore retain across a power cut.
type acknowledgedState struct {
	promised  storage.Epoch
	finalized map[storage.TxID]storage.TxID // first txid to last txid of each finalized segment
	edits     map[storage.TxID]storage.TxID // first txid to last durable txid of each segment
	records   map[storage.TxID]storage.TxID // first txid to last txid of each accepted recovery
}

// lost returns the kind of each acknowledged item that is missing from disk.
func (p acknowledgedState) lost(disk vfs.FS) []string {
	d, err := storage.Open(storage.Options{FS: disk, Root: javaRoot, LockOwner: "1@crash", Now: time.Now})
	if err != nil {
		return []string{"directory"}
	}
	defer func() { _ = d.Close() }()
	var lost []string
	if e, err := d.PromisedEpoch(); err != nil || e < p.promised {
		lost = append(lost, "promise")
	}
	for first, last := range p.finalized {
		if s, ok, err := d.Find(first); err != nil || !ok || s.InProgress || s.Last != last {
			lost = append(lost, "rename")
		}
	}
	for first, last := range p.edits {
		s, ok, err := d.Find(first)
		if err == nil && ok {
			var scan editlog.Scan
			scan, err = d.Scan(s)
			ok = scan.HasTxns() && scan.End >= last
		}
		if err != nil || !ok {
			lost = append(lost, "edits")
		}
	}
	for first, last := range p.records {
		if r, ok, err := d.Paxos(first); err != nil || !ok || r.End != last {
			lost = append(lost, "record")
		}
	}
	return lost
}

// journalCalls is the interface shared by javaNode and gojnNode. Each method returns when the node would send its
// response.
type journalCalls interface {
	newEpoch(e storage.Epoch) error
	startLogSegment(e storage.Epoch, first storage.TxID) error
	journal(first, last, committed storage.TxID) error
	finalizeLogSegment(last storage.TxID) error
	acceptRecovery(e storage.Epoch, first, last storage.TxID) error
}

// script returns calls that write three segments, the second with a lagging batch, and then recover the third as a new
// writer. Each successful call records its guarantees in p.
func script(n journalCalls, p *acknowledgedState) []func() error {
	return []func() error{
		func() error { return onSuccess(n.newEpoch(1), func() { p.promised = 1 }) },
		func() error { return n.startLogSegment(1, 1) },
		func() error { return onSuccess(n.journal(1, 3, 0), func() { p.edits[1] = 3 }) },
		func() error { return onSuccess(n.finalizeLogSegment(3), func() { p.finalized[1] = 3 }) },
		func() error { return n.startLogSegment(1, 4) },
		func() error { return onSuccess(n.journal(4, 6, 3), func() { p.edits[4] = 6 }) },
		func() error { return n.journal(7, 9, 9) }, // This batch is committed elsewhere, so the node may lose it.
		func() error {
			return onSuccess(n.finalizeLogSegment(9), func() { p.finalized[4], p.edits[4] = 9, 9 })
		},
		func() error { return n.startLogSegment(1, 10) },
		func() error { return onSuccess(n.journal(10, 11, 9), func() { p.edits[10] = 11 }) },
		func() error { return onSuccess(n.newEpoch(2), func() { p.promised = 2 }) },
		func() error {
			return onSuccess(n.acceptRecovery(2, 10, 14), func() { p.records[10], p.edits[10] = 14, 14 })
		},
	}
}

func onSuccess(err error, do func()) error {
	if err == nil {
		do()
	}
	return err
}

// countLosses runs the script and simulates power cuts before each disk operation and after the last. It returns the
// number of losses, indexed by the kind of power cut and then by the kind of loss.
func countLosses(t *testing.T, on func(fs vfs.FS) journalCalls, wrap func(vfs.FS) vfs.FS) map[string]map[string]int {
	t.Helper()
	mem := memfs.New()
	d, err := storage.Open(storage.Options{FS: mem, Root: javaRoot, LockOwner: "1@crash", Now: time.Now})
	if err == nil {
		err = errors.Join(d.Format(javaInfo, false), d.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	mem = mem.CrashClone(func() bool { return true }) // Make the format fully durable.

	p := acknowledgedState{
		finalized: map[storage.TxID]storage.TxID{}, edits: map[storage.TxID]storage.TxID{},
		records: map[storage.TxID]storage.TxID{},
	}
	found := map[string]map[string]int{"nothing kept": {}, "a part kept": {}, "everything kept": {}}
	random := rand.New(rand.NewPCG(1, 1))
	cut := func() {
		for how, keep := range map[string]func() bool{
			"nothing kept": nil, "a part kept": func() bool { return random.IntN(2) == 0 },
			"everything kept": func() bool { return true },
		} {
			for _, what := range p.lost(mem.CrashClone(keep)) {
				found[how][what]++
			}
		}
	}
	n := on(memfs.Inject(wrap(mem), func(memfs.Op) error { cut(); return nil }))
	for i, step := range script(n, &p) {
		if err := step(); err != nil {
			t.Fatalf("step %d: %v", i+1, err)
		}
	}
	cut()
	return found
}

// TestJavaSyncsLoseWhatWasPromised: under simulated power cuts, a node that syncs like the Java JournalNode loses
// promised epochs, recovery records and acknowledged edits. gojn loses nothing under the same calls.
func TestJavaSyncsLoseWhatWasPromised(t *testing.T) {
	plain := func(fsys vfs.FS) vfs.FS { return fsys }
	journaling := func(fsys vfs.FS) vfs.FS { return journalingFS{fsys} }
	java := func(fsys vfs.FS) journalCalls { return &javaNode{fs: fsys, current: javaRoot + "/current"} }
	ours := func(fsys vfs.FS) journalCalls { return newGojnNode(t, fsys) }
	must := []string{"edits", "promise", "record", "rename"}

	for _, c := range []struct {
		name string
		on   func(vfs.FS) journalCalls
		wrap func(vfs.FS) vfs.FS
		lost []string
	}{
		{"Java on the crash model", java, plain, must},
		// Even where each fsync of a file takes all earlier changes of directories along, as ext4's journal does.
		{"Java on a journaling file system", java, journaling, must},
		{"this node on the crash model", ours, plain, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			found := countLosses(t, c.on, c.wrap)
			t.Logf("lost, times seen: %v", found)
			if kinds := slices.Sorted(maps.Keys(found["nothing kept"])); !slices.Equal(kinds, c.lost) {
				t.Errorf("a cut that keeps nothing unsynced lost %v, want %v", kinds, c.lost)
			}
			if len(c.lost) == 0 && len(found["a part kept"]) > 0 {
				t.Errorf("a cut that keeps a part lost %v", found["a part kept"])
			}
			if kept := found["everything kept"]; len(kept) > 0 { // no power cut: the process was killed
				t.Errorf("lost although everything was kept: %v", kept)
			}
		})
	}
}

// journalingFS is a file system on which syncing any file also makes all earlier directory changes durable.
type journalingFS struct{ vfs.FS }

func (j journalingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := j.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return journalingFile{f, j.FS}, nil
}

type journalingFile struct {
	vfs.File
	fs vfs.FS
}

func (f journalingFile) Sync() error     { return errors.Join(f.File.Sync(), syncTree(f.fs, "/")) }
func (f journalingFile) SyncData() error { return errors.Join(f.File.SyncData(), syncTree(f.fs, "/")) }

func syncTree(fsys vfs.FS, dir string) error {
	entries, err := fsys.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() {
			err = errors.Join(err, syncTree(fsys, path.Join(dir, e.Name())))
		}
	}
	return errors.Join(err, fsys.SyncDir(dir))
}

// gojnNode implements journalCalls with a journal.Journal.
type gojnNode struct {
	*jnserver.Journal
	epoch   storage.Epoch
	serial  int64
	segment storage.TxID
	copied  []byte // what the next acceptRecovery downloads
}

func newGojnNode(t *testing.T, fsys vfs.FS) *gojnNode {
	n := &gojnNode{}
	env := jnserver.Env{FS: fsys, Clock: wallClock{}, Fetcher: n, LockOwner: "1@crash"}
	j, err := jnserver.OpenJournal(env, "ns1", javaRoot)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = j.Close() })
	n.Journal = j
	return n
}

type wallClock struct{}

func (wallClock) Now() time.Time { return time.Now() }

// CheckURL and Fetch implement journal.SegmentFetcher.
func (n *gojnNode) CheckURL(string) error { return nil }

func (n *gojnNode) Fetch(_ context.Context, _ string, dst io.Writer) (int64, error) {
	written, err := dst.Write(n.copied)
	return int64(written), err
}

func (n *gojnNode) request(committed storage.TxID) journal.RequestInfo {
	n.serial++
	return journal.RequestInfo{
		JournalID: "ns1", Epoch: n.epoch, Serial: n.serial, Client: "::1", Committed: committed, HasCommitted: committed != 0,
	}
}

func (n *gojnNode) newEpoch(e storage.Epoch) error {
	_, _, err := n.NewEpoch(javaInfo, e, "::1")
	n.epoch, n.serial = e, 0
	return err
}

func (n *gojnNode) startLogSegment(_ storage.Epoch, first storage.TxID) error {
	n.segment = first
	return n.StartLogSegment(n.request(0), first, javaLayout)
}

func (n *gojnNode) journal(first, last, committed storage.TxID) error {
	return n.Write(n.request(committed), journal.Batch{
		Segment: n.segment, First: first, Count: int64(last - first + 1), Records: frame.Range[storage.TxID](first, last),
	})
}

func (n *gojnNode) finalizeLogSegment(last storage.TxID) error {
	return n.FinalizeLogSegment(n.request(0), n.segment, last)
}

func (n *gojnNode) acceptRecovery(_ storage.Epoch, first, last storage.TxID) error {
	n.copied = javaSegment(first, last)
	state := journal.SegmentState{Start: first, End: last, InProgress: true}
	return n.AcceptRecovery(context.Background(), n.request(0), state, "copy")
}
