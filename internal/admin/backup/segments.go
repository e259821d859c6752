package backup

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/admin/owner"
	"gojn/storage"
)

// Edits gives other commands read access to the segments in a journal's backup. The Target must stay open while it is
// in use.
type Edits struct {
	catalog  *Catalog
	segments []storage.Segment
	entries  map[storage.Segment]*Entry
	info     storage.StorageInfo
}

// Edits returns a reader for a journal's saved segments. It loads only their metadata.
func (t *Target) Edits(ctx context.Context, journal string) (*Edits, error) {
	c, err := t.loadCatalog(ctx, journal)
	if err != nil {
		return nil, err
	}
	r := &Edits{catalog: c, entries: map[storage.Segment]*Entry{}}
	for _, e := range slices.Concat(c.Runs...) {
		r.info = storage.StorageInfo{LayoutVersion: e.Layout, NamespaceID: e.ID, ClusterID: e.ClusterID, CTime: e.CTime}
		if e.IsImage() {
			continue
		}
		s := e.Segment()
		if e.IsTail() { // the segment may be longer on the JournalNodes
			s.InProgress = true
			s.Name = storage.InProgressName(s.First)
		}
		if r.entries[s] == nil {
			r.segments = append(r.segments, s)
		}
		r.entries[s] = e
	}
	slices.SortStableFunc(r.segments, func(a, b storage.Segment) int {
		return storage.CompareRanges(r.entries[a].Range, r.entries[b].Range)
	})
	return r, nil
}

// Info returns the storage info of the namespace that the edits belong to.
func (r *Edits) Info() storage.StorageInfo { return r.info }

// Segments returns the saved segments in ascending order. The last one may be a prefix of an in-progress segment.
func (r *Edits) Segments() []storage.Segment { return r.segments }

// Problems describes the entries that are missing or corrupt.
func (r *Edits) Problems() []string { return r.catalog.Problems }

// KeepReadable opens the segments of a local backup, so that Unpack still works after the process has given up root's
// rights.
func (r *Edits) KeepReadable() {
	c := r.catalog
	local, isLocal := c.store.(filestore.Local)
	if !isLocal {
		return
	}
	var names []string
	for _, s := range r.segments {
		e := r.entries[s]
		dir := c.entryDir(e.Number)
		if e.IsTail() {
			dir = c.tailDir(e.Last)
		}
		names = append(names, path.Join(dir, e.FileName()+".zst"))
	}
	c.store = filestore.Local{FS: owner.KeepFiles(local.FS, names)}
}

// Unpack writes the content of segment s to w. The hash is checked at the end, so the output is valid only if Unpack
// returns nil.
func (r *Edits) Unpack(ctx context.Context, s storage.Segment, w io.Writer) error {
	e := r.entries[s]
	if e == nil {
		return fmt.Errorf("%s: %w", s.Name, fs.ErrNotExist)
	}
	return r.catalog.unpack(ctx, e, w)
}
