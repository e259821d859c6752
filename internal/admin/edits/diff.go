package edits

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"gojn/internal/admin/editops"
	"gojn/storage"
)

// A Relation is the result of comparing a transaction in two logs.
type Relation string

// These are the possible relations. A is the first log passed to Diff, and B is the second.
const (
	Same      Relation = "same"
	Different Relation = "different"
	OnlyA     Relation = "only in A"
	OnlyB     Relation = "only in B"
)

// A Run is a range of consecutive transactions with the same Relation.
type Run struct {
	storage.Range
	Relation Relation `json:"relation"`
	// If the Relation is Different, A and B show the run's first transaction as it appears in each log.
	A string `json:"a,omitempty"`
	B string `json:"b,omitempty"`
}

// A Comparison is the result of Diff.
type Comparison struct {
	A        Findings `json:"a"`
	B        Findings `json:"b"`
	Equal    bool     `json:"equal"` // the logs have the same readable transactions
	Runs     []Run    `json:"runs"`
	Unlisted int64    `json:"unlistedTransactions,omitempty"` // number of mismatches that did not fit in Runs
}

// Diff compares the readable transactions of two logs. It ignores padding, file names and segment boundaries.
func Diff(ctx context.Context, logA, logB Log, within storage.Range, progress func(done, total int)) (Comparison, error) {
	a, b := newCursor(ctx, logA, within), newCursor(ctx, logB, within)
	defer a.closeSegment()
	defer b.closeSegment()
	opened := 0
	total := len(a.segments) + len(b.segments)
	defer progress(total, total)
	result := Comparison{Equal: true, Runs: []Run{}}
	inA, inB := a.next(), b.next()
	for (inA || inB) && a.err == nil && b.err == nil {
		if opened < a.index+b.index {
			opened = a.index + b.index
			progress(opened-1, total)
		}
		switch {
		case !inB || (inA && a.TxID < b.TxID):
			result.add(a.TxID, OnlyA)
			inA = a.next()
		case !inA || b.TxID < a.TxID:
			result.add(b.TxID, OnlyB)
			inB = b.next()
		default:
			result.compare(a, b)
			inA, inB = a.next(), b.next()
		}
	}
	result.A, result.B = a.Findings, b.Findings
	return result, cmp.Or(a.err, b.err)
}

func (r *Comparison) compare(a, b *cursor) {
	// The same bytes can have a different meaning in another layout version. If one header is corrupt, which the cursor
	// has already reported, assume that the layouts match.
	layoutA := cmp.Or(a.reader.LayoutVersion(), b.reader.LayoutVersion())
	layoutB := cmp.Or(b.reader.LayoutVersion(), layoutA)
	if layoutA == layoutB && bytes.Equal(a.bytes, b.bytes) {
		r.add(a.TxID, Same)
		return
	}
	run := r.add(a.TxID, Different)
	if run != nil {
		run.A, run.B = describe(a, layoutA), describe(b, layoutB)
	}
}

// add records the relation for one transaction. If that starts a new run, add returns the run; otherwise it returns
// nil.
func (r *Comparison) add(id storage.TxID, relation Relation) *Run {
	r.Equal = r.Equal && relation == Same
	switch n := len(r.Runs); {
	case n > 0 && r.Runs[n-1].Last+1 == id && r.Runs[n-1].Relation == relation:
		r.Runs[n-1].Last++
	case n < maxListed:
		r.Runs = append(r.Runs, Run{First: id, Last: id, Relation: relation})
		return &r.Runs[n]
	case relation != Same:
		r.Unlisted++
	}
	return nil
}

func describe(c *cursor, layout int32) string {
	var op editops.Op
	_ = op.Decode(layout, c.Op, c.Body(c.bytes)) // a decoding error appears in the formatted text
	text := bytes.TrimSpace(op.Append(nil, editops.Text, int64(c.TxID)))
	return fmt.Sprintf("%.2000s (%s, layout %d)", text, c.segment.Name, layout)
}
