package commands

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
)

// A console runs operator commands against three JournalNodes that Hadoop's QuorumJournalManager writes to.
type console struct {
	t      *testing.T
	ctx    context.Context
	site   *hadoop.Site
	nodes  []*hadoop.JournalNode
	writer *hadoop.Interactive
}

// newConsole starts the nodes, writes the finalized segments 1-5 and 6-10, and leaves segment 11 open with two
// transactions.
func newConsole(t *testing.T, ctx context.Context, site *hadoop.Site, kinds ...hadoop.Kind) *console {
	t.Helper()
	if harness.IsControlRun() {
		t.Skip("Java's node has no such commands")
	}
	c := &console{t: t, ctx: ctx, site: site}
	var addresses []string
	for i, kind := range kinds {
		c.nodes = append(c.nodes, must(site.JournalNode(fmt.Sprint("jn", i+1), kind, harness.Binary(t), nil))(t))
		addresses = append(addresses, c.nodes[i].RPC)
	}
	for _, j := range c.nodes {
		uri := "qjournal://" + strings.Join(addresses, ";") + "/" + hadoop.JournalID
		check(t, j.Configure(hadoop.Properties{"dfs.namenode.shared.edits.dir": uri}))
		check(t, j.Start(ctx))
	}
	check(t, os.WriteFile(filepath.Join(site.Dir, "journalnode"), harness.WrapperScript(t, c.nodes), 0o755))
	c.writer = must(site.JournalWriter(ctx, "writer", c.nodes))(t)
	c.write("format", "open", "start", "write 5", "finalize", "start", "write 5", "finalize", "start", "write 2")
	c.want(0, "journalnode safe-to-restart --wait --max-wait 1m") // the writer waits only for a majority
	return c
}

func (c *console) write(commands ...string) {
	c.t.Helper()
	for _, command := range commands {
		must(c.writer.Do(c.ctx, command))(c.t)
	}
}

// want runs a command line with the last node's configuration, and checks the exit code and that the output matches all
// patterns.
func (c *console) want(code int, line string, patterns ...string) {
	c.t.Helper()
	shell := must(c.site.Shell("console", c.site.Dir, line, "PATH="+c.site.Dir+":"+os.Getenv("PATH"),
		"HADOOP_CONF_DIR="+c.nodes[2].ConfDir()))(c.t)
	got := must(shell.ExitCode(c.ctx))(c.t)
	c.t.Log(shell.FullLog())
	if got != code {
		c.t.Fatalf("%s: exit code %d, want %d", line, got, code)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(shell.FullLog()) {
			c.t.Errorf("%s: no %q", line, pattern)
		}
	}
}

// damage flips a bit in segment 1-5 of j.
func (c *console) damage(j *hadoop.JournalNode) {
	c.t.Helper()
	name := filepath.Join(j.Current(hadoop.JournalID), fmt.Sprintf("edits_%019d-%019d", 1, 5))
	data := must(os.ReadFile(name))(c.t)
	data[30] ^= 1
	check(c.t, os.WriteFile(name, data, 0o644))
}

// replaceLast deletes the last node's journal, restarts the node as gojn, and makes it join the quorum.
func (c *console) replaceLast() {
	c.t.Helper()
	j := c.nodes[2]
	j.Kill()
	check(c.t, os.RemoveAll(filepath.Join(j.Edits, hadoop.JournalID)))
	if j.Kind == hadoop.Java {
		check(c.t, j.Start(c.ctx))
		c.want(1, "journalnode join", "refused: this is a Java JournalNode")
		j.Kill()
	}
	j.Kind = hadoop.Ours
	check(c.t, j.Start(c.ctx))
	c.want(0, "journalnode join --no-wait", "has not joined the quorum yet")
	c.want(0, fmt.Sprintf("diff <(grep = %s/VERSION | sort) <(grep = %s/VERSION | sort)",
		c.nodes[0].Current(hadoop.JournalID), j.Current(hadoop.JournalID)))
	c.write("finalize", "start", "write 2")
	c.want(0, "journalnode join --max-wait 1m", "has joined the quorum")
}

// TestCommands_JavaNodes: status, safe-to-restart, fsck, and join work when all other nodes are Java JournalNodes. A
// Java node that was restarted while the writer was idle must not count toward the quorum, although it has every
// transaction and an in-progress segment.
func TestCommands_JavaNodes(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		c := newConsole(t, ctx, site, hadoop.Java, hadoop.Java, hadoop.Java)
		first, last := c.nodes[0], c.nodes[2]
		c.want(0, "journalnode status", "3 of 3 nodes have the last writer's edits", first.RPC+` +ok +1 +11 +12 +0 +0 .* java`)
		c.want(0, "journalnode fsck", "in order; 6 intact")
		c.want(0, "journalnode edits diff "+first.RPC+" "+last.RPC, "1-10: same")

		c.damage(last)
		c.want(1, "journalnode fsck --repair", last.RPC+" +damaged +1-5", "Next: .* stop the node")
		c.want(2, "journalnode fsck --repair "+last.Edits, "a running node has .* open")
		check(t, last.Stop())
		c.want(0, "journalnode fsck --repair "+last.Edits, "repaired +1-5")
		check(t, last.Start(ctx))
		c.want(0, "journalnode fsck")
		c.want(1, "journalnode safe-to-restart "+first.RPC, "no: ns1: .*"+last.RPC+": has (written no edits|no segment open)")
		c.want(0, "journalnode safe-to-restart "+last.RPC)

		c.replaceLast()
		c.want(0, "journalnode fsck", "in order; 9 intact")
	})
}

// TestCommands_Secure: on a secure cluster an operator's ticket is enough to see and check all nodes, and a node joins
// with its keytab.
func TestCommands_Secure(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		c := newConsole(t, ctx, site, hadoop.Java, hadoop.Ours, hadoop.Ours)
		const noKeytab, noTicket = " -D dfs.journalnode.keytab.file=none", "KRB5CCNAME=none "
		java, ours := c.nodes[0], c.nodes[1]
		c.want(0, "journalnode safe-to-restart --wait --max-wait 1m"+noKeytab)
		c.want(0, "journalnode status"+noKeytab, java.RPC+` +ok +1 +- +12 +0 +- .* java`, ours.RPC+` +ok +1 +11 +12 +0 +0 .* gojn`)
		c.want(0, "journalnode fsck"+noKeytab, "in order; 6 intact")
		c.want(0, noTicket+"journalnode fsck", "in order; 6 intact")
		c.want(2, noTicket+"journalnode status"+noKeytab, "needs a Kerberos ticket: .*run kinit")
		c.want(2, "KRB5CCNAME=KEYRING:persistent:0 journalnode status"+noKeytab, "caches of type KEYRING cannot be read")
		c.want(0, "curl -sf --negotiate -u : "+ours.HTTP+"/ | grep -c 'Takes part in the quorum'")
		c.want(22, "curl -sf "+ours.HTTP+"/segments?jid=ns1")
		c.want(0, "journalnode edits diff --url http://"+ours.HTTP+" "+ours.RPC+" "+java.Edits+noKeytab, "1-10: same")
		c.damage(java)
		c.want(1, "journalnode fsck"+noKeytab, java.RPC+" +damaged +1-5")
		if site.Install.Release.Version == hadoop.Hadoop277.Version {
			c.want(1, "journalnode join", "refused: "+java.RPC+": cannot list the node's segments")
			return
		}
		c.replaceLast()
	})
}

// TestCommands_RestrictedJMX: if only administrators may read /jmx of the Java peers, safe-to-restart answers no, and
// reports that the node may be needed.
func TestCommands_RestrictedJMX(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		c := newConsole(t, ctx, site, hadoop.Java, hadoop.Java, hadoop.Java)
		restart := func(j *hadoop.JournalNode) {
			j.Kill()
			check(t, j.Launch())
			check(t, j.WaitListening(ctx))
		}
		for _, j := range c.nodes {
			check(t, j.Configure(hadoop.Properties{
				"dfs.namenode.shared.edits.dir": nodeset.SharedEdits(c.nodes), "hadoop.security.authorization": "true",
				"hadoop.security.instrumentation.requires.admin": "true", "dfs.cluster.administrators": "nobody",
			}))
			restart(j)
			c.write("finalize", "start", "write 2")
			c.want(1, "journalnode safe-to-restart --timeout 1m") // blocks until the node has opened the journal
			c.write("finalize", "start", "write 2")
		}
		var writing sync.WaitGroup
		var done atomic.Bool
		writing.Go(func() {
			for ; !done.Load(); time.Sleep(50 * time.Millisecond) {
				if _, err := c.writer.Do(ctx, "write 1"); err != nil {
					t.Error(err)
					return
				}
			}
		})
		defer writing.Wait()
		defer done.Store(true)
		const ask = "KRB5CCNAME=none journalnode safe-to-restart --self --timeout 1m"
		c.want(1, ask, `no: ns1: .*403`)
		restart(c.nodes[0])
		c.want(1, ask, c.nodes[0].RPC+": ", "(?m)^needed: ")
	})
}
