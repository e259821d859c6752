package backup

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"gojn/internal/core/storage"
)

// Edits reads the segments of a journal's backup for other commands. Its Target must stay open.
type Edits struct {
	catalog  *catalog
	segments []storage.Segment
	entries  map[storage.Segment]*entry
	info     storage.StorageInfo
}

// Edits lists a journal's segments without reading them.
func (t *Target) Edits(ctx context.Context, journal string) (*Edits, error) {
	c, err := t.catalog(ctx, journal)
	if err != nil {
		return nil, err
	}
	r := &Edits{catalog: c, entries: map[storage.Segment]*entry{}}
	for _, e := range slices.Concat(c.runs...) {
		r.info = storage.StorageInfo{LayoutVersion: e.Layout, NamespaceID: e.ID, ClusterID: e.ClusterID, CTime: e.CTime}
		if e.isImage() {
			continue
		}
		s := e.Segment()
		if e.isTail() { // the nodes' segment may go beyond it
			s.InProgress, s.Name = true, storage.InProgressName(s.First)
		}
		if r.entries[s] == nil {
			r.segments = append(r.segments, s)
		}
		r.entries[s] = e
	}
	slices.SortStableFunc(r.segments, func(a, b storage.Segment) int { return storage.CompareRanges(r.entries[a].Range, r.entries[b].Range) })
	return r, nil
}

// Info is whose edits they are.
func (r *Edits) Info() storage.StorageInfo { return r.info }

// Segments ascend. The last may be in progress: what was saved of the open segment.
func (r *Edits) Segments() []storage.Segment { return r.segments }

// Problems are the entries that are missing or cannot be read.
func (r *Edits) Problems() []string { return r.catalog.problems }

// Unpack writes one of the Segments. Only at the end is it known to be right.
func (r *Edits) Unpack(ctx context.Context, s storage.Segment, w io.Writer) error {
	e := r.entries[s]
	if e == nil {
		return fmt.Errorf("%s: %w", s.Name, fs.ErrNotExist)
	}
	return r.catalog.unpack(ctx, e, w)
}

// ParseTime reads a time as ParsePoint does.
func ParseTime(text string) (time.Time, bool) {
	if p, err := ParsePoint(text); err == nil && p.time != nil {
		return *p.time, true
	}
	return time.Time{}, false
}
