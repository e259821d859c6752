package edits

import (
	"context"
	"fmt"
	"io"

	"gojn/storage"
)

// Backup provides access to the segments in a backup.
type Backup interface {
	// Segments returns the segments in txid order.
	Segments() []storage.Segment
	// Problems returns the reasons why the list of segments may be incomplete.
	Problems() []string
	// Unpack writes the contents of a segment. The output must not be trusted until Unpack has returned nil.
	Unpack(context.Context, storage.Segment, io.Writer) error
}

// InBackup returns a Log that reads a journal's segments from a backup. The place argument names the backup in
// messages.
func InBackup(place, journal string, saved Backup) Log {
	l := Log{Journal: journal, Place: place, segments: saved.Segments(), remote: true}
	for _, reason := range saved.Problems() {
		l.problems = append(l.problems, Problem{File: place, Reason: reason})
	}
	l.open = func(ctx context.Context, s storage.Segment) (*segmentFile, error) {
		var damage error
		f, err := spool(func(w io.Writer) error {
			out := &errorSavingWriter{w: w}
			damage = saved.Unpack(ctx, s, out)
			if out.err != nil {
				return out.err
			}
			return ctx.Err()
		})
		if err == nil && damage != nil {
			_ = f.Close()
			return nil, fmt.Errorf("%w: %w", errUnreadable, damage)
		}
		return f, err
	}
	return l
}

// An errorSavingWriter wraps a writer and remembers its first error, so that a full TMPDIR is not mistaken for a
// corrupt backup.
type errorSavingWriter struct {
	w   io.Writer
	err error
}

func (s *errorSavingWriter) Write(b []byte) (n int, err error) {
	if s.err == nil {
		n, s.err = s.w.Write(b)
	}
	return n, s.err
}
