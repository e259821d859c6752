package corruption

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/successor"
	"gojn/compat-tests/internal/wire"
)

// TestDirectoryCopiedIn: a node keeps its in-progress segment when its old directory is copied to its new disk
// while it runs, as the Java JournalNode does. A and B acknowledge an edit while C is down, and then B is lost. After A
// restarts, a NameNode recovers the edit from A.
func TestDirectoryCopiedIn(t *testing.T) {
	on := harness.Releases{CI: "3.4.2", Long: "2.7.7 3.4.2"}
	successor.Scenario{Run: func(t *testing.T, c *successor.Cluster) {
		c.AwaitWritten(c.Mkdirs(5), nodeset.NodeC)
		c.Kill(nodeset.NodeC)
		c.Mkdirs(1)
		c.KillAll()

		a := c.Nodes[nodeset.NodeA]
		open := must(os.ReadFile(c.InProgressPath(nodeset.NodeA, 1)))(t)
		old := a.Edits + ".old"
		check(t, os.Rename(a.Edits, old))
		check(t, os.Mkdir(a.Edits, 0o755))
		c.Start(nodeset.NodeA)
		copyIn(c, nodeset.NodeA, old)
		check(t, a.Stop())
		c.Start(nodeset.NodeA, nodeset.NodeC)
		if err := checkSegmentFile(c.InProgressPath(nodeset.NodeA, 1), open); err != nil {
			t.Errorf("%v; A has %v", err, slices.Sorted(maps.Keys(segmentFiles(c.Set, nodeset.NodeA))))
		}
		check(t, c.StartActive(c.Next))
		c.RequireNextHasDirs(len(c.AckedDirs))
	}}.RunOnBothKinds(t, on)
}

// copyIn copies a directory, in lexical order, into the edits directory of a running node. After each file it requests
// the manifest, as a standby does constantly, so that the node sees every intermediate state.
func copyIn(c *successor.Cluster, node int, from string) {
	c.T.Helper()
	standby := wire.Writer{Journal: hadoop.JournalID, Nodes: c.Addresses()}
	check(c.T, fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		to := filepath.Join(c.Nodes[node].Edits, name)
		if entry.IsDir() {
			return os.MkdirAll(to, 0o755)
		}
		check(c.T, os.WriteFile(to, must(os.ReadFile(filepath.Join(from, name)))(c.T), 0o644))
		_, _ = standby.Manifest(c.Ctx, node) // The node may reject an incomplete directory.
		return nil
	}))
}

// segmentFiles returns the unpadded contents of a node's segment files by name, including files that were set aside.
func segmentFiles(s nodeset.Set, node int) map[string]string {
	s.T.Helper()
	files := make(map[string]string)
	for _, path := range must(filepath.Glob(s.File(node, "edits_*")))(s.T) {
		files[filepath.Base(path)] = string(nodeset.Unpadded(must(os.ReadFile(path))(s.T)))
	}
	return files
}

// TestClonedClusterFetchesNothing: the nodes of a cloned cluster that still list the original nodes as peers fetch none of their
// segments, so the clone's NameNode becomes active with only its own edits. Java JournalNodes of 2.7 fetch nothing
// either. Those of 3.4 store the original's segment next to their own, and then no NameNode can become active.
func TestClonedClusterFetchesNothing(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	h := successor.Scenario{Keys: nodeset.EagerSync}
	h.Run = func(t *testing.T, origin *successor.Cluster) {
		shared := origin.Mkdirs(3)
		origin.AwaitWritten(shared, origin.All()...)
		origin.KillAll()
		c := coldCopy(h, origin)

		// Both clusters continue from the same txid. The original finalizes a segment that ends at the last txid that
		// the clone knows to be committed. If the segment ended earlier, the recovery would notice the loss.
		for _, each := range []*successor.Cluster{c, origin} {
			each.Start(each.All()...)
			check(t, each.StartActive(each.Writer))
			each.AwaitFinalized(1, shared)
		}
		c.AwaitWritten(c.Mkdir(c.Writer, numbered("/copy", 6)...), c.All()...)
		c.KillAll()
		foreign := numbered("/origin", 4)
		end := origin.Mkdir(origin.Writer, foreign...) + 1
		origin.Roll()
		origin.AwaitFinalized(shared+1, end)
		origin.Writer.Kill()

		var before []map[string]string
		for _, n := range c.All() {
			before = append(before, segmentFiles(c.Set, n))
		}
		c.Start(c.All()...)
		if c.IsAllJava() && c.HDFS.Install.Release.Version != hadoop.Hadoop277.Version {
			for _, n := range c.All() { // The first call starts Java's syncer.
				_, _ = (&wire.Writer{Journal: hadoop.JournalID, Nodes: c.Addresses()}).Manifest(c.Ctx, n)
			}
			c.AwaitFinalized(shared+1, end)
			if c.StartActive(c.Next) == nil {
				t.Fatalf("%s is active over two segments with the same first txid", c.Next.ID)
			}
			t.Log(successor.LastError(c.Next.Process))
			for _, n := range c.All() {
				check(t, checkSegmentFile(c.InProgressPath(n, shared+1), []byte(before[n][filepath.Base(c.InProgressPath(n, shared+1))])))
			}
			return
		}
		for _, n := range c.All() {
			if !c.IsAllJava() {
				awaitSyncRounds(c.Set, n, 2)
			}
			if now := segmentFiles(c.Set, n); !maps.Equal(now, before[n]) {
				t.Errorf("%s has changed its segments %v to %v", c.Nodes[n].Name,
					slices.Sorted(maps.Keys(before[n])), slices.Sorted(maps.Keys(now)))
			}
		}
		check(t, c.StartActive(c.Next))
		c.CheckDirs(c.Next, c.AckedDirs, foreign...)
	}
	h.RunOnBothKinds(t, on)
}

// coldCopy clones the directories of a stopped cluster into a cluster with new addresses. The clone's NameNodes use the
// new JournalNodes, but its JournalNodes still list the original nodes as their peers.
func coldCopy(h successor.Scenario, origin *successor.Cluster) *successor.Cluster {
	t := origin.T
	t.Helper()
	var kinds []hadoop.Kind
	for _, j := range origin.Nodes {
		kinds = append(kinds, j.Kind)
	}
	h.Prepare = func(c *successor.Cluster) { c.NodeKeys = origin.NodeKeys }
	c := h.Configure(t, origin.HDFS.Install.Release, kinds)
	c.AckedDirs = slices.Clone(origin.AckedDirs)
	for i, j := range c.Nodes {
		check(t, os.CopyFS(j.Edits, os.DirFS(origin.Nodes[i].Edits)))
	}
	for i, n := range c.HDFS.NameNodes {
		check(t, os.CopyFS(n.Directory(), os.DirFS(origin.HDFS.NameNodes[i].Directory())))
	}
	return c
}

// numbered returns count names, each consisting of prefix and a number.
func numbered(prefix string, count int) []string {
	names := make([]string, count)
	for i := range names {
		names[i] = fmt.Sprint(prefix, i)
	}
	return names
}

var lastRound = regexp.MustCompile(`"lastRound":\s*"[^"]+"`)

// awaitSyncRounds waits until /health of a gojn node has reported count different rounds of the segment syncer.
func awaitSyncRounds(s nodeset.Set, node, count int) {
	s.T.Helper()
	seen := make(map[string]bool)
	s.Await(func() error {
		_, body, err := s.Get(node, "/health")
		if at := lastRound.Find(body); at != nil {
			seen[string(at)] = true
		}
		if err == nil && len(seen) < count {
			return fmt.Errorf("%s has ended %d rounds of sync: %s", s.Nodes[node].Name, len(seen), body)
		}
		return err
	})
}
