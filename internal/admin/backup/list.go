package backup

import (
	"context"
	"path"
	"slices"
	"time"

	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// A Listing describes what can be restored from a journal's backup, assuming that its files are intact.
type Listing struct {
	Contents
	Images []Image `json:"images"`
	// Saved is the time at which the newest entry was saved.
	Saved time.Time `json:"lastSaved,omitzero"`
}

// An Image describes a saved fsimage from which a restore can start.
type Image struct {
	TxID  storage.TxID `json:"txId"`
	Saved time.Time    `json:"saved"`
	Size  int64        `json:"bytes"` // uncompressed size
	// Last is the last txid before the next image, a gap, or the end of the backup. Latest is the newest timestamp in
	// the segments up to that point.
	Last   storage.TxID `json:"lastTxId"`
	Latest time.Time    `json:"latestOperation,omitzero"`
}

// List reports what can be restored from a journal's backup. Unlike Verify, it checks only that the image and segment
// files exist, and does not read them.
func (t *Target) List(ctx context.Context, journal string) (Listing, error) {
	c, err := retryIfPruned(func() (*Catalog, error) {
		c, err := t.loadCatalog(ctx, journal)
		if err != nil {
			return nil, err
		}
		return c, c.markMissingFiles(ctx)
	})
	if err != nil {
		return Listing{}, err
	}
	l := Listing{Contents: c.contents(journal), Images: []Image{}}
	for _, run := range c.Runs {
		l.Saved = run[len(run)-1].Saved
	}
	for _, s := range l.Spans {
		segments := s.segments
		for i, e := range s.images {
			image := Image{TxID: e.Last, Saved: e.Saved, Size: e.Size, Last: s.Last}
			if i+1 < len(s.images) {
				image.Last = max(e.Last, s.images[i+1].Last-1)
			}
			for ; len(segments) > 0 && segments[0].Last <= image.Last+1; segments = segments[1:] {
				if at := segments[0].Latest; at.After(image.Latest) {
					image.Latest = at
				}
			}
			l.Images = append(l.Images, image)
		}
	}
	return l, nil
}

// markMissingFiles marks the entries whose data file is missing as damaged. It skips the tail, which a concurrent
// backup may be replacing.
func (c *Catalog) markMissingFiles(ctx context.Context) error {
	for _, e := range slices.Concat(c.Runs...) {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if e.IsTail() {
			continue
		}
		if _, err := c.store.Size(path.Join(c.entryDir(e.Number), e.FileName()+".zst")); err != nil {
			err = c.entryError(e.Number, e.FileName(), err)
			if !filestore.IsDamage(err) {
				return err
			}
			c.intact[e] = false
			c.Problems = append(c.Problems, err.Error())
		}
	}
	return nil
}
