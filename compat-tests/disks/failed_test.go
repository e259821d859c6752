package disks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/wire"
	"gojn/storage/vfs/vfstest"
)

// TestDisks_ShutDown: a NameNode starts and becomes active even if, of the first two nodes to respond, one lacks a
// segment and the other's XFS has shut down. If the failed node listed the segment, the NameNode would try to read it
// only from there.
func TestDisks_ShutDown(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, diskShutsDown)
}

func diskShutsDown(t *testing.T, ctx context.Context, site *hadoop.Site) {
	d := hacluster.NewDeadlineCluster(t, ctx, site)
	disk := newFailingDisk(t, "xfs", "")
	d.PlaceOnDisk(d.C, disk)
	front := must(d.B.Front())(t)
	t.Cleanup(func() { check(t, front.Close()) })
	failAfterMissedRoll(d, func() { shutDownXFS(t, disk) })

	front.Delay(2 * time.Second)
	d.Step("the NameNode's start", d.RestartNameNode)
	d.RequireAcknowledged()
	front.Delay(0)
	d.TakeOver()
}

// TestDisks_ReadOnly: a node whose ext4 has become read-only after an error continues to list and serve its segments,
// so a NameNode can load edits that no other running node has.
func TestDisks_ReadOnly(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, diskBecomesReadOnly)
}

func diskBecomesReadOnly(t *testing.T, ctx context.Context, site *hadoop.Site) {
	d := hacluster.NewDeadlineCluster(t, ctx, site)
	disk := newFailingDisk(t, "ext4", "errors=remount-ro")
	d.PlaceOnDisk(d.C, disk)
	failAfterMissedRoll(d, func() { reportErrorToExt4(t, disk) })

	check(t, d.B.Stop())
	d.Step("the NameNode's start", d.RestartNameNode)
	d.RequireAcknowledged()
	check(t, d.B.Start(ctx))
	d.TakeOver()
}

// failAfterMissedRoll stops node a for a roll, makes the NameNode abort by failing the disk of node c, and restarts
// node a. The nodes have no list of peers, so node a cannot race the next NameNode by fetching the segment.
func failAfterMissedRoll(d *hacluster.DeadlineCluster, failDisk func()) {
	d.T.Helper()
	d.Begin()
	check(d.T, d.A.Stop())
	check(d.T, d.Write())
	d.Step("the roll", d.RollEdits)
	// A standby requests the manifest constantly, so a node may have it cached.
	reader := wire.Writer{Journal: d.JournalID(), Nodes: []string{d.C.RPC}}
	must(reader.Manifest(d.Ctx, 0))(d.T)
	failDisk()
	if d.Write() == nil {
		d.T.Fatal("an edit was acknowledged with one node down and one disk failed")
	}
	d.AwaitAbort(d.NameNode)
	check(d.T, d.A.Start(d.Ctx))
	if !d.C.Running() {
		d.T.Fatal("the node on the failed disk has ended")
	}
}

// newFailingDisk mounts a private file system of the named type and returns its root.
func newFailingDisk(t *testing.T, name, options string) string {
	t.Helper()
	all := vfstest.FileSystems()
	fs := all[slices.IndexFunc(all, func(fs vfstest.FileSystem) bool { return fs.Name == name })]
	fs.Options, fs.Size = options, 128<<20
	return vfstest.NewDisk(t, fs).Dir
}

// shutDownXFS shuts the file system down, as XFS does when it cannot write its log.
func shutDownXFS(t *testing.T, disk string) {
	t.Helper()
	vfstest.RequireMountPoint(t, disk)
	const goingDown, noLogFlush = 0x8004587d, 2 // XFS_IOC_GOINGDOWN, XFS_FSOP_GOING_FLAGS_NOLOGFLUSH
	root := must(os.Open(disk))(t)
	defer root.Close()
	check(t, unix.IoctlSetPointerInt(int(root.Fd()), goingDown, noLogFlush))
	if _, err := os.ReadDir(disk); !errors.Is(err, unix.EIO) {
		t.Fatalf("listing the disk gives %v, want EIO", err)
	}
}

// reportErrorToExt4 injects an error that makes the file system read-only. A remount would fail while a node has files
// open for writing.
func reportErrorToExt4(t *testing.T, disk string) {
	t.Helper()
	vfstest.RequireMountPoint(t, disk)
	var stat unix.Stat_t
	check(t, unix.Stat(disk, &stat))
	trigger := fmt.Sprintf("/sys/fs/ext4/%s/trigger_fs_error",
		filepath.Base(must(os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev))))(t)))
	if err := os.WriteFile(trigger, []byte("a test of gojn"), 0); err != nil {
		t.Skipf("no error can be reported to ext4 here: %v", err)
	}
	if err := os.Mkdir(filepath.Join(disk, "probe"), 0o755); !errors.Is(err, unix.EROFS) {
		t.Fatalf("writing to the disk gives %v, want EROFS", err)
	}
}
