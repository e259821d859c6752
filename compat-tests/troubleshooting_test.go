package compat_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
)

// An outage is a failure that a section of docs/troubleshooting.md describes. The harm function causes it, and returns
// the NameNode whose log must contain the text logged.
type outage struct {
	name, logged string
	harm         func(o *operator) *hadoop.NameNode
}

var outages = []outage{
	{"nodes-down", "flush failed for required journal", func(o *operator) *hadoop.NameNode {
		o.Journals[1].Kill()
		o.Journals[2].Kill()
		return o.requireWriterAborts()
	}},
	{"disks-hang", "for a quorum of nodes to respond", func(o *operator) *hadoop.NameNode {
		frozen := o.disks[1:]
		for _, d := range frozen {
			run(o.t, "fsfreeze", "-f", d.dir)
		}
		o.fixManually = func() {
			for ; len(frozen) > 0; frozen = frozen[1:] {
				run(o.t, "fsfreeze", "-u", frozen[0].dir)
			}
		}
		return o.requireWriterAborts()
	}},
	{"disks-full", "no space left on device", func(o *operator) *hadoop.NameNode {
		full := o.disks[1:]
		for _, d := range full {
			d.fill()
		}
		o.fixManually = func() { full[0].makeRoom(); full = full[1:] }
		for i := 0; o.writer.Mkdirs(o.ctx, fmt.Sprint("/large", i)+strings.Repeat("/"+strings.Repeat("x", 250), 30)) == nil; i++ { // 120 KiB
			if i == 100 {
				o.t.Fatal("the segment grows without room")
			}
		}
		o.awaitAbort(o.writer)
		return o.writer
	}},
	{"format", "failed for required journal", func(o *operator) *hadoop.NameNode {
		o.formatOnStandby()
		return o.writer
	}},
	{"empty-epoch", "Cannot parse null string", func(o *operator) *hadoop.NameNode {
		o.writer.Kill()
		o.whileStopped(o.Journals[1:], func(current string) { check(o.t, os.Truncate(filepath.Join(current, "last-promised-epoch"), 0)) })
		return o.requireFailoverFails()
	}},
	{"disks-lost", "not formatted", func(o *operator) *hadoop.NameNode {
		o.writer.Kill()
		o.whileStopped(o.Journals[1:], func(current string) { check(o.t, os.RemoveAll(filepath.Dir(current))) })
		return o.requireFailoverFails()
	}},
	{"other-version", "Incompatible namespaceID", func(o *operator) *hadoop.NameNode {
		o.whileStopped(o.Journals[2:], func(current string) {
			run(o.t, "sed", "-i", "s/^namespaceID=.*/namespaceID=4711/", filepath.Join(current, "VERSION"))
		})
		o.Journals[1].Kill()
		o.writer.Kill()
		failed := o.requireFailoverFails()
		check(o.t, o.Journals[1].Start(o.ctx))
		return failed
	}},
	{"edits-lost", "Decided to synchronize log to", func(o *operator) *hadoop.NameNode {
		o.writer.Kill()
		o.whileStopped(o.Journals[1:], func(current string) {
			for _, file := range must(filepath.Glob(filepath.Join(current, "edits_inprogress_*")))(o.t) {
				check(o.t, os.Remove(file))
			}
		})
		o.Journals[0].Kill()
		failed := o.requireFailoverFails()
		check(o.t, o.Journals[0].Start(o.ctx))
		return failed
	}},
	{"damaged", "is damaged here", func(o *operator) *hadoop.NameNode {
		o.writer.Kill()
		o.whileStopped(o.Journals, func(current string) {
			open := must(oracle.ReadOpen(current))(o.t)
			file := open[len(open)-1].Path
			data := must(os.ReadFile(file))(o.t)
			data[200] ^= 1
			check(o.t, os.WriteFile(file, data, 0o644))
		})
		return o.requireFailoverFails()
	}},
	{"purged", "gap in the edit log", func(o *operator) *hadoop.NameNode {
		late := o.standby()
		late.Kill()
		for range 2 { // two images are kept, with the edits after the older one
			o.writeAcrossRoll()
			check(o.t, o.writer.SetSafeMode(o.ctx, true))
			must(o.DFSAdmin(o.ctx, "-fs", "hdfs://"+o.writer.RPC, "-saveNamespace"))(o.t)
			check(o.t, o.writer.SetSafeMode(o.ctx, false))
		}
		if late.Start(o.ctx) == nil {
			o.t.Fatal("it starts without the purged edits")
		}
		return late
	}},
	{"hole", "gap in the edit log", func(o *operator) *hadoop.NameNode {
		o.standby().Kill()
		o.writeAcrossRoll()
		o.writeAcrossRoll()
		o.writer.Kill()
		finalized := must(filepath.Glob(filepath.Join(o.Journals[0].Current(hadoop.JournalID), "edits_0*")))(o.t)
		lost := filepath.Base(finalized[len(finalized)-1])
		o.whileStopped(o.Journals, func(current string) { check(o.t, os.Remove(filepath.Join(current, lost))) })
		return o.requireFailoverFails()
	}},
	{"snapshots", "", func(o *operator) *hadoop.NameNode {
		snapshots := o.t.TempDir()
		for _, j := range o.Journals[1:] {
			run(o.t, "cp", "-a", j.Edits, filepath.Join(snapshots, j.Name))
		}
		o.writeAcrossRoll()
		o.awaitAll()
		for _, n := range o.NameNodes {
			n.Kill()
		}
		for _, j := range o.Journals[1:] {
			j.Kill()
			check(o.t, os.RemoveAll(j.Edits))
			run(o.t, "cp", "-a", filepath.Join(snapshots, j.Name), j.Edits)
			check(o.t, j.Start(o.ctx))
		}
		return o.writer
	}},
	{"all-restarted", "", func(o *operator) *hadoop.NameNode {
		for _, j := range o.Journals {
			check(o.t, j.Stop())
			check(o.t, j.Start(o.ctx))
		}
		return o.writer
	}},
	{"promise", "", func(o *operator) *hadoop.NameNode {
		o.whileStopped(o.Journals[2:], func(current string) {
			check(o.t, os.WriteFile(filepath.Join(current, "last-promised-epoch"), []byte("1000\n"), 0o644))
		})
		o.writeAcrossRoll()
		return o.writer
	}},
}

// formatOnStandby formats the standby and the journal, which aborts the active NameNode.
func (o *operator) formatOnStandby() {
	o.ranOn = o.standby()
	check(o.t, o.ranOn.Stop())
	must(o.ranOn.Run(o.ctx, "-format", "-force"))(o.t)
	o.requireWriterAborts()
}

func (o *operator) requireWriterAborts() *hadoop.NameNode {
	o.t.Helper()
	if o.write(3) == nil {
		o.t.Fatal("the NameNode writes on")
	}
	o.awaitAbort(o.writer)
	return o.writer
}

func (o *operator) requireFailoverFails() *hadoop.NameNode {
	o.t.Helper()
	n := o.standby()
	if n.Running() || n.Start(o.ctx) == nil {
		if n.TransitionTo(o.ctx, "Active") == nil {
			o.t.Fatalf("%s has become active", n.ID)
		}
	}
	n.Kill()
	return n
}

func (o *operator) whileStopped(nodes []*hadoop.JournalNode, change func(current string)) {
	o.t.Helper()
	for _, j := range nodes {
		j.Kill()
		change(j.Current(hadoop.JournalID))
		check(o.t, o.GiveToDaemons(j.Edits))
	}
	for _, j := range nodes {
		check(o.t, j.Start(o.ctx))
	}
}

var (
	pageOutput = regexp.MustCompile("(?ms)^<!-- status: ([a-z-]+) -->\n```\n(.*?)^```$")
	// variableParts matches the parts of the output that vary between runs.
	variableParts = regexp.MustCompile(`CID-\S+|\S+ at \S+ formatted|[\d.]+`)
)

// TestTroubleshooting: for each outage in docs/troubleshooting.md, the NameNode's log and status match the page, and
// following the advice of status recovers every acknowledged edit.
func TestTroubleshooting(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := newOperator(t, ctx, site)
		for _, n := range outages {
			down := false // Stop after a fatal failure, because each outage needs a healthy cluster.
			if t.Run(n.name, func(t *testing.T) { o.t, down = t, true; o.runOutage(n); down = false }); down {
				return
			}
		}
	})
}

func (o *operator) runOutage(n outage) {
	o.writeAcrossRoll()
	o.awaitAll()
	failed := n.harm(o)
	if !strings.Contains(failed.FullLog(), n.logged) || !strings.Contains(o.page, n.logged) {
		o.t.Errorf("the page and the log of %s must have %q:\n%s", failed.ID, n.logged, lastErrors(failed))
	}
	o.requireStatusAsDocumented(n.name)
	if !succeeded(o.paste(o.Journals[0].RPC, o.manualCommands("copy"))) {
		o.t.Error("the journal was not copied")
	}
	o.asked = nil
	o.followAdvice()
	ordinary := !slices.Contains([]string{"format", "disks-lost", "edits-lost", "snapshots", "damaged", "hole"}, n.name)
	if ordinary && len(o.asked) > 0 {
		o.t.Errorf("status has asked about %q", o.asked)
	}
}

// requireStatusAsDocumented checks that status prints the named sample output of docs/troubleshooting.md. It retries
// for a while, because a node detects some faults only seconds after it starts.
func (o *operator) requireStatusAsDocumented(name string) {
	o.t.Helper()
	shown := pageOutput.FindAllStringSubmatch(o.page, -1)
	i := slices.IndexFunc(shown, func(m []string) bool { return m[1] == name })
	for end := time.Now().Add(15 * time.Second); ; {
		text, _ := o.status()
		text = o.asInManual(text)
		lacks := slices.IndexFunc(strings.Split(shown[i][2], "\n"), func(line string) bool {
			return slices.ContainsFunc(strings.Split(strings.TrimSpace(line), " ..."), func(part string) bool {
				return !strings.Contains(variableParts.ReplaceAllString(text, "N"), variableParts.ReplaceAllString(part, "N"))
			})
		})
		if lacks < 0 {
			return
		}
		if time.Now().After(end) {
			o.t.Errorf("status does not print line %d of the page's %s:\n%s", lacks+1, name, text)
			return
		}
	}
}

// TestTroubleshooting_LastNodeLagged: if two nodes lose their disks while the third is behind, the commands of status
// bring the last edits from the NameNode that wrote them to all nodes and to the standby.
func TestTroubleshooting_LastNodeLagged(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := newOperator(t, ctx, site)
		o.writeAcrossRoll()
		o.awaitAll()
		o.Journals[0].Kill()
		check(t, o.write(3))
		for _, n := range o.NameNodes {
			n.Kill()
		}
		o.whileStopped(o.Journals[1:], func(current string) { check(t, os.RemoveAll(filepath.Dir(current))) })
		check(t, o.Journals[0].Start(ctx))
		o.followAdvice()
	})
}

// TestTroubleshooting_AllSections: each sample output of status in docs/troubleshooting.md is verified by a test.
func TestTroubleshooting_AllSections(t *testing.T) {
	var shown, lived []string
	for _, m := range pageOutput.FindAllStringSubmatch(troubleshootingPage(t), -1) {
		shown = append(shown, m[1])
	}
	for _, n := range outages {
		lived = append(lived, n.name)
	}
	lived = append(lived, continuitySections...)
	lived = append(lived, "refused")                    // TestAdvice_RefusedStart
	lived = append(lived, "dead-active", "cannot-read") // TestStatus_DeadActive, TestStatus_StandbyCannotRead
	slices.Sort(shown)
	slices.Sort(lived)
	if !slices.Equal(shown, lived) {
		t.Errorf("the page has %q, the test %q", shown, lived)
	}
}

// TestStatus_StaysGreen: status finds nothing wrong with a cluster that is idle or busy, through rolls, checkpoints,
// purges and failovers.
func TestStatus_StaysGreen(t *testing.T) {
	onReleases(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := newPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
			"dfs.namenode.checkpoint.txns": "300", "dfs.namenode.checkpoint.check.period": "1", "dfs.namenode.num.extra.edits.retained": "0",
			"dfs.ha.log-roll.period": "2",
		}})
		for _, j := range p.Journals {
			check(t, j.Configure(p.Properties()))
		}
		p.startManualHA()
		p.roll()
		o, looks := &operator{pair: p}, 0
		during := func(what string, do func() error) {
			done := make(chan error, 1)
			go func() { done <- do() }()
			for ; len(done) == 0; looks++ {
				if text, ok := o.status(); !ok {
					t.Errorf("%s:\n%s", what, text)
				}
				time.Sleep(100 * time.Millisecond)
			}
			check(t, <-done)
		}
		failovers := func() (err error) {
			for i := 0; i < 4 && err == nil; i++ {
				time.Sleep(3 * time.Second)
				_, err = p.HAAdmin(ctx, "-failover", p.NameNodes[i%2].ID, p.NameNodes[1-i%2].ID)
			}
			return err
		}
		during("idle", failovers)
		p.startLoad(gentlePause, p.Addresses()...)
		during("busy", failovers)
		during("up to a purge", func() error { // each failover may have cancelled a checkpoint
			for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(time.Second) {
				if oldest, _ := filepath.Glob(filepath.Join(p.Journals[0].Edits, hadoop.JournalID, "current", "edits_0000000000000000001-*")); len(oldest) == 0 {
					break
				}
			}
			return nil
		})
		p.stopLoad()
		text, _ := o.status()
		if t.Logf("%d looks; the last:\n%s", looks, text); strings.Contains(text, "the edits begin at txid 1;") {
			t.Error("nothing was purged")
		}
	})
}
