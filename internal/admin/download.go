package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"gojn/internal/cluster/peers"
	"gojn/internal/core/storage"
	"gojn/storage/editlog"
)

// Copy is a node's copy of a finalized segment, with all its transactions, in a temporary file without a name.
type Copy struct {
	// SectionReader has the header and the transactions, without the padding that Java's node may leave.
	*io.SectionReader
	Scan editlog.Scan
	file *os.File
}

// Close frees the file.
func (c *Copy) Close() error { return c.file.Close() }

// Download fetches and checks a node's copy of a finalized segment. If the copy is damaged, the error is a *storage.BadCopyError.
func (c *Cluster) Download(ctx context.Context, n Node, jid string, segment storage.Range) (*Copy, error) {
	file, err := TempFile()
	if err != nil {
		return nil, err
	}
	page := peers.Download{JournalID: jid, First: segment.First, Of: n.asAsked(), Want: peers.Finalized}.Page()
	size, err := c.Fetcher().Fetch(ctx, n.URL+page, file)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	scan, err := storage.CheckFinalized(segment.Segment(), file, size)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &Copy{SectionReader: io.NewSectionReader(file, 0, scan.EndOffset), Scan: scan, file: file}, nil
}

// asAsked makes the node refuse a download if it was formatted for another namespace since it named its own; nil if it has not.
func (n Node) asAsked() *storage.StorageInfo {
	if n.Namespace.ID == 0 {
		return nil
	}
	return &storage.StorageInfo{NamespaceID: n.Namespace.ID, ClusterID: n.Namespace.ClusterID}
}

// TempFile returns a file without a name, for a segment.
func TempFile() (*os.File, error) {
	file, err := os.CreateTemp("", "journalnode")
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file for a segment, set TMPDIR: %w", err)
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
