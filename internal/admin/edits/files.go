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
	"gojn/storage"
	"gojn/storage/editlog"
)

// A segmentFile provides random access to the contents of a segment.
type segmentFile struct {
	io.ReaderAt
	io.Closer
	size     int64
	modified time.Time
	problems []Problem // problems encountered while fetching or decompressing the segment
}

func openFile(ctx context.Context, path string) (*segmentFile, error) {
	info, err := os.Stat(path) // check the file type first, because opening a pipe blocks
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
	return decompressIfNeeded(ctx, &segmentFile{ReaderAt: f, Closer: f, size: info.Size(), modified: info.ModTime()})
}

// decompressIfNeeded returns f itself if it is not compressed. Otherwise it closes f and returns a temporary file with
// the decompressed contents, up to the first corruption. The zstd magic number cannot be mistaken for a layout version.
func decompressIfNeeded(ctx context.Context, f *segmentFile) (*segmentFile, error) {
	var head [zstd.HeaderMaxSize]byte
	n, _ := f.ReadAt(head[:], 0) // a read error is reported later, when the segment is parsed
	if !bytes.HasPrefix(head[:n], []byte("\x28\xB5\x2F\xFD")) {
		return f, nil
	}
	defer f.Close()
	z, err := zstd.NewReader(io.NewSectionReader(f, 0, f.size), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	defer z.Close()
	source := &errorSavingReader{ctx: ctx, r: z}
	plain, err := spool(source.copyTo)
	if err != nil {
		return nil, err
	}
	plain.modified = f.modified
	if source.err != nil {
		plain.problems = []Problem{{Offset: new(plain.size), Reason: "the rest of the file cannot be decompressed: " + source.err.Error()}}
	}
	return plain, nil
}

// spool returns an unlinked temporary file that contains what fill writes. Segments cannot be parsed as streams,
// because finding the next transaction after corrupt data needs random access.
func spool(fill func(io.Writer) error) (*segmentFile, error) {
	tmp, err := admin.TempFile()
	if err != nil {
		return nil, errors.New(err.Error()) // not wrapped, because fs.ErrNotExist would suggest a purged segment
	}
	err = fill(tmp)
	size, seekErr := tmp.Seek(0, io.SeekCurrent)
	if err = cmp.Or(err, seekErr); err != nil {
		return nil, errors.Join(err, tmp.Close())
	}
	return &segmentFile{ReaderAt: tmp, Closer: tmp, size: size}, nil
}

// An errorSavingReader reads from r, but saves a read error in err and returns io.EOF instead. This lets the caller of
// io.Copy distinguish read errors from write errors and cancellation.
type errorSavingReader struct {
	ctx context.Context
	r   io.Reader
	err error
}

func (s *errorSavingReader) Read(b []byte) (int, error) {
	if err := s.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := s.r.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
		err = io.EOF
	}
	return n, err
}

func (s *errorSavingReader) copyTo(w io.Writer) error {
	_, err := io.Copy(w, s)
	return err
}

// Stream returns a log of a single, possibly compressed segment from a source that can be read only once, such as
// standard input. On first use, the whole source is copied to a temporary file, which stays open so that the segment
// can be read again.
func Stream(name string, open func() (io.ReadCloser, error)) Log {
	var once sync.Once
	var whole *segmentFile
	var err error
	read := func(ctx context.Context) (*segmentFile, error) {
		r, err := open()
		if err != nil {
			return nil, err
		}
		defer r.Close()
		source := &errorSavingReader{ctx: ctx, r: r}
		f, err := spool(func(w io.Writer) error {
			if err := source.copyTo(w); err != nil {
				return err
			}
			return source.err
		})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		return decompressIfNeeded(ctx, f)
	}
	openSegment := func(ctx context.Context, _ storage.Segment) (*segmentFile, error) {
		once.Do(func() { whole, err = read(ctx) })
		if err != nil {
			return nil, err
		}
		kept := *whole
		kept.Closer = io.NopCloser(nil)
		return &kept, nil
	}
	return Log{Place: name, segments: []storage.Segment{{Name: name}}, open: openSegment}
}

// Join merges several logs of the same journal into one, with the segments sorted by txid.
func Join(ctx context.Context, logs []Log) (Log, error) {
	if len(logs) == 1 {
		return logs[0], nil
	}
	var joined Log
	var places []string
	parts := map[string]func(context.Context) (*segmentFile, error){}
	for _, l := range logs {
		joined.Journal = cmp.Or(joined.Journal, l.Journal)
		places = append(places, l.Place)
		joined.problems = append(joined.problems, l.problems...)
		for _, s := range l.segments {
			part := s
			part.Name = l.Place
			if !strings.HasSuffix(l.Place, s.Name) {
				part.Name += "/" + s.Name
			}
			if parts[part.Name] != nil { // the same file was given twice
				continue
			}
			parts[part.Name] = func(ctx context.Context) (*segmentFile, error) { return l.open(ctx, s) }
			if s.First == 0 {
				var err error
				if part.First, err = firstTxID(ctx, l, s); err != nil {
					return joined, err
				}
			}
			joined.segments = append(joined.segments, part)
		}
	}
	joined.Place = strings.Join(places, ", ")
	if len(places) > 3 {
		joined.Place = fmt.Sprintf("%s and %d more", places[0], len(places)-1)
	}
	sortSegments(joined.segments)
	joined.open = func(ctx context.Context, s storage.Segment) (*segmentFile, error) { return parts[s.Name](ctx) }
	joined.joined = true
	return joined, nil
}

// firstTxID returns the txid of the first readable transaction in s, or 0 if there is none.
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
