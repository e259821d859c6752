// Package fsck checks a journal's directory, or the copies of all its nodes, and repairs the directory of a stopped node.
// docs/internals/durability.md has why each repair is safe.
package fsck

import (
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin/remedy"
	"gojn/internal/base/javaerr"
	"gojn/internal/base/shell"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
)

// Report is the result for one journal.
type Report struct {
	Journal string `json:"jid"`
	// Copies and Bytes count the files of segments that were read and found whole.
	Copies   int       `json:"copies"`
	Bytes    int64     `json:"bytes"`
	Findings []Finding `json:"findings"`
	// Plan is the steps of a repair, Kept where the old files are, Next what an operator has to do after it.
	Plan []string `json:"plan,omitempty"`
	Kept string   `json:"kept,omitempty"`
	Next []string `json:"next,omitempty"`
}

// Finding is one thing that is wrong.
type Finding struct {
	// Where is the node or the directory that is wrong.
	Where    string        `json:"where"`
	Problem  Problem       `json:"problem"`
	Range    storage.Range `json:"txids,omitzero"`
	Reason   string        `json:"reason"`
	Repaired bool          `json:"repaired"`
	// Next is what to type.
	Next string `json:"next,omitempty"`
}

// Problem is a kind of finding.
type Problem string

// The problems.
const (
	Damaged   Problem = "damaged"
	Missing   Problem = "missing"
	Differs   Problem = "differs"   // another namespace than most nodes have
	Disputed  Problem = "disputed"  // whole copies contradict each other
	Lost      Problem = "lost"      // edits or promises that the node has had
	Refused   Problem = "refused"   // what a repair has left undone
	State     Problem = "state"     // VERSION, epochs and the other small files
	Unchecked Problem = "unchecked" // it could not be read
)

// OK reports whether nothing is wrong any more.
func (r Report) OK() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Repaired })
}

// Repairable reports whether another node's copy may help.
func (f Finding) Repairable() bool {
	return !f.Repaired && (f.Problem == Damaged || f.Problem == Missing) && f.Range != storage.Range{}
}

func newReport(jid string) Report { return Report{Journal: jid, Findings: []Finding{}} }

// addf returns the finding, which is valid until the next one is added.
func (r *Report) addf(where string, problem Problem, txids storage.Range, format string, args ...any) *Finding {
	r.Findings = append(r.Findings, Finding{Where: where, Problem: problem, Range: txids, Reason: javaerr.Plain(fmt.Sprintf(format, args...))})
	return &r.Findings[len(r.Findings)-1]
}

// addRepaired adds the earlier findings of which r, a later check, has no trace. One that is unchecked, without txids, may hide anything.
func (r *Report) addRepaired(earlier []Finding) {
	now := r.Findings
	for _, old := range earlier {
		remains := func(f Finding) bool {
			if f.Range == (storage.Range{}) {
				return f.Where == old.Where && (f.Problem == Unchecked || f.Problem == old.Problem && old.Range == f.Range)
			}
			return f.Where == old.Where && f.Range.First <= old.Range.Last && old.Range.First <= f.Range.Last
		}
		if old.Repaired || !slices.ContainsFunc(now, remains) {
			old.Repaired, old.Next = true, ""
			r.Findings = append(r.Findings, old)
		}
	}
}

// onNode stands for the directory of another machine.
const onNode = "DIRECTORY"

// commandOn is a command of journalnode that ends with a directory, for a sentence.
func commandOn(words, dir string) string {
	return shell.Cite("journalnode " + strings.TrimSpace(words) + " " + shell.Quote(dir))
}

// repairWith is the next step for a directory. For a local one, the command explains once how to stop the node.
func repairWith(flags, dir string) string {
	command := commandOn("fsck --repair "+flags, dir)
	if dir == onNode {
		return fault.StopSafely + " and run " + command + " on its machine"
	}
	return "with the node stopped, " + command
}

// The next steps where only the operator can decide. The manual has the commands.
const (
	// withoutCopy is for transactions that no node has.
	withoutCopy = "do not restart an active NameNode. Does a NameNode's directory or a backup have these edits? See " +
		string(remedy.MissingSegments)
	// withoutEnd is like withoutCopy for the newest transactions.
	withoutEnd = "start the nodes that are down. If none of them has these edits: which NameNode was active last, and does its " +
		"directory have them? See " + string(remedy.LastEdits)
	// chooseHistory is for nodes that contradict each other.
	chooseHistory = "do not start a NameNode, and compare with 'journalnode edits diff NODE NODE': most nodes may be wrong. Which edit " +
		"log is correct? See " + string(remedy.Diverged)
	// chooseNamespace is for nodes with different namespaces, of which none has a majority.
	chooseNamespace = "which namespace is in the NameNodes' VERSION files? See " + string(remedy.OtherCluster)
)

// afterOverlap is the next step for two segments of one node that share txids. No repair can choose between them.
const afterOverlap = "'journalnode status', with all nodes running: it shows which edits conflict"

func (r *Report) addOverlap(where string, o *storage.Overlap) {
	_, overwritten := o.Ranges()
	r.addf(where, Disputed, overwritten, "%s", o).Next = afterOverlap
}

func and(names []string) string { return strings.Join(names, " and ") }
