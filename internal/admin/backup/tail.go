package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// IsTail reports whether e is a tail, the saved prefix of an in-progress segment.
//
// A tail has no entry number. Its directory is named after its last txid, and readers use the highest one. A single
// rename therefore replaces the tail, and never with a shorter one. Its PreviousHash field is the hash of the last
// entry for which canPrecedeTail is true.
func (e *Entry) IsTail() bool { return e.Number == 0 }

func (c *chain) tailsDir() string { return path.Join(c.dir, "tail") }

func (c *chain) tailDir(last storage.TxID) string { return fmt.Sprintf("%s/%019d", c.tailsDir(), last) }

// listTails lists the tail directories. It returns the last txid of the newest complete tail, or 0 if there is none,
// and a map from every directory name, including temporary ones, to its last txid.
func (c *chain) listTails() (newest storage.TxID, all map[string]storage.TxID, err error) {
	names, err := c.store.List(c.tailsDir())
	if err != nil && !isNotExist(err) {
		return 0, nil, err
	}
	all = make(map[string]storage.TxID)
	for _, name := range names {
		digits, _, isPartial := strings.Cut(name, filestore.PartialMarker)
		if n, err := strconv.ParseInt(digits, 10, 64); err == nil && digits == path.Base(c.tailDir(storage.TxID(n))) {
			all[name] = storage.TxID(n)
			if !isPartial {
				newest = max(newest, all[name])
			}
		}
	}
	return newest, all, nil
}

// newestTail returns the newest tail if it ends after the given txid, and nil otherwise.
func (c *chain) newestTail(beyond storage.TxID) (e *Entry, err error) {
	tried := storage.TxID(-1)
	for {
		last, _, listErr := c.listTails()
		switch {
		case listErr != nil || last <= beyond:
			return nil, listErr
		case last == tried: // retry only if a concurrent backup has replaced the tail
			return nil, fmt.Errorf("cannot read the backup's in-progress segment up to txid %d: %s: %w", last, entryFile, err)
		}
		e = new(Entry)
		tried = last
		err = c.store.Read(path.Join(c.tailDir(last), entryFile), e.decode)
		if err == nil && (!e.IsTail() || e.IsImage() || e.Last != last) {
			err = errors.New("the file is misplaced: it describes a different segment or an fsimage")
		}
		if err == nil {
			return e, nil
		}
	}
}

// tailAfter returns the tail that follows segment, the last segment of the chain, or nil if there is none. A tail that
// follows some other entry is an error, unless another process has extended the chain since it was listed.
func (c *chain) tailAfter(segment *Entry) (*Entry, error) {
	e, err := c.newestTail(segment.Last)
	if err != nil || e == nil || e.PreviousHash == segment.hash {
		return e, err
	}
	if grown, err := c.entriesSinceListing(); err != nil || len(grown) > 0 {
		return nil, err
	}
	return nil, fmt.Errorf("the saved in-progress segment with txids %v does not follow entry %d: %w",
		e.Range, segment.Number, errOrphanedTail)
}

var errOrphanedTail = errors.New("the backup's entries in between are missing")

// entriesSinceListing returns the entries that another process has appended since the chain was listed.
func (c *chain) entriesSinceListing() (entries []*Entry, err error) {
	for number := c.numbers[len(c.numbers)-1] + 1; ; number++ {
		e, err := c.readEntry(number)
		if isNotExist(err) {
			return entries, nil
		} else if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
}

// unpackTail writes the content of the tail e to w. If a concurrent backup has replaced e, unpackTail reads the same
// bytes from the start of the replacement.
func (c *chain) unpackTail(ctx context.Context, e *Entry, w io.Writer) error {
	from := e
	for {
		dir := c.tailDir(from.Last)
		began := false
		if !from.IsTail() {
			dir = c.entryDir(from.Number)
		}
		err := c.store.Read(path.Join(dir, from.FileName()+".zst"), func(r io.Reader) error {
			began = true
			decoder, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(64<<20))
			if err != nil {
				return err
			}
			defer decoder.Close()
			same, err := e.isPrefixOf(ctx, io.TeeReader(io.LimitReader(decoder, e.Size), w))
			if err == nil && !same {
				err = errors.New("the file is corrupt: its hash does not match")
			}
			return err
		})
		if err == nil {
			return nil
		}
		if isNotExist(err) && !began {
			replacement, findErr := c.findTailReplacement(from)
			if replacement != nil {
				from = replacement
				continue
			}
			if findErr != nil && !filestore.IsDamage(findErr) {
				err = findErr
			}
		}
		return fmt.Errorf("cannot read the backup's in-progress segment: %s: %w", e.FileName(), err)
	}
}

// findTailReplacement returns the longer tail or the finalized segment that has replaced tail, or nil if there is none.
func (c *chain) findTailReplacement(tail *Entry) (*Entry, error) {
	if !tail.IsTail() {
		return nil, nil
	}
	longer, err := c.newestTail(tail.Last)
	if err != nil && !filestore.IsDamage(err) {
		return nil, err
	}
	if longer != nil && longer.First == tail.First {
		return longer, nil
	}
	grown, err := c.entriesSinceListing()
	for _, e := range grown {
		if !e.IsImage() && e.First == tail.First {
			return e, nil
		}
	}
	return nil, err
}

// isPrefixOf reports whether r begins with the content of e.
func (e *Entry) isPrefixOf(ctx context.Context, r io.Reader) (bool, error) {
	sum := newHashingWriter(ctx)
	_, err := io.Copy(sum, io.LimitReader(r, e.Size))
	return sum.hex() == e.SHA256, err
}

// writeTail saves the content that fill writes as the tail that follows segment. The caller sets the range, layout and
// latest timestamp of e, and writeTail sets the rest.
func (c *chain) writeTail(ctx context.Context, segment, e *Entry, fill func(io.Writer) error) error {
	e.Format = entryFormat
	e.Saved = time.Now().UTC()
	e.Identity = segment.Identity
	e.ContiguousFrom = segment.ContiguousFrom
	e.PreviousHash = segment.hash
	err := c.store.Mkdir(c.tailsDir())
	if err == nil {
		err = filestore.CreateDirAtomically(c.store, c.tailDir(e.Last), func(tmp string) error {
			compress := func(w io.Writer) error { return c.pack(ctx, e, w, fill) }
			if err := c.store.Write(path.Join(tmp, e.FileName()+".zst"), compress); err != nil {
				return err
			}
			return c.writeEntry(ctx, tmp, e)
		})
	}
	if err != nil {
		if other, _ := c.newestTail(e.Last - 1); other != nil && other.hash != e.hash && other.First >= e.First {
			return filestore.Refusef("another backup has just written the in-progress segment to %s: run only one backup per target", c.dir)
		}
		return fmt.Errorf("cannot save the in-progress segment: %w", err)
	}
	return nil
}

// removeOldTails removes the tails that end at or before saved.Last, other than saved itself.
func (c *chain) removeOldTails(saved *Entry) error {
	_, all, err := c.listTails()
	for name, last := range all {
		isSaved := saved.IsTail() && name == path.Base(c.tailDir(saved.Last))
		if last <= saved.Last && !isSaved {
			err = cmp.Or(err, c.discard(path.Join(c.tailsDir(), name)))
		}
	}
	return err
}

// discard removes a directory that another process may be about to rename into place. It renames the directory first,
// so that the other process either commits it intact or fails.
func (c *chain) discard(dir string) error {
	name, _, _ := strings.Cut(path.Base(dir), filestore.PartialMarker)
	aside := path.Join(path.Dir(dir), name+filestore.PartialMarker+rand.Text()[:8])
	if err := c.store.RenameDir(dir, aside); isNotExist(err) {
		return nil
	} else if err != nil {
		return err
	}
	return c.store.RemoveAll(aside)
}
