package storage_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/vfstest"
)

const (
	reservePath = rootDir + "/gojn.reserve"
	portion     = 64 << 10
)

// smallReserve has no part for segments: what is left of it is for promises.
var smallReserve = storage.Reserve{Promises: 4 * portion}

// fill leaves a file system free bytes and inodes.
func fill(mem *vfs.Mem, freeBytes, freeInodes int64) {
	bytes, inodes := mem.Used()
	mem.SetSpace(bytes+freeBytes, inodes+freeInodes, syscall.ENOSPC)
}

const enough = 1 << 30

func empty(mem *vfs.Mem) { mem.SetSpace(0, 0, nil) }

func wantLeft(t *testing.T, what string, d *storage.Dir, left int64, short bool) {
	t.Helper()
	if s := d.Reserve(); s.Left != left || s.Short() != short {
		t.Errorf("%s: the reserve is %+v, want %d bytes, short %t", what, s, left, short)
	}
}

func startSegment(t *testing.T, d *storage.Dir, first storage.TxID) *storage.SegmentWriter {
	t.Helper()
	w, err := d.StartSegment(first, -67)
	must(t, err)
	return w
}

// TestPromisesOnAFullDisk: on a full disk promises are written until the reserve is used up and edits are refused; once there is space
// the reserve is filled before a segment starts.
func TestPromisesOnAFullDisk(t *testing.T) {
	for _, short := range []error{syscall.ENOSPC, syscall.EDQUOT} {
		mem := formatted(t).settled()
		d := openReserved(t, mem, smallReserve)
		must(t, startSegment(t, d, 10).Abort())
		bytes, inodes := mem.Used()
		mem.SetSpace(bytes, inodes+100, short)

		must(t, d.SetPromisedEpoch(6))
		wantLeft(t, "a promise", d, 3*portion, true)
		must(t, d.SetWriterEpoch(6))
		must(t, d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 6}))
		wantLeft(t, "more of them", d, 3*portion, true)

		if _, err := d.StartSegment(20, -67); !errors.Is(err, short) || !strings.Contains(err.Error(), "no edits are taken until") {
			t.Errorf("a segment: %v", err)
		}
		if _, err := d.CreateDownload(7, 6); !errors.Is(err, short) {
			t.Errorf("a download: %v", err)
		}
		if err := d.PreUpgrade(); !errors.Is(err, short) {
			t.Errorf("an upgrade: %v", err)
		}
		// Another process takes what was given back, each time.
		promises := 0
		for e := storage.Epoch(7); d.SetPromisedEpoch(e) == nil; e++ {
			promises++
			fillUp(t, mem, promises)
		}
		if promises < 3 {
			t.Errorf("only %d more promises", promises)
		}
		wantPromise(t, mem, storage.Epoch(6+promises))

		mem.SetSpace(enough, 100, short)
		w := startSegment(t, d, 20)
		wantLeft(t, "space again", d, smallReserve.Promises, false)
		must(t, w.Append(edits(20, 21)))
		must(t, w.Close())
	}
}

// fillUp puts all free blocks into a file.
func fillUp(t *testing.T, mem *vfs.Mem, n int) {
	t.Helper()
	f, err := mem.OpenFile(fmt.Sprintf("/data/log-%d", n), os.O_RDWR|os.O_CREATE, 0o600)
	must(t, err)
	if _, err := f.WriteAt(make([]byte, 1<<20), 0); !vfs.NoSpace(err) {
		t.Fatalf("not full: %v", err)
	}
	must(t, f.Close())
}

// wantPromise cuts the power and looks.
func wantPromise(t *testing.T, mem *vfs.Mem, e storage.Epoch) {
	t.Helper()
	if v := onDisk(t, "after a power cut", mem.CrashClone(nil), false); v.Promised < e {
		t.Errorf("after a power cut epoch %d is promised, not %d", v.Promised, e)
	}
}

// TestSegmentOnAFullDisk: the first block of a segment may use the part of the reserve that is for it, and no other edits may.
func TestSegmentOnAFullDisk(t *testing.T) {
	mem := formatted(t).settled()
	d := openReserved(t, mem, storage.DefaultReserve)
	must(t, startSegment(t, d, 10).Abort())
	fill(mem, 0, 100)

	must(t, d.SetPromisedEpoch(6))
	must(t, d.SetWriterEpoch(6))
	w := startSegment(t, d, 20)
	wantLeft(t, "the first block", d, 5<<19-portion, true) // a small one, in the portion that the promises took
	must(t, w.Append(edits(20, 29)))
	must(t, w.Sync())
	err := w.Append(make([]byte, 1<<20)) // a second block
	if !vfs.NoSpace(err) {
		t.Errorf("a second block: %v", err)
	}
	must(t, w.Abort())
	if left := d.Reserve().Left; left < storage.DefaultReserve.Promises {
		t.Errorf("%d bytes are left after the edits", left)
	}
	if _, err := d.StartSegment(30, -67); !vfs.NoSpace(err) {
		t.Errorf("a second segment: %v", err)
	}
	must(t, d.SetPromisedEpoch(7))
	wantPromise(t, mem, 7)
	if v := onDisk(t, "after all", mem.CrashClone(nil), false); !strings.HasSuffix(v.Ends, " 29 ") {
		t.Errorf("the edits end at %s", v.Ends)
	}
}

// TestSegmentWaitsForReserve: a segment does not grow before the reserve has back what promises took from it.
func TestSegmentWaitsForReserve(t *testing.T) {
	mem := formatted(t).settled()
	d := openReserved(t, mem, smallReserve)
	w := startSegment(t, d, 10)
	fill(mem, 0, 100)
	must(t, d.SetPromisedEpoch(6))
	wantLeft(t, "a promise", d, 3*portion, true)
	fill(mem, portion, 100)
	must(t, w.Append(edits(10, 11))) // into what it has
	if err := w.Append(make([]byte, 1<<20)); !vfs.NoSpace(err) {
		t.Errorf("it grew: %v", err)
	}
	wantLeft(t, "the attempt", d, 4*portion, false)
	must(t, w.Abort())

	empty(mem)
	w = startSegment(t, d, 20)
	fill(mem, 0, 100)
	must(t, d.SetPromisedEpoch(7))
	wantLeft(t, "a second promise", d, 3*portion, true)
	empty(mem)
	must(t, w.Append(make([]byte, 1<<20)))
	wantLeft(t, "it grew", d, smallReserve.Promises, false)
	must(t, w.Abort())
}

// TestPromisesWithoutInodes: a file that replaces another may use the inode of the reserve.
func TestPromisesWithoutInodes(t *testing.T) {
	mem := formatted(t).settled()
	d := openReserved(t, mem, smallReserve)
	must(t, startSegment(t, d, 10).Abort())
	fill(mem, enough, 0)
	if _, err := d.CreateDownload(7, 6); !vfs.NoSpace(err) {
		t.Errorf("a download: %v", err)
	}
	wantLeft(t, "a download", d, smallReserve.Promises, false)
	for e := storage.Epoch(6); e < 10; e++ {
		must(t, d.SetPromisedEpoch(e))
		must(t, d.SetWriterEpoch(e))
	}
	must(t, d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 9}))
	wantPromise(t, mem, 9)
	if s := d.Reserve(); !s.Short() || s.Left != 0 || has(t, mem, reservePath) {
		t.Errorf("%+v", s)
	}
	if err := d.SetPaxos(storage.PaxosRecord{Start: 10, End: 10, AcceptedIn: 9}); !vfs.NoSpace(err) {
		t.Errorf("one more file: %v", err)
	}
	if _, err := d.StartSegment(20, -67); !vfs.NoSpace(err) {
		t.Errorf("a segment: %v", err)
	}
	empty(mem)
	must(t, startSegment(t, d, 20).Abort())
	wantLeft(t, "inodes again", d, smallReserve.Promises, false)
}

// TestReserveRemovedByHand: a reserve that an operator removed to make room is made again by the next segment.
func TestReserveRemovedByHand(t *testing.T) {
	mem := formatted(t).settled()
	d := openReserved(t, mem, smallReserve)
	w := startSegment(t, d, 10)
	must(t, mem.Remove(reservePath))
	must(t, w.Append(make([]byte, 2<<20)))
	must(t, w.Abort())
	must(t, startSegment(t, d, 20).Abort())
	wantLeft(t, "the next segment", d, smallReserve.Promises, false)
	if len(readFrom(t, mem, reservePath)) != 4*portion {
		t.Error("it is not there")
	}
}

// TestReserveNeedsTheLock: a Dir that does not hold the lock leaves the reserve alone.
func TestReserveNeedsTheLock(t *testing.T) {
	mem := formatted(t).settled()
	d := openReserved(t, mem, smallReserve)
	must(t, startSegment(t, d, 10).Abort())
	must(t, d.Close())
	openReserved(t, mem, smallReserve) // the other one
	fill(mem, 0, 0)
	if err := d.SetPromisedEpoch(6); err == nil {
		t.Error("promised without the lock")
	}
	if err := d.Format(fixtureInfo, true); err == nil {
		t.Error("formatted another's directory")
	}
	if got := len(readFrom(t, mem, reservePath)); got != 4*portion {
		t.Errorf("%d bytes are left", got)
	}

	mem = formatted(t).settled()
	must(t, startSegment(t, openReserved(t, mem, smallReserve), 10).Abort())
	must(t, mem.Remove(rootDir+"/in_use.lock")) // as a Java node does when it ends
	fill(mem, enough, 0)
	if _, err := storage.Open(withReserve(mem, smallReserve)); !vfs.NoSpace(err) || !has(t, mem, reservePath) {
		t.Errorf("no inode for the lock: %v", err)
	}
}

// fullDisks are the ways in which a disk is full, and the scenarios that fail on it; all others succeed.
var fullDisks = []struct {
	name  string
	space func(*vfs.Mem)
	fails []string
}{
	{"no blocks", func(m *vfs.Mem) { fill(m, 0, 1000) }, []string{"StartSegment", "a whole accept", "PromoteSynced",
		"PromoteSynced over one in progress", "ReplaceDamaged", "ReplaceDamaged beside previous"}},
	// One inode is all that the reserve has to give.
	{"no inodes", func(m *vfs.Mem) { fill(m, enough, 0) }, []string{"StartSegment", "a whole accept", "Format",
		"Format beside previous", "Format beside previous.tmp", "Upgrade", "a promise of the wiped", "GrantVote by hand",
		"Format of the wiped", "Upgrade of the wiped", "PromoteSynced", "PromoteSynced over one in progress",
		"ReplaceDamaged", "ReplaceDamaged beside previous", "UndoFormat", "UndoFormat without a copy"}},
}

// noSpace reports whether an error is for lack of space; downloads stop before the disk is full.
func noSpace(err error) bool { return vfs.NoSpace(err) || errors.Is(err, storage.ErrNoRoomToSync) }

// TestPowerCutsOnAFullDisk: TestPowerCuts holds on a full disk too. What may not use the reserve fails and leaves the old
// state; everything else succeeds.
func TestPowerCutsOnAFullDisk(t *testing.T) {
	for _, full := range fullDisks {
		for _, s := range crashScenarios() {
			t.Run(full.name+"/"+s.name, func(t *testing.T) {
				old, new := states(t, s)
				random := rand.New(rand.NewPCG(1, 2))
				var cuts []*vfs.Mem
				cut := func(mem *vfs.Mem, _ int) error {
					cuts = append(cuts, mem.CrashClone(nil), everything(mem), mem.CrashClone(func() bool { return random.IntN(2) == 0 }))
					return nil
				}
				mem, d, run := arena(t, s, smallReserve, cut)
				full.space(mem)
				err := run()
				if fails := slices.Contains(full.fails, s.name); fails != (err != nil) || err != nil && !noSpace(err) {
					t.Fatalf("%v, want an error: %t", err, fails)
				}
				for i, c := range cuts {
					empty(c)
					what := fmt.Sprintf("power cut %d before operation %d", i%3, i/3+1)
					v := onDisk(t, what, c, s.withCommitted)
					if !s.allows(old, new, v) && (err == nil || !s.allows(old, old, v)) {
						t.Fatalf("%s:\n%+v\nis neither\n%+v\nnor\n%+v", what, v, old, new)
					}
				}
				if err == nil {
					after := mem.CrashClone(nil)
					empty(after)
					if v := onDisk(t, "after it", after, s.withCommitted); v != new {
						t.Fatalf("done, and after a power cut there is\n%+v\nnot\n%+v", v, new)
					}
				}
				empty(mem)
				d.Reopen()
				if d.State() != storage.Normal || s.name == "PreUpgrade" {
					return
				}
				must(t, startSegment(t, d, 100).Abort())
				wantLeft(t, "space again", d, smallReserve.Promises, false)
			})
		}
	}
}

// TestPromisesOnFullFileSystems: on real file systems, filled to the last block after each promise, epochs, a record and a first segment
// can be written. It needs root and the mkfs commands.
func TestPromisesOnFullFileSystems(t *testing.T) {
	for _, kind := range vfstest.FileSystems() {
		if kind.Kind == "btrfs" || kind.Options != "" {
			continue // btrfs has its own space for metadata, for which this reserve is no help; options change nothing here
		}
		t.Run(kind.Name, func(t *testing.T) { fullFileSystem(t, vfstest.NewDisk(t, kind)) })
	}
}

func fullFileSystem(t *testing.T, disk *vfstest.Disk) {
	o := withReserve(vfs.OS(), storage.DefaultReserve)
	o.Root = disk.Dir + "/ns1"
	d, err := storage.Open(o)
	must(t, err)
	defer func() { _ = d.Close() }()
	must(t, d.Format(fixtureInfo, false))
	must(t, d.SetPromisedEpoch(1))
	must(t, startSegment(t, d, 1).Abort())
	ballast := disk.Dir + "/ballast"
	fillDisk(t, ballast)

	must(t, d.SetPromisedEpoch(2))
	must(t, d.SetPaxos(storage.PaxosRecord{Start: 1, End: 3, InProgress: true, AcceptedIn: 2}))
	must(t, d.SetWriterEpoch(2))
	w := startSegment(t, d, 10)
	must(t, w.Append(edits(10, 100)))
	must(t, w.Sync())
	must(t, w.Abort())
	first := d.Reserve()

	promised, more := storage.Epoch(2), 0
	for ; more < 20; more++ {
		fillDisk(t, ballast) // with what is left of a portion
		if err := d.SetPromisedEpoch(promised + 1); err != nil {
			if !vfs.NoSpace(err) {
				t.Errorf("a further promise: %v", err)
			}
			break
		}
		promised++
	}
	t.Logf("%d bytes are left after the first segment; %d more promises on a disk that was filled after each; then %d bytes",
		first.Left, more, d.Reserve().Left)
	if more < 4 {
		t.Errorf("only %d promises", more)
	}
	if _, err := d.StartSegment(200, -67); !vfs.NoSpace(err) {
		t.Errorf("a second segment: %v", err)
	}
	if e, err := d.PromisedEpoch(); err != nil || e != promised {
		t.Errorf("promised %d, %v; it was %d", e, err, promised)
	}

	must(t, os.Remove(ballast))
	w = startSegment(t, d, 200)
	must(t, w.Append(make([]byte, 2<<20)))
	must(t, w.Close())
	wantLeft(t, "room again", d, 5<<19, false)
	must(t, d.SetPromisedEpoch(promised+1))
}

// fillDisk takes all free blocks.
func fillDisk(t *testing.T, name string) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	must(t, err)
	defer func() { _ = f.Close() }()
	noise := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	for size := len(noise); size > 0; size /= 4 {
		var err error
		for err == nil {
			_, err = f.Write(noise[:size])
		}
		if !errors.Is(err, unix.ENOSPC) {
			t.Fatal(err)
		}
		_ = f.Sync() // as far as it goes
	}
}
