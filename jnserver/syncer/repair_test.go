package syncer_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// corruptAndOpen flips a bit in the second transaction of a finalized segment and then opens the segment as a reader
// would.
func (b *testNode) corruptAndOpen(first, last storage.TxID) {
	b.t.Helper()
	data := segmentFile(first, last)
	data[8+21+15] ^= 1
	b.overwriteSegment(first, last, data)
	r, err := b.j.OpenSegment(first, false)
	b.must(err)
	b.must(r.File.Close())
}

func (b *testNode) overwriteSegment(first, last storage.TxID, data []byte) {
	b.t.Helper()
	f, err := b.mem.OpenFile(segmentPath(first, last), os.O_WRONLY|os.O_TRUNC, 0)
	b.must(err)
	_, err = f.WriteAt(data, 0)
	b.must(errors.Join(err, f.Close()))
}

func segmentPath(first, last storage.TxID) string {
	return "/data/jn/ns1/current/" + storage.FinalizedName(first, last)
}

func (b *testNode) content(first, last storage.TxID) []byte {
	b.t.Helper()
	f, err := b.mem.OpenFile(segmentPath(first, last), os.O_RDONLY, 0)
	b.must(err)
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	b.must(err)
	data := make([]byte, info.Size())
	_, err = f.ReadAt(data, 0)
	b.must(err)
	return data
}

// wantNotRepaired checks that exactly one segment is bad and that its repair error contains part.
func (b *testNode) wantNotRepaired(part string) {
	b.t.Helper()
	if bad := b.j.Snapshot().Bad; len(bad) != 1 || !strings.Contains(fmt.Sprint(bad[0].NotRepaired), part) {
		b.t.Errorf("bad segments %+v, want one with %q", bad, part)
	}
}

// TestRepair: a finalized segment that becomes corrupt while the node runs is replaced with an intact copy soon after
// it is read.
func TestRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		bad, good := c.addPeer(90).add(1, 3, 4, 9, 10, 12), c.addPeer(90).add(1, 3, 4, 9, 10, 12)
		b := newTestNode(t, c, func(cfg *syncer.Config) { cfg.Interval = time.Hour }).format().start()
		advanceTime(time.Minute)
		b.wantSegments("[[1,3] [4,9] [10,12]]")
		c.change(func() {
			c.fetched = nil
			bad.segments[4] = bytes.Clone(bad.segments[4])
			bad.segments[4][8+21+15] ^= 1
		})
		b.corruptAndOpen(4, 9)
		advanceTime(10 * time.Second)
		b.wantSegments("[[1,3] [4,9] [10,12]]")
		if got := b.content(4, 9); !bytes.Equal(got, segmentFile(4, 9)) {
			t.Errorf("it is %q", got)
		}
		if got := c.downloads(); len(got) > 2 || !slices.Contains(got, good.Host+" 4") {
			t.Errorf("fetched %v", got)
		}
		if st := b.s.Status()[0]; st.Missing != 0 || st.Disputed != 0 || st.Synced != 3 || len(b.j.Snapshot().Bad) > 0 {
			t.Errorf("%+v, bad %v", st, b.j.Snapshot().Bad)
		}
	})
}

// TestRepair_Disputed: a copy that conflicts with the readable part of the local file is rejected and retried with
// backoff, but a matching copy from another peer is accepted. If an operator moves the corrupt file away, the peers'
// copy is installed.
func TestRepair_Disputed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		first, second := c.addPeer(90).add(1, 3, 4, 9), c.addPeer(90).add(1, 3, 4, 9)
		b := newTestNode(t, c, nil).format().start()
		advanceTime(time.Minute)
		other := segmentOf(4, "body", "body", "body", "BODY", "body", "body")
		c.change(func() {
			c.fetched = nil
			first.segments[4], second.segments[4] = other, other
		})
		b.corruptAndOpen(4, 9)
		damaged := b.content(4, 9)
		advanceTime(30 * time.Minute)
		b.wantSegments("[[1,3] [4,9]]")
		if !bytes.Equal(b.content(4, 9), damaged) {
			t.Error("it was replaced")
		}
		if st := b.s.Status()[0]; st.Disputed != 1 || st.Missing != 0 || len(c.downloads()) > 2*15 {
			t.Errorf("%+v after %v", st, c.downloads())
		}
		b.wantNotRepaired("txid 7 at offset 71 is a different operation in the copy")
		b.must(b.mem.Rename(segmentPath(4, 9), "/data/kept"))
		advanceTime(3 * time.Minute)
		if !bytes.Equal(b.content(4, 9), other) {
			t.Error("the others' copy was not fetched")
		}
		b.wantSegments("[[1,3] [4,9]]")
		if st := b.s.Status()[0]; st.Disputed != 0 {
			t.Errorf("%+v", st)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(90).add(4, 9)
		good := c.addPeer(90).add(4, 9)
		b := newTestNode(t, c, nil).format().start()
		advanceTime(time.Minute)
		c.change(func() {
			good.down = true
			c.others[0].segments[4] = segmentOf(4, "BODY", "body", "body", "body", "body", "body")
		})
		b.corruptAndOpen(4, 9)
		advanceTime(10 * time.Minute)
		if st := b.s.Status()[0]; st.Disputed != 1 {
			t.Errorf("%+v", st)
		}
		c.change(func() { good.down = false })
		advanceTime(5 * time.Minute)
		if st := b.s.Status()[0]; st.Disputed != 0 || !bytes.Equal(b.content(4, 9), segmentFile(4, 9)) {
			t.Errorf("%+v\n%s", st, b.log.text.String())
		}
	})
}

// TestRepair_UnreadableDisk: a file with read errors is replaced like a corrupt file, once there is enough disk space.
func TestRepair_UnreadableDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(90).add(1, 3, 4, 9)
		b := newTestNode(t, c, nil).format()
		var unreadable atomic.Bool
		b.hook = func(op memfs.Op) error {
			if unreadable.Load() && op.Kind == "readat" && op.Path == segmentPath(4, 9) {
				return syscall.EIO
			}
			return nil
		}
		b.start()
		advanceTime(time.Minute)
		b.mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 1 << 30, FreeBytes: 50 << 20, FreeInodes: 1 << 20})
		unreadable.Store(true)
		b.corruptAndOpen(4, 9)
		advanceTime(30 * time.Minute)
		b.wantSegments("[[1,3] [4,9]]")
		b.wantNotRepaired("too little space")
		b.mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 1 << 30, FreeBytes: 1 << 29, FreeInodes: 1 << 20})
		advanceTime(5 * time.Minute)
		if bad := b.j.Snapshot().Bad; len(bad) > 0 {
			t.Errorf("%+v", bad)
		}
	})
}
