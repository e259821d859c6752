package compat_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"gojn/compat-tests/internal/workload"
)

// fsck runs journalnode fsck with a node's site files, and checks the exit code and output.
func (c *damagedCluster) fsck(node, code int, pattern string, args ...string) {
	c.t.Helper()
	command := exec.CommandContext(c.ctx, journalnode(c.t), append([]string{"fsck", "--config", c.nodes[node].ConfDir()}, args...)...)
	out, err := command.CombinedOutput()
	c.t.Logf("fsck %v:\n%s", args, out)
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		c.t.Fatal(err)
	}
	if got := command.ProcessState.ExitCode(); got != code || !regexp.MustCompile(pattern).Match(out) {
		c.t.Fatalf("exit code %d, want %d and %q", got, code, pattern)
	}
}

func (c *damagedCluster) repair(node, code int, pattern string, flags ...string) {
	c.t.Helper()
	check(c.t, c.nodes[node].Stop())
	c.fsck(node, code, pattern, append(flags, "--repair", c.nodes[node].Edits)...)
	c.start(node)
}

// takeOverWithAllEdits activates the next NameNode, checks that it has every acknowledged directory, and makes it the
// writer.
func (c *damagedCluster) takeOverWithAllEdits() {
	c.t.Helper()
	check(c.t, c.startActive(c.next))
	client := must(workload.Connect(c.next.RPC))(c.t)
	defer client.Close()
	for _, dir := range c.ackedDirs {
		must(client.Stat(dir))(c.t)
	}
	c.writer, c.next = c.next, c.writer
}

// TestFsck_RepairsQuorum: following the advice of fsck recovers every acknowledged edit after a majority loses its last
// segment, reverts to a snapshot, or loses its epochs, or after all nodes lose a segment. If a transaction is
// unreadable on all nodes, namenode -recover loses only that transaction.
func TestFsck_RepairsQuorum(t *testing.T) {
	on := releases{Long: "3.4.2"}
	nameNodeScenario{run: func(t *testing.T, c *damagedCluster) {
		first := c.mkdirs(56) + 2
		c.roll()
		c.awaitWritten(c.mkdirs(41), c.all()...)
		c.killAll()
		check(t, errors.Join(os.Remove(c.inProgressPath(nodeA, first)), os.Remove(c.inProgressPath(nodeB, first))))
		c.start(nodeA, nodeB)
		err := c.startActive(c.next)
		if t.Log("without the third node:", err); err == nil {
			t.Fatal("a NameNode is active without committed edits")
		}
		c.next.Kill()
		c.start(nodeC)
		c.fsck(nodeC, 1, "lost committed edits; the edits are on "+c.nodes[nodeC].RPC)
		c.repair(nodeA, 0, "keep this node out of failovers")
		c.repair(nodeB, 0, "start a NameNode")
		c.takeOverWithAllEdits()

		c.roll()
		c.awaitWritten(c.mkdirs(5), c.all()...)
		snapshots := t.TempDir()
		for _, j := range c.nodes[:nodeC] {
			check(t, os.CopyFS(filepath.Join(snapshots, j.Name), os.DirFS(j.Edits)))
		}
		c.mkdirs(5)
		c.roll()
		c.awaitWritten(c.mkdirs(5), nodeC)
		c.killAll()
		for _, j := range c.nodes[:nodeC] {
			check(t, errors.Join(os.RemoveAll(j.Edits), os.CopyFS(j.Edits, os.DirFS(filepath.Join(snapshots, j.Name)))))
		}
		c.start(c.all()...)
		c.fsck(nodeC, 1, `was reverted.*\n.*DO NOT START A NAMENODE`)
		c.repair(nodeA, 0, "keep this node out of failovers", "--went-back")
		c.repair(nodeB, 0, "start a NameNode", "--went-back")
		c.takeOverWithAllEdits()

		c.roll()
		c.awaitWritten(c.mkdirs(5), c.all()...)
		c.kill(nodeC)
		c.mkdirs(5)
		c.killAll()
		for _, n := range c.all() {
			check(t, os.Truncate(c.file(n, "last-promised-epoch"), 0))
		}
		c.start(c.all()...)
		c.repair(nodeA, 1, "may have more edits")
		c.repair(nodeB, 1, "may have more edits")
		c.repair(nodeC, 0, "vote again")
		c.fsck(nodeC, 1, "is marked as wiped")
		c.repair(nodeA, 0, "start a NameNode")
		c.fsck(nodeC, 0, "in order")
		c.takeOverWithAllEdits()

		first = c.mkdirs(1) + 2
		c.roll()
		last := c.mkdirs(5) + 1
		c.roll()
		c.awaitFinalized(first, last)
		c.killAll()
		for _, n := range c.all() {
			check(t, os.Remove(c.finalizedPath(n, first, last)))
		}
		c.start(c.all()...)
		c.fsck(nodeC, 1, "See troubleshooting.md#", "--repair")
		for _, n := range c.all() {
			c.repair(n, 0, "", "--from", "file://"+c.writer.Directory())
		}
		c.takeOverWithAllEdits()

		first = c.mkdirs(1) + 2
		c.roll()
		c.awaitWritten(c.mkdirs(10), c.all()...)
		c.killAll()
		for _, n := range c.all() {
			c.flipBit(c.inProgressPath(n, first), first+5)
		}
		c.start(c.all()...)
		c.repair(nodeA, 1, "keep this node out of failovers", "--accept-loss")
		c.repair(nodeB, 1, "#segments-are-missing", "--accept-loss")
		c.repair(nodeC, 1, "#segments-are-missing", "--accept-loss")
		must(c.next.Recover(c.ctx))(t)
		check(t, c.startActive(c.next))
		c.requireNextHasDirs(len(c.ackedDirs) - 1)
	}}.runOn(t, on)
}
