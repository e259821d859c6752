package daemon

import (
	"net/http"
	"sync/atomic"
	"syscall"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestDirectoriesCannotBeSynced: on a file system that does not support syncing directories, the node warns once and
// works normally. Any other sync error fails the call.
func TestDirectoriesCannotBeSynced(t *testing.T) {
	for _, errno := range []syscall.Errno{syscall.EINVAL, syscall.ENOTSUP, syscall.ENOSYS} {
		t.Run(errno.Error(), func(t *testing.T) {
			var broken atomic.Bool
			fsys := memfs.Inject(vfs.OS(), func(op memfs.Op) error {
				switch {
				case op.Kind != "syncdir":
					return nil
				case broken.Load():
					return syscall.EIO
				}
				return errno
			})
			keys := nodetest.Loopback(t.TempDir())
			n := startNodeOn(t, fsys, keys)
			wantOneWarning := func() {
				t.Helper()
				if len(n.log.Matching("level=WARN", "cannot sync a directory")) != 1 || len(n.log.Matching("level=ERROR")) > 0 {
					t.Errorf("log:\n%s", n.log.Text())
				}
			}
			c := nodetest.Dial(t, n.addr(), "ns1")
			c.Write(3, 10)
			c.Must(c.Finalize(1, 3))
			c.Must(c.StartSegment(4))
			c.Must(c.Journal(4, 4, 2, 10))
			wantOneWarning()
			c.Close()
			n.shutdown()

			n = startNodeOn(t, fsys, keys)
			c = nodetest.Dial(t, n.addr(), "ns1")
			c.NewEpoch()
			prepared, err := c.Prepare(4)
			c.Must(err)
			c.Must(c.Accept(prepared.GetSegmentState(), n.webURL+"/unused"))
			c.Must(c.Finalize(4, 5))
			c.Must(c.Purge(4))
			c.Must(c.UpgradeAndRollBack())
			c.Must(c.ForceFormat())
			c.NewEpoch()
			if answer, body := nodetest.Get(t, n.webURL+"/health"); answer.StatusCode != http.StatusOK {
				t.Error(body)
			}
			wantOneWarning()

			broken.Store(true)
			if err := c.StartSegment(1); err == nil {
				t.Error("a segment was started although the sync has failed with EIO")
			}
		})
	}
}
