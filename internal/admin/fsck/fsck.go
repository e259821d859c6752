// Package fsck checks a journal's directory, or the copies of all its nodes. What it repairs, it repairs as a running node does: a
// committed segment that is missing is fetched, and the holes of a damaged one are filled.
package fsck

import (
	"fmt"
	"slices"

	"gojn/internal/admin"
)

// Report is the result for one journal.
type Report struct {
	Journal string `json:"jid"`
	// Copies and Bytes count the files of segments that were read and found whole.
	Copies   int       `json:"copies"`
	Bytes    int64     `json:"bytes"`
	Findings []Finding `json:"findings"`
}

// Finding is one thing that is wrong.
type Finding struct {
	// Where is the node or the directory that is wrong.
	Where    string      `json:"where"`
	Problem  Problem     `json:"problem"`
	Range    admin.Range `json:"txids,omitzero"`
	Reason   string      `json:"reason"`
	Repaired bool        `json:"repaired"`
}

// Problem is a kind of finding.
type Problem string

// The problems. Only Damaged and Missing can be repaired.
const (
	Damaged   Problem = "damaged"
	Missing   Problem = "missing"
	Differs   Problem = "differs"   // whole, but not what most nodes have
	Disputed  Problem = "disputed"  // copies contradict each other, and no majority decides
	State     Problem = "state"     // VERSION, epochs and the other small files
	Unchecked Problem = "unchecked" // it could not be read
)

// OK reports whether nothing is wrong any more.
func (r Report) OK() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Repaired })
}

// Repairable reports whether another node's copy may help.
func (f Finding) Repairable() bool {
	return !f.Repaired && (f.Problem == Damaged || f.Problem == Missing) && f.Range != admin.Range{}
}

func newReport(jid string) Report { return Report{Journal: jid, Findings: []Finding{}} }

func (r *Report) addf(where string, problem Problem, txids admin.Range, format string, args ...any) {
	r.Findings = append(r.Findings, Finding{Where: where, Problem: problem, Range: txids, Reason: fmt.Sprintf(format, args...)})
}

// addRepaired adds the earlier findings of which r, a later check, has no trace. A finding without txids may hide anything.
func (r *Report) addRepaired(earlier []Finding) {
	now := r.Findings
	for _, old := range earlier {
		remains := func(f Finding) bool {
			return f.Where == old.Where && (f.Range.First <= old.Range.Last && old.Range.First <= f.Range.Last ||
				f.Range == admin.Range{} && f.Problem == Unchecked)
		}
		if old.Repaired || old.Repairable() && !slices.ContainsFunc(now, remains) {
			old.Repaired = true
			r.Findings = append(r.Findings, old)
		}
	}
}
