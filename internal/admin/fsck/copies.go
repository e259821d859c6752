package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"gojn/storage"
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

// copies are those of one segment. Their owner closes them.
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

// compare returns an error if two copies contradict each other. telling: the first has an operation in common with another, which
// proves that they are of one history.
func (c copies) compare() (telling bool, err error) {
	for i, a := range c {
		for _, b := range c[i+1:] {
			like, err := a.Compare(b.Copy, a.segment.First)
			if errors.Is(err, editlog.ErrDiffers) {
				return false, fmt.Errorf("the copy of %s contradicts that of %s: %w", b, a, err)
			} else if err != nil {
				return false, err
			}
			telling = telling || i == 0 && like.Telling
		}
	}
	return telling, nil
}

// merge fills the holes of base from copies that do not contradict it, up to last or, with InvalidTxID, to its own end.
func (c copies) merge(base *held, last storage.TxID) editlog.Merge {
	m := editlog.Merge{Base: base.Copy, First: base.segment.First, Last: last}
	for _, h := range c {
		if h == base {
			continue
		}
		if telling, _ := (copies{base, h}).compare(); telling || !h.segment.InProgress && rangeOf(h.segment) == rangeOf(base.segment) {
			m.Same = append(m.Same, h.Copy)
		} else {
			m.Others = append(m.Others, h.Copy)
		}
	}
	return m
}

// whole returns what writes the transactions up to last, nil if one is in no copy.
func (c copies) whole(last storage.TxID) func(io.Writer) error {
	for _, base := range c {
		if m := c.merge(base, last); completes(m) {
			return writer(m)
		}
	}
	return nil
}

func completes(m editlog.Merge) bool {
	done, err := m.To(io.Discard)
	return err == nil && done.Complete
}

func writer(m editlog.Merge) func(io.Writer) error {
	return func(w io.Writer) error {
		done, err := m.To(w)
		if err == nil && !done.Complete {
			err = errors.New("a copy has changed while it was read")
		}
		return err
	}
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
		tells, err := all.compare()
		if all.close(); errors.Is(err, editlog.ErrDiffers) {
			return s, telling, err
		}
		telling = telling || tells
	}
	return storage.Segment{}, telling, nil
}
