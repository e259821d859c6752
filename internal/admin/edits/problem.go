package edits

import (
	"fmt"

	"gojn/internal/admin/editops"
	"gojn/internal/core/storage"
)

// maxListed bounds each list of problems or ranges in a result: a file can have millions.
const maxListed = 1000

// A Problem is something wrong in a log.
type Problem struct {
	File    string         `json:"file"`
	Offset  *int64         `json:"offset,omitempty"`
	Reason  string         `json:"reason"`
	Missing *storage.Range `json:"missing,omitempty"`
	// Harmless marks what normal operation or a crash leaves, and a node copes with.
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
	if text += p.Reason; p.Missing != nil {
		text += "; missing: " + p.Missing.String()
	}
	return text
}

// Findings are the problems of a log.
type Findings struct {
	Log
	OK       bool      `json:"ok"` // all problems are harmless
	Problems []Problem `json:"problems"`
	Unlisted int       `json:"unlistedProblems,omitempty"`
	// Unmatched are the paths of the Filter that no chosen kind of operation has confirmed.
	Unmatched []editops.Subtree `json:"-"`

	tell func(Problem) // if not nil, gets them in place of Problems
}

func (f *Findings) add(p Problem) {
	f.OK = f.OK && p.Harmless
	if f.tell != nil {
		f.tell(p)
	} else if len(f.Problems) < maxListed {
		f.Problems = append(f.Problems, p)
	} else {
		f.Unlisted++
	}
}
