package editlog

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
)

// A Merge reconstructs a segment from the valid frames of several copies.
type Merge struct {
	// Base is the copy whose holes are filled.
	Base *Copy
	// Same lists copies known to hold the same edits as Base, and Others lists the remaining copies. A frame from
	// Others is used only if it matches a corrupt frame in Base or Same, either in its checksum or in all its other
	// bytes.
	Same, Others []*Copy
	// First and Last are the segment's first and last txids. Last is InvalidTxID for an in-progress segment, in which
	// case the merge stops at the end of Base's data.
	First, Last TxID
}

// Merged describes the segment that [Merge.To] wrote.
type Merged struct {
	// Last is the last txid written, or Merge.First-1 if no transaction was written.
	Last TxID
	// End is the offset just past the last transaction.
	End int64
	// Filled is the number of transactions that came from copies other than Merge.Base.
	Filled int64
	// Complete is set if the output reaches Merge.Last. For an in-progress segment, it is set if the output includes
	// every readable transaction of Merge.Base and the rest of that file looks unwritten.
	Complete bool
}

// ErrNoHeader is returned by [Merge.To] if there are transactions to write, but neither Base nor any copy in Same has a
// valid header.
var ErrNoHeader = errors.New("no copy has a good header")

// To writes the merged segment to dst, starting with the header and transaction m.First. It stops early at a
// transaction that no copy can supply, and writes nothing if m.First itself is unavailable.
//
// A frame is used only if it starts where the preceding frames end. The body of an operation can hold arbitrary bytes
// from an HDFS client, so what looks like a valid frame inside a corrupt one cannot be trusted.
func (m Merge) To(dst io.Writer) (Merged, error) {
	var sources []*source
	for _, c := range slices.Concat([]*Copy{m.Base}, m.Same, m.Others) {
		sources = append(sources, &source{Copy: c, window: c.newWindow(), nextOffset: HeaderLen, lastValidEnd: HeaderLen})
	}
	base := sources[0]
	same := sources[:1+len(m.Same)]
	out := bufio.NewWriterSize(dst, 32<<10)
	done := Merged{Last: m.First - 1, End: HeaderLen}
	inProgress := m.Last == InvalidTxID
	baseHasMore := func() bool { return base.nextOffset < base.dataEnd || base.hasTxnsAfter(done.Last) }
	for done.Last < m.Last || (inProgress && baseHasMore()) {
		from, err := chooseSource(sources, len(same), done.Last+1)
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
			_, _ = out.Write(AppendHeader(nil, same[i].layout)) // Flush reports any error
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
		done.Last++
	}
	var err error
	done.Complete = done.Last == m.Last
	if inProgress && !base.hasTxnsAfter(done.Last) {
		var rest endState
		rest, err = base.classifyEnd(base.window, done.Last+1, base.nextOffset)
		done.Complete = rest == endUnwritten
	}
	return done, errors.Join(err, out.Flush())
}

// A source tracks the read position in one copy during a merge.
type source struct {
	*Copy
	window *window
	// nextOffset is where the next frame belongs given the frames merged so far, and lastValidEnd is where the last
	// valid frame read from this copy ended. They differ after a hole, and after a transaction whose bytes were removed
	// from the file.
	nextOffset, lastValidEnd int64
	Frame                    // the next frame, or zero if this copy lacks it
}

// hasTxnsAfter reports whether the copy contains a transaction with a txid above last.
//
// It ignores valid frames inside a hole that the merge has already filled, since they are part of an operation's body
// or were written to the wrong place. However, if bytes were removed from the file, genuine frames may have shifted
// into the filled range. A run therefore still counts if it directly follows the last valid frame or reaches the end of
// the data.
func (s *source) hasTxnsAfter(last TxID) bool {
	return slices.ContainsFunc(s.runs, func(r run) bool {
		pastFilledHoles := r.end > s.nextOffset
		followsLastValid := r.start <= s.lastValidEnd && s.lastValidEnd < r.end
		reachesDataEnd := r.end >= s.dataEnd
		return r.last > last && (pastFilledHoles || followsLastValid || reachesDataEnd)
	})
}

// chooseSource returns the first source that can supply transaction id, or nil if there is none. The first numTrusted
// sources may supply any frame. The others may supply only a frame that matches the corrupt bytes in a trusted source.
func chooseSource(sources []*source, numTrusted int, id TxID) (*source, error) {
	for _, s := range sources {
		if err := s.loadFrame(id); err != nil {
			return nil, err
		}
	}
	for i, s := range sources {
		if s.Length == 0 {
			continue
		}
		if i < numTrusted {
			return s, nil
		}
		for _, damaged := range sources[:numTrusted] {
			if matches, err := damaged.matchesFrameOf(s); matches || err != nil {
				return s, err
			}
		}
	}
	return nil, nil
}

// loadFrame looks for a valid frame of transaction id at s.nextOffset and then at s.lastValidEnd, and positions s at
// that frame. If there is none, it clears s.Frame.
func (s *source) loadFrame(id TxID) error {
	s.Frame = Frame{}
	for _, off := range slices.Compact([]int64{s.nextOffset, s.lastValidEnd}) {
		head, err := s.window.bytesAt(off, frameHeadLen)
		if err != nil {
			return err
		}
		if len(head) < frameHeadLen || head[0] == OpInvalid { // fast path for padding and the end of the file
			continue
		}
		if f, bad := parseHead(head); bad != nil || f.TxID != id {
			continue
		}
		if f, bad, err := frameAt(s.window, off); bad == nil {
			s.nextOffset = off
			s.Frame = f
			return err
		}
	}
	return nil
}

// matchesFrameOf reports whether the corrupt bytes at the current position of s match the next frame of o, either in
// the checksum or in all other bytes.
func (s *source) matchesFrameOf(o *source) (bool, error) {
	sum := o.Length - crcLen
	matches, err := sameBytes(s.window, s.nextOffset+int64(sum), o.window, o.nextOffset+int64(sum), crcLen)
	if matches || err != nil {
		return matches, err
	}
	return sameBytes(s.window, s.nextOffset, o.window, o.nextOffset, sum)
}

func (s *source) copyFrame(out io.Writer) error {
	for done := 0; done < s.Length; {
		b, err := s.window.bytesAt(s.nextOffset+int64(done), min(s.Length-done, windowSize))
		if err != nil {
			return err
		}
		if len(b) == 0 {
			return fmt.Errorf("reading the frame at offset %d again: %w", s.nextOffset, ErrTooShort)
		}
		if _, err := out.Write(b); err != nil {
			return err
		}
		done += len(b)
	}
	return nil
}

// advance moves past a transaction of the given length.
func (s *source) advance(length int) {
	s.nextOffset += int64(length)
	if s.Length != 0 {
		s.lastValidEnd = s.nextOffset
	}
}
