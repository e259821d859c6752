package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/vfstest"
)

// TestHealthReportsFullOrFrozenFileSystem: on ext4 and XFS an idle journal is degraded while its file system is full or
// frozen, and /health answers meanwhile.
func TestHealthReportsFullOrFrozenFileSystem(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for a frozen disk")
	}
	const freeze, thaw = 0xc0045877, 0xc0045878 // FIFREEZE, FITHAW
	for _, fs := range vfstest.FileSystems() {
		if fs.Name != "ext4" && fs.Name != "xfs" {
			continue
		}
		t.Run(fs.Name, func(t *testing.T) {
			t.Parallel()
			dir := vfstest.NewDisk(t, fs).Dir
			vfstest.RequireMountPoint(t, dir)
			n := startNodeOn(t, vfs.OS(), nodetest.Loopback(dir))
			c := writeSegments(t, n)
			n.awaitProblem(t)

			filler := filepath.Join(dir, "filler")
			f, err := os.OpenFile(filler, os.O_WRONLY|os.O_CREATE|os.O_SYNC, 0o600)
			nodetest.Must(t, err)
			defer func() { _ = f.Close() }() // if the test ends early
			// A node that finds the disk full removes its prepared files, so their space must be filled too.
			nodetest.Poll(t, "the journal has a problem", func() bool {
				found := len(n.journalHealth().Problems()) > 0
				var err error
				for block := make([]byte, 256<<10); err == nil; { // XFS refuses a long write while it has room for short ones
					_, err = f.Write(block)
				}
				if !vfs.NoSpace(err) {
					t.Fatal(err)
				}
				return found
			})
			nodetest.Must(t, f.Close())
			t.Logf("%+v", n.journalHealth().Space)
			n.awaitProblem(t, "the disk is full")
			nodetest.Must(t, os.Remove(filler))
			n.awaitProblem(t)

			root, err := os.Open(dir)
			nodetest.Must(t, err)
			defer func() { _ = root.Close() }()
			nodetest.Must(t, unix.IoctlSetInt(int(root.Fd()), freeze, 0))
			defer func() { _ = unix.IoctlSetInt(int(root.Fd()), thaw, 0) }() // if the test ends early
			n.awaitProblem(t, dir, "hangs or is frozen")
			if answer, body := nodetest.Get(t, n.webURL+"/health"); answer.StatusCode != 503 || !strings.Contains(body, `"diskError"`) {
				t.Error(body)
			}
			if yes, reason := getInQuorum(t, n.webURL); yes {
				t.Error(reason)
			}
			n.log.Await(t, nil, 1, "the disk of a journal takes no writes")
			nodetest.Must(t, unix.IoctlSetInt(int(root.Fd()), thaw, 0))
			n.awaitProblem(t)
			c.Must(c.Journal(31, 32, 1, 10))
		})
	}
}
