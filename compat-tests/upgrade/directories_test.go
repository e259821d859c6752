package upgrade

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/wire"
)

// upgradeCases holds scripts that Hadoop's QuorumJournalManager runs against three gojn nodes and three Java
// JournalNodes. Each case uses its own journal. The steps are:
//
//	<command>           run a command of the JournalWriter driver
//	!<command>          run a command that must fail
//	<command>=<answer>  run a command that must return answer
//	kill N              kill -9 node N, or all nodes if N is omitted
//	up N                start the node, and wait until it has completed or undone any interrupted operation
//	same                wait until each node's tree equals that of the corresponding Java node
//	same kept           like same, but gojn retains a promise that Java's rollback forgets
//	same but N:F        like same, but file F of node N differs
//	usable              check that every node reports the journal as formatted
//
// The cases kill a node before, between, and after the calls of an upgrade, a finalization, and a rollback. CI skips
// the cases marked long, which spend most of their time starting Java nodes.
var upgradeCases = []struct {
	name   string
	long   bool
	script string
}{
	{"steps", false, `format; open; start; write 20; finalize; same; start; write 5; same; abandon; open; same;
		ctime=1500000000000; preupgrade; same; !preupgrade; same; upgrade 1600000000000; same; ctime=1600000000000;
		start; write 3; finalize; start; write 2; same; abandon; open; start; write 4; finalize; same;
		canrollback=true; finalizeupgrade; same; finalizeupgrade; same; canrollback=false;
		kill; up; same; open; start; write 2; finalize; same; usable`},
	{"rollback", false, base + `preupgrade; upgrade 1600000000000; start; write 3; finalize; same; abandon; open; start;
		write 4; finalize; same; canrollback=true; rollback; same kept; rollback; same kept; canrollback=false;
		kill; up; same kept; usable; next 6; open; start; write 7; finalize; same kept;
		ctime=1500000000000; preupgrade; upgrade 1700000000000; same kept; finalizeupgrade; same kept; usable`},
	{"dead-before-preupgrade", true, base + `kill 3; !preupgrade; kill; up; same; usable; connect; ctime=1500000000000;
		preupgrade; upgrade 1600000000000; same; usable; open; start; write 3; finalize; same`},
	{"killed-before-upgrade", true, base + `preupgrade; kill 3; up 3; same; !upgrade 1600000000000;
		same but 3:current/VERSION; kill; up; usable; open; start; write 3; finalize; same but 3:current/VERSION`},
	{"killed-after-upgrade", true, upgraded + `kill 3; up 3; same; usable; start; write 3; finalize; same; canrollback=true`},
	{"dead-before-finalize", true, upgraded + `kill 3; !finalizeupgrade; up 3; same; connect; finalizeupgrade; same;
		kill 3; up 3; same; usable; open; start; write 3; finalize; same`},
	{"dead-before-rollback", true, upgraded + `start; write 3; finalize; open; same; kill 3; connect; !canrollback; up 3;
		connect; canrollback=true; same; kill 3; !rollback; up 3; same kept; connect; !canrollback; rollback;
		same kept; canrollback=false; kill 3; up 3; same kept; usable`},
}

const (
	base     = `format; open; start; write 3; finalize; start; write 2; same; abandon; open; same; `
	upgraded = base + `preupgrade; upgrade 1600000000000; same; `
)

// TestUpgrade_DirectoriesMatchJava: each upgrade-related RPC leaves the same directory tree on gojn as on the Java JournalNode.
func TestUpgrade_DirectoriesMatchJava(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		tested := newUpgradeQuorum(t, ctx, site, "tested", harness.KindUnderTest())
		model := newUpgradeQuorum(t, ctx, site, "model", hadoop.Java)
		for _, c := range upgradeCases {
			if c.long && !harness.IsLongRun() {
				continue
			}
			compared := 0
			for step := range strings.SplitSeq(c.script, ";") {
				step = strings.Join(strings.Fields(step), " ")
				if what, ok := strings.CutPrefix(step, "same"); ok {
					tested.mustEqual(c.name+": "+step, model, strings.TrimSpace(what))
					compared++
					continue
				}
				for _, q := range []*upgradeQuorum{tested, model} {
					if q.jid != c.name {
						q.jid = c.name
						q.command("journal " + c.name)
					}
					q.runStep(step)
				}
			}
			t.Logf("%s: %d times the same trees", c.name, compared)
		}
		if harness.IsLongRun() {
			tested.checkAbandonedUpgrade(site.Install.Release)
			model.checkAbandonedUpgrade(site.Install.Release)
		}
	})
}

// checkAbandonedUpgrade starts a new writer between doPreUpgrade and doUpgrade, as when the upgrading NameNode dies and
// restarts. Java JournalNodes of 2.7 fail the recovery until they are restarted. Those of 3.x acknowledge the new edits
// but discard them at their next start. gojn deliberately differs: it accepts the edits and keeps them.
func (q *upgradeQuorum) checkAbandonedUpgrade(release hadoop.Release) {
	q.T.Helper()
	q.jid = "abandon"
	goOn := "open; start; write 3; finalize"
	between, last := "", int64(5)
	switch {
	case q.Nodes[0].Kind == hadoop.Ours: // The first two steps would corrupt a Java node's directory.
		between, last = "ctime=1500000000000; canrollback=false; "+goOn, 8
	case release.Version == hadoop.Hadoop277.Version:
		between = "!open"
	default:
		between = goOn
	}
	for step := range strings.SplitSeq("journal abandon; format; open; start; write 5; finalize; preupgrade; "+between, "; ") {
		q.runStep(step)
	}
	if strings.HasSuffix(between, goOn) {
		for _, node := range q.Nodes {
			q.awaitSegmentFile(node, "edits_0000000000000000006-0000000000000000008")
		}
	}
	q.runStep("kill")
	q.runStep("up")
	q.runStep("usable")
	for _, node := range q.Nodes {
		segments := must(oracle.ReadJournal(node.Current(q.jid)))(q.T)
		if got := segments[len(segments)-1].Last; got != last {
			q.T.Errorf("%s: after a restart the log ends at txid %d, want %d", node.Name, got, last)
		}
	}
	q.runStep("open")
}

// upgradeQuorum is three nodes of one kind and the driver that writes to them.
type upgradeQuorum struct {
	nodeset.Set
	writer *hadoop.Interactive
	jid    string
}

func newUpgradeQuorum(
	t *testing.T, ctx context.Context, site *hadoop.Site, name string, kind hadoop.Kind,
) *upgradeQuorum {
	t.Helper()
	q := &upgradeQuorum{Set: nodeset.New(t, ctx, site, name+"-", kind, kind, kind)}
	q.StartWith(harness.SameRelease(site.Install))
	q.writer = must(site.JournalWriter(ctx, name, q.Nodes))(t)
	return q
}

// runStep runs one step of a script in upgradeCases, other than a comparison.
func (q *upgradeQuorum) runStep(step string) {
	q.T.Helper()
	verb, rest, _ := strings.Cut(step, " ")
	switch verb {
	case "kill":
		for _, node := range q.chosen(rest) {
			node.Kill()
		}
	case "up":
		for _, node := range q.chosen(rest) {
			q.restart(node)
		}
	case "usable":
		for _, node := range q.Nodes {
			if !q.isFormatted(node) {
				q.T.Fatalf("%s: %s of %s is not formatted", step, q.jid, node.Name)
			}
		}
	default:
		q.command(step)
	}
}

func (q *upgradeQuorum) chosen(number string) []*hadoop.JournalNode {
	q.T.Helper()
	if number == "" {
		return q.Nodes
	}
	i := strings.Index("123", number)
	if i < 0 {
		q.T.Fatalf("no node %s", number)
	}
	return q.Nodes[i : i+1]
}

// restart starts a node and makes it open the journal. A Java JournalNode that completes or undoes an interrupted
// operation needs another restart, because JNStorage does not analyze the directory again.
func (q *upgradeQuorum) restart(node *hadoop.JournalNode) {
	q.T.Helper()
	check(q.T, node.Start(q.Ctx))
	if q.isFormatted(node) {
		return
	}
	if node.Kind == hadoop.Ours {
		q.T.Fatalf("%s does not serve %s after its restart", node.Name, q.jid)
	}
	nodeset.AwaitDeletions(q.T, q.Ctx, node, q.jid)
	node.Kill()
	check(q.T, node.Start(q.Ctx))
	q.isFormatted(node)
}

func (q *upgradeQuorum) isFormatted(node *hadoop.JournalNode) bool {
	q.T.Helper()
	return isFormatted(q.T, q.Ctx, node, q.jid)
}

// isFormatted reports whether the journal is formatted on node. The call also makes the node open the journal.
func isFormatted(t *testing.T, ctx context.Context, node *hadoop.JournalNode, jid string) bool {
	t.Helper()
	client := must(wire.Dial(ctx, node.RPC, wire.QJournalProtocol, harness.Superuser(t)))(t)
	defer client.Close()
	answer := must(client.Call("isFormatted", wire.Message{}.Bytes(1, wire.JournalID(jid))))(t)
	formatted, _ := must(wire.Parse(answer))(t).Int(1)
	return formatted == 1
}

// command sends a command to the driver and checks the result, as described at upgradeCases.
func (q *upgradeQuorum) command(step string) {
	q.T.Helper()
	command, refused := strings.CutPrefix(step, "!")
	command, want, answers := strings.Cut(command, "=")
	answer, err := q.writer.Do(q.Ctx, command)
	switch {
	case refused && err == nil:
		q.T.Fatalf("%s of %s was not refused: %q", command, q.jid, answer)
	case refused:
	case err != nil:
		q.T.Fatalf("%s: %v\n%s", q.jid, err, q.writer.Tail(12))
	case answers && answer != want:
		q.T.Fatalf("%s: %s answers %q, want %q", q.jid, command, answer, want)
	}
}

// awaitSegmentFile waits until the named segment exists on node, which may lag behind the quorum.
func (q *upgradeQuorum) awaitSegmentFile(node *hadoop.JournalNode, name string) {
	q.T.Helper()
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		_, err := os.Stat(filepath.Join(node.Current(q.jid), name))
		if err == nil {
			return
		}
		if time.Now().After(end) || q.Ctx.Err() != nil {
			q.T.Fatal(err)
		}
	}
}

// mustEqual waits until each node's tree equals that of the corresponding node in model, apart from the exception in
// how. It polls because a quorum's third node may lag.
func (q *upgradeQuorum) mustEqual(what string, model *upgradeQuorum, how string) {
	q.T.Helper()
	ours := q.Nodes[0].Kind == hadoop.Ours // Two Java quorums must match exactly.
	wantKept := ours && how == "kept"
	but, differing := strings.CutPrefix(how, "but ")
	differing = differing && ours
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		var kept, all []string
		for i := range q.Nodes {
			k, problems, err := compareNodes(q.Nodes[i], model.Nodes[i], q.jid)
			if err != nil {
				problems = append(problems, err.Error())
			}
			for _, p := range problems {
				if file := fmt.Sprintf("%d:%s", i+1, strings.Fields(p)[0]); differing && file == but {
					kept = append(kept, p)
				} else {
					all = append(all, fmt.Sprintf("node %d: %s", i+1, p))
				}
			}
			kept = append(kept, k...)
		}
		if len(all) == 0 && (wantKept || differing) == (len(kept) > 0) {
			return
		}
		if time.Now().After(end) || q.Ctx.Err() != nil {
			q.T.Fatalf("%s: differences %q, kept %q", what, all, kept)
		}
	}
}

// compareNodes compares the directories of one journal on two nodes.
func compareNodes(node, model *hadoop.JournalNode, jid string) (kept, problems []string, err error) {
	a, err := oracle.ReadTree(filepath.Join(node.Edits, jid))
	if err != nil {
		return nil, nil, err
	}
	b, err := oracle.ReadTree(filepath.Join(model.Edits, jid))
	if err != nil {
		return nil, nil, err
	}
	kept, problems = oracle.CompareTrees(a, b)
	return kept, problems, nil
}
