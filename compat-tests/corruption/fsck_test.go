package corruption

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/workload"
)

// fsck runs journalnode fsck with a node's site files, and checks the exit code and output.
func (c *damagedCluster) fsck(node, code int, pattern string, args ...string) {
	c.T.Helper()
	command := exec.CommandContext(c.Ctx, harness.Binary(c.T), append([]string{"fsck", "--config", c.Nodes[node].ConfDir()}, args...)...)
	out, err := command.CombinedOutput()
	c.T.Logf("fsck %v:\n%s", args, out)
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		c.T.Fatal(err)
	}
	if got := command.ProcessState.ExitCode(); got != code || !regexp.MustCompile(pattern).Match(out) {
		c.T.Fatalf("exit code %d, want %d and %q", got, code, pattern)
	}
}

func (c *damagedCluster) repair(node, code int, pattern string, flags ...string) {
	c.T.Helper()
	check(c.T, c.Nodes[node].Stop())
	c.fsck(node, code, pattern, append(flags, "--repair", c.Nodes[node].Edits)...)
	c.Start(node)
}

// takeOverWithAllEdits activates the next NameNode, checks that it has every acknowledged directory, and makes it the
// writer.
func (c *damagedCluster) takeOverWithAllEdits() {
	c.T.Helper()
	check(c.T, c.startActive(c.next))
	client := must(workload.Connect(c.next.RPC))(c.T)
	defer client.Close()
	for _, dir := range c.ackedDirs {
		must(client.Stat(dir))(c.T)
	}
	c.writer, c.next = c.next, c.writer
}

// TestFsck_RepairsQuorum: following the advice of fsck recovers every acknowledged edit after a majority loses its last
// segment, reverts to a snapshot, or loses its epochs, or after all nodes lose a segment. If a transaction is
// unreadable on all nodes, namenode -recover loses only that transaction.
func TestFsck_RepairsQuorum(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	nameNodeScenario{run: func(t *testing.T, c *damagedCluster) {
		first := c.mkdirs(56) + 2
		c.roll()
		c.AwaitWritten(c.mkdirs(41), c.All()...)
		c.killAll()
		check(t, errors.Join(os.Remove(c.InProgressPath(nodeset.NodeA, first)), os.Remove(c.InProgressPath(nodeset.NodeB, first))))
		c.Start(nodeset.NodeA, nodeset.NodeB)
		err := c.startActive(c.next)
		if t.Log("without the third node:", err); err == nil {
			t.Fatal("a NameNode is active without committed edits")
		}
		c.next.Kill()
		c.Start(nodeset.NodeC)
		c.fsck(nodeset.NodeC, 1, "lost committed edits; the edits are on "+c.Nodes[nodeset.NodeC].RPC)
		c.repair(nodeset.NodeA, 0, "keep this node out of failovers")
		c.repair(nodeset.NodeB, 0, "take part in failovers again")
		c.takeOverWithAllEdits()

		c.roll()
		c.AwaitWritten(c.mkdirs(5), c.All()...)
		snapshots := t.TempDir()
		for _, j := range c.Nodes[:nodeset.NodeC] {
			check(t, os.CopyFS(filepath.Join(snapshots, j.Name), os.DirFS(j.Edits)))
		}
		c.mkdirs(5)
		c.roll()
		c.AwaitWritten(c.mkdirs(5), nodeset.NodeC)
		c.killAll()
		for _, j := range c.Nodes[:nodeset.NodeC] {
			check(t, errors.Join(os.RemoveAll(j.Edits), os.CopyFS(j.Edits, os.DirFS(filepath.Join(snapshots, j.Name)))))
		}
		c.Start(c.All()...)
		c.fsck(nodeset.NodeC, 1, `was reverted.*\n.*DO NOT START A NAMENODE`)
		c.repair(nodeset.NodeA, 0, "keep this node out of failovers", "--went-back")
		c.repair(nodeset.NodeB, 0, "take part in failovers again", "--went-back")
		c.takeOverWithAllEdits()

		c.roll()
		c.AwaitWritten(c.mkdirs(5), c.All()...)
		c.Kill(nodeset.NodeC)
		c.mkdirs(5)
		c.killAll()
		for _, n := range c.All() {
			check(t, os.Truncate(c.File(n, "last-promised-epoch"), 0))
		}
		c.Start(c.All()...)
		c.repair(nodeset.NodeA, 1, "may have more edits")
		c.repair(nodeset.NodeB, 1, "may have more edits")
		c.repair(nodeset.NodeC, 0, "take part in failovers again")
		c.fsck(nodeset.NodeC, 1, "may have lost data")
		c.repair(nodeset.NodeA, 0, "take part in failovers again")
		c.fsck(nodeset.NodeC, 0, "in order")
		c.takeOverWithAllEdits()

		first = c.mkdirs(1) + 2
		c.roll()
		last := c.mkdirs(5) + 1
		c.roll()
		c.awaitFinalized(first, last)
		c.killAll()
		for _, n := range c.All() {
			check(t, os.Remove(c.FinalizedPath(n, first, last)))
		}
		c.Start(c.All()...)
		c.fsck(nodeset.NodeC, 1, "See troubleshooting.md#", "--repair")
		for _, n := range c.All() {
			c.repair(n, 0, "", "--from", "file://"+c.writer.Directory())
		}
		c.takeOverWithAllEdits()

		first = c.mkdirs(1) + 2
		c.roll()
		c.AwaitWritten(c.mkdirs(10), c.All()...)
		c.killAll()
		for _, n := range c.All() {
			flipBit(c.Set, c.InProgressPath(n, first), first+5)
		}
		c.Start(c.All()...)
		c.repair(nodeset.NodeA, 1, "keep this node out of failovers", "--accept-loss")
		c.repair(nodeset.NodeB, 1, "#segments-are-missing", "--accept-loss")
		c.repair(nodeset.NodeC, 1, "#segments-are-missing", "--accept-loss")
		must(c.next.Recover(c.Ctx))(t)
		check(t, c.startActive(c.next))
		c.requireNextHasDirs(len(c.ackedDirs) - 1)
	}}.runOn(t, on)
}
