package disks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/slowdisk"
	"gojn/compat-tests/internal/wire"
	"gojn/storage/storagetest/frame"
)

// BenchmarkWriterBesideReaders reports a writer's slowest call while the third node, or a command, reads 30 segments of 20 MB
// from the two nodes that the writer needs. The segments are not cached, and the disks are slow.
func BenchmarkWriterBesideReaders(b *testing.B) {
	for _, reader := range []struct {
		name     string
		journals int
		prepare  func(*readCluster) // changes the third node while it is stopped
		read     func(*readCluster) error
	}{
		{"start", 30, func(*readCluster) {}, (*readCluster).startAndCompare},
		{"fetch", 30, (*readCluster).removeSegments, (*readCluster).startAndFetch},
		// The commands read one journal after another, so they load a disk most if one journal has all segments.
		{"join", 1, (*readCluster).wipe, func(c *readCluster) error { return c.command("join", "--no-wait") }},
		{"fsck", 1, (*readCluster).startAlone, func(c *readCluster) error { return c.command("fsck") }},
	} {
		b.Run(reader.name, func(b *testing.B) {
			var slowest time.Duration
			for range b.N {
				b.StopTimer()
				c := newReadCluster(b, reader.journals)
				reader.prepare(c)
				c.slowDown()
				b.StartTimer()
				slowest = max(slowest, c.writeDuring(reader.read))
			}
			b.ReportMetric(slowest.Seconds(), "slowest-call-s")
		})
	}
}

const (
	readSegments = 30
	segmentEdits = 2000
	editBytes    = 10_000
)

// A readCluster has three nodes, each on its own disk.
type readCluster struct {
	b      *testing.B
	nodes  []*hadoop.JournalNode
	third  *hadoop.JournalNode
	disks  []*slowdisk.Disk
	keys   hadoop.Properties
	writer *wire.Writer
	next   int64 // the writer's next txid
}

// newReadCluster spreads the segments over the journals, stops the third node, and opens another journal for the timed writer.
func newReadCluster(b *testing.B, journals int) *readCluster {
	c := &readCluster{b: b, keys: hadoop.Properties{}}
	var addresses, ids []string
	for range 3 {
		disk, err := slowdisk.Mount(b.TempDir())
		if errors.Is(err, slowdisk.ErrUnsupported) {
			b.Skip(err)
		}
		check(b, err)
		b.Cleanup(func() { check(b, disk.Close()) })
		c.disks = append(c.disks, disk)
	}
	site := must(hadoop.NewSite(b.TempDir(), nil))(b)
	b.Cleanup(site.Close)
	for i, disk := range c.disks {
		node := must(site.JournalNode(fmt.Sprint("jn", i), hadoop.Ours, must(harness.BuildBinary())(b), nil))(b)
		node.Edits = filepath.Join(disk.Dir, "edits")
		c.nodes, c.third, addresses = append(c.nodes, node), node, append(addresses, node.RPC)
	}
	for i := range journals {
		id := fmt.Sprint("ns", i)
		ids = append(ids, id)
		c.keys["dfs.namenode.shared.edits.dir."+id] = "qjournal://" + strings.Join(addresses, ";") + "/" + id
	}
	c.keys["dfs.nameservices"] = strings.Join(ids, ",")
	for _, node := range c.nodes {
		check(b, node.Configure(c.keys))
		check(b, node.Start(b.Context()))
	}
	for _, id := range ids {
		c.writer = &wire.Writer{Journal: id, Namespace: nodeset.Hadoop34Namespace, Nodes: addresses, Reach: []int{0, 1, 2}}
		c.fill(readSegments / journals)
	}
	check(b, c.third.Stop())
	c.writer = &wire.Writer{Journal: "timed", Namespace: nodeset.Hadoop34Namespace, Nodes: addresses, Reach: []int{0, 1}}
	c.fill(0)
	return c
}

// fill formats the writer's journal, writes the given number of finalized segments, and starts another.
func (c *readCluster) fill(segments int) {
	b, ctx := c.b, c.b.Context()
	check(b, c.writer.Format(ctx))
	must(c.writer.Recover(ctx))(b)
	c.next = 1
	for range segments {
		check(b, errors.Join(c.start(), c.write(segmentEdits, editBytes), c.finalize()))
	}
	check(b, errors.Join(c.start(), c.writeOne()))
}

func (c *readCluster) start() error    { return c.writer.Start(c.b.Context(), c.next) }
func (c *readCluster) finalize() error { return c.writer.Finalize(c.b.Context(), c.next-1) }
func (c *readCluster) writeOne() error { return c.write(1, 100) }

func (c *readCluster) write(edits, size int) error {
	first := c.next
	var batch []byte
	for body := make([]byte, size); c.next < first+int64(edits); c.next++ {
		batch = frame.Append(batch, 3, c.next, body)
	}
	return c.writer.Write(c.b.Context(), first, slices.Collect(slices.Chunk(batch, len(batch)/edits))...)
}

// slowDown evicts the segments from the page cache, and gives each disk 20 MB/s and 2.5 MiB of read-ahead.
func (c *readCluster) slowDown() {
	for i, disk := range c.disks {
		for _, name := range c.finalized(c.nodes[i]) {
			dropFromPageCache(c.b, name)
		}
		var info unix.Stat_t
		check(c.b, unix.Stat(disk.Dir, &info))
		readAhead := fmt.Sprintf("/sys/dev/block/%d:%d/queue/read_ahead_kb", unix.Major(info.Dev), unix.Minor(info.Dev))
		before := must(os.ReadFile(readAhead))(c.b)
		c.b.Cleanup(func() { check(c.b, os.WriteFile(readAhead, before, 0)) }) // The loop device outlives the disk.
		check(c.b, os.WriteFile(readAhead, []byte("2560"), 0))
		check(c.b, disk.SetSpeed(slowdisk.Speed{BytesPerSecond: 20_000_000}))
	}
}

// writeDuring makes a call every 50 ms until read returns, and returns the longest duration. It rolls after every 20 batches,
// because the calls that change a directory wait for the disk most often.
func (c *readCluster) writeDuring(read func(*readCluster) error) (slowest time.Duration) {
	ctx, stop := context.WithCancel(c.b.Context())
	var reader errgroup.Group
	reader.Go(func() error {
		defer stop()
		return read(c)
	})
	cycle := append([]func() error{c.finalize, c.start}, slices.Repeat([]func() error{c.writeOne}, 20)...)
	for i := 0; ctx.Err() == nil; i++ {
		time.Sleep(50 * time.Millisecond)
		began := time.Now()
		check(c.b, cycle[i%len(cycle)]())
		slowest = max(slowest, time.Since(began))
	}
	check(c.b, reader.Wait())
	return slowest
}

func (c *readCluster) finalized(node *hadoop.JournalNode) []string {
	return files(node, "current/edits_0*")
}

// files returns the files that match pattern in all journals of a node.
func files(node *hadoop.JournalNode, pattern string) []string {
	names, _ := filepath.Glob(filepath.Join(node.Edits, "*", pattern)) // The pattern is valid.
	return names
}

func (c *readCluster) wipe() {
	check(c.b, os.RemoveAll(c.third.Edits))
	check(c.b, os.Mkdir(c.third.Edits, 0o700))
}

func (c *readCluster) removeSegments() {
	for _, name := range c.finalized(c.third) {
		check(c.b, os.Remove(name))
	}
}

// startAlone starts the third node without a list of peers, so that it compares nothing.
func (c *readCluster) startAlone() {
	check(c.b, c.third.Configure(nil))
	check(c.b, c.third.Start(c.b.Context()))
}

func (c *readCluster) startAndCompare() error {
	comparing := func() bool { return len(files(c.third, "gojn.uncompared")) > 0 }
	return errors.Join(c.third.Launch(), c.await(comparing), c.await(func() bool { return !comparing() }))
}

func (c *readCluster) startAndFetch() error {
	fetched := func() bool { return len(c.finalized(c.third)) == readSegments }
	return errors.Join(c.third.Launch(), c.await(fetched))
}

func (c *readCluster) await(done func() bool) error {
	if !poll.Until(c.b.Context(), 8*time.Minute, 100*time.Millisecond, done) {
		return fmt.Errorf("the third node has not finished:\n%s", c.third.Tail(20))
	}
	return nil
}

// command runs a command of gojn with the third node's configuration, on all journals but the timed writer's.
func (c *readCluster) command(args ...string) error {
	binary, err := harness.BuildBinary()
	if err := errors.Join(err, c.third.Configure(c.keys)); err != nil {
		return err
	}
	for id := range strings.SplitSeq(c.keys["dfs.nameservices"], ",") {
		args = append(args, "--journal", id)
	}
	if out, err := exec.CommandContext(c.b.Context(), binary, append(args, "--config", c.third.ConfDir())...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", args[0], err, out)
	}
	return nil
}
