package fulldisk

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/testing/errtest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

var smallSize = ReserveSize{Promises: 3 * chunkSize, Segment: chunkSize}

func newDisk(t *testing.T) *memfs.Mem {
	t.Helper()
	mem := memfs.New()
	must(t, mem.MkdirAll("/jn", 0o755))
	must(t, mem.SyncDir("/"))
	return mem
}

func newFile(fsys vfs.FS) *Reserve {
	return &Reserve{FS: fsys, Path: "/jn/" + ReserveName, Size: smallSize, Locked: func() bool { return true }}
}

var must = errtest.Must

func writeReserve(t *testing.T, mem *memfs.Mem, data []byte) {
	t.Helper()
	f, err := mem.OpenFile("/jn/"+ReserveName, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	must(t, err)
	_, err = f.WriteAt(data, 0)
	must(t, errors.Join(err, f.Sync(), f.Close(), mem.SyncDir("/jn")))
}

func readReserve(t *testing.T, fsys vfs.FS) []byte {
	t.Helper()
	f, err := fsys.OpenFile("/jn/"+ReserveName, os.O_RDONLY, 0)
	must(t, err)
	defer func() { _ = f.Close() }()
	data, err := io.ReadAll(io.NewSectionReader(f, 0, 1<<40))
	must(t, err)
	return data
}

// TestFill: the reserve is durable and incompressible, and a later process accepts it without rewriting it.
func TestFill(t *testing.T) {
	mem := newDisk(t)
	r := newFile(mem)
	if r.Stat(); !r.State().Missing || r.State().Short() {
		t.Errorf("before: %+v", r.State())
	}
	must(t, r.Fill())
	left := mem.CrashClone(nil)
	data := readReserve(t, left)
	var packed bytes.Buffer
	w, err := flate.NewWriter(&packed, flate.BestCompression)
	must(t, err)
	_, err = w.Write(data)
	must(t, errors.Join(err, w.Close()))
	if int64(len(data)) != smallSize.total() || packed.Len() < len(data) {
		t.Errorf("%d bytes, compressed %d", len(data), packed.Len())
	}
	must(t, newFile(memfs.Inject(left, func(op memfs.Op) error {
		if op.Kind == "writeat" || op.Kind == "truncate" || op.Kind == "remove" {
			t.Errorf("%s of a good reserve", op.Kind)
		}
		return nil
	})).Fill())
}

// TestFillReplacesForeignContent: a reserve file with the wrong contents or length is rewritten, so that it occupies
// its full size on disk.
func TestFillReplacesForeignContent(t *testing.T) {
	good := fillerBytes(0, smallSize.total())
	for name, data := range map[string][]byte{
		"zeros": make([]byte, len(good)), "short": good[:len(good)-chunkSize-100], "long": append(bytes.Clone(good), 'x'), "empty": nil,
		"a changed byte": append(append(bytes.Clone(good[:chunkSize+5]), 0), good[chunkSize+6:]...), "short and changed": []byte("x1234"),
	} {
		mem := newDisk(t)
		writeReserve(t, mem, data)
		r := newFile(mem)
		if r.Stat(); r.State().Short() != (len(data) < len(good)) {
			t.Errorf("%s, before: %+v", name, r.State())
		}
		must(t, r.Fill())
		if !bytes.Equal(readReserve(t, mem.CrashClone(nil)), good) || r.State().Short() {
			t.Errorf("%s: %+v", name, r.State())
		}
	}
}

// TestFillFails: Fill fails only for lack of space. State reports other errors too, and the next call tries again.
func TestFillFails(t *testing.T) {
	for _, kind := range []string{"stat", "open", "writeat", "sync"} {
		for _, fault := range []error{syscall.EIO, syscall.ENOSPC} {
			failing, mem := true, newDisk(t)
			writeReserve(t, mem, make([]byte, smallSize.total())) // zeros do not count as reserved space
			r := newFile(memfs.Inject(mem, func(op memfs.Op) error {
				if failing && op.Kind == kind {
					return fault
				}
				return nil
			}))
			err := r.Fill()
			if refused := errors.Is(fault, syscall.ENOSPC) && kind != "stat" && kind != "open"; refused && !errors.Is(err, fault) ||
				errors.Is(fault, syscall.EIO) && err != nil {
				t.Errorf("%s fails with %v: %v", kind, fault, err)
			}
			if s := r.State(); !s.Short() || !errors.Is(s.Err, fault) {
				t.Errorf("%s fails with %v: %+v", kind, fault, s)
			}
			failing = false
			must(t, r.Fill())
			if r.State().Short() {
				t.Errorf("%s works again: %+v", kind, r.State())
			}
		}
	}
}

// TestFreeSpace: space is released one chunk at a time, and finally the file is deleted. A segment cannot use the space
// reserved for promises, and nothing is released without the journal's lock.
func TestFreeSpace(t *testing.T) {
	mem := newDisk(t)
	r := newFile(mem)
	must(t, r.Fill())
	if r.FreeSpace(nil) || r.FreeSpace(syscall.EIO) {
		t.Error("freed without need")
	}
	if !r.FreeSpaceForSegment(syscall.ENOSPC) || r.FreeSpaceForSegment(syscall.ENOSPC) || r.State().Left != smallSize.Promises {
		t.Errorf("for a segment: %+v", r.State())
	}
	r.Locked = func() bool { return false }
	if r.FreeSpace(syscall.ENOSPC) {
		t.Error("freed without the lock")
	}
	r.Locked = func() bool { return true }
	times := 0
	for r.FreeSpace(fmt.Errorf("write: %w", syscall.EDQUOT)) {
		times++
	}
	if _, err := mem.Stat(r.Path); times != 4 || err == nil || !strings.Contains(r.State().Err.Error(), "deleted the file") {
		t.Errorf("freed %d times, %v, %+v", times, err, r.State())
	}
}

// TestFillRecoversFromInterruption: after a power failure or an error at any step of Fill, the next process can refill
// the reserve.
func TestFillRecoversFromInterruption(t *testing.T) {
	for _, before := range []int64{0, chunkSize + 100, 2 * chunkSize} {
		for _, fault := range []error{nil, syscall.EIO, syscall.ENOSPC} {
			for n := 1; ; n++ {
				mem := newDisk(t)
				if before > 0 {
					writeReserve(t, mem, fillerBytes(0, before))
				}
				var disks []*memfs.Mem
				r := newFile(memfs.Inject(mem, func(op memfs.Op) error {
					if op.N != n {
						return nil
					}
					disks = append(disks, mem, mem.CrashClone(nil), mem.CrashClone(func() bool { return true }))
					return fault
				}))
				err := r.Fill()
				if disks == nil {
					must(t, err)
					break
				}
				if err != nil && !errors.Is(fault, syscall.ENOSPC) {
					t.Errorf("operation %d fails with %v: %v", n, fault, err)
				}
				for _, disk := range disks {
					next := newFile(disk)
					must(t, next.Fill())
					if next.State().Short() || !bytes.Equal(readReserve(t, disk), fillerBytes(0, smallSize.total())) {
						t.Errorf("%d bytes before, operation %d, %v: %+v", before, n, fault, next.State())
					}
				}
			}
		}
	}
}

// TestFullReserveCostsLittle: a batch does not access a full reserve, and a roll only checks its size. If that has changed, the file is
// verified again.
func TestFullReserveCostsLittle(t *testing.T) {
	mem := newDisk(t)
	var ops []string
	r := newFile(memfs.Inject(mem, func(op memfs.Op) error {
		ops = append(ops, op.Kind)
		return nil
	}))
	must(t, r.Fill())
	ops = nil
	if must(t, errors.Join(r.FillForPromises(), r.Fill())); !slices.Equal(ops, []string{"stat"}) {
		t.Errorf("the operations are %q", ops)
	}
	writeReserve(t, mem, make([]byte, chunkSize))
	if must(t, r.Fill()); !bytes.Equal(readReserve(t, mem), fillerBytes(0, smallSize.total())) {
		t.Error("the zeros of another process count as reserved")
	}
}

// TestFillOnNearlyFullDisk: the reserve keeps the whole chunks that fit, durably. Edits are accepted if those cover the promises.
func TestFillOnNearlyFullDisk(t *testing.T) {
	for _, fits := range []int64{smallSize.Promises - chunkSize, smallSize.Promises} {
		mem := newDisk(t)
		mem.SetSpace(fits+chunkSize/2, 100, syscall.ENOSPC)
		r := newFile(mem)
		err := r.Fill()
		durable := int64(len(readReserve(t, mem.CrashClone(nil))))
		if (err == nil) != (fits == smallSize.Promises) || r.State().Left != fits || durable != fits {
			t.Errorf("with room for %d bytes, %d are durable: %+v, %v", fits, durable, r.State(), err)
		}
	}
}

// TestFillKeepsAnEarlierReserve: the contents stay the same across releases, because a rewrite would first give up the space. What exceeds
// the wanted size is released.
func TestFillKeepsAnEarlierReserve(t *testing.T) {
	if got := binary.LittleEndian.Uint64(fillerBytes(0, 8)); got != 0xe220a8397b1dcdaf { // the first output of SplitMix64
		t.Errorf("the reserve begins with %x", got)
	}
	mem := newDisk(t)
	writeReserve(t, mem, fillerBytes(0, 2*chunkSize))
	r := newFile(mem)
	r.Size = ReserveSize{Promises: chunkSize + 100}
	if must(t, r.Fill()); !bytes.Equal(readReserve(t, mem), fillerBytes(0, chunkSize+100)) {
		t.Errorf("%+v", r.State())
	}
}

// TestWhatIsFreedFirst: a segment takes the expendable files before the reserve, and a promise takes the reserve first. If the reserve
// cannot be truncated, only a promise may delete it.
func TestWhatIsFreedFirst(t *testing.T) {
	for _, c := range []struct {
		name                            string
		forSegment, spare, cannotShrink bool
		wantFreed, wantSpareUsed        bool
		wantLeft                        int64
	}{
		{name: "a segment", forSegment: true, spare: true, wantFreed: true, wantSpareUsed: true, wantLeft: smallSize.total()},
		{name: "a promise", spare: true, wantFreed: true, wantLeft: smallSize.total() - chunkSize},
		{name: "a segment, without truncation", forSegment: true, cannotShrink: true, wantLeft: smallSize.total()},
		{name: "a promise, without truncation", cannotShrink: true, wantFreed: true},
	} {
		mem := newDisk(t)
		must(t, newFile(mem).Fill())
		r := newFile(memfs.Inject(mem, func(op memfs.Op) error {
			if c.cannotShrink && op.Kind == "truncate" {
				return syscall.ENOSPC
			}
			return nil
		}))
		spareUsed := false
		r.Spare = func() bool {
			spareUsed = c.spare
			return c.spare
		}
		free := r.FreeSpace
		if c.forSegment {
			free = r.FreeSpaceForSegment
		}
		freed := free(syscall.ENOSPC)
		if r.Stat(); freed != c.wantFreed || spareUsed != c.wantSpareUsed || r.State().Left != c.wantLeft {
			t.Errorf("%s: freed: %t, expendable files deleted: %t, %+v", c.name, freed, spareUsed, r.State())
		}
	}
}

// TestOnlyCreationUsesTheReserve: FS releases space to create a file, but not to open one.
func TestOnlyCreationUsesTheReserve(t *testing.T) {
	for _, flag := range []int{os.O_RDWR, os.O_RDWR | os.O_CREATE} {
		mem := newDisk(t)
		r := newFile(mem)
		must(t, r.Fill())
		full := memfs.Inject(mem, func(memfs.Op) error {
			if !r.State().Short() {
				return syscall.ENOSPC
			}
			return nil
		})
		creates := flag&os.O_CREATE != 0
		if _, err := (FS{FS: full, File: r}).OpenFile("/jn/file", flag, 0o600); (err == nil) != creates || r.State().Short() != creates {
			t.Errorf("flag %x: %v, %+v", flag, err, r.State())
		}
	}
}
