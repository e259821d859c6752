package fulldisk_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
	"gojn/storage/vfs/vfstest"
)

const reservePath = st.RootDir + "/gojn.reserve"

// TestPromisesOnAFullDisk: on a full disk, edits are refused, but promises succeed until the reserve is used up. Once
// there is space, the reserve is refilled before a segment starts. Each epoch has one more digit, so that it needs a new file.
func TestPromisesOnAFullDisk(t *testing.T) {
	for _, short := range []error{syscall.ENOSPC, syscall.EDQUOT} {
		mem := st.Formatted(t).DurableCopy()
		d := jnservertest.OpenReserved(t, mem, jnservertest.SmallReserve)
		st.Must(t, st.StartSegment(t, d.Dir, 10).Abort())
		bytes, inodes := mem.Used()
		mem.SetSpace(bytes, inodes+100, short)

		st.Must(t, d.SetPromisedEpoch(6))
		jnservertest.WantReserveLeft(t, "a promise in place", d, 4*jnservertest.ReserveChunk, false)
		st.Must(t, d.SetPromisedEpoch(10))
		jnservertest.WantReserveLeft(t, "a promise", d, 3*jnservertest.ReserveChunk, true)
		st.Must(t, d.SetWriterEpoch(10))
		st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 6}))
		jnservertest.WantReserveLeft(t, "more of them", d, 3*jnservertest.ReserveChunk, true)

		if _, err := d.StartSegment(20, -67); !errors.Is(err, short) || !strings.Contains(err.Error(), "edits are refused until") {
			t.Errorf("a segment: %v", err)
		}
		if _, err := d.CreateDownload(7, 6); !errors.Is(err, short) {
			t.Errorf("a download: %v", err)
		}
		if err := d.PreUpgrade(); !errors.Is(err, short) {
			t.Errorf("an upgrade: %v", err)
		}
		// Another process takes what was given back, each time.
		promises, promised := 0, storage.Epoch(10)
		for d.SetPromisedEpoch(10*promised) == nil {
			promises, promised = promises+1, 10*promised
			fillUp(t, mem, promises)
		}
		if promises < 3 {
			t.Errorf("only %d more promises", promises)
		}
		wantPromise(t, mem, promised)

		mem.SetSpace(st.AmpleSpace, 100, short)
		w := st.StartSegment(t, d.Dir, 20)
		jnservertest.WantReserveLeft(t, "space again", d, jnservertest.SmallReserve.Promises, false)
		st.Must(t, w.Append(frame.Range(20, 21)))
		st.Must(t, w.Close())
	}
}

// fillUp creates a file that occupies all free blocks.
func fillUp(t *testing.T, mem *memfs.Mem, n int) {
	t.Helper()
	f, err := mem.OpenFile(fmt.Sprintf("/data/log-%d", n), os.O_RDWR|os.O_CREATE, 0o600)
	st.Must(t, err)
	if _, err := f.WriteAt(make([]byte, 1<<20), 0); !vfs.NoSpace(err) {
		t.Fatalf("not full: %v", err)
	}
	st.Must(t, f.Close())
}

// wantPromise checks that a promised epoch of at least e survives a power failure.
func wantPromise(t *testing.T, mem *memfs.Mem, e storage.Epoch) {
	t.Helper()
	if v := jnservertest.Rig.ViewOnDisk(t, "after a power cut", mem.CrashClone(nil), false); v.Promised < e {
		t.Errorf("after a power cut epoch %d is promised, not %d", v.Promised, e)
	}
}

// TestSegmentOnAFullDisk: only the first block of a new NameNode's first segment may use the space reserved for
// segments.
func TestSegmentOnAFullDisk(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.OpenReserved(t, mem, fulldisk.DefaultReserve)
	st.Must(t, st.StartSegment(t, d.Dir, 10).Abort())
	st.LimitFreeSpace(mem, 0, 100)

	st.Must(t, d.SetPromisedEpoch(6))
	st.Must(t, d.SetWriterEpoch(6))
	w := st.StartSegment(t, d.Dir, 20)
	jnservertest.WantReserveLeft(t, "the first block", d, 5<<19-jnservertest.ReserveChunk, true) // a small one, in the portion that the promises took
	st.Must(t, w.Append(frame.Range(20, 29)))
	st.Must(t, w.Sync())
	err := w.Append(make([]byte, 1<<20)) // a second block
	if !vfs.NoSpace(err) {
		t.Errorf("a second block: %v", err)
	}
	st.Must(t, w.Abort())
	if left := d.Room.State().Left; left < fulldisk.DefaultReserve.Promises {
		t.Errorf("%d bytes are left after the edits", left)
	}
	if _, err := d.StartSegment(30, -67); !vfs.NoSpace(err) {
		t.Errorf("a second segment: %v", err)
	}
	st.Must(t, d.SetPromisedEpoch(7))
	wantPromise(t, mem, 7)
	if v := jnservertest.Rig.ViewOnDisk(t, "after all", mem.CrashClone(nil), false); !strings.HasSuffix(v.Ends, " 29 ") {
		t.Errorf("the edits end at %s", v.Ends)
	}
}

// TestSegmentWaitsForReserve: a segment does not grow until the space that promises took from the reserve has been
// restored.
func TestSegmentWaitsForReserve(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.OpenReserved(t, mem, jnservertest.SmallReserve)
	w := st.StartSegment(t, d.Dir, 10)
	st.LimitFreeSpace(mem, 0, 100)
	st.Must(t, d.SetPromisedEpoch(10)) // A longer number needs a new file.
	jnservertest.WantReserveLeft(t, "a promise", d, 3*jnservertest.ReserveChunk, true)
	st.LimitFreeSpace(mem, jnservertest.ReserveChunk, 100)
	st.Must(t, w.Append(frame.Range(10, 11))) // into what it has
	if err := w.Append(make([]byte, 1<<20)); !vfs.NoSpace(err) {
		t.Errorf("it grew: %v", err)
	}
	jnservertest.WantReserveLeft(t, "the attempt", d, 4*jnservertest.ReserveChunk, false)
	st.Must(t, w.Abort())

	st.RemoveSpaceLimit(mem)
	w = st.StartSegment(t, d.Dir, 20)
	st.LimitFreeSpace(mem, 0, 100)
	st.Must(t, d.SetPromisedEpoch(100))
	jnservertest.WantReserveLeft(t, "a second promise", d, 3*jnservertest.ReserveChunk, true)
	st.RemoveSpaceLimit(mem)
	st.Must(t, w.Append(make([]byte, 1<<20)))
	jnservertest.WantReserveLeft(t, "it grew", d, jnservertest.SmallReserve.Promises, false)
	st.Must(t, w.Abort())
}

// TestPromisesWithoutInodes: when no inodes are free, the reserve file gives up its inode so that metadata files can be
// replaced.
func TestPromisesWithoutInodes(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.OpenReserved(t, mem, jnservertest.SmallReserve)
	st.Must(t, st.StartSegment(t, d.Dir, 10).Abort())
	st.LimitFreeSpace(mem, st.AmpleSpace, 0)
	if _, err := d.CreateDownload(7, 6); !vfs.NoSpace(err) {
		t.Errorf("a download: %v", err)
	}
	jnservertest.WantReserveLeft(t, "a download", d, jnservertest.SmallReserve.Promises, false)
	for e := storage.Epoch(6); e < 10; e++ {
		st.Must(t, d.SetPromisedEpoch(e))
		st.Must(t, d.SetWriterEpoch(e))
	}
	st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 9}))
	wantPromise(t, mem, 9)
	if s := d.Room.State(); !s.Short() || s.Left != 0 || st.Exists(t, mem, reservePath) {
		t.Errorf("%+v", s)
	}
	if err := d.SetPaxos(storage.PaxosRecord{Start: 10, End: 10, AcceptedIn: 9}); !vfs.NoSpace(err) {
		t.Errorf("one more file: %v", err)
	}
	if _, err := d.StartSegment(20, -67); !vfs.NoSpace(err) {
		t.Errorf("a segment: %v", err)
	}
	st.RemoveSpaceLimit(mem)
	st.Must(t, st.StartSegment(t, d.Dir, 20).Abort())
	jnservertest.WantReserveLeft(t, "inodes again", d, jnservertest.SmallReserve.Promises, false)
}

// TestReserveRemovedByHand: a reserve file that an operator deleted is recreated when the next segment starts.
func TestReserveRemovedByHand(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.OpenReserved(t, mem, jnservertest.SmallReserve)
	w := st.StartSegment(t, d.Dir, 10)
	st.Must(t, mem.Remove(reservePath))
	st.Must(t, w.Append(make([]byte, 2<<20)))
	st.Must(t, w.Abort())
	st.Must(t, st.StartSegment(t, d.Dir, 20).Abort())
	jnservertest.WantReserveLeft(t, "the next segment", d, jnservertest.SmallReserve.Promises, false)
	if len(st.ReadFrom(t, mem, reservePath)) != 4*jnservertest.ReserveChunk {
		t.Error("it is not there")
	}
}

// TestReserveNeedsTheLock: a Dir that does not hold the lock leaves the reserve alone.
func TestReserveNeedsTheLock(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.OpenReserved(t, mem, jnservertest.SmallReserve)
	st.Must(t, st.StartSegment(t, d.Dir, 10).Abort())
	st.Must(t, d.Close())
	jnservertest.OpenReserved(t, mem, jnservertest.SmallReserve) // the other one
	st.LimitFreeSpace(mem, 0, 0)
	if err := d.SetPromisedEpoch(6); err == nil {
		t.Error("promised without the lock")
	}
	if err := d.Format(st.FixtureInfo, true); err == nil {
		t.Error("formatted another's directory")
	}
	if got := len(st.ReadFrom(t, mem, reservePath)); got != 4*jnservertest.ReserveChunk {
		t.Errorf("%d bytes are left", got)
	}

	mem = st.Formatted(t).DurableCopy()
	st.Must(t, st.StartSegment(t, jnservertest.OpenReserved(t, mem, jnservertest.SmallReserve).Dir, 10).Abort())
	st.Must(t, mem.Remove(st.RootDir+"/in_use.lock")) // as a Java node does when it ends
	st.LimitFreeSpace(mem, st.AmpleSpace, 0)
	if _, err := jnserver.OpenDir(st.Options(mem), jnservertest.SmallReserve, nil); !vfs.NoSpace(err) || !st.Exists(t, mem, reservePath) {
		t.Errorf("no inode for the lock: %v", err)
	}
}

// TestPromisesOnFullFileSystems: on real file systems, filled to the last block after each promise, epochs, a record
// and a first segment can be written. It needs root and the mkfs commands.
func TestPromisesOnFullFileSystems(t *testing.T) {
	for _, kind := range vfstest.FileSystems() {
		if kind.Kind == "btrfs" || kind.Options != "" {
			continue // btrfs has its own space for metadata, for which this reserve is no help; options change nothing here
		}
		t.Run(kind.Name, func(t *testing.T) { fullFileSystem(t, vfstest.NewDisk(t, kind)) })
	}
}

func fullFileSystem(t *testing.T, disk *vfstest.Disk) {
	d, err := jnserver.OpenDir(st.OsOptions(disk.Dir+"/ns1"), fulldisk.DefaultReserve, nil)
	st.Must(t, err)
	defer func() { _ = d.Close() }()
	st.Must(t, d.Format(st.FixtureInfo, false))
	st.Must(t, d.SetPromisedEpoch(1))
	st.Must(t, st.StartSegment(t, d.Dir, 1).Abort())
	ballast := disk.Dir + "/ballast"
	fillDisk(t, ballast)

	st.Must(t, d.SetPromisedEpoch(2))
	st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 1, End: 3, InProgress: true, AcceptedIn: 2}))
	st.Must(t, d.SetWriterEpoch(2))
	w := st.StartSegment(t, d.Dir, 10)
	st.Must(t, w.Append(frame.Range(10, 100)))
	st.Must(t, w.Sync())
	st.Must(t, w.Abort())
	first := d.Room.State()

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
		first.Left, more, d.Room.State().Left)
	if more < 4 {
		t.Errorf("only %d promises", more)
	}
	if _, err := d.StartSegment(200, -67); !vfs.NoSpace(err) {
		t.Errorf("a second segment: %v", err)
	}
	if e, err := d.PromisedEpoch(); err != nil || e != promised {
		t.Errorf("promised %d, %v; it was %d", e, err, promised)
	}

	st.Must(t, os.Remove(ballast))
	w = st.StartSegment(t, d.Dir, 200)
	st.Must(t, w.Append(make([]byte, 2<<20)))
	st.Must(t, w.Close())
	jnservertest.WantReserveLeft(t, "room again", d, 5<<19, false)
	st.Must(t, d.SetPromisedEpoch(promised+1))
}

// fillDisk appends to the named file until the disk is full.
func fillDisk(t *testing.T, name string) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	st.Must(t, err)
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

// TestGrowthOnAFullDisk: preallocating early or in large steps never fails a batch that would otherwise fit, and never
// deletes a format's copy before a batch needs the space. A segment that started small grows only when it must.
func TestGrowthOnAFullDisk(t *testing.T) {
	const step = 256 << 10
	batch := bytes.Repeat([]byte{1}, 60_000)
	var spare int // how often the newest segment has asked for the space of kept copies
	open := func(o storage.Options) (*storage.Dir, error) {
		spare = 0
		d, err := jnserver.OpenDir(o, fulldisk.ReserveSize{}, func() bool { spare++; return false })
		st.Must(t, err)
		return d.Dir, nil
	}
	for _, ahead := range []float64{0, 0.9} {
		for room := int64(1 << 20); room <= 3<<20; room += step {
			g := st.StartGrowing(t, open, ahead, room+step/2)
			for g.Offset()+int64(len(batch)) <= room {
				if err := g.Append(batch); err != nil || spare > 0 {
					t.Fatalf("ahead by %v, at %d of %d bytes: %v; asked for kept copies %d times", ahead, g.Offset(), room, err, spare)
				}
			}
			if err := g.Append(batch); !vfs.NoSpace(err) || spare != 1 || g.Size() != room {
				t.Errorf("ahead by %v, beyond %d bytes: %v; asked %d times, %d bytes in the file", ahead, room, err, spare, g.Size())
			}
		}
	}
	g := st.StartGrowing(t, open, 0.9, step)
	st.RemoveSpaceLimit(g.Mem)
	if st.Must(t, g.Append(batch[:4000])); g.Size() != 8<<10 {
		t.Errorf("a small segment has grown to %d bytes", g.Size())
	}
}

// TestRoomForARoll: in addition to a full reserve, a roll needs an inode and a segment's first block, if the file
// system counts them. With less space, the roll waits for pending purges and returns their error.
func TestRoomForARoll(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.OpenReserved(t, mem, jnservertest.SmallReserve)
	st.Must(t, d.Room.BeforeSegment(false, nil))
	block := uint64(len(d.Access.Padding()))
	for info, enough := range map[vfs.FSInfo]bool{
		{}:                              true,
		{TotalInodes: 9}:                false,
		{TotalInodes: 9, FreeInodes: 1}: true,
		{TotalBytes: 1 << 30, FreeBytes: block - 1}: false,
		{TotalBytes: 1 << 30, FreeBytes: block}:     true,
	} {
		if err := d.Room.CheckRoom(info); (err == nil) != enough {
			t.Errorf("%+v: %v", info, err)
		}
	}
	for free, want := range map[uint64]error{block: nil, block - 1: syscall.EIO} {
		mem.SetInfo(vfs.FSInfo{TotalBytes: 1 << 30, FreeBytes: free})
		if err := d.Room.BeforeSegment(false, func() error { return syscall.EIO }); !errors.Is(err, want) {
			t.Errorf("%d bytes are free: %v, want %v", free, err, want)
		}
	}
}
