package storage

import (
	"cmp"
	"slices"
	"strings"
)

// The functions in this file take lists of segments that are sorted by CompareSegments. They never modify a list, but return a new list.

// CompareSegments orders segments by first txid, then by last txid, then by name.
func CompareSegments(a, b Segment) int {
	if a.First != b.First {
		return cmp.Compare(a.First, b.First)
	}
	if a.Last != b.Last {
		return cmp.Compare(a.Last, b.Last)
	}
	return strings.Compare(a.Name, b.Name) // names are long, so they are compared only to break a tie
}

// Without returns the segments of segs that are not in gone.
func Without(segs, gone []Segment) []Segment {
	out := make([]Segment, 0, len(segs))
	for _, s := range gone {
		if at, found := slices.BinarySearchFunc(segs, s, CompareSegments); found {
			out, segs = append(out, segs[:at]...), segs[at+1:]
		}
	}
	return append(out, segs...)
}

// WithoutFunc returns the segments of segs for which gone returns false.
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

// With returns the union of segs and more, which must both be sorted.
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

// FinalizedNotIn returns the finalized segments of segs that are not in other.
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

// SegmentsAt returns the segments that begin at the txid first.
func SegmentsAt(segs []Segment, first TxID) []Segment {
	from, _ := slices.BinarySearchFunc(segs, first, func(s Segment, t TxID) int { return cmp.Compare(s.First, t) })
	to := from
	for to < len(segs) && segs[to].First == first {
		to++
	}
	return segs[from:to]
}

// NextAfter returns the lowest txid above first at which a segment begins, or InvalidTxID if there is no such segment.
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

// lastFinalized returns the last finalized segment, or the zero value if no segment is finalized.
func lastFinalized(segs []Segment) Segment {
	for _, s := range slices.Backward(segs) {
		if !s.InProgress {
			return s
		}
	}
	return Segment{}
}

// Overlapping finds a segment that conflicts with the finalized segment final: a finalized segment that shares a txid with final, or an
// in-progress segment that begins inside final. An in-progress segment with the same first txid is no conflict, because final replaces it.
// Nor is an earlier in-progress segment, because its end is not known.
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
