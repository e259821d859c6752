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
	"gojn/compat-tests/internal/successor"
	"gojn/compat-tests/internal/workload"
)

// fsck runs journalnode fsck with a node's site files, and checks the exit code and output.
func fsck(c *successor.Cluster, node, code int, pattern string, args ...string) {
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

func repair(c *successor.Cluster, node, code int, pattern string, flags ...string) {
	c.T.Helper()
	check(c.T, c.Nodes[node].Stop())
	fsck(c, node, code, pattern, append(flags, "--repair", "--zkfcs-stopped", c.Nodes[node].Edits)...)
	c.Start(node)
}

// takeOverWithAllEdits activates the next NameNode, checks that it has every acknowledged directory, and makes it the
// writer.
func takeOverWithAllEdits(c *successor.Cluster) {
	c.T.Helper()
	check(c.T, c.StartActive(c.Next))
	client := must(workload.Connect(c.Next.RPC))(c.T)
	defer client.Close()
	for _, dir := range c.AckedDirs {
		must(client.Stat(dir))(c.T)
	}
	c.Writer, c.Next = c.Next, c.Writer
}

// TestFsck_RepairsQuorum: following the advice of fsck recovers every acknowledged edit after a majority loses its last
// segment, reverts to a snapshot, or loses its epochs, or after all nodes lose a segment. If a transaction is
// unreadable on all nodes, namenode -recover loses only that transaction.
func TestFsck_RepairsQuorum(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	successor.Scenario{Run: func(t *testing.T, c *successor.Cluster) {
		first := c.Mkdirs(56) + 2
		c.Roll()
		c.AwaitWritten(c.Mkdirs(41), c.All()...)
		c.KillAll()
		check(t, errors.Join(os.Remove(c.InProgressPath(nodeset.NodeA, first)), os.Remove(c.InProgressPath(nodeset.NodeB, first))))
		c.Start(nodeset.NodeA, nodeset.NodeB)
		err := c.StartActive(c.Next)
		if t.Log("without the third node:", err); err == nil {
			t.Fatal("a NameNode is active without committed edits")
		}
		c.Next.Kill()
		c.Start(nodeset.NodeC)
		fsck(c, nodeset.NodeC, 1, "lost committed edits; the edits are on "+c.Nodes[nodeset.NodeC].RPC)
		repair(c, nodeset.NodeA, 0, "keep this node out of failovers")
		repair(c, nodeset.NodeB, 0, "take part in failovers again")
		takeOverWithAllEdits(c)

		c.Roll()
		c.AwaitWritten(c.Mkdirs(5), c.All()...)
		snapshots := t.TempDir()
		for _, j := range c.Nodes[:nodeset.NodeC] {
			check(t, os.CopyFS(filepath.Join(snapshots, j.Name), os.DirFS(j.Edits)))
		}
		c.Mkdirs(5)
		c.Roll()
		c.AwaitWritten(c.Mkdirs(5), nodeset.NodeC)
		c.KillAll()
		for _, j := range c.Nodes[:nodeset.NodeC] {
			check(t, errors.Join(os.RemoveAll(j.Edits), os.CopyFS(j.Edits, os.DirFS(filepath.Join(snapshots, j.Name)))))
		}
		c.Start(c.All()...)
		fsck(c, nodeset.NodeC, 1, `was reverted.*\n.*DO NOT START A NAMENODE`)
		repair(c, nodeset.NodeA, 0, "keep this node out of failovers", "--went-back")
		repair(c, nodeset.NodeB, 0, "take part in failovers again", "--went-back")
		takeOverWithAllEdits(c)

		c.Roll()
		c.AwaitWritten(c.Mkdirs(5), c.All()...)
		c.Kill(nodeset.NodeC)
		c.Mkdirs(5)
		c.KillAll()
		for _, n := range c.All() {
			check(t, os.Truncate(c.File(n, "last-promised-epoch"), 0))
		}
		c.Start(c.All()...)
		repair(c, nodeset.NodeA, 1, "may have more edits")
		repair(c, nodeset.NodeB, 1, "may have more edits")
		repair(c, nodeset.NodeC, 0, "take part in failovers again")
		fsck(c, nodeset.NodeC, 1, "may have lost data")
		repair(c, nodeset.NodeA, 0, "take part in failovers again")
		fsck(c, nodeset.NodeC, 0, "in order")
		takeOverWithAllEdits(c)

		first = c.Mkdirs(1) + 2
		c.Roll()
		last := c.Mkdirs(5) + 1
		c.Roll()
		c.AwaitFinalized(first, last)
		c.KillAll()
		for _, n := range c.All() {
			check(t, os.Remove(c.FinalizedPath(n, first, last)))
		}
		c.Start(c.All()...)
		fsck(c, nodeset.NodeC, 1, "See troubleshooting.md#", "--repair")
		for _, n := range c.All() {
			repair(c, n, 0, "", "--from", "file://"+c.Writer.Directory())
		}
		takeOverWithAllEdits(c)

		first = c.Mkdirs(1) + 2
		c.Roll()
		c.AwaitWritten(c.Mkdirs(10), c.All()...)
		c.KillAll()
		for _, n := range c.All() {
			flipBit(c.Set, c.InProgressPath(n, first), first+5)
		}
		c.Start(c.All()...)
		repair(c, nodeset.NodeA, 1, "keep this node out of failovers", "--accept-loss")
		repair(c, nodeset.NodeB, 1, "#segments-are-missing", "--accept-loss")
		repair(c, nodeset.NodeC, 1, "#segments-are-missing", "--accept-loss")
		must(c.Next.Recover(c.Ctx))(t)
		check(t, c.StartActive(c.Next))
		c.RequireNextHasDirs(len(c.AckedDirs) - 1)
	}}.RunOn(t, on)
}
