package fetch_test

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestSync_Verify: a download is promoted only if it contains exactly the segment's transactions, all with valid
// checksums.
func TestSync_Verify(t *testing.T) {
	good := st.SegmentFile(10, 14)
	flipped := []byte(good)
	flipped[len(flipped)-30] ^= 1 // the last but one
	for _, c := range []struct{ name, content, want string }{
		{"good", good, ""},
		{"with padding", good + strings.Repeat("\xff", 1000), ""},
		{"torn after its end", good + "\x03\x00\x00\x00\x10garbage", ""},
		{"empty", "", "it is empty"},
		{"only a header", good[:8], "it has no transaction"},
		{"no header", strings.Repeat("\xff", 100), "it has no transaction"},
		{"old layout", "\xff\xff\xff\xf0" + good[4:], "layout version -16"},
		{"feature flags", good[:7] + "\x01" + good[8:], "feature flags"},
		{"cut off in a frame", good[:len(good)-3], "it holds txids 10 to 13"},
		{"cut off between frames", st.SegmentFile(10, 13), "it holds txids 10 to 13"},
		{"one too many", st.SegmentFile(10, 15), "it holds txids 10 to 15"},
		{"another beginning", st.SegmentFile(9, 14), "it holds txids 9 to 14"},
		{"another segment", st.SegmentFile(1, 3), "it holds txids 1 to 3"},
		{"a bit that changed", string(flipped), "it is damaged at offset"},
		{"a hole", st.SegmentFile(10, 11) + st.SegmentFile(13, 14)[8:], "it holds 4 transactions"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := st.Formatted(t).Mem
			d := jnservertest.MustOpen(t, mem)
			w, err := d.Downloads.BeginSync(10, 14)
			st.Must(t, err)
			for part := range strings.SplitSeq(c.content, "\x00\x00\x01") { // in pieces, as from a socket
				if part != "" {
					_, err = w.Write([]byte(part))
					st.Must(t, err)
				}
				if rest := len(c.content) - int(w.Size()); rest >= 3 {
					_, err = w.Write([]byte("\x00\x00\x01"))
					st.Must(t, err)
				}
			}
			err = w.Verify()
			if c.want == "" {
				st.Must(t, err)
				refused, aside, err := d.Downloads.PromoteSynced([]*fetch.Download{w})
				st.Must(t, errors.Join(append(refused, err)...))
				if len(aside) != 0 || !st.Exists(t, mem, st.RootDir+"/"+st.Finalized(10, 14)) {
					t.Errorf("set aside %v, segments %v", aside, st.SegmentNames(d.Dir))
				}
			} else if !errors.Is(err, storage.ErrNotTheSegment) || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("%v, want %s", err, c.want)
			} else if refused, _, err := d.Downloads.PromoteSynced([]*fetch.Download{w}); err != nil || refused[0] == nil {
				t.Errorf("promoted: %v, %v", refused, err)
			}
			st.Must(t, d.Downloads.EndSync(w))
			if left, err := mem.ReadDir(jnservertest.SyncDir); err != nil || len(left) != 0 {
				t.Errorf("left: %v, %v", left, err)
			}
		})
	}
}

// TestSync_LowDiskSpace: downloads stop before the disk is full.
func TestSync_LowDiskSpace(t *testing.T) {
	disk := st.Formatted(t)
	d := jnservertest.MustOpen(t, disk.Mem)
	w, err := d.Downloads.BeginSync(10, 12)
	st.Must(t, err)
	disk.Mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 100 << 30, FreeBytes: 1<<30 - 1, FreeInodes: 1})
	if _, err := d.Downloads.BeginSync(20, 22); !errors.Is(err, fetch.ErrNoRoomToSync) {
		t.Errorf("at its beginning: %v", err)
	}
	part := make([]byte, 1<<20)
	for n := 0; err == nil && n < 20; n++ {
		_, err = w.Write(part)
	}
	if !errors.Is(err, fetch.ErrNoRoomToSync) {
		t.Errorf("on its way: %v", err)
	}
	st.Must(t, d.Downloads.EndSync(w))
	disk.Mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 100 << 20, FreeBytes: 5 << 20, FreeInodes: 1})
	w, err = d.Downloads.BeginSync(10, 12)
	st.Must(t, err)
	st.Must(t, d.Downloads.EndSync(w))
}

// TestSync_Failed: a download whose sync failed is never promoted.
func TestSync_Failed(t *testing.T) {
	disk := st.Formatted(t)
	failing := false
	d := jnservertest.MustOpen(t, memfs.Inject(disk.Mem, func(op memfs.Op) error {
		if failing && op.Kind == "sync" && strings.HasPrefix(op.Path, jnservertest.SyncDir) {
			failing = false
			return &memfs.Lost{Err: syscall.EIO}
		}
		return nil
	}))
	w, err := d.Downloads.BeginSync(10, 12)
	st.Must(t, err)
	_, err = w.Write([]byte(st.SegmentFile(10, 12)))
	st.Must(t, err)
	failing = true
	if err := w.Verify(); !errors.Is(err, syscall.EIO) {
		t.Fatal(err)
	}
	if err := w.Verify(); !errors.Is(err, syscall.EIO) {
		t.Errorf("verified at the second try: %v", err)
	}
	if refused, _, err := d.Downloads.PromoteSynced([]*fetch.Download{w}); err != nil || refused[0] == nil {
		t.Errorf("promoted: %v, %v", refused, err)
	}
	st.Must(t, d.Downloads.EndSync(w))
	if _, err := w.Write(nil); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("written after its end: %v", err)
	}
	st.Must(t, jnservertest.FetchSegment(d, 10, 12))
}

// TestSync_FlushesPeriodically: a large download is synced periodically, so that a sync of new edits never waits for
// the entire file.
func TestSync_FlushesPeriodically(t *testing.T) {
	syncs := 0
	d := jnservertest.MustOpen(t, memfs.Inject(st.Formatted(t).Mem, func(op memfs.Op) error {
		if op.Kind == "sync" && strings.Contains(op.Path, "edits.sync") {
			syncs++
		}
		return nil
	}))
	w, err := d.Downloads.BeginSync(10, 12)
	for n := 0; err == nil && n < 17; n++ {
		_, err = w.Write(make([]byte, 1<<20))
	}
	if err != nil || syncs != 2 {
		t.Errorf("17 MiB were synced %d times: %v", syncs, err)
	}
}

// TestSync_InvalidRange: BeginSync rejects an invalid txid range.
func TestSync_InvalidRange(t *testing.T) {
	d := jnservertest.MustOpen(t, st.Formatted(t).Mem)
	for _, first := range []storage.TxID{-1, 13} {
		_, err := d.Downloads.BeginSync(first, 12)
		st.WantError(t, err, javaerr.IllegalState, "There is no segment")
	}
}

// TestSync_ClearedTooEarly: ClearSync does not remove edits.sync/ during a download or after the directory's lock is
// released.
func TestSync_ClearedTooEarly(t *testing.T) {
	mem := st.Formatted(t).Mem
	d := jnservertest.MustOpen(t, mem)
	w, err := jnservertest.VerifiedDownload(d, 10, 12)
	st.Must(t, err)
	st.Must(t, errors.Join(d.Downloads.ClearSync(), d.Downloads.EndSync(w), d.Close(), d.Downloads.ClearSync()))
	if !st.Exists(t, mem, jnservertest.SyncDir) {
		t.Error("edits.sync is gone")
	}
}
