package edits

import (
	"fmt"

	"gojn/internal/admin/editops"
	"gojn/storage"
)

// maxListed limits each list of problems or ranges in a result, since a corrupt file can have millions.
const maxListed = 1000

// A Problem describes an irregularity in a log, such as corruption or a gap.
type Problem struct {
	File    string         `json:"file"`
	Offset  *int64         `json:"offset,omitempty"`
	Reason  string         `json:"reason"`
	Missing *storage.Range `json:"missing,omitempty"`
	// Harmless is set if the problem is only a note, such as an incomplete last write that a node tolerates.
	Harmless bool `json:"harmless,omitempty"`
}

func (p Problem) String() string {
	text := p.File + ": "
	if p.Harmless {
		text = "note: " + text
	}
	if p.Offset != nil {
		text += fmt.Sprintf("at offset %d: ", *p.Offset)
	}
	text += p.Reason
	if p.Missing != nil {
		text += "; missing: " + p.Missing.String()
	}
	return text
}

// Findings holds the problems found while reading a log.
type Findings struct {
	Log
	OK       bool      `json:"ok"` // all problems are harmless
	Problems []Problem `json:"problems"`
	Unlisted int       `json:"unlistedProblems,omitempty"` // number of problems omitted from Problems
	// Unmatched lists the filter's paths that no operation with a selected opcode has matched, as defined by
	// [editops.Op.MatchesLiterally].
	Unmatched []editops.Subtree `json:"-"`

	onProblem func(Problem) // if non-nil, problems are passed to this function instead of being listed
}

func (f *Findings) add(p Problem) {
	f.OK = f.OK && p.Harmless
	if f.onProblem != nil {
		f.onProblem(p)
	} else if len(f.Problems) < maxListed {
		f.Problems = append(f.Problems, p)
	} else {
		f.Unlisted++
	}
}
