package journal_test

import (
	"bytes"
	"fmt"
	"os"
	"testing"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/vfstest"
)

// TestBlockDeviceThatRefusesWrites: after a block device has failed writes, recoveries and readers get only edits that are on the device,
// even if the page cache holds more and a later fsync succeeds. The test needs root and the mkfs commands.
func TestBlockDeviceThatRefusesWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("it injects write errors into the file systems of this machine's kernel: make test-unit runs it")
	}
	for i, kind := range vfstest.FileSystems() {
		if kind.Options == "data=journal" {
			continue // edits go to the file system's journal first, so the test cannot tell which blocks to fail
		}
		for _, how := range []struct{ restart, synced bool }{{restart: true}, {}, {synced: true}, {restart: true, synced: true}} {
			if how.synced != how.restart && i > 0 || jt.Race && how.synced {
				continue
			}
			t.Run(fmt.Sprintf("%s/restart=%t/O_DSYNC=%t", kind.Name, how.restart, how.synced), func(t *testing.T) {
				checkFailedDeviceWrites(t, vfstest.NewDisk(t, kind), kind, how.restart, how.synced)
			})
		}
	}
}

func checkFailedDeviceWrites(t *testing.T, d *vfstest.Disk, kind vfstest.FileSystem, restart, synced bool) {
	root := d.Dir + "/ns1"
	env := jt.NewEnv(vfs.OS(), jt.NoFetch)
	env.SyncedWrites = synced
	j, err := jt.OpenJournal(env, "ns1", root)
	jt.Must(t, err)
	defer func() { _ = j.Close() }()
	jt.Must(t, j.Format(jt.FormatRequest()))
	w := jt.NewWriter(t, j, 1)
	jt.Must(t, j.StartLogSegment(w.Info(), 1, jt.Layout))
	// Fill the first block, so that the next batch starts on a block boundary and fails from its first byte. The loop driver reports
	// success for a write that fails partway.
	filling := frameOf(4, vfstest.Block-editlog.HeaderLen-3*jt.FrameLen)
	jt.Must(t, j.Write(w.Info(), journal.Batch{Segment: 1, First: 1, Count: 4, Records: append(jt.Frames(1, 3), filling...)}))
	file := root + "/current/" + storage.InProgressName(1)
	const acked, last, blocks = 4, 1500, 256
	switch {
	case kind.Kind != "btrfs":
		d.Refuse(d.BlocksOf(file, 1, blocks))
	case kind.Options == "nodatacow":
		d.Refuse(d.DataBlocks(editlog.OpInvalid))
	default: // with copy-on-write, each write goes to unused blocks
		d.Refuse(d.DataBlocks(0))
	}
	if err := j.Write(w.Info(), jt.Writes(1, 5, last)); err == nil {
		t.Fatal("a batch was acknowledged although the device refused the write")
	}
	wantCacheHidesFailedWrite(t, file, last)
	d.Mend()
	if restart {
		jt.Must(t, j.Close())
		j, err = jt.OpenJournal(env, "ns1", root)
		jt.Must(t, err)
		defer func() { _ = j.Close() }()
	}
	w = jt.NewWriter(t, j, 2)
	answer, err := j.PrepareRecovery(w.Info(), 1)
	jt.Must(t, err)
	there := d.Image()
	if answer.Segment == nil || answer.Segment.End < acked {
		t.Fatalf("prepareRecovery returned %v, but txid %d was acknowledged", answer.Segment, acked)
	}
	end := answer.Segment.End
	if shown, err := jt.ReadSegment(t, j, 1); err != nil || shown.End != end {
		t.Errorf("readers see txids up to %d (error %v), want the recovered end", shown.End, err)
	}
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 1, end))
	jt.Must(t, j.StartLogSegment(w.Info(), end+1, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(end+1, end+1, last+10)))
	jt.Must(t, j.Close())

	d.PowerCut(there)
	j, err = jt.OpenJournal(env, "ns1", root)
	jt.Must(t, err)
	defer func() { _ = j.Close() }()
	after, err := j.PrepareRecovery(jt.NewWriter(t, j, 3).Info(), 1)
	jt.Must(t, err)
	if after.Segment == nil || answer.Segment == nil || after.Segment.End != answer.Segment.End {
		t.Errorf("prepareRecovery answered %v, a power cut left %v", answer.Segment, after.Segment)
	}
}

// wantCacheHidesFailedWrite checks the test's premise: fsync succeeds, and the page cache holds all edits up to last.
func wantCacheHidesFailedWrite(t *testing.T, file string, last storage.TxID) {
	t.Helper()
	f, err := os.Open(file)
	jt.Must(t, err)
	defer func() { _ = f.Close() }()
	err = f.Sync()
	if err != nil { // the kernel retried the writeback on its own, and reports that failure once
		err = f.Sync()
	}
	if err != nil {
		t.Fatalf("a later fsync fails on this kernel: %v", err)
	}
	data, err := os.ReadFile(file)
	jt.Must(t, err)
	if scan, err := editlog.ScanSegment(bytes.NewReader(data), int64(len(data))); err != nil || scan.End != last {
		t.Fatalf("the cache shows up to %d, %v", scan.End, err)
	}
}

// frameOf returns a valid edit log frame of size bytes.
func frameOf(tx storage.TxID, size int) []byte {
	return frame.Encode(3, tx, make([]byte, size-editlog.MinFrameLen))
}
