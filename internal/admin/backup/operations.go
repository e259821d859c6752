package backup

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/editops"
	"gojn/storage/editlog"
)

// An Operation is one transaction of a segment. Bytes is valid only during the callback that receives it.
type Operation struct {
	editlog.Frame
	Layout int32
	Bytes  []byte
}

func (o Operation) time() (time.Time, bool) { return editops.Time(o.Layout, o.Op, o.Body(o.Bytes)) }

// IsSegmentMarker reports whether the operation only begins or ends a segment.
func (o Operation) IsSegmentMarker() bool {
	return strings.HasSuffix(editops.Name(o.Op), "_LOG_SEGMENT")
}

// walkOperations calls visit for each operation in a segment, until visit returns false.
func walkOperations(segment *io.SectionReader, visit func(Operation) bool) error {
	r, err := editlog.NewReader(segment, segment.Size())
	if err != nil {
		return err
	}
	for {
		frame, bytes, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil || !visit(Operation{frame, r.LayoutVersion(), bytes}) {
			return err
		}
	}
}

func latestTime(segment *io.SectionReader) (latest time.Time, err error) {
	err = walkOperations(segment, func(o Operation) bool {
		if at, ok := o.time(); ok && at.After(latest) && at.Year() <= 9999 { // later years cannot be encoded in JSON
			latest = at
		}
		return true
	})
	return latest, err
}

// WalkSegment verifies the saved segment e, then calls visit for each of its operations until visit returns false.
func (c *Catalog) WalkSegment(ctx context.Context, e *Entry, visit func(Operation) bool) error {
	file, err := admin.TempFile()
	if err != nil {
		return err
	}
	defer file.Close()
	if err := c.unpack(ctx, e, file); err != nil {
		return err
	}
	return walkOperations(io.NewSectionReader(file, 0, e.Size), visit)
}
