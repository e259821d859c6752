package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/editlog"
)

// A Copy is a segment, or part of an in-progress segment, downloaded from one node into an unlinked temporary file.
type Copy struct {
	// SectionReader covers the header and the transactions, but not the padding that the Java JournalNode may leave.
	*io.SectionReader
	Scan editlog.Scan
	file *os.File
}

// Close closes the temporary file, which frees its disk space.
func (c *Copy) Close() error { return c.file.Close() }

// Download fetches and verifies a node's copy of a finalized segment. If the copy is corrupt, the error wraps a
// *storage.BadCopyError.
func (c *Cluster) Download(ctx context.Context, n Node, jid string, segment storage.Range) (*Copy, error) {
	file, err := TempFile()
	if err != nil {
		return nil, err
	}
	page := peers.SegmentRequest{JournalID: jid, First: segment.First, StorageInfo: n.expectedStorageInfo(), Want: peers.Finalized}.Path()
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

// expectedStorageInfo returns the namespace that the node reported, or nil if it is unknown. Sending the namespace with
// a download request makes the node refuse the request if it has since been formatted for another namespace.
func (n Node) expectedStorageInfo() *storage.StorageInfo {
	if n.Namespace.ID == 0 {
		return nil
	}
	return &storage.StorageInfo{NamespaceID: n.Namespace.ID, ClusterID: n.Namespace.ClusterID}
}

// TempFile creates an unlinked temporary file to hold a segment.
func TempFile() (*os.File, error) {
	file, err := os.CreateTemp("", "journalnode")
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file for a segment (set TMPDIR to a writable directory): %w", err)
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
