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

	"gojn/internal/core/storage"
)

// The tail is the beginning of the segment in progress. It is an entry without a number, in a directory that is named for its last
// transaction. The highest counts: so a rename replaces it, and never by a shorter one. Its Previous is the hash of the last entry
// that leads.
func (e *entry) isTail() bool { return e.Number == 0 }

func (c *chain) tailsDir() string { return path.Join(c.dir, "tail") }

func (c *chain) tailDir(last storage.TxID) string { return fmt.Sprintf("%s/%019d", c.tailsDir(), last) }

// tails returns the last transaction of the newest tail, 0 if there is none, and that of each directory, unfinished ones too.
func (c *chain) tails() (newest storage.TxID, all map[string]storage.TxID, err error) {
	names, err := c.list(c.tailsDir())
	if err != nil && !missing(err) {
		return 0, nil, err
	}
	all = make(map[string]storage.TxID)
	for _, name := range names {
		digits, _, isPartial := strings.Cut(name, partial)
		if n, err := strconv.ParseInt(digits, 10, 64); err == nil && digits == path.Base(c.tailDir(storage.TxID(n))) {
			if all[name] = storage.TxID(n); !isPartial {
				newest = max(newest, all[name])
			}
		}
	}
	return newest, all, nil
}

// newestTail returns the tail if it reaches beyond a transaction, else nil.
func (c *chain) newestTail(beyond storage.TxID) (e *entry, err error) {
	for tried := storage.TxID(-1); ; {
		last, _, listErr := c.tails()
		switch {
		case listErr != nil || last <= beyond:
			return nil, listErr
		case last == tried: // else a running backup has just replaced it
			return nil, fmt.Errorf("the tail up to txid %d: %s: %w", last, entryFile, err)
		}
		e, tried = new(entry), last
		if err = c.read(path.Join(c.tailDir(last), entryFile), e.decode); err == nil && (!e.isTail() || e.isImage() || e.Last != last) {
			err = errors.New("it was saved as another entry")
		}
		if err == nil {
			return e, nil
		}
	}
}

// tailAfter returns the tail that continues the chain's last segment, nil if there is none.
func (c *chain) tailAfter(segment *entry) (*entry, error) {
	e, err := c.newestTail(segment.Last)
	if err != nil || e == nil || e.Previous == segment.hash {
		return e, err
	}
	if grown, err := c.since(); err != nil || len(grown) > 0 {
		return nil, err
	}
	return nil, fmt.Errorf("the tail with txids %v does not follow entry %d: %w", e.Range, segment.Number, errTailAlone)
}

var errTailAlone = errors.New("entries are missing")

// since returns the entries that another process has appended since the chain was listed.
func (c *chain) since() (entries []*entry, err error) {
	for number := c.numbers[len(c.numbers)-1] + 1; ; number++ {
		e, err := c.entry(number)
		if missing(err) {
			return entries, nil
		} else if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
}

// unpackTail writes the content of a tail to w. If a running backup has replaced it meanwhile, the successor begins with it.
func (c *chain) unpackTail(ctx context.Context, e *entry, w io.Writer) error {
	for from := e; ; {
		dir, began := c.tailDir(from.Last), false
		if !from.isTail() {
			dir = c.dirOf(from.Number)
		}
		err := c.read(path.Join(dir, from.name()+".zst"), func(r io.Reader) error {
			began = true
			decoder, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(64<<20))
			if err != nil {
				return err
			}
			defer decoder.Close()
			same, err := e.begins(ctx, io.TeeReader(io.LimitReader(decoder, e.Size), w))
			if err == nil && !same {
				err = errors.New("its hash does not match")
			}
			return err
		})
		if err == nil {
			return nil
		}
		if missing(err) && !began {
			next, failed := c.successor(from)
			if from = next; from != nil {
				continue
			} else if failed != nil && !isDamage(failed) {
				err = failed
			}
		}
		return fmt.Errorf("the tail: %s: %w", e.name(), err)
	}
}

func (c *chain) successor(tail *entry) (*entry, error) {
	if !tail.isTail() {
		return nil, nil
	}
	if e, err := c.newestTail(tail.Last); e != nil && e.First == tail.First || err != nil && !isDamage(err) {
		return e, err
	}
	grown, err := c.since()
	for _, e := range grown {
		if !e.isImage() && e.First == tail.First {
			return e, nil
		}
	}
	return nil, err
}

// begins reports whether r begins with the content of e.
func (e *entry) begins(ctx context.Context, r io.Reader) (bool, error) {
	sum := newSummer(ctx)
	_, err := io.Copy(sum, io.LimitReader(r, e.Size))
	return sum.hex() == e.SHA256, err
}

// writeTail completes e and saves it as the tail after a segment.
func (c *chain) writeTail(ctx context.Context, segment, e *entry, fill func(io.Writer) error) error {
	e.Format, e.Saved, e.Identity, e.Stretch, e.Previous = entryFormat, time.Now().UTC(), segment.Identity, segment.Stretch, segment.hash
	err := c.mkdir(c.tailsDir())
	if err == nil {
		err = addDir(c.store, c.tailDir(e.Last), func(tmp string) error {
			if err := c.write(path.Join(tmp, e.name()+".zst"), func(w io.Writer) error { return c.pack(ctx, e, w, fill) }); err != nil {
				return err
			}
			return c.writeEntry(ctx, tmp, e)
		})
	}
	if err != nil {
		if other, _ := c.newestTail(e.Last - 1); other != nil && other.hash != e.hash && other.First >= e.First {
			return refusef("another backup has just written the tail of %s: run only one for a target", c.dir)
		}
		return fmt.Errorf("saving the open segment: %w", err)
	}
	return nil
}

// dropTails removes those up to a transaction that is saved elsewhere, but keeps that very one if it is the tail.
func (c *chain) dropTails(saved *entry) error {
	_, all, err := c.tails()
	for name, last := range all {
		if last <= saved.Last && (!saved.isTail() || name != path.Base(c.tailDir(saved.Last))) {
			err = cmp.Or(err, c.discard(path.Join(c.tailsDir(), name)))
		}
	}
	return err
}

// discard removes a directory that another process may be about to complete. That one either gets it whole or fails.
func (c *chain) discard(dir string) error {
	name, _, _ := strings.Cut(path.Base(dir), partial)
	aside := path.Join(path.Dir(dir), name+partial+rand.Text()[:8])
	if err := c.renameDir(dir, aside); missing(err) {
		return nil
	} else if err != nil {
		return err
	}
	return c.removeAll(aside)
}
