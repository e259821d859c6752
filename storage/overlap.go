package storage

import "fmt"

// Overlap is two segments of one node that share txids, by their file names. A NameNode that had not read the end of Older has begun Newer
// inside it, which Java's node and gojn up to 1.1.0 accept. Newer may still be in progress.
type Overlap struct {
	Older string `json:"older"`
	Newer string `json:"newer"`
}

// FindOverlap returns the first Overlap of segs, nil if there is none. Of the segments in progress only the one at writing counts.
func FindOverlap(segs []Segment, writing TxID) *Overlap {
	older := Segment{Last: InvalidTxID}
	for _, s := range segs {
		if s.First <= older.Last && (!s.InProgress || s.First == writing) {
			return &Overlap{older.Name, s.Name}
		}
		if !s.InProgress {
			older = s
		}
	}
	return nil
}

// Ranges returns the txids of Older, and those of them that the writer of Newer has not read.
func (o Overlap) Ranges() (older, overwritten Range) {
	a, _ := ParseSegmentName(o.Older)
	b, _ := ParseSegmentName(o.Newer)
	return Range{a.First, a.Last}, Range{b.First, a.Last}
}

func (o Overlap) String() string {
	return fmt.Sprintf("%s and %s overlap, so no NameNode can read past them. Do not restart the active NameNode", o.Older, o.Newer)
}
