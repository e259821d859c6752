package editlog

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
)

// A Merge makes one segment of the good frames of several copies.
type Merge struct {
	// Base is the copy whose holes are filled.
	Base *Copy
	// Same are known to be of the history of Base. Of Others only a frame is taken that is recognized in a hole of those: by its
	// checksum, or by all its other bytes.
	Same, Others []*Copy
	// First is the first transaction and Last the last one, or InvalidTxID if the segment is in progress. Then it ends where Base
	// does.
	First, Last TxID
}

// Merged is what a Merge has written.
type Merged struct {
	// Last is the last transaction, the one before the first if there is none.
	Last TxID
	// End is the offset after it.
	End int64
	// Filled is the number of transactions that came from other copies.
	Filled int64
	// Complete: it ends at Merge.Last or, without one, has all that Base can read, and the rest of Base looks unwritten.
	Complete bool
}

// ErrNoHeader is the error of a Merge whose copies have transactions, and all a damaged header.
var ErrNoHeader = errors.New("no copy has a good header")

// To writes the header and the transactions from First on, up to the first one that no copy has. It writes nothing if there is
// none. A frame counts only where those before it end: one that is within the body of a damaged frame is a client's data.
func (m Merge) To(dst io.Writer) (Merged, error) {
	var sources []*source
	for _, c := range slices.Concat([]*Copy{m.Base}, m.Same, m.Others) {
		sources = append(sources, &source{Copy: c, w: c.window(), at: HeaderLen, after: HeaderLen})
	}
	base, same := sources[0], sources[:1+len(m.Same)]
	out, done := bufio.NewWriterSize(dst, 32<<10), Merged{Last: m.First - 1, End: HeaderLen}
	for ; m.Last == InvalidTxID && (base.at < base.end || base.goesOn(done.Last)) || done.Last < m.Last; done.Last++ {
		from, err := choose(sources, len(same), done.Last+1)
		if err != nil {
			return done, err
		}
		if from == nil {
			break
		}
		if done.Last < m.First {
			i := slices.IndexFunc(same, func(s *source) bool { return s.layout != 0 })
			if i < 0 {
				return done, ErrNoHeader
			}
			_, _ = out.Write(AppendHeader(nil, same[i].layout)) // Flush has the error
		}
		if err := from.copyFrame(out); err != nil {
			return done, err
		}
		if from != base {
			done.Filled++
		}
		length := from.Length
		done.End += int64(length)
		for _, s := range sources {
			s.advance(length)
		}
	}
	var err error
	if done.Complete = done.Last == m.Last; m.Last == InvalidTxID && !base.goesOn(done.Last) {
		var rest ending
		rest, err = base.endingAt(base.w, done.Last+1, base.at)
		done.Complete = rest == unwritten
	}
	return done, errors.Join(err, out.Flush())
}

// source is a copy in a Merge.
type source struct {
	*Copy
	w *window
	// at is where the next frame belongs, after where the last good one has ended. They differ after a hole, and after a
	// transaction that was cut out of the file.
	at, after int64
	Frame     // the next one, at at; zero if the copy lacks it
}

// goesOn reports whether the copy has a transaction after last. Good frames within a hole that was filled do not count: they are
// a client's data, or a write that was meant for another place. But where bytes were cut out, its own have moved there: those
// follow its last good frame, or end its data.
func (s *source) goesOn(last TxID) bool {
	return slices.ContainsFunc(s.runs, func(r run) bool {
		return r.last > last && (r.end > s.at || r.start <= s.after && s.after < r.end || r.end >= s.end)
	})
}

// choose returns the first of the sources that has a transaction and may give it, nil if none. The first same may always.
func choose(sources []*source, same int, id TxID) (*source, error) {
	for _, s := range sources {
		if err := s.find(id); err != nil {
			return nil, err
		}
	}
	for i, s := range sources {
		if s.Length == 0 {
			continue
		}
		if i < same {
			return s, nil
		}
		for _, damaged := range sources[:same] {
			if known, err := damaged.recognizes(s); known || err != nil {
				return s, err
			}
		}
	}
	return nil, nil
}

func (s *source) find(id TxID) error {
	s.Frame = Frame{}
	for _, off := range slices.Compact([]int64{s.at, s.after}) {
		head, err := s.w.at(off, frameHeadLen)
		if err != nil {
			return err
		}
		if len(head) < frameHeadLen || head[0] == OpInvalid { // most places without a frame, at no cost
			continue
		}
		if f, bad := parseHead(head); bad != nil || f.TxID != id {
			continue
		}
		if f, bad, err := frameAt(s.w, off); bad == nil {
			s.at, s.Frame = off, f
			return err
		}
	}
	return nil
}

// recognizes reports whether the damaged bytes here are what is left of the next frame of another copy.
func (s *source) recognizes(o *source) (bool, error) {
	sum := o.Length - crcLen
	known, err := sameBytes(s.w, s.at+int64(sum), o.w, o.at+int64(sum), crcLen)
	if known || err != nil {
		return known, err
	}
	return sameBytes(s.w, s.at, o.w, o.at, sum)
}

func (s *source) copyFrame(out io.Writer) error {
	for done := 0; done < s.Length; {
		b, err := s.w.at(s.at+int64(done), min(s.Length-done, windowSize))
		if err == nil && len(b) == 0 {
			err = fmt.Errorf("reading the frame at offset %d again: %w", s.at, ErrTooShort)
		}
		if err == nil {
			_, err = out.Write(b)
		}
		if err != nil {
			return err
		}
		done += len(b)
	}
	return nil
}

// advance goes past a transaction of that length.
func (s *source) advance(length int) {
	s.at += int64(length)
	if s.Length != 0 {
		s.after = s.at
	}
}
