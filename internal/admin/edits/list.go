package edits

import (
	"context"
	"time"

	"gojn/storage"
)

// A Listing describes the segments of a log and their problems.
type Listing struct {
	Findings
	Segments []Segment `json:"segments"`
}

// A Segment describes one file in a Listing.
type Segment struct {
	File       string    `json:"file"`
	InProgress bool      `json:"inProgress"`
	Size       int64     `json:"size"`
	Modified   time.Time `json:"modified,omitzero"`
	Layout     int32     `json:"layout"` // layout version, or 0 if the header is corrupt or was not read
	// Txns and Ranges are the number and the txids of the readable transactions, excluding those that another segment
	// supersedes.
	Txns   int64           `json:"transactions"`
	Ranges []storage.Range `json:"ranges"`
}

// List describes the segments of l. It trusts the name of a finalized segment with a valid header, and reads all other
// segments. Finalized segments on nodes or in backups are not fetched, so their size and layout are reported as 0.
func List(ctx context.Context, l Log, progress func(done, total int)) (Listing, error) {
	return list(ctx, l, false, progress)
}

// Verify is like [List], but reads every transaction and verifies its checksum and txid.
func Verify(ctx context.Context, l Log, progress func(done, total int)) (Listing, error) {
	return list(ctx, l, true, progress)
}

func list(ctx context.Context, l Log, readAll bool, progress func(done, total int)) (Listing, error) {
	defer progress(len(l.segments), len(l.segments))
	c := newCursor(ctx, l, All)
	c.trustNames = l.remote && !readAll
	segments := []Segment{}
	for c.nextSegment() {
		progress(c.index-1, len(l.segments))
		name := c.segment
		s := Segment{File: name.Name, InProgress: name.InProgress, Ranges: []storage.Range{}}
		if c.reader != nil {
			s.Size = c.file.size
			s.Modified = c.file.modified.UTC()
			s.Layout = c.reader.LayoutVersion()
		}
		nameHasRange := name.Last >= max(name.First, 1)
		if c.reader != nil && (readAll || !nameHasRange || s.Layout == 0) {
			s.read(c)
		} else {
			s.Txns = int64(name.Last-name.First) + 1
			s.Ranges = []storage.Range{{First: name.First, Last: name.Last}}
		}
		segments = append(segments, s)
	}
	return Listing{c.Findings, segments}, c.err
}

func (s *Segment) read(c *cursor) {
	for c.nextInSegment() {
		s.Txns++
		if n := len(s.Ranges); n > 0 && s.Ranges[n-1].Last+1 == c.TxID {
			s.Ranges[n-1].Last++
		} else if n < maxListed {
			s.Ranges = append(s.Ranges, storage.Range{First: c.TxID, Last: c.TxID})
		}
	}
}
