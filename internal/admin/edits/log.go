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
	"gojn/storage"
)

// A Log is a sequence of segments of one journal. The segments may be in local files, in a backup or on running nodes.
type Log struct {
	Journal string `json:"jid,omitempty"` // journal ID, or "" if unknown
	Place   string `json:"place"`         // path or description of the source

	// segments is sorted by first txid. An in-progress segment precedes a finalized one with the same first txid. First
	// is 0 if it is unknown because the file is not named like a segment.
	segments []storage.Segment
	open     func(context.Context, storage.Segment) (*segmentFile, error)
	problems []Problem // problems encountered while listing the segments
	joined   bool      // the log was built by Join, so overlapping segments are harmless
	remote   bool      // opening a segment downloads or unpacks all of it
	follower *follower // non-nil if the log was returned by Follow
}

// Find returns the logs at path, which may be a file, a named pipe, a directory of segments, a directory that contains
// current/, or an edits directory with several journals.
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
		return []Log{{Journal: journalIDOf(dir), Place: path, segments: []storage.Segment{s}, open: dirOpener(dir)}}, nil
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
		if info, err := os.Stat(dir); err == nil && !info.IsDir() {
			continue
		}
		if e.Name() == "lost+found" { // readable only by root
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

// journalIDOf returns the name of dir's parent if dir is named "current", and "" otherwise.
func journalIDOf(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil && filepath.Base(abs) == "current" {
		return filepath.Base(filepath.Dir(abs))
	}
	return ""
}

func readDir(dir string) (Log, error) {
	l := Log{Journal: journalIDOf(dir), Place: dir, open: dirOpener(dir)}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if s, ok := storage.ParseSegmentName(e.Name()); ok && !e.IsDir() {
			l.segments = append(l.segments, s)
		}
	}
	sortSegments(l.segments)
	return l, err
}

// dirOpener returns a function that opens the segments in dir.
func dirOpener(dir string) func(context.Context, storage.Segment) (*segmentFile, error) {
	return func(ctx context.Context, s storage.Segment) (*segmentFile, error) {
		f, err := openFile(ctx, filepath.Join(dir, s.Name))
		if s.InProgress && errors.Is(err, fs.ErrNotExist) { // the node may have finalized the segment since the listing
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

// OnNode returns one log of finalized segments for each journal on a running node. The name is the node's host,
// host:port or URL. Segments are downloaded one at a time as they are read.
func OnNode(ctx context.Context, c *admin.Cluster, name string) ([]Log, error) {
	var logs []Log
	for _, j := range c.Journals {
		q, err := c.PollForReading(ctx, j)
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
			return nil, fmt.Errorf("%s matches several nodes; specify one, such as %s", name, n.Address)
		case !n.Listed:
			return nil, fmt.Errorf("%s does not list the segments of %s: %s", name, j.ID,
				cmp.Or(n.Error, "the node is not formatted, or is a Java JournalNode, "+
					"which lists them only for a user who can read a JournalNode's keytab"))
		}
		l := Log{Journal: j.ID, Place: n.Address + "/" + j.ID, remote: true}
		for _, r := range n.Segments {
			l.segments = append(l.segments, r.Segment())
		}
		l.open = func(ctx context.Context, s storage.Segment) (*segmentFile, error) {
			got, err := c.Download(ctx, n, j.ID, storage.Range{First: s.First, Last: s.Last})
			if err != nil {
				return nil, fmt.Errorf("cannot download from %s: %w", n.Address, err)
			}
			return &segmentFile{ReaderAt: got, Closer: got, size: got.Size()}, nil
		}
		logs = append(logs, l)
	}
	return logs, nil
}

// Finalized returns a copy of l without its in-progress segments.
func (l Log) Finalized() Log {
	l.segments = slices.DeleteFunc(slices.Clone(l.segments), func(s storage.Segment) bool { return s.InProgress })
	return l
}
