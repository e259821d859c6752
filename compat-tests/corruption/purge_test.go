package corruption

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/internal/testing/nodetest"
)

// TestPurgeAfterRestart: a purge keeps the open segment of nodes that were restarted within it. The Java JournalNode no
// longer knows that the segment is the current one, and renames it to .stale (FileJournalManager.isStaleInProgressLog),
// so the next NameNode misses committed edits and aborts. No disk fails here: the nodes of a quiet cluster are
// restarted in turn, and the standby uploads a checkpoint.
func TestPurgeAfterRestart(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	keys := hadoop.Properties{
		"dfs.namenode.checkpoint.period":        "1",
		"dfs.namenode.num.extra.edits.retained": "0", // otherwise purges begin only after a million edits
		"ipc.client.connection.maxidletime":     fmt.Sprint(nodeset.MaxIdle.Milliseconds()),
	}
	nameNodeScenario{control: &hadoop.Hadoop342, keys: keys, run: func(t *testing.T, c *damagedCluster) {
		open := c.mkdirs(5) + 2
		c.roll()
		c.AwaitWritten(c.mkdirs(5), c.All()...)
		for _, n := range c.All() {
			check(t, c.Nodes[n].Stop())
			c.Start(n)
		}

		check(t, c.next.Start(c.Ctx))
		for _, n := range c.All() {
			nodetest.Poll(t, "the checkpoint leads to a purge", func() bool {
				if c.isAllJava() {
					_, err := os.Stat(c.InProgressPath(n, open) + ".stale")
					return err == nil
				}
				_, health, _ := c.Get(n, "/health") // The poll retries after an error.
				return bytes.Contains(health, []byte(`"lastPurge"`))
			})
		}

		c.writer.Kill()
		err := c.transition(c.next, "Active")
		if !c.isAllJava() {
			check(t, err)
			c.requireNextHasDirs(len(c.ackedDirs))
		} else if !strings.Contains(fmt.Sprint(err), "Decided to synchronize log") {
			t.Errorf("the takeover ends with %v", err)
		}
	}}.runOn(t, on)
}
