package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"gojn/internal/admin/backup/filestore"
)

// A chain is the backup of one journal: a sequence of numbered entries that are linked by their hashes.
type chain struct {
	store    filestore.Store
	dir      string
	start    startRecord
	numbers  []int          // entry numbers from start onward, in ascending order
	pruned   []string       // directories that precede start and have not been removed yet
	partials map[string]int // maps the directory of each incomplete entry to its number
	setAside []string       // the directories that rewind has removed from the chain
	heads    *knownHeads
	encoder  *zstd.Encoder

	rebuilt         string   // the directory with entries that rewind has written and that are not all installed yet, or ""
	partialRebuilds []string // incomplete directories of that kind
}

func (t *Target) openChain(journal string) (*chain, error) {
	c := &chain{store: t.store, dir: path.Join(t.root, journal), heads: t.heads}
	end := t.heads.lookup(c.dir)
	if err := c.scanDir(); err != nil {
		return nil, err
	}
	return c, c.checkKnownHead(end)
}

// scanDir lists the chain's directory and updates c with the entries found there.
func (c *chain) scanDir() error {
	names, err := c.store.List(c.dir)
	if err != nil && !isNotExist(err) {
		return err
	}
	c.start = latestStart(names)
	c.numbers = nil
	c.pruned = nil
	c.partials = make(map[string]int)
	c.setAside = nil
	c.rebuilt = ""
	c.partialRebuilds = nil
	for _, name := range names {
		base, _, isPartial := strings.Cut(name, filestore.PartialMarker)
		base, _, isSetAside := strings.Cut(base, setAsideMarker)
		n, _ := strconv.Atoi(base)
		switch {
		case rebuiltName.MatchString(base) && isPartial:
			c.partialRebuilds = append(c.partialRebuilds, name)
		case rebuiltName.MatchString(name):
			c.rebuilt = name
		case n <= 0 || base != path.Base(c.entryDir(n)):
			if s, ok := parseStart(base); ok && s.number <= c.start.number && name != c.start.name() {
				c.pruned = append(c.pruned, name)
			}
		case isPartial:
			c.partials[name] = n
		case n < c.start.number:
			c.pruned = append(c.pruned, name)
		case isSetAside:
			c.setAside = append(c.setAside, name)
		default:
			c.numbers = append(c.numbers, n)
		}
	}
	slices.Sort(c.numbers)
	return nil
}

func (c *chain) entryDir(number int) string { return fmt.Sprintf("%s/%010d", c.dir, number) }

func (c *chain) readEntry(number int) (*Entry, error) {
	e := new(Entry)
	err := c.store.Read(path.Join(c.entryDir(number), entryFile), e.decode)
	if err == nil && e.Number != number {
		err = fmt.Errorf("the file is misplaced: it describes backup entry %d", e.Number)
	}
	if err != nil {
		return nil, c.entryError(number, entryFile, err)
	}
	return e, nil
}

// readHead returns the last entry, or nil if the chain is empty.
func (c *chain) readHead() (*Entry, error) {
	if len(c.numbers) == 0 {
		if c.start.number > 1 {
			return nil, fmt.Errorf("the backup's entries from %d on are missing", c.start.number)
		}
		return nil, nil
	}
	e, err := c.readEntry(c.numbers[len(c.numbers)-1])
	if err != nil {
		return nil, err
	}
	c.heads.remember(c.dir, e)
	return e, nil
}

// walkBack calls visit for e and its predecessors, newest first. It stops at the start of e's contiguous range, at the
// start of the chain, or when visit returns false.
func (c *chain) walkBack(e *Entry, visit func(*Entry) bool) error {
	for e != nil && visit(e) && e.Number > c.start.number {
		prev, err := c.readEntry(e.Number - 1)
		firstSegmentOfRange := !e.IsImage() && e.First == e.ContiguousFrom
		prevInOtherRange := err == nil && prev.ContiguousFrom != e.ContiguousFrom
		switch {
		case firstSegmentOfRange && (filestore.IsDamage(err) || prevInOtherRange):
			// The contiguous range starts with e. Being its first segment is not enough to show that, because a range
			// can also start with an image.
			return nil
		case err != nil:
			return err
		case prev.hash != e.PreviousHash:
			return brokenLinkError(e)
		}
		e = prev
	}
	return nil
}

func brokenLinkError(e *Entry) error {
	return filestore.Refusef("entry %d does not follow entry %d: the hash chain is broken", e.Number, e.Number-1)
}

// append saves the content that fill writes as the entry after head, or as the first entry if head is nil. It sets the
// format, number, sizes and hashes of e, and its save time unless it has one.
func (c *chain) append(ctx context.Context, head, e *Entry, fill func(io.Writer) error) error {
	e.Format = entryFormat
	e.Number = 1
	e.PreviousHash = ""
	if e.Saved.IsZero() {
		e.Saved = time.Now().UTC()
	}
	create := filestore.CreateDirWithParents
	if head != nil {
		e.Number = head.Number + 1
		e.PreviousHash = head.hash
		create = filestore.CreateDirAtomically
	}
	err := create(c.store, c.entryDir(e.Number), func(tmp string) error {
		compress := func(w io.Writer) error { return c.pack(ctx, e, w, fill) }
		if err := c.store.Write(path.Join(tmp, e.FileName()+".zst"), compress); err != nil {
			return err
		}
		return c.writeEntry(ctx, tmp, e)
	})
	if err != nil {
		if other, _ := c.readEntry(e.Number); other != nil && other.hash != e.hash {
			return filestore.Refusef("another backup has just written entry %d of %s: run only one backup per target", e.Number, c.dir)
		}
		return fmt.Errorf("cannot save %s in the backup: %w", e.FileName(), err)
	}
	c.heads.remember(c.dir, e)
	for name, number := range c.partials {
		if number <= e.Number { // the number is taken, so no process can complete this entry
			_ = c.store.RemoveAll(path.Join(c.dir, name)) // best effort: a later backup tries again
			delete(c.partials, name)
		}
	}
	return nil
}

// writeEntry writes entry.json to dir, which already contains the data file of e. For the first entry of a chain it
// reads both files back, so that no backup is started on a write-only target. Later entries need no such check, because
// every later backup begins by reading entries.
func (c *chain) writeEntry(ctx context.Context, dir string, e *Entry) error {
	text, err := e.seal()
	if err != nil {
		return err
	}
	if err := filestore.WriteText(c.store, dir, entryFile, text); err != nil {
		return err
	}
	if e.Number != 1 {
		return nil
	}
	entryErr := c.store.Read(path.Join(dir, entryFile), new(Entry).decode)
	dataErr := c.unpackFrom(ctx, dir, e, io.Discard)
	if err := cmp.Or(entryErr, dataErr); err != nil {
		return fmt.Errorf("the file was written, but cannot be read back: %w", err)
	}
	return nil
}

// pack compresses the output of fill, writes it to w, and records its sizes and hash in e.
func (c *chain) pack(ctx context.Context, e *Entry, w io.Writer, fill func(io.Writer) error) (err error) {
	if c.encoder == nil {
		if c.encoder, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1)); err != nil {
			return err
		}
	}
	packed := &countingWriter{Writer: w}
	c.encoder.Reset(packed)
	sum := newHashingWriter(ctx)
	fillErr := fill(io.MultiWriter(sum, c.encoder))
	closeErr := c.encoder.Close()
	e.Size = sum.size
	e.SHA256 = sum.hex()
	e.CompressedSize = packed.size
	return cmp.Or(fillErr, closeErr)
}

type countingWriter struct {
	io.Writer
	size int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.Writer.Write(p)
	c.size += int64(n)
	return n, err
}

// unpack writes the uncompressed content of e to w. The hash is checked at the end, so the output is valid only if
// unpack returns nil.
func (c *chain) unpack(ctx context.Context, e *Entry, w io.Writer) error {
	if e.IsTail() {
		return c.unpackTail(ctx, e, w)
	}
	if err := c.unpackFrom(ctx, c.entryDir(e.Number), e, w); err != nil {
		return c.entryError(e.Number, e.FileName(), err)
	}
	return nil
}

func (c *chain) unpackFrom(ctx context.Context, dir string, e *Entry, w io.Writer) error {
	return c.decompress(dir, e, func(content io.Reader) error {
		sum := newHashingWriter(ctx)
		_, err := io.Copy(io.MultiWriter(sum, w), io.LimitReader(content, e.Size+1))
		if err == nil && sum.hex() != e.SHA256 {
			err = errors.New("the file is corrupt: its hash does not match")
		}
		return err
	})
}

// decompress calls use with the uncompressed content of the data file of e in dir. It does not check the hash.
func (c *chain) decompress(dir string, e *Entry, use func(content io.Reader) error) error {
	return c.store.Read(path.Join(dir, e.FileName()+".zst"), func(r io.Reader) error {
		decoder, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(64<<20))
		if err != nil {
			return err
		}
		defer decoder.Close()
		return use(decoder)
	})
}

// A hashingWriter counts and hashes the bytes written to it. All saved content passes through one, so it is also where
// a long copy detects that ctx is canceled.
type hashingWriter struct {
	ctx  context.Context
	hash hash.Hash
	size int64
}

func newHashingWriter(ctx context.Context) *hashingWriter {
	return &hashingWriter{ctx: ctx, hash: sha256.New()}
}

func (s *hashingWriter) Write(p []byte) (int, error) {
	if err := context.Cause(s.ctx); err != nil {
		return 0, err
	}
	s.size += int64(len(p))
	return s.hash.Write(p)
}

func (s *hashingWriter) hex() string { return fmt.Sprintf("%x", s.hash.Sum(nil)) }
