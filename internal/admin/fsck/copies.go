package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"gojn/internal/cluster/copyset"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// held is an open copy of a segment.
type held struct {
	offer
	*editlog.Copy
	file vfs.File
	size int64
	scan editlog.Scan
	// unfit is why it is not whole.
	unfit error
}

// copies are the copies of one segment. Their owner closes them.
type copies []*held

func (o offer) hold(ctx context.Context) (*held, error) {
	file, size, err := o.Open(ctx, o.segment)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o, err)
	}
	h := &held{offer: o, file: file, size: size}
	h.scan, h.unfit = scanFile(o.segment, file, size)
	if h.Copy, err = editlog.ReadCopy(file, size, o.segment.First); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", o, err), file.Close())
	}
	return h, nil
}

// holdAll returns the copies that can be opened, and why the others cannot.
func holdAll(ctx context.Context, offers []offer) (all copies, errs []error) {
	for _, o := range offers {
		if h, err := o.hold(ctx); err != nil {
			errs = append(errs, err)
		} else {
			all = append(all, h)
		}
	}
	return all, errs
}

func (c copies) close() {
	for _, h := range c {
		_ = h.file.Close() // it was only read
	}
}

// compared is copies as a running node has them in a repair.
type compared struct {
	*copyset.Set
	// dispute is how the first two contradict each other, or why they cannot be compared.
	dispute error
}

// compare compares each copy with each other one. Nodes do not say where their files come from, so only names and bytes prove anything.
func (c copies) compare(first storage.TxID) *compared {
	all := &compared{}
	all.Set = copyset.New(first, func(a, b string, why error) {
		if errors.Is(why, editlog.ErrDiffers) {
			why = fmt.Errorf("the copy of %s conflicts with that of %s: %w", b, a, why)
		}
		all.dispute = cmp.Or(all.dispute, why)
	})
	for _, h := range c {
		i := all.Add(quorum.Holder{Node: h.String(), Finalized: !h.segment.InProgress, Last: h.segment.Last}, h.Copy)
		for earlier := range i {
			all.Compare(earlier, i)
		}
	}
	return all
}

// fill returns what writes the copy base without its holes, up to last or, with InvalidTxID, to its own end, and where that ends. It is
// nil if a transaction is in no copy of the same history.
func (c *compared) fill(base int, last storage.TxID) (func(io.Writer) error, storage.TxID) {
	m, merged, err := c.Merge(base, last)
	if err != nil || !merged.Complete {
		return nil, storage.InvalidTxID
	}
	return func(w io.Writer) error {
		done, err := m.To(w)
		if err == nil && done != merged {
			err = errors.New("a copy has changed while it was read")
		}
		return err
	}, merged.Last
}

// whole is fill for the first copy that can be filled.
func (c *compared) whole(last storage.TxID) func(io.Writer) error {
	for base := range c.All {
		if write, _ := c.fill(base, last); write != nil {
			return write
		}
	}
	return nil
}

// reach is the last transaction that can be read, also after a hole.
func (h *held) reach() storage.TxID {
	last := h.segment.First - 1
	r, err := editlog.NewReader(h.file, h.size)
	for err == nil {
		var frame editlog.Frame
		if frame, _, err = r.Next(); err == nil {
			last = max(last, frame.TxID)
		} else if errors.As(err, new(*editlog.DamageError)) {
			err = nil
		}
	}
	return last
}

// furthest is the copy that reaches furthest.
func (c copies) furthest() *held {
	return slices.MaxFunc(c, func(a, b *held) int { return cmp.Compare(a.reach(), b.reach()) })
}

// asItIs writes the file with its damage.
func (h *held) asItIs(w io.Writer) error {
	_, err := io.Copy(w, io.NewSectionReader(h.file, 0, h.size))
	return err
}

// likeness compares the finalized segments that a source has in common with others. differs is the first one that contradicts, and
// telling whether one before it proves a common history. What cannot be read proves nothing.
func likeness(ctx context.Context, source Source, others ...Source) (differs storage.Segment, telling bool, err error) {
	theirs := offers(others...)
	for _, s := range source.Segments() {
		if s.InProgress || len(theirs[rangeOf(s)]) == 0 {
			continue
		}
		own, err := offer{source, s}.hold(ctx)
		if err != nil {
			continue
		}
		all, _ := holdAll(ctx, theirs[rangeOf(s)])
		all = append(copies{own}, all...)
		c := all.compare(s.First)
		if all.close(); errors.Is(c.dispute, editlog.ErrDiffers) {
			return s, telling, c.dispute
		}
		for i := 1; i < len(all); i++ {
			telling = telling || c.Compare(0, i) == quorum.Alike
		}
	}
	return storage.Segment{}, telling, nil
}
