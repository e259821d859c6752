package fsck

import (
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin/remedy"
	"gojn/internal/base/javaerr"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
	"gojn/storage"
)

// A Report is the result of checking or repairing one journal.
type Report struct {
	Journal string `json:"jid"`
	// Copies and Bytes are the number and total size of the segment files that were found to be intact.
	Copies   int       `json:"copies"`
	Bytes    int64     `json:"bytes"`
	Findings []Finding `json:"findings"`
	// Plan describes the steps of a repair.
	Plan []string `json:"plan,omitempty"`
	// Kept is the directory that preserves the files that the repair replaced or removed.
	Kept string `json:"kept,omitempty"`
	// Next lists what the operator must do after the repair.
	Next []string `json:"next,omitempty"`
}

// A Finding describes one problem.
type Finding struct {
	// Where is the address of the affected node, or the path of the affected directory.
	Where    string        `json:"where"`
	Problem  Problem       `json:"problem"`
	Range    storage.Range `json:"txids,omitzero"`
	Reason   string        `json:"reason"`
	Repaired bool          `json:"repaired"`
	// Next tells the operator what to do about the problem.
	Next string `json:"next,omitempty"`
}

// A Problem classifies a Finding.
type Problem string

// The kinds of problems.
const (
	Damaged   Problem = "damaged"   // a segment is corrupt
	Missing   Problem = "missing"   // no finalized segment contains the txids
	Differs   Problem = "differs"   // the namespace differs from that of most nodes
	Disputed  Problem = "disputed"  // intact copies conflict with each other
	Lost      Problem = "lost"      // the node has lost edits or epochs that it once stored
	Refused   Problem = "refused"   // the repair skipped a step
	State     Problem = "state"     // VERSION, an epoch or other metadata is wrong
	Unchecked Problem = "unchecked" // a node or file could not be read
)

// OK reports whether the report has no unrepaired findings.
func (r Report) OK() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Repaired })
}

// Repairable reports whether f is an unrepaired finding that another node's copy of a finalized segment could fix.
func (f Finding) Repairable() bool {
	return !f.Repaired && (f.Problem == Damaged || f.Problem == Missing) && f.Range != storage.Range{}
}

func newReport(jid string) Report { return Report{Journal: jid, Findings: []Finding{}} }

// addf appends a finding and returns a pointer to it. The pointer is valid until the next finding is added.
func (r *Report) addf(where string, problem Problem, txids storage.Range, format string, args ...any) *Finding {
	reason := javaerr.Plain(fmt.Sprintf(format, args...))
	r.Findings = append(r.Findings, Finding{Where: where, Problem: problem, Range: txids, Reason: reason})
	return &r.Findings[len(r.Findings)-1]
}

// addRepaired appends the findings of an earlier check that no longer appear in r, marking them as repaired. If r has
// an Unchecked finding without a txid range, that node or directory may still have any problem, so none of its earlier
// findings is newly marked.
func (r *Report) addRepaired(earlier []Finding) {
	now := r.Findings
	for _, old := range earlier {
		remains := func(f Finding) bool {
			if f.Where != old.Where {
				return false
			}
			if f.Range == (storage.Range{}) {
				return f.Problem == Unchecked || (f.Problem == old.Problem && old.Range == f.Range)
			}
			return f.Range.First <= old.Range.Last && old.Range.First <= f.Range.Last
		}
		if old.Repaired || !slices.ContainsFunc(now, remains) {
			old.Repaired = true
			old.Next = ""
			r.Findings = append(r.Findings, old)
		}
	}
}

// dirPlaceholder stands for a directory on another machine in a suggested command.
const dirPlaceholder = "DIRECTORY"

// quotedCommand returns the command "journalnode words dir", quoted for use in a message.
func quotedCommand(words, dir string) string {
	return shell.Cite("journalnode " + strings.TrimSpace(words) + " " + shell.Quote(dir))
}

// repairAdvice returns the advice to run fsck --repair on dir with the given flags. For a local directory it omits how
// to stop the node, because the fsck command prints that once for all findings.
func repairAdvice(flags, dir string) string {
	command := quotedCommand("fsck --repair "+flags, dir)
	if dir == dirPlaceholder {
		return fault.StopSafely + " and run " + command + " on its machine"
	}
	return "with the node stopped, " + command
}

// Advice for situations in which only the operator can decide. Each text refers to the manual for the commands.
const (
	// adviceNoCopy is the advice for transactions that no node has.
	adviceNoCopy = "do not restart an active NameNode. Look for these edits in a NameNode's directory or a backup. See " +
		string(remedy.MissingSegments)
	// adviceLastEditsLost is the advice for transactions at the end of the log that no reachable node has.
	adviceLastEditsLost = "start the nodes that are down. If none of them has these edits, look for the edits in the directory of the " +
		"NameNode that was active last. See " + string(remedy.LastEdits)
	// adviceChooseHistory is the advice for nodes whose edit logs have diverged.
	adviceChooseHistory = "do not start a NameNode, and compare the edit logs with 'journalnode edits diff NODE NODE': " +
		"even the majority may be wrong. To decide which edit log is correct, see " + string(remedy.Diverged)
	// adviceChooseNamespace is the advice for nodes with different namespaces, none of which has a majority.
	adviceChooseNamespace = "check which namespace is in the NameNodes' VERSION files. See " + string(remedy.OtherCluster)
)

// adviceOverlap is the advice for two segments on one node that share txids. A repair cannot choose between them by
// itself.
const adviceOverlap = "with all nodes running, run 'journalnode status' to see which edits conflict"

func (r *Report) addOverlap(where string, o *storage.Overlap) {
	_, overwritten := o.Ranges()
	r.addf(where, Disputed, overwritten, "%s", o).Next = adviceOverlap
}

func joinWithAnd(names []string) string { return strings.Join(names, " and ") }
