package storage

import (
	"cmp"
	"slices"
	"strings"
)

// Lists of segments are sorted by first and last txid and name, and never changed: each change makes a new one.

// CompareSegments is that order.
func CompareSegments(a, b Segment) int {
	if a.First != b.First {
		return cmp.Compare(a.First, b.First)
	}
	if a.Last != b.Last {
		return cmp.Compare(a.Last, b.Last)
	}
	return strings.Compare(a.Name, b.Name) // the names are compared only where they decide: they are long
}

// Without is segs without those of gone.
func Without(segs, gone []Segment) []Segment {
	out := make([]Segment, 0, len(segs))
	for _, s := range gone {
		if at, found := slices.BinarySearchFunc(segs, s, CompareSegments); found {
			out, segs = append(out, segs[:at]...), segs[at+1:]
		}
	}
	return append(out, segs...)
}

// WithoutFunc is segs without those for which gone returns true.
func WithoutFunc(segs []Segment, gone func(Segment) bool) []Segment {
	out := make([]Segment, 0, len(segs))
	for _, s := range segs {
		if !gone(s) {
			out = append(out, s)
		}
	}
	return out
}

// Contains reports whether segs has s.
func Contains(segs []Segment, s Segment) bool {
	_, found := slices.BinarySearchFunc(segs, s, CompareSegments)
	return found
}

func named(name string) func(Segment) bool { return func(s Segment) bool { return s.Name == name } }

// With is segs and more, each once.
func With(segs []Segment, more ...Segment) []Segment {
	out := make([]Segment, 0, len(segs)+len(more))
	for _, s := range more {
		at, found := slices.BinarySearchFunc(segs, s, CompareSegments)
		out, segs = append(out, segs[:at]...), segs[at:]
		if !found {
			out = append(out, s)
		}
	}
	return append(out, segs...)
}

// FinalizedNotIn are the finalized segments of segs that other lacks.
func FinalizedNotIn(segs, other []Segment) []Segment {
	var missing []Segment
	for _, s := range segs {
		for len(other) > 0 && CompareSegments(other[0], s) < 0 {
			other = other[1:]
		}
		if !s.InProgress && (len(other) == 0 || other[0] != s) {
			missing = append(missing, s)
		}
	}
	return missing
}

// SegmentsAt are those that begin at first.
func SegmentsAt(segs []Segment, first TxID) []Segment {
	from, _ := slices.BinarySearchFunc(segs, first, func(s Segment, t TxID) int { return cmp.Compare(s.First, t) })
	to := from
	for to < len(segs) && segs[to].First == first {
		to++
	}
	return segs[from:to]
}

// NextAfter is where the first segment after first begins, InvalidTxID if there is none.
func NextAfter(segs []Segment, first TxID) TxID {
	at, _ := slices.BinarySearchFunc(segs, first+1, func(s Segment, t TxID) int { return cmp.Compare(s.First, t) })
	if at == len(segs) {
		return InvalidTxID
	}
	return segs[at].First
}

// finalizedAt reports whether a finalized segment begins at first.
func finalizedAt(segs []Segment, first TxID) bool {
	return slices.ContainsFunc(SegmentsAt(segs, first), func(s Segment) bool { return !s.InProgress })
}

// lastFinalized is the zero value if there is none.
func lastFinalized(segs []Segment) Segment {
	for _, s := range slices.Backward(segs) {
		if !s.InProgress {
			return s
		}
	}
	return Segment{}
}

// Overlapping finds a segment that a finalized one must not stand beside: a finalized one with a transaction of it, or one in
// progress that begins within it. One in progress with the same beginning is replaced, and of an earlier one the end is not known.
func Overlapping(segs []Segment, final Segment) (Segment, bool) {
	from, _ := slices.BinarySearchFunc(segs, final.First, func(s Segment, t TxID) int { return cmp.Compare(s.First, t) })
	for _, s := range segs[from:] {
		if s.First > final.Last {
			break
		}
		if !s.InProgress || s.First > final.First {
			return s, true
		}
	}
	if before := lastFinalized(segs[:from]); before.Name != "" && before.Last >= final.First {
		return before, true
	}
	return Segment{}, false
}
