package backup

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
)

// loadLatestEntries loads the entries needed to restore the latest transaction, and checks that their files are
// present.
func (s *saver) loadLatestEntries(ctx context.Context, t *Target) (err error) {
	if s.chain, err = t.openChain(s.result.Journal); err != nil {
		return err
	}
	if err := s.chain.finishRewind(); err != nil {
		return err
	}
	s.readBack.collect()
	s.head, err = s.chain.readHead()
	if filestore.IsDamage(err) && len(s.chain.numbers) > 0 {
		s.damagedFrom = slices.Max(s.chain.numbers)
	}
	if s.head == nil {
		if err == nil { // A rewind to the beginning leaves the tail.
			s.tailLast, _, err = s.chain.listTails()
		}
		return err
	}
	s.live.identity = s.head.Identity
	var segments []*Entry // newest first
	var checkErr error
	var oldest *Entry
	err = s.chain.walkBack(s.head, func(e *Entry) bool {
		oldest = e
		if e.canPrecedeTail() {
			s.lastSegment = cmp.Or(s.lastSegment, e)
		}
		switch {
		case !e.IsImage():
			segments = append(segments, e)
		case s.lastImage == nil && len(s.damaged) == 0:
			var good bool
			good, checkErr = s.fileLooksIntact(ctx, e)
			if good {
				s.lastImage = e
			} else {
				s.damaged = append(s.damaged, e)
			}
		}
		switch {
		case checkErr != nil:
			return false
		case len(segments) == 0:
			return true
		case s.lastImage == nil:
			return len(s.damaged) == 0 // keep looking for the newest image, unless it was found damaged
		default:
			// Continue until the segments reach back to the image.
			return segments[len(segments)-1].First > s.lastImage.Last+1
		}
	})
	inaccessible := err != nil && !filestore.IsDamage(err)
	if filestore.IsDamage(err) && !filestore.Refused(err) {
		s.damagedFrom = oldest.Number - 1
	}
	s.segments = segments
	if checkErr != nil || s.lastSegment == nil || inaccessible {
		return cmp.Or(checkErr, err, errors.New("the backup contains no segment"))
	}
	if err != nil { // no restore can cross the corrupt entry
		s.notef("the backup is corrupt: %v", err)
		s.lastImage = nil
		s.minImageTxID = segments[len(segments)-1].First - 1
	}
	for _, e := range segments {
		if s.lastImage != nil && e.Last <= s.lastImage.Last {
			break
		}
		intact, err := s.fileLooksIntact(ctx, e)
		if err != nil {
			return err
		}
		if !intact {
			s.damaged = append(s.damaged, e)
		}
	}
	return s.loadTail(ctx)
}

func (s *saver) loadTail(ctx context.Context) (err error) {
	if s.tailLast, _, err = s.chain.listTails(); err != nil {
		return err
	}
	s.tail, err = s.chain.newestTail(s.lastSegment.Last)
	if filestore.IsDamage(err) {
		s.notef("the backup is corrupt: %v", err)
		return nil
	}
	if s.tail != nil && s.tail.PreviousHash == s.lastSegment.hash {
		s.tailValid, err = s.fileLooksIntact(ctx, s.tail)
	}
	return err
}

// fileLooksIntact reports whether the data file of e appears to be intact. A file of the expected size is trusted, unless
// it was found corrupt when it was read back. If the size differs, fileLooksIntact reads the file and verifies its hash.
func (s *saver) fileLooksIntact(ctx context.Context, e *Entry) (bool, error) {
	if why := s.readBack.checked[e.hash].corruption; why != nil {
		s.notef("the backup is corrupt: %v", why)
		return false, nil
	}
	size, err := s.chain.store.Size(s.dataFilePath(e))
	verifiedSize, verified := s.verifiedSizes[e.hash]
	sizeMatches := size == e.CompressedSize || e.CompressedSize == 0 || (verified && size == verifiedSize)
	if err == nil && size > 0 && sizeMatches {
		return true, nil
	}
	err = s.chain.unpack(ctx, e, io.Discard)
	switch {
	case ctx.Err() != nil || (err != nil && !filestore.IsDamage(err)):
		return false, cmp.Or(context.Cause(ctx), err)
	case err != nil:
		s.notef("the backup is corrupt: %v", err)
		return false, nil
	}
	if s.verifiedSizes == nil {
		s.verifiedSizes = make(map[string]int64)
	}
	s.verifiedSizes[e.hash] = size
	return true, nil
}

func (s *saver) dataFilePath(e *Entry) string {
	if e.IsTail() {
		return path.Join(s.chain.tailDir(e.Last), e.FileName()+".zst")
	}
	return path.Join(s.chain.entryDir(e.Number), e.FileName()+".zst")
}

// repairSegments replaces the backup's damaged segments with copies from the JournalNodes. If no matching copy is
// available, only a later image can make the end of the backup restorable again.
func (s *saver) repairSegments(ctx context.Context) error {
	for _, e := range s.damaged {
		if e.IsImage() {
			continue
		}
		s.live.ProbeSegment(ctx, e.First)
		saved := false
		var failed error
		// The error can be ignored: failed downloads are already recorded as notes.
		_ = s.live.forEachCopy(ctx, e.Range, 1, func(_ admin.Node, c *admin.Copy) error {
			saved, failed = e.isPrefixOf(ctx, io.NewSectionReader(c, 0, c.Size()))
			if saved && failed == nil {
				failed = s.rewrite(ctx, e, io.LimitReader(c, e.Size))
			}
			return nil
		})
		switch {
		case failed != nil:
			return failed
		case saved:
			s.notef("%s was repaired in the backup with a JournalNode's copy", e.FileName())
		default:
			s.lastImage = nil
			s.minImageTxID = max(s.minImageTxID, e.Last)
		}
	}
	return nil
}

// rewrite replaces the damaged data file of e. The old file stays until the new one is complete, because it may only be on a DataNode
// that is down.
func (s *saver) rewrite(ctx context.Context, e *Entry, content io.Reader) error {
	tmp := s.dataFilePath(e) + filestore.PartialMarker
	if err := s.chain.store.RemoveAll(tmp); err != nil {
		return err
	}
	err := s.chain.store.Write(tmp, func(w io.Writer) error { return s.chain.pack(ctx, new(Entry), w, fillFrom(content)) })
	if err != nil {
		return err
	}
	return s.replaceDataFile(e, tmp)
}

func (s *saver) replaceDataFile(e *Entry, with string) error {
	if err := s.chain.store.RenameDir(with, s.dataFilePath(e)); err != nil {
		return err
	}
	delete(s.readBack.checked, e.hash)
	return nil
}

// repairImage replaces a damaged image with the download in dir, if that has the same content. It reports whether it has done so.
func (s *saver) repairImage(download *Entry, dir string) (bool, error) {
	for _, e := range s.damaged {
		// With another size, each later backup would have to read the whole file before it saves anything.
		sameSize := e.CompressedSize == download.CompressedSize || e.CompressedSize == 0
		if !e.IsImage() || e.Last != download.Last || e.SHA256 != download.SHA256 || !sameSize {
			continue
		}
		if err := s.replaceDataFile(e, path.Join(dir, e.FileName()+".zst")); err != nil {
			return false, err
		}
		s.notef("%s was repaired in the backup with a NameNode's copy", e.FileName())
		s.lastImage = e
		return true, nil
	}
	return false, nil
}
