package smallfile

import (
	"errors"
	"io/fs"
	"testing"

	"gojn/storage/vfs/memfs"
)

// TestBestEffortLong: a new file is synced before it is renamed into place, and each later update is a single unsynced
// write. Reading does not create the file.
func TestBestEffortLong(t *testing.T) {
	fsys, trace := newTracingFS(t)
	f := BestEffortLong{FS: fsys, Path: "/r/committed-txid", Missing: -12345}
	defer func() { _ = f.Close() }()
	if n, err := f.Get(); n != -12345 || err != nil {
		t.Fatal(n, err)
	}
	if _, err := fsys.Stat(f.Path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("reading created the file: %v", err)
	}
	for _, n := range []int64{18, 18, 25, 3} {
		if err := f.Set(n); err != nil {
			t.Fatal(err)
		}
	}
	w := "writeat /r/committed-txid"
	if got := trace(); got != w+".tmp; sync /r/committed-txid.tmp; rename /r/committed-txid.tmp; "+w+"; "+w {
		t.Errorf("got %s", got)
	}
	data, err := Read(fsys, f.Path)
	if err != nil || string(data) != "\x00\x00\x00\x00\x00\x00\x00\x03" {
		t.Errorf("%q %v", data, err)
	}
	if err := f.Set(-12345); err != nil {
		t.Fatal(err)
	}
	if data, _ := Read(fsys, f.Path); string(data) != "\xff\xff\xff\xff\xff\xff\xcf\xc7" {
		t.Errorf("%q", data)
	}
}

// TestBestEffortLongNeverReadsHigh: the committed txid may be lost, but never reads higher than it was set, even after
// a power failure or a partial write that mixes the bytes of two numbers.
func TestBestEffortLongNeverReadsHigh(t *testing.T) {
	const missing, after = int64(-12345), 0x0100
	for _, before := range []int64{missing, 0x00ff} {
		for torn := range longSize {
			checkPartialWrite(t, missing, before, after, torn)
		}
	}
	mem := memfs.New()
	f := BestEffortLong{Path: "/committed-txid", Missing: missing, FS: mem}
	for _, value := range []int64{0x00ff, after} { // the first value creates the file
		if err := f.Set(value); err != nil {
			t.Fatal(err)
		}
		for kept := range 8 {
			asked := 0
			left := mem.CrashClone(func() bool {
				asked++
				return kept&(1<<(asked-1)) != 0
			})
			if n, err := ReadBestEffortLong(left, f.Path, missing); err != nil || n > value {
				t.Errorf("%d was set, a power cut leaves %d: %v", value, n, err)
			}
		}
	}
}

// checkPartialWrite makes an update fail once torn bytes have been written. It checks that the file then reads as the
// old value or as missing, and that a retry succeeds.
func checkPartialWrite(t *testing.T, missing, before, after int64, torn int) {
	mem := memfs.New()
	failing := false
	f := BestEffortLong{Path: "/committed-txid", Missing: missing, FS: memfs.Inject(mem, func(op memfs.Op) error {
		if failing && op.Kind == "writeat" {
			return &memfs.Torn{Bytes: torn, Err: errors.New("input/output error")}
		}
		return nil
	})}
	set := func(value int64) int64 {
		if err := f.Set(value); (err != nil) != failing {
			t.Fatalf("set %d: %v", value, err)
		}
		cached, err := f.Get()
		n, readErr := ReadBestEffortLong(mem, f.Path, missing)
		if err != nil || readErr != nil || cached != n {
			t.Errorf("%d bytes: memory has %d, the file %d: %v, %v", torn, cached, n, err, readErr)
		}
		return n
	}
	set(before)
	failing = true
	if n := set(after); n != before && n != missing {
		t.Errorf("%d bytes of %d over %d: the file has %d", torn, after, before, n)
	}
	failing = false
	if n := set(after); n != after {
		t.Errorf("%d bytes: written again the file has %d", torn, n)
	}
}
