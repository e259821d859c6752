package operator

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/admin/remedy"
)

// KillNameNodes kills both NameNodes with SIGKILL.
func (o *Operator) KillNameNodes() {
	for _, n := range o.NameNodes {
		n.Kill()
	}
}

// LoseDisks restarts the nodes without their journal.
func (o *Operator) LoseDisks(nodes ...*hadoop.JournalNode) {
	o.WhileStopped(nodes, func(current string) { check(o.T, os.RemoveAll(filepath.Dir(current))) })
}

// TakeSnapshot copies the nodes' journal for RevertToSnapshot.
func (o *Operator) TakeSnapshot(nodes []*hadoop.JournalNode) {
	for _, j := range nodes {
		harness.Exec(o.T, "cp", "-a", j.Current(hadoop.JournalID), j.Edits+".snapshot")
	}
}

// RevertToSnapshot restarts the nodes with current/ replaced by the copy that TakeSnapshot has made.
func (o *Operator) RevertToSnapshot(nodes []*hadoop.JournalNode) {
	o.WhileStopped(nodes, func(current string) {
		check(o.T, os.RemoveAll(current))
		check(o.T, os.Rename(filepath.Dir(filepath.Dir(current))+".snapshot", current))
	})
}

// FailOverAndWork makes the standby the writer, and writes edits to it.
func (o *Operator) FailOverAndWork() {
	check(o.T, o.Writer.TransitionTo(o.Ctx, "Standby"))
	o.Activate(o.Standby())
	o.WriteAcrossRoll()
}

// DeleteSegment deletes the finalized segment with the given index from one node at a time, so that the NameNode keeps
// its quorum.
func (o *Operator) DeleteSegment(index int) {
	for _, j := range o.Journals {
		o.AwaitAll()
		o.WhileStopped([]*hadoop.JournalNode{j}, func(current string) {
			check(o.T, os.Remove(must(filepath.Glob(filepath.Join(current, "edits_0*")))(o.T)[index]))
		})
		check(o.T, o.Writer.RollEdits(o.Ctx))
	}
	o.AwaitAll()
}

// RunAdviceOnce runs journalnode status, checks that the output contains text, and runs the recommended steps.
func (o *Operator) RunAdviceOnce(text string) {
	o.T.Helper()
	output, _ := o.Status()
	if !strings.Contains(output, text) {
		o.T.Errorf("status does not print %q", text)
	}
	o.PasteSteps(output)
}

// RequireAsked checks that status has referred the operator to the section.
func (o *Operator) RequireAsked(section remedy.Section) {
	o.T.Helper()
	if !slices.Contains(o.Asked, string(section)) {
		o.T.Errorf("status has only asked about %q", o.Asked)
	}
}

// FormatOnStandby formats the standby and the journal, which aborts the active NameNode.
func (o *Operator) FormatOnStandby() {
	o.RanOn = o.Standby()
	check(o.T, o.RanOn.Stop())
	must(o.RanOn.Run(o.Ctx, "-format", "-force"))(o.T)
	o.RequireWriterAborts()
}

// RequireWriterAborts checks that the writer aborts at its next edits, and returns it.
func (o *Operator) RequireWriterAborts() *hadoop.NameNode {
	o.T.Helper()
	if o.Write(3) == nil {
		o.T.Fatal("the NameNode writes on")
	}
	o.AwaitAbort(o.Writer)
	return o.Writer
}

// RequireFailoverFails checks that the standby cannot become active. It kills and returns the standby.
func (o *Operator) RequireFailoverFails() *hadoop.NameNode {
	o.T.Helper()
	n := o.Standby()
	if n.Running() || n.Start(o.Ctx) == nil {
		if n.TransitionTo(o.Ctx, "Active") == nil {
			o.T.Fatalf("%s has become active", n.ID)
		}
	}
	n.Kill()
	return n
}

// WhileStopped kills the nodes, calls change with the current/ directory of each, and starts them again.
func (o *Operator) WhileStopped(nodes []*hadoop.JournalNode, change func(current string)) {
	o.T.Helper()
	for _, j := range nodes {
		j.Kill()
		change(j.Current(hadoop.JournalID))
		check(o.T, o.GiveToDaemons(j.Edits))
	}
	for _, j := range nodes {
		check(o.T, j.Start(o.Ctx))
	}
}

// These are fragments of the messages with which a node rejects a NameNode.
const (
	LacksEdits     = "The NameNode lacks edits, and would overwrite them"
	NotRecovered   = "which its recovery has not found"
	DiscardedEdits = "which a rollback has discarded"
	ReplacedEdits  = "which a format has replaced"
	LaterCTime     = "with a later cTime"
)

// OverlapOnJava makes Java JournalNodes lose an edit by accepting overlapping segments. It returns the path that the
// lost edit created and the file name of the older segment.
func OverlapOnJava(t *testing.T, ctx context.Context, site *hadoop.Site) (m *FilteredPair, lost, older string) {
	m = NewFilteredPair(t, ctx, site, hadoop.Java)
	m.HideLastBatch()
	m.Activate(m.Standby())
	m.DropCallsOnAll()
	last := len(m.Acknowledged) - 1
	lost, m.Acknowledged = m.Acknowledged[last], m.Acknowledged[:last]
	if len(must(m.Writer.Missing(m.Ctx, lost))(t)) == 0 {
		t.Fatal("Java's nodes have kept the edit")
	}
	finalized := must(filepath.Glob(filepath.Join(m.Journals[0].Current(hadoop.JournalID), "edits_0*")))(t)
	older = filepath.Base(finalized[len(finalized)-1])
	check(t, m.Write(3))
	m.RequireOutput(1, "status", older+" and edits_inprogress_")
	m.WriteAcrossRoll()
	return m, lost, older
}

// CheckpointDoomedEdits writes edits that the test will drop, saves them in the standby's fsimage, and stops both
// NameNodes.
func (o *Operator) CheckpointDoomedEdits() {
	o.T.Helper()
	retained := len(o.Acknowledged)
	check(o.T, o.Write(100))
	o.RollForStandby()
	o.SaveNamespace(o.Standby())
	o.StopNameNodes()
	o.Acknowledged = o.Acknowledged[:retained]
	o.incident = incident{RanOn: o.Writer, Intended: true}
}

// ResumeWriting starts the writer with the given arguments, makes it active, and writes a few edits.
func (o *Operator) ResumeWriting(args ...string) {
	o.T.Helper()
	check(o.T, o.Writer.Start(o.Ctx, args...))
	o.Activate(o.Writer)
	check(o.T, o.Write(5))
}

// RolledBackUpgrade returns a cluster whose NameNodes are stopped just after -rollback. The standby's fsimage has
// discarded edits.
func RolledBackUpgrade(t *testing.T, ctx context.Context, site *hadoop.Site) *Operator {
	o := Unstarted(t, ctx, site, hadoop.ClusterOptions{NameNodes: KeepEdits})
	o.Begin(nil)
	o.WriteAcrossRoll()
	o.StopNameNodes()
	check(t, o.Writer.Start(ctx, "-upgrade"))
	check(t, o.Writer.WaitState(ctx, "active"))
	o.Rebootstrap(o.Standby())
	o.CheckpointDoomedEdits()
	must(o.Writer.Rollback(ctx))(t)
	return o
}

// WriteDoomedEdit makes n active, and writes an edit that the procedure is to discard.
func (o *Operator) WriteDoomedEdit(n *hadoop.NameNode) {
	check(o.T, n.Start(o.Ctx))
	o.Activate(n)
	check(o.T, n.Mkdirs(o.Ctx, "/discarded"))
	o.ActiveSince = true
}
