// Package edits lists, checks, prints, compares and copies the transactions in segments: the work of "journalnode edits".
// It takes no lock and opens segments only for reading, so a node may be running on them.
package edits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
)

// A Log is one file, or the segments of one journal in files, a directory or a backup, or on nodes.
type Log struct {
	Journal string `json:"jid,omitempty"` // the name of the directory above current/, if there is one
	Place   string `json:"place"`

	// segments ascend; one in progress precedes a finalized one with the same start. First is 0 if the name is no segment's.
	segments []storage.Segment
	open     func(context.Context, storage.Segment) (*file, error)
	problems []Problem // in finding the segments
	joined   bool      // of several logs, which may well overlap
	distant  bool      // opening a segment means fetching all of it
	follower *follower // if the log is followed
}

// Find returns the logs at a path: a file, a directory with segments, one with current/, or one with several of those.
func Find(path string) ([]Log, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Mode()&fs.ModeNamedPipe != 0 {
		return []Log{Stream(path, func() (io.ReadCloser, error) { return os.Open(path) })}, nil
	}
	if !info.IsDir() {
		s, ok := storage.ParseSegmentName(strings.TrimSuffix(info.Name(), ".zst"))
		if !ok {
			s = storage.Segment{}
		}
		s.Name = info.Name()
		dir := filepath.Dir(path)
		return []Log{{Journal: journalOf(dir), Place: path, segments: []storage.Segment{s}, open: openIn(dir)}}, nil
	}
	if l, err := readDir(filepath.Join(path, "current")); !errors.Is(err, fs.ErrNotExist) {
		return []Log{l}, err
	}
	if l, err := readDir(path); err != nil || len(l.segments) > 0 || l.Journal != "" {
		return []Log{l}, err
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	var logs []Log
	for _, e := range entries {
		dir := filepath.Join(path, e.Name())
		if info, err := os.Stat(dir); err == nil && !info.IsDir() || e.Name() == "lost+found" { // only root may read that
			continue
		}
		if l, err := readDir(filepath.Join(dir, "current")); err == nil {
			logs = append(logs, l)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return logs, nil
}

func journalOf(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil && filepath.Base(abs) == "current" {
		return filepath.Base(filepath.Dir(abs))
	}
	return ""
}

func readDir(dir string) (Log, error) {
	l := Log{Journal: journalOf(dir), Place: dir, open: openIn(dir)}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if s, ok := storage.ParseSegmentName(e.Name()); ok && !e.IsDir() {
			l.segments = append(l.segments, s)
		}
	}
	sortSegments(l.segments)
	return l, err
}

func openIn(dir string) func(context.Context, storage.Segment) (*file, error) {
	return func(ctx context.Context, s storage.Segment) (*file, error) {
		f, err := openFile(ctx, filepath.Join(dir, s.Name))
		if s.InProgress && errors.Is(err, fs.ErrNotExist) { // the node may have finalized it since the listing
			now, _ := readDir(dir)
			for _, renamed := range now.segments {
				if renamed.First == s.First {
					return openFile(ctx, filepath.Join(dir, renamed.Name))
				}
			}
		}
		return f, err
	}
}

// OnNode returns the finalized segments of a running node of the cluster, which is named by host, host:port or URL.
// They are downloaded one at a time as they are read.
func OnNode(ctx context.Context, c *admin.Cluster, name string) ([]Log, error) {
	var logs []Log
	for _, j := range c.Journals {
		q, err := c.Look(ctx, j)
		if err != nil {
			return nil, err
		}
		nodes := slices.DeleteFunc(q.Nodes, func(n admin.Node) bool { return !n.Is(name) && n.URL != name })
		if len(nodes) == 0 {
			continue
		}
		n := nodes[0]
		switch {
		case len(nodes) > 1:
			return nil, fmt.Errorf("%s has several nodes; specify one, such as %s", name, n.Address)
		case !n.Listed:
			return nil, fmt.Errorf("%s does not list the segments of %s: %s", name, j.ID,
				cmp.Or(n.Error, "it is not formatted, or a Java JournalNode that was asked without a JournalNode's keytab"))
		}
		l := Log{Journal: j.ID, Place: n.Address + "/" + j.ID, distant: true}
		for _, r := range n.Segments {
			l.segments = append(l.segments, r.Segment())
		}
		l.open = func(ctx context.Context, s storage.Segment) (*file, error) {
			got, err := c.Download(ctx, n, j.ID, storage.Range{First: s.First, Last: s.Last})
			if err != nil {
				return nil, fmt.Errorf("download from %s: %w", n.Address, err)
			}
			return &file{ReaderAt: got, Closer: got, size: got.Size()}, nil
		}
		logs = append(logs, l)
	}
	return logs, nil
}

// Finalized returns l without its segments in progress.
func (l Log) Finalized() Log {
	l.segments = slices.DeleteFunc(slices.Clone(l.segments), func(s storage.Segment) bool { return s.InProgress })
	return l
}
