package failover

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/successor"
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
	successor.Scenario{Control: &hadoop.Hadoop342, Keys: keys, Run: func(t *testing.T, c *successor.Cluster) {
		open := c.Mkdirs(5) + 2
		c.Roll()
		c.AwaitWritten(c.Mkdirs(5), c.All()...)
		for _, n := range c.All() {
			check(t, c.Nodes[n].Stop())
			c.Start(n)
		}

		check(t, c.Next.Start(c.Ctx))
		for _, n := range c.All() {
			nodetest.Poll(t, "the checkpoint leads to a purge", func() bool {
				if c.IsAllJava() {
					_, err := os.Stat(c.InProgressPath(n, open) + ".stale")
					return err == nil
				}
				_, health, _ := c.Get(n, "/health") // The poll retries after an error.
				return bytes.Contains(health, []byte(`"lastPurge"`))
			})
		}

		c.Writer.Kill()
		err := c.Transition(c.Next, "Active")
		if !c.IsAllJava() {
			check(t, err)
			c.RequireNextHasDirs(len(c.AckedDirs))
		} else if !strings.Contains(fmt.Sprint(err), "Decided to synchronize log") {
			t.Errorf("the takeover ends with %v", err)
		}
	}}.RunOn(t, on)
}
