package backup

import (
	"context"
	"errors"
	"io"
	"os"

	"gojn/internal/admin"
)

// An inProgressSegment holds the part of the in-progress segment that has been read so far, in a temporary file.
type inProgressSegment struct {
	admin.OpenSegment
	file *os.File
	// predecessorHash is the hash of the saved entry whose history this segment is known to continue.
	predecessorHash string
}

func (o *inProgressSegment) content() *io.SectionReader {
	return io.NewSectionReader(o.file, 0, o.Size)
}

// readInProgressSegment reads new transactions into s.inProgress from the in-progress segment that follows the last saved
// segment.
func (s *saver) readInProgressSegment(ctx context.Context) (err error) {
	if s.inProgress != nil && s.inProgress.First != s.lastSegment.Last+1 {
		s.discardInProgressSegment()
	}
	if s.inProgress == nil {
		if s.inProgress, err = s.live.newInProgressSegment(s.lastSegment.Last + 1); err != nil {
			return err
		}
	}
	// Write at an explicit offset, so that a retry overwrites the remains of a failed write.
	err = s.inProgress.Read(ctx, s.live.Quorum, io.NewOffsetWriter(s.inProgress.file, s.inProgress.Size))
	if errors.Is(err, admin.ErrOtherHistory) {
		// Start over, so that the whole segment can be compared with what is already saved.
		s.discardInProgressSegment()
		return s.readInProgressSegment(ctx)
	}
	return err
}

// saveTail saves the part of the in-progress segment that readInProgressSegment has read. If continues is set, the cluster is
// already known to share the backup's history.
func (s *saver) saveTail(ctx context.Context, continues bool) error {
	o := s.inProgress
	if o.Last < max(o.First, s.tailLast) {
		return nil
	}
	if s.tail != nil && s.tail.First == o.First {
		if err := s.checkExtendsTail(ctx, o.content(), "the in-progress segment"); err != nil {
			return err
		}
		if s.tail.Last == o.Last && s.tailValid {
			return nil
		}
		if s.tailValid && !s.tail.Latest.IsZero() {
			continues = true // a matching operation with a timestamp proves a shared history
		}
	}
	// Check that the cluster has not diverged from the backup. Once is normally enough, because every later read
	// verifies that the nodes still have the last transaction read. But a segment's first transaction is the same in a
	// diverged cluster, so the result is cached in o.predecessorHash only after a second one has been read.
	if !continues && o.predecessorHash != s.lastSegment.hash {
		if known, err := s.sameHistory(ctx); !known {
			return err
		}
	}
	if o.Last > o.First {
		o.predecessorHash = s.lastSegment.hash
	}
	latest, err := latestTime(o.content())
	if err != nil {
		return err
	}
	e := &Entry{First: o.First, Last: o.Last, Layout: o.Layout, Latest: latest}
	if e.Last == s.tailLast { // these txids were saved before, but that copy is damaged
		if err := s.chain.discard(s.chain.tailDir(e.Last)); err != nil {
			return err
		}
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := s.chain.writeTail(ctx, s.lastSegment, e, fillFrom(o.content())); err != nil {
		return err
	}
	s.tail = e
	s.tailLast = e.Last
	s.tailValid = true
	s.wroteTail = true
	return nil
}

// checkExtendsTail returns a refusal if segment does not begin with the saved prefix of the in-progress segment.
func (s *saver) checkExtendsTail(ctx context.Context, segment *io.SectionReader, name string) error {
	same, err := s.tail.isPrefixOf(ctx, io.NewSectionReader(segment, 0, segment.Size()))
	if err == nil && !same {
		return divergedErrorf("%s on the JournalNodes differs from the backup in txids %v", name, s.tail.Range)
	}
	return err
}

// appendTailAsSegment appends the saved prefix of the in-progress segment to the chain as an ordinary segment. It is
// used when the JournalNodes no longer have the complete segment.
func (s *saver) appendTailAsSegment(ctx context.Context) error {
	e := &Entry{Range: s.tail.Range, ContiguousFrom: s.lastSegment.ContiguousFrom, Layout: s.tail.Layout, Latest: s.tail.Latest}
	if err := s.append(ctx, e, func(w io.Writer) error { return s.chain.unpackTail(ctx, s.tail, w) }); err != nil {
		return err
	}
	s.recordSavedSegment(e)
	return nil
}

func fillFrom(r io.Reader) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.Copy(w, r)
		return err
	}
}
