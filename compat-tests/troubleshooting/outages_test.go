package troubleshooting

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/smalldisk"
)

// An outage is a failure that a section of docs/troubleshooting.md describes. The harm function causes it, and returns
// the NameNode whose log must contain the text logged.
type outage struct {
	name, logged string
	harm         func(o *operator.Operator) *hadoop.NameNode
}

var outages = []outage{
	{"nodes-down", "flush failed for required journal", func(o *operator.Operator) *hadoop.NameNode {
		o.Journals[1].Kill()
		o.Journals[2].Kill()
		return o.RequireWriterAborts()
	}},
	{"disks-hang", "for a quorum of nodes to respond", func(o *operator.Operator) *hadoop.NameNode {
		frozen := o.Disks[1:]
		for _, d := range frozen {
			harness.Exec(o.T, "fsfreeze", "-f", d.Dir)
		}
		o.FixManually = func() {
			for ; len(frozen) > 0; frozen = frozen[1:] {
				harness.Exec(o.T, "fsfreeze", "-u", frozen[0].Dir)
			}
		}
		return o.RequireWriterAborts()
	}},
	{"disks-full", "no space left on device", func(o *operator.Operator) *hadoop.NameNode {
		full := o.Disks[1:]
		for _, d := range full {
			d.Fill()
		}
		o.FixManually = func() { full[0].MakeRoom(); full = full[1:] }
		// Each call writes about 120 KiB of edits.
		for i := 0; o.Writer.Mkdirs(o.Ctx, fmt.Sprint("/large", i)+strings.Repeat("/"+strings.Repeat("x", 250), 30)) == nil; i++ {
			if i == 100 {
				o.T.Fatal("the segment grows without room")
			}
		}
		o.AwaitAbort(o.Writer)
		return o.Writer
	}},
	{"format", "failed for required journal", func(o *operator.Operator) *hadoop.NameNode {
		o.FormatOnStandby()
		return o.Writer
	}},
	{"empty-epoch", "Cannot parse null string", func(o *operator.Operator) *hadoop.NameNode {
		o.Writer.Kill()
		o.WhileStopped(o.Journals[1:], func(current string) { check(o.T, os.Truncate(filepath.Join(current, "last-promised-epoch"), 0)) })
		return o.RequireFailoverFails()
	}},
	{"disks-lost", "not formatted", func(o *operator.Operator) *hadoop.NameNode {
		o.Writer.Kill()
		o.WhileStopped(o.Journals[1:], func(current string) { check(o.T, os.RemoveAll(filepath.Dir(current))) })
		return o.RequireFailoverFails()
	}},
	{"other-version", "Incompatible namespaceID", func(o *operator.Operator) *hadoop.NameNode {
		o.WhileStopped(o.Journals[2:], func(current string) {
			harness.Exec(o.T, "sed", "-i", "s/^namespaceID=.*/namespaceID=4711/", filepath.Join(current, "VERSION"))
		})
		o.Journals[1].Kill()
		o.Writer.Kill()
		failed := o.RequireFailoverFails()
		check(o.T, o.Journals[1].Start(o.Ctx))
		return failed
	}},
	{"edits-lost", "Decided to synchronize log to", func(o *operator.Operator) *hadoop.NameNode {
		o.Writer.Kill()
		o.WhileStopped(o.Journals[1:], func(current string) {
			for _, file := range must(filepath.Glob(filepath.Join(current, "edits_inprogress_*")))(o.T) {
				check(o.T, os.Remove(file))
			}
		})
		o.Journals[0].Kill()
		failed := o.RequireFailoverFails()
		check(o.T, o.Journals[0].Start(o.Ctx))
		return failed
	}},
	{"damaged", "is damaged here", func(o *operator.Operator) *hadoop.NameNode {
		o.Writer.Kill()
		o.WhileStopped(o.Journals, func(current string) {
			open := must(oracle.ReadOpen(current))(o.T)
			file := open[len(open)-1].Path
			data := must(os.ReadFile(file))(o.T)
			data[200] ^= 1
			check(o.T, os.WriteFile(file, data, 0o644))
		})
		return o.RequireFailoverFails()
	}},
	{"purged", "gap in the edit log", func(o *operator.Operator) *hadoop.NameNode {
		late := o.Standby()
		late.Kill()
		for range 2 { // two images are kept, with the edits after the older one
			o.WriteAcrossRoll()
			check(o.T, o.Writer.SetSafeMode(o.Ctx, true))
			must(o.DFSAdmin(o.Ctx, "-fs", "hdfs://"+o.Writer.RPC, "-saveNamespace"))(o.T)
			check(o.T, o.Writer.SetSafeMode(o.Ctx, false))
		}
		if late.Start(o.Ctx) == nil {
			o.T.Fatal("it starts without the purged edits")
		}
		return late
	}},
	{"hole", "gap in the edit log", func(o *operator.Operator) *hadoop.NameNode {
		o.Standby().Kill()
		o.WriteAcrossRoll()
		o.WriteAcrossRoll()
		o.Writer.Kill()
		finalized := must(filepath.Glob(filepath.Join(o.Journals[0].Current(hadoop.JournalID), "edits_0*")))(o.T)
		lost := filepath.Base(finalized[len(finalized)-1])
		o.WhileStopped(o.Journals, func(current string) { check(o.T, os.Remove(filepath.Join(current, lost))) })
		return o.RequireFailoverFails()
	}},
	{"snapshots", "", func(o *operator.Operator) *hadoop.NameNode {
		snapshots := o.T.TempDir()
		for _, j := range o.Journals[1:] {
			harness.Exec(o.T, "cp", "-a", j.Edits, filepath.Join(snapshots, j.Name))
		}
		o.WriteAcrossRoll()
		o.AwaitAll()
		for _, n := range o.NameNodes {
			n.Kill()
		}
		for _, j := range o.Journals[1:] {
			j.Kill()
			check(o.T, os.RemoveAll(j.Edits))
			harness.Exec(o.T, "cp", "-a", filepath.Join(snapshots, j.Name), j.Edits)
			check(o.T, j.Start(o.Ctx))
		}
		return o.Writer
	}},
	{"all-restarted", "", func(o *operator.Operator) *hadoop.NameNode {
		for _, j := range o.Journals {
			check(o.T, j.Stop())
			check(o.T, j.Start(o.Ctx))
		}
		return o.Writer
	}},
	{"promise", "", func(o *operator.Operator) *hadoop.NameNode {
		o.WhileStopped(o.Journals[2:], func(current string) {
			check(o.T, os.WriteFile(filepath.Join(current, "last-promised-epoch"), []byte("1000\n"), 0o644))
		})
		o.WriteAcrossRoll()
		return o.Writer
	}},
}

// TestTroubleshooting: for each outage in docs/troubleshooting.md, the NameNode's log and status match the page, and
// following the advice of status recovers every acknowledged edit. Two clusters share the outages, to halve the time.
func TestTroubleshooting(t *testing.T) { runOutages(t, outages[:len(outages)/2]) }

func TestTroubleshooting_SecondHalf(t *testing.T) { runOutages(t, outages[len(outages)/2:]) }

func runOutages(t *testing.T, list []outage) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := newOperator(t, ctx, site)
		for _, n := range list {
			down := false // Stop after a fatal failure, because each outage needs a healthy cluster.
			if t.Run(n.name, func(t *testing.T) { o.T, down = t, true; runOutage(o, n); down = false }); down {
				return
			}
		}
	})
}

func runOutage(o *operator.Operator, n outage) {
	o.WriteAcrossRoll()
	o.AwaitAll()
	failed := n.harm(o)
	if !strings.Contains(failed.FullLog(), n.logged) || !strings.Contains(o.Page, n.logged) {
		o.T.Errorf("the page and the log of %s must have %q:\n%s", failed.ID, n.logged, operator.LastErrors(failed))
	}
	o.RequireStatusAsDocumented(n.name)
	if !operator.Succeeded(o.Paste(o.Journals[0].RPC, o.ManualCommands("copy"))) {
		o.T.Error("the journal was not copied")
	}
	o.Asked = nil
	o.FollowAdvice()
	ordinary := !slices.Contains([]string{"format", "disks-lost", "edits-lost", "snapshots", "damaged", "hole"}, n.name)
	if ordinary && len(o.Asked) > 0 {
		o.T.Errorf("status has asked about %q", o.Asked)
	}
}

// TestTroubleshooting_LastNodeLagged: if two nodes lose their disks while the third is behind, the commands of status
// bring the last edits from the NameNode that wrote them to all nodes and to the standby.
func TestTroubleshooting_LastNodeLagged(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := newOperator(t, ctx, site)
		o.WriteAcrossRoll()
		o.AwaitAll()
		o.Journals[0].Kill()
		check(t, o.Write(3))
		for _, n := range o.NameNodes {
			n.Kill()
		}
		o.WhileStopped(o.Journals[1:], func(current string) { check(t, os.RemoveAll(filepath.Dir(current))) })
		check(t, o.Journals[0].Start(ctx))
		o.FollowAdvice()
	})
}

// samplesVerifiedElsewhere names the sample outputs of status in docs/troubleshooting.md that TestStatus_OldList and the tests of
// package continuity verify.
var samplesVerifiedElsewhere = []string{"rolled-back", "ahead", "overlap", "gap", "old-list"}

// TestTroubleshooting_AllSections: each sample output of status in docs/troubleshooting.md is verified by a test.
func TestTroubleshooting_AllSections(t *testing.T) {
	var shown, verified []string
	for _, m := range operator.PageOutput.FindAllStringSubmatch(operator.TroubleshootingPage(t), -1) {
		shown = append(shown, m[1])
	}
	for _, n := range outages {
		verified = append(verified, n.name)
	}
	verified = append(verified, samplesVerifiedElsewhere...)
	verified = append(verified, "active-ahead")               // TestAdvice_RevertedUnderIdleNameNode
	verified = append(verified, "refused")                    // TestAdvice_RefusedStart
	verified = append(verified, "dead-active", "cannot-read") // TestStatus_DeadActive, TestStatus_StandbyCannotRead
	slices.Sort(shown)
	slices.Sort(verified)
	if !slices.Equal(shown, verified) {
		t.Errorf("the page has %q, the test %q", shown, verified)
	}
}

// newOperator starts a cluster in which each JournalNode has its own disk, and returns its operator.
func newOperator(t *testing.T, ctx context.Context, site *hadoop.Site) *operator.Operator {
	o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{})
	for _, j := range o.Journals {
		disk := smalldisk.NewOfSize(t, "ext4", "128m")
		o.Disks, j.Edits = append(o.Disks, disk), filepath.Join(disk.Dir, "edits")
		check(t, site.GiveToDaemons(j.Edits))
		t.Cleanup(func() { // before the disk is unmounted
			_ = exec.Command("fsfreeze", "-u", disk.Dir).Run() // fails unless the disk is still frozen
			if j.Process != nil {
				j.Kill()
			}
		})
	}
	o.Begin(nil)
	return o
}
