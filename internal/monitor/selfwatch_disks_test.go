package monitor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestDiskWatch: a nearly full disk, an unresponsive disk, and the recovery from either are each logged once. A hung
// disk does not delay the measurement of other disks.
func TestDiskWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem, log := memfs.New(), nodetest.NewLog()
		nodetest.Must(t, mem.MkdirAll("/good", 0o755))
		hangs := make(chan struct{})
		fsys := memfs.Inject(mem, func(op memfs.Op) error {
			if op.Path == "/hangs" {
				<-hangs
			}
			return nil
		})
		w := newDiskWatch(fsys, []string{"/good", "/hangs"}, logging.NewLogger(log))
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			for ; ctx.Err() == nil; time.Sleep(inspectInterval) {
				for _, dir := range w.dirs {
					w.startMeasurement(dir, func(task func()) { go task() })
				}
			}
		}()
		count := func(text string, want int) {
			t.Helper()
			if n := len(log.Matching(text)); n != want {
				t.Errorf("%d lines with %q, want %d:\n%s", n, text, want, log.Text())
			}
		}
		mem.SetInfo(vfs.FSInfo{FreeBytes: 50, TotalBytes: 100})
		time.Sleep(time.Minute)
		count("the disk will be full soon", 0)
		count("does not answer", 1)
		mem.SetInfo(vfs.FSInfo{FreeBytes: 5, TotalBytes: 100})
		time.Sleep(time.Minute)
		count("the disk will be full soon", 1)
		if m := w.metrics(); len(m) != 2 || !m[0].FullSoon || m[0].FreeBytes != 5 || m[1].Measured || m[1].UnresponsiveFor < time.Minute {
			t.Errorf("%+v", m)
		}
		mem.SetInfo(vfs.FSInfo{FreeBytes: 50, TotalBytes: 100})
		time.Sleep(time.Minute)
		count("the disk has enough free space again", 1)
		close(hangs)
		time.Sleep(time.Minute)
		count("is responding again", 1)
		cancel()
		time.Sleep(inspectInterval)
	})
}
