package disks

import (
	"bytes"
	"context"
	byteorder "encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/slowdisk"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
	"gojn/storage/storagetest/frame"
)

// TestDisks_SlowFlushes: a NameNode takes over, writes and rolls while each flush of the device takes 3 seconds on two
// nodes of three.
func TestDisks_SlowFlushes(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, slowFlushes)
}

func slowFlushes(t *testing.T, ctx context.Context, site *hadoop.Site) {
	d := hacluster.NewDeadlineCluster(t, ctx, site)
	disks := []*slowdisk.Disk{onSlowDisk(d, d.A), onSlowDisk(d, d.B)}
	d.ConfigurePeers(nil)
	d.Begin()
	for _, disk := range disks {
		check(t, disk.SetSpeed(slowdisk.Speed{Flush: 3 * time.Second}))
	}
	d.Step("the NameNode's start", d.RestartNameNode)
	d.TakeOver()
	d.Step("the roll", d.RollEdits)
	d.Step("an edit after the roll", d.Write)
	d.Step("stepping down", func() error { return d.NameNode.TransitionTo(d.Ctx, "Standby") })
	d.TakeOver() // This time the last segment is already finalized.
}

// TestDisks_SlowFlushesWithZKFC: at 3 seconds per flush, and with only the longer timeout for a graceful fence, haadmin
// -failover fences no NameNode, and ZKFC replaces a dead NameNode on its first attempt.
func TestDisks_SlowFlushesWithZKFC(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		fenced := filepath.Join(site.Dir, "fenced")
		options := hadoop.ClusterOptions{AutomaticFailover: true, NameNodes: hadoop.Properties{
			hadoop.GracefulFenceTimeout: "30000", "dfs.ha.log-roll.period": "-1", "dfs.ha.fencing.methods": "shell(touch " + fenced + ")",
		}}
		d := &hacluster.DeadlineCluster{Pair: hacluster.NewPair(t, ctx, site, options)}
		disks := []*slowdisk.Disk{onSlowDisk(d, d.Journals[0]), onSlowDisk(d, d.Journals[1])}
		d.ConfigurePeers(nil)
		d.StartAutomaticHA()
		d.NameNode = d.NameNodes[0]
		check(t, d.Write())

		for _, disk := range disks {
			check(t, disk.SetSpeed(slowdisk.Speed{Flush: 3 * time.Second}))
		}
		d.NameNode = d.NameNodes[1]
		d.Step("the failover", func() error { _, err := d.HAAdmin(ctx, "-failover", "nn1", "nn2"); return err })
		d.Step("an edit", d.Write)
		if _, err := os.Stat(fenced); err == nil || !d.NameNodes[0].Running() {
			t.Fatal("a healthy NameNode was fenced")
		}

		before := len(d.Controllers[0].FullLog())
		d.NameNode.Kill()
		d.NameNode = d.NameNodes[0]
		d.Step("the takeover", func() error {
			for end := time.Now().Add(3 * time.Minute); time.Now().Before(end); time.Sleep(hacluster.GentlePause) {
				_, after, _ := strings.Cut(d.Controllers[0].LogSince(before), "Trying to make")
				if strings.Contains(after, "to active state") {
					return nil
				}
			}
			return errors.New("no NameNode is active")
		})
		d.RequireAcknowledged()
		d.Step("an edit", d.Write)
		log := d.Controllers[0].LogSince(before)
		if strings.Count(log, "Trying to make") != 1 || strings.Contains(log, "SERVICE_NOT_RESPONDING") {
			t.Errorf("ZKFC has run into a timeout:\n%s", log)
		}
	})
}

// TestDisks_RestartUnderBusyWriter: a node on a slow disk that restarts with a 256 MB open segment while the NameNode
// writes can sustain the quorum 5 seconds after the next roll. No stray edits file appears.
func TestDisks_RestartUnderBusyWriter(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, restartWithLargeSegment(func(d *hacluster.DeadlineCluster, restart func()) {
		ctx, stop := context.WithCancel(d.Ctx)
		var writer errgroup.Group
		writer.Go(func() error { return keepWriting(ctx, d) })
		defer func() {
			stop()
			check(d.T, writer.Wait())
		}()
		restart()
		d.Step("the roll", d.RollEdits)
	}))
}

// TestDisks_RestartUnderIdleWriter: a node on a slow disk that restarts with a large open segment can sustain the
// quorum even if the NameNode is idle until the roll. The node's first call is then the batch that ends the segment.
// The node rejects that batch, so the NameNode does not ask it to finalize.
func TestDisks_RestartUnderIdleWriter(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, restartWithLargeSegment(func(d *hacluster.DeadlineCluster, restart func()) {
		time.Sleep(4 * nodeset.MaxIdle)
		restart()
		d.Step("the roll", d.RollEdits)
	}))
}

// TestDisks_RestartBeforeFinalize: a node on a slow disk can sustain the quorum even if it restarts just before it must
// finalize a 256 MB segment. In that case startLogSegment queues behind finalizeLogSegment. The other nodes are paused
// to hold the roll at that point.
func TestDisks_RestartBeforeFinalize(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, restartWithLargeSegment(func(d *hacluster.DeadlineCluster, restart func()) {
		t := d.T
		last := must(d.NameNode.LastTxID())(t) + 1
		check(t, errors.Join(d.B.Pause(d.Ctx), d.C.Pause(d.Ctx)))
		var roll errgroup.Group
		roll.Go(d.RollEdits)
		nodetest.Poll(t, "the node has the segment's last batch", func() bool {
			return bytes.Contains(endOfLargeSegment(d, d.A), frame.Encode(wire.OpEndLogSegment, last, nil))
		})
		time.Sleep(4 * nodeset.MaxIdle) // The node syncs and answers, and the NameNode closes the connection.
		restart()
		d.B.Resume()
		d.C.Resume()
		d.Step("the rest of the roll", roll.Wait)
		if strings.Contains(d.NameNode.FullLog(), fmt.Sprintf("failed to write txns %d-", last)) {
			t.Fatal("a node has not acknowledged the last batch, so it was not asked to finalize: this shows nothing")
		}
		if harness.IsControlRun() { // Java logs the finalize call, which proves that this scenario triggers it.
			t.Cleanup(func() {
				if !strings.Contains(d.A.FullLog(), "Validating log segment "+d.FirstSegment(d.A)) {
					t.Error("the restarted node was not asked to finalize: this shows nothing")
				}
			})
		}
	}))
}

const largeSegmentBytes = 256_000_000

// restartWithLargeSegment returns a rolling restart scenario that stops node b soon after node a has restarted and the
// edit log has been rolled.
func restartWithLargeSegment(restartAndRoll func(d *hacluster.DeadlineCluster, restart func())) harness.Scenario {
	return func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		d := hacluster.NewDeadlineCluster(t, ctx, site)
		disk := onSlowDisk(d, d.A)
		d.ConfigurePeers(nil)
		d.Begin()
		d.Step("filling the segment", func() error { return fillSegment(d) })
		forbidStrayEdits(t, d.A.Current(d.JournalID()))

		restartAndRoll(d, func() {
			check(t, disk.SetSpeed(slowdisk.Speed{Flush: 300 * time.Millisecond, BytesPerSecond: 20_000_000}))
			check(t, d.A.Stop())
			dropFromPageCache(t, d.FirstSegment(d.A))
			check(t, d.A.Launch())
			check(t, d.A.WaitListening(ctx))
		})
		time.Sleep(5 * time.Second)
		check(t, d.B.Stop())
		d.Step("the first edit that needs the restarted node", d.Write)
		// The disk needs about 25 seconds to read and rewrite the segment, and none of that work may stall the writer.
		rewriting, cancel := context.WithTimeout(ctx, 25*time.Second)
		defer cancel()
		d.Step("writing on", func() error { return keepWriting(rewriting, d) })

		check(t, disk.SetSpeed(slowdisk.Speed{}))
		d.Step("the NameNode's start", d.RestartNameNode)
		d.TakeOver()
	}
}

// onSlowDisk gives j its own disk, which runs at full speed until the test slows it down.
func onSlowDisk(d *hacluster.DeadlineCluster, j *hadoop.JournalNode) *slowdisk.Disk {
	t := d.T
	t.Helper()
	disk, err := slowdisk.Mount(t.TempDir())
	if errors.Is(err, slowdisk.ErrUnsupported) || errors.Is(err, exec.ErrNotFound) && !hadoop.Required() {
		t.Skip(err)
	}
	check(t, err)
	t.Cleanup(func() { check(t, disk.Close()) })
	d.PlaceOnDisk(j, disk.Dir)
	t.Cleanup(func() { check(t, disk.SetSpeed(slowdisk.Speed{})) }) // A killed node exits only after its sync returns.
	return disk
}

// keepWriting writes edits one at a time until ctx is done.
func keepWriting(ctx context.Context, d *hacluster.DeadlineCluster) error {
	var slowest time.Duration
	for {
		began := time.Now()
		if err := d.Write(); err != nil {
			return err
		}
		slowest = max(slowest, time.Since(began))
		select {
		case <-ctx.Done():
			d.T.Logf("the slowest edit took %.1f s", slowest.Seconds())
			return nil
		case <-time.After(hacluster.GentlePause):
		}
	}
}

// fillSegment makes the first segment large on all nodes.
func fillSegment(d *hacluster.DeadlineCluster) error {
	if err := d.WriteBallast(largeSegmentBytes); err != nil {
		return err
	}
	last := []byte(d.Acknowledged[len(d.Acknowledged)-1])
	nodetest.Poll(d.T, "the slow node has the last edit", func() bool { return bytes.Contains(endOfLargeSegment(d, d.A), last) })
	return nil
}

// endOfLargeSegment reads the last edits of the segment that fillSegment has filled.
func endOfLargeSegment(d *hacluster.DeadlineCluster, j *hadoop.JournalNode) []byte {
	d.T.Helper()
	file := must(os.Open(d.FirstSegment(j)))(d.T)
	defer file.Close()
	must(file.Seek(largeSegmentBytes, io.SeekStart))(d.T)
	return must(io.ReadAll(file))(d.T)
}

// dropFromPageCache makes the next reader wait for the disk, as after a reboot. Otherwise that would depend on the
// machine's memory.
func dropFromPageCache(t testing.TB, name string) {
	t.Helper()
	file := must(os.Open(name))(t)
	defer file.Close()
	check(t, unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED))
}

// forbidStrayEdits fails the test during cleanup if a file named edits_* that is not a segment has appeared in dir,
// however briefly. The suffix .stale is allowed, because an open segment gets it once the node has fetched the
// finalized copy.
func forbidStrayEdits(t *testing.T, dir string) {
	t.Helper()
	segment := regexp.MustCompile(`^edits_(\d+-\d+|inprogress_\d+(\.stale)?)$`)
	watch := must(unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK))(t)
	t.Cleanup(func() { check(t, unix.Close(watch)) })
	must(unix.InotifyAddWatch(watch, dir, unix.IN_CREATE|unix.IN_MOVED_TO))(t)
	t.Cleanup(func() {
		events := make([]byte, 1<<20)
		n, err := unix.Read(watch, events)
		if err != nil {
			t.Fatalf("no new file was seen in %s, not even the next segment: %v", dir, err)
		}
		for events = events[:n]; len(events) > 0; {
			const header = unix.SizeofInotifyEvent // The header's last field is the length of the name.
			end := header + byteorder.NativeEndian.Uint32(events[header-4:])
			if name := unix.ByteSliceToString(events[header:end]); strings.HasPrefix(name, "edits_") && !segment.MatchString(name) {
				t.Errorf("the stray file %s was seen in %s", name, dir)
			}
			events = events[end:]
		}
	})
}
