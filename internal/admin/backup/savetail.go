package backup

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
)

// openSegment is what has been read of the segment in progress, with its bytes in a temporary file.
type openSegment struct {
	admin.OpenSegment
	file *os.File
	// follows is the hash of the saved segment that it is known to continue.
	follows string
}

func (s *saver) newOpenSegment(first storage.TxID) (*openSegment, error) {
	file, err := admin.TempFile()
	if err != nil {
		return nil, err
	}
	return &openSegment{OpenSegment: admin.OpenSegment{Cluster: s.Cluster, First: first, Again: s.again}, file: file}, nil
}

func (o *openSegment) content() *io.SectionReader { return io.NewSectionReader(o.file, 0, o.Size) }

// readOpen reads on in the segment that follows the chain.
func (s *saver) readOpen(ctx context.Context) (err error) {
	if s.open != nil && s.open.First != s.segment.Last+1 {
		s.forgetOpen()
	}
	if s.open == nil {
		if s.open, err = s.newOpenSegment(s.segment.Last + 1); err != nil {
			return err
		}
	}
	// After a failed write the next one begins at the same offset.
	err = s.open.Read(ctx, s.quorum, io.NewOffsetWriter(s.open.file, s.open.Size))
	if errors.Is(err, admin.ErrOtherHistory) { // whether the backup has the earlier one shows from the beginning
		s.forgetOpen()
		return s.readOpen(ctx)
	}
	return err
}

// saveTail saves what readOpen has read. continues: the cluster is known to continue the chain.
func (s *saver) saveTail(ctx context.Context, continues bool) error {
	o := s.open
	if o.Last < max(o.First, s.tailLast) {
		return nil
	}
	if s.tail != nil && s.tail.First == o.First {
		if err := s.continuesTail(ctx, o.content(), "the open segment"); err != nil {
			return err
		}
		if s.tail.Last == o.Last && s.tailGood {
			return nil
		}
		continues = continues || s.tailGood && !s.tail.Latest.IsZero()
	}
	// Each writer begins a segment with the same bytes, so the first transaction would not show a change of the history.
	if !continues && o.follows != s.segment.hash {
		if known, err := s.sameHistory(ctx); !known {
			return err
		}
	}
	if o.Last > o.First {
		o.follows = s.segment.hash
	}
	e := &entry{Range: storage.Range{First: o.First, Last: o.Last}, Layout: o.Layout}
	var err error
	if e.Latest, err = latestTime(o.content()); err == nil && e.Last == s.tailLast {
		err = s.chain.discard(s.chain.tailDir(e.Last)) // it is damaged
	}
	if err = cmp.Or(err, context.Cause(ctx)); err == nil {
		err = s.chain.writeTail(ctx, s.segment, e, copyOf(o.content()))
	}
	if err == nil {
		s.tail, s.tailLast, s.tailGood, s.wroteTail = e, e.Last, true, true
	}
	return err
}

// continuesTail refuses a segment that does not begin with the saved tail.
func (s *saver) continuesTail(ctx context.Context, segment *io.SectionReader, name string) error {
	same, err := s.tail.begins(ctx, io.NewSectionReader(segment, 0, segment.Size()))
	if err == nil && !same {
		return diverged("%s does not begin with the saved txids %v", name, s.tail.Range)
	}
	return err
}

// compareTail is compare for a tail.
func (s *saver) compareTail(ctx context.Context, e *entry) error {
	begins := func(r io.Reader) error {
		same, err := e.begins(ctx, r)
		if err == nil && !same {
			return diverged("the nodes' segment %d does not begin with the saved txids %v", e.First, e.Range)
		}
		return err
	}
	segments := s.quorum.Segments()
	if at, found := search(segments, e.First); found {
		return s.copies(ctx, segments[at], len(s.quorum.Nodes), func(_ admin.Node, c *admin.Copy) error { return begins(c) })
	}
	o, err := s.newOpenSegment(e.First)
	if err != nil {
		return err
	}
	defer o.file.Close()
	if err := o.Read(ctx, s.quorum, o.file); err != nil || o.Last < e.Last {
		return cmp.Or(context.Cause(ctx), errNoCopy)
	}
	return begins(o.content())
}

// keepTail makes a segment of the tail, whose own segment the nodes have lost.
func (s *saver) keepTail(ctx context.Context) error {
	e := &entry{Range: s.tail.Range, Stretch: s.segment.Stretch, Layout: s.tail.Layout, Latest: s.tail.Latest}
	if err := s.append(ctx, e, func(w io.Writer) error { return s.chain.unpackTail(ctx, s.tail, w) }); err != nil {
		return err
	}
	s.takeSegment(e)
	return nil
}

func copyOf(r io.Reader) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.Copy(w, r)
		return err
	}
}
