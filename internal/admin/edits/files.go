package edits

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
	"gojn/storage/editlog"
)

// A file is an open segment.
type file struct {
	io.ReaderAt
	io.Closer
	size     int64
	modified time.Time
	problems []Problem // in getting it
}

func openFile(ctx context.Context, path string) (*file, error) {
	info, err := os.Stat(path) // first, because opening a pipe blocks
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	return unpacked(ctx, &file{ReaderAt: f, Closer: f, size: info.Size(), modified: info.ModTime()})
}

// unpacked returns f, or else closes it and returns its content if it is compressed. No layout version begins as zstd's frames do.
// What precedes damage in the compressed bytes is kept.
func unpacked(ctx context.Context, f *file) (*file, error) {
	var head [zstd.HeaderMaxSize]byte
	n, _ := f.ReadAt(head[:], 0) // the reader of the segment reports a bad place
	if !bytes.HasPrefix(head[:n], []byte("\x28\xB5\x2F\xFD")) {
		return f, nil
	}
	defer f.Close()
	z, err := zstd.NewReader(io.NewSectionReader(f, 0, f.size), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	defer z.Close()
	source := &stream{ctx: ctx, r: z}
	plain, err := spool(source.copyTo)
	if err != nil {
		return nil, err
	}
	if plain.modified = f.modified; source.err != nil {
		plain.problems = []Problem{{Offset: new(plain.size), Reason: "it cannot be decompressed further: " + source.err.Error()}}
	}
	return plain, nil
}

// spool returns what fill writes, in a temporary file without a name: the search for frames after damage goes back and forth.
func spool(fill func(io.Writer) error) (*file, error) {
	tmp, err := admin.TempFile()
	if err != nil {
		return nil, errors.New(err.Error()) // it must not seem that the segment is gone
	}
	err = fill(tmp)
	size, seekErr := tmp.Seek(0, io.SeekCurrent)
	if err = cmp.Or(err, seekErr); err != nil {
		return nil, errors.Join(err, tmp.Close())
	}
	return &file{ReaderAt: tmp, Closer: tmp, size: size}, nil
}

// A stream ends at the first error of r, which it keeps apart from those of copying.
type stream struct {
	ctx context.Context
	r   io.Reader
	err error
}

func (s *stream) Read(b []byte) (int, error) {
	if err := s.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := s.r.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err, err = err, io.EOF
	}
	return n, err
}

func (s *stream) copyTo(w io.Writer) error {
	_, err := io.Copy(w, s)
	return err
}

// Stream returns the log of one segment that can be read only once, such as standard input. It may be compressed. All of it is
// read when it is first needed, and stays in TMPDIR until the process ends.
func Stream(name string, open func() (io.ReadCloser, error)) Log {
	var once sync.Once
	var whole *file
	var err error
	read := func(ctx context.Context) (*file, error) {
		r, err := open()
		if err != nil {
			return nil, err
		}
		defer r.Close()
		source := &stream{ctx: ctx, r: r}
		f, err := spool(func(w io.Writer) error { return cmp.Or(source.copyTo(w), source.err) })
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		return unpacked(ctx, f)
	}
	return Log{Place: name, segments: []storage.Segment{{Name: name}}, open: func(ctx context.Context, _ storage.Segment) (*file, error) {
		if once.Do(func() { whole, err = read(ctx) }); err != nil {
			return nil, err
		}
		kept := *whole
		kept.Closer = io.NopCloser(nil)
		return &kept, nil
	}}
}

// Join makes one log of several of the same journal, with their segments in the order of their txids.
func Join(ctx context.Context, logs []Log) (Log, error) {
	if len(logs) == 1 {
		return logs[0], nil
	}
	var joined Log
	var places []string
	parts := map[string]func(context.Context) (*file, error){}
	for _, l := range logs {
		joined.Journal, places = cmp.Or(joined.Journal, l.Journal), append(places, l.Place)
		joined.problems = append(joined.problems, l.problems...)
		for _, s := range l.segments {
			part := s
			if part.Name = l.Place; !strings.HasSuffix(l.Place, s.Name) {
				part.Name += "/" + s.Name
			}
			if parts[part.Name] != nil { // it was named twice
				continue
			}
			parts[part.Name] = func(ctx context.Context) (*file, error) { return l.open(ctx, s) }
			if s.First == 0 {
				var err error
				if part.First, err = firstTxID(ctx, l, s); err != nil {
					return joined, err
				}
			}
			joined.segments = append(joined.segments, part)
		}
	}
	if joined.Place = strings.Join(places, ", "); len(places) > 3 {
		joined.Place = fmt.Sprintf("%s and %d more", places[0], len(places)-1)
	}
	sortSegments(joined.segments)
	joined.open = func(ctx context.Context, s storage.Segment) (*file, error) { return parts[s.Name](ctx) }
	joined.joined = true
	return joined, nil
}

// firstTxID returns the first readable transaction of a segment, 0 if it has none.
func firstTxID(ctx context.Context, l Log, s storage.Segment) (editlog.TxID, error) {
	l.segments = []storage.Segment{s}
	c := newCursor(ctx, l, All)
	defer c.closeSegment()
	c.next()
	return c.TxID, c.err
}

func sortSegments(segments []storage.Segment) {
	slices.SortStableFunc(segments, func(a, b storage.Segment) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last))
	})
}
