package jnserver_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestGetJournaledEditsDuringWrites: clients that call getJournaledEdits during writes receive exactly the edits that
// were written. The test is mainly for the race detector.
func TestGetJournaledEditsDuringWrites(t *testing.T) {
	cfg := newConfig(memfs.New(), jt.NoFetch)
	cfg.EditsCache = 20_000
	n := newNode(t, cfg)
	c := nameNode(t, newClient(t, n), "ns1")
	_, _, _ = c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1)
	stop := make(chan struct{})
	var readers sync.WaitGroup
	for range 3 {
		reader := &rpcClient{t: t, client: newClient(t, n), jid: "ns1"}
		readers.Go(func() {
			since := uint64(1)
			for last := false; !last; {
				select {
				case <-stop:
					last = true // once more: then everything is there
				default:
				}
				answer, r := reader.editsResponse(since, 50)
				if !strings.HasPrefix(answer, "OK") {
					if _, err := fmt.Sscanf(answer, "FAIL org.apache.hadoop.hdfs.qjournal.server.JournaledEditsCache$CacheMissException "+
						"Oldest txn ID available in the cache is %d,", &since); err != nil {
						t.Error(answer)
						return
					}
					continue
				}
				if r.GetTxnCount() == 0 {
					continue
				}
				next := since + uint64(r.GetTxnCount())
				if !bytes.Equal(r.GetEditLog(), jt.SegmentFile(storage.TxID(since), storage.TxID(next-1))) {
					t.Errorf("not what was written from %d on", since)
					return
				}
				since = next
			}
		})
	}
	committed := int64(-1)
	for tx := uint64(1); tx < 2000; tx += 5 {
		if got := c.edits(c.info(1, committed), 1, tx, tx+4); got != "OK null" {
			t.Error(got)
			break
		}
		committed = int64(tx) + 4
	}
	close(stop)
	readers.Wait()
}

// TestManifestOfAFailedDisk: a node that cannot read its directory sends a NameNode no manifest, but a node that merely
// cannot write does.
func TestManifestOfAFailedDisk(t *testing.T) {
	changes := []string{"writeat", "sync", "syncdata", "syncdir", "rename", "remove", "mkdir", "access"}
	for name, tc := range map[string]struct {
		fails []string
		err   error
		want  string
	}{
		"XFS has shut down":  {[]string{"stat", "open"}, syscall.EIO, "FAIL java.io.IOException Invalid directory or I/O error"},
		"ext4 has shut down": {[]string{"open"}, syscall.EIO, "FAIL java.io.IOException Invalid directory or I/O error"},
		"forbidden":          {[]string{"stat", "open"}, syscall.EACCES, "FAIL java.io.IOException Invalid directory or I/O error"},
		"VERSION forbidden":  {[]string{"open"}, syscall.EACCES, "OK"},
		"read-only":          {changes, syscall.EROFS, "OK"},
		"full":               {changes, syscall.ENOSPC, "OK"},
	} {
		t.Run(name, func(t *testing.T) {
			var failed atomic.Bool
			c := nameNode(t, newClient(t, newNode(t, newConfig(memfs.Inject(memfs.New(), func(op memfs.Op) error {
				if failed.Load() && slices.Contains(tc.fails, op.Kind) {
					return tc.err
				}
				return nil
			}), jt.NoFetch))), "ns1")
			_, _, _, _ = c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1), c.edits(c.info(1, -1), 1, 1, 3)
			before := c.manifest(1, true)
			failed.Store(true)
			if got := c.manifest(1, true); !strings.HasPrefix(got, tc.want) {
				t.Errorf("got %s, want %s", got, tc.want)
			}
			failed.Store(false)
			if got := c.manifest(1, true); got != before {
				t.Errorf("afterwards: got %s, want %s", got, before)
			}
		})
	}
}
