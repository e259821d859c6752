package monitor

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
	"gojn/jnserver/extension/inspect"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestScanClosedJournal: a closed journal is scanned at most once per closedScanInterval, and its in-progress segment
// is reread only if it has changed. Values that cannot be determined, for example on a hung disk, are not reported.
func TestScanClosedJournal(t *testing.T) {
	root, now := t.TempDir(), time.Now()
	current := filepath.Join(root, "current")
	nodetest.Must(t, os.Mkdir(current, 0o755))
	nodetest.WriteFile(t, current+"/VERSION", string(storage.FormatVersion(storage.StorageInfo{LayoutVersion: -64, NamespaceID: 7, ClusterID: "c"}, now)))
	nodetest.WriteFile(t, current+"/"+storage.FinalizedName(1, 4), "")
	open, header := current+"/"+storage.InProgressName(5), string(editlog.AppendHeader(nil, -64))
	nodetest.WriteFile(t, open, header+string(nodetest.Frames(5, 3, 10)))

	var ops, ofSegment atomic.Int64
	var hangs atomic.Bool
	thaw := make(chan struct{})
	fsys := memfs.Inject(vfs.OS(), func(op memfs.Op) error {
		if ops.Add(1); op.Path == open && op.Kind != "stat" {
			ofSegment.Add(1)
		}
		if hangs.Load() {
			<-thaw
		}
		return nil
	})
	var w closedJournalWatch
	after := func(pause time.Duration) inspect.ClosedJournal {
		now = now.Add(pause)
		if w.scan(fsys, map[string]string{"j": root}, now); !hangs.Load() {
			<-w.byID["j"].done
		}
		return w.scan(fsys, map[string]string{"j": root}, now)["j"]
	}
	wantEnd := func(what string, last storage.TxID, known bool) {
		t.Helper()
		if c := after(closedScanInterval); c.EndKnown != known || c.Snapshot.Highest != last || len(c.Snapshot.Segments) != 2 {
			t.Errorf("%s: %+v", what, c)
		}
	}
	wantEnd("at first", 7, true)
	all, scans := ops.Load(), ofSegment.Load()
	if after(closedScanInterval / 2); ops.Load() != all {
		t.Error("it is read again at once")
	}
	if wantEnd("unchanged", 7, true); scans == 0 || ofSegment.Load() != scans {
		t.Errorf("%d and then %d operations on the segment", scans, ofSegment.Load())
	}
	nodetest.WriteFile(t, open, header)
	wantEnd("empty", 4, true)
	nodetest.WriteFile(t, open, header+string(nodetest.Frames(5, 1, 10))+"damage"+string(nodetest.Frames(7, 1, 10)))
	wantEnd("damaged", 0, false)
	nodetest.WriteFile(t, open, header+string(nodetest.Frames(5, 1, 10)))
	nodetest.Must(t, os.Truncate(open, 1<<30))
	wantEnd("long", 0, false)

	hangs.Store(true)
	after(closedScanInterval)
	if c := after(closedScanTimeout); c.Snapshot.Formatted() || c.Disk == nil || !strings.Contains(c.Disk.Error(), "hangs") {
		t.Errorf("behind a disk that hangs: %+v", c)
	}
	hangs.Store(false)
	close(thaw)
	<-w.byID["j"].done
	nodetest.Must(t, os.RemoveAll(root))
	if c := after(closedScanInterval); !c.Gone {
		t.Errorf("removed: %+v", c)
	}
}
