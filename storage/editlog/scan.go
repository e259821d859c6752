package editlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// A Tail classifies what follows the initial valid frames of a segment.
type Tail int

const (
	// TailClean means that nothing but padding (0xFF or 0x00), if anything, follows the valid frames.
	TailClean Tail = iota
	// TailTorn means that the segment ends with invalid data. Either the last write only partly reached the disk or, if
	// Scan.Garbled is set, the last frames are corrupt.
	TailTorn
	// TailDamaged means that invalid data is followed by a valid frame, so operations may have been lost. It is also
	// reported if the search for a valid frame was abandoned.
	TailDamaged
)

func (t Tail) String() string {
	switch t {
	case TailClean:
		return "clean"
	case TailTorn:
		return "torn"
	case TailDamaged:
		return "damaged"
	}
	return fmt.Sprintf("Tail(%d)", int(t))
}

var (
	// ErrFeatureFlags indicates a header with layout flags, which no Hadoop release writes (see Java's
	// LayoutFlags.read).
	//
	//nolint:staticcheck,revive // Java's message
	ErrFeatureFlags = errors.New("Found feature flags which we can't handle. Please upgrade your software.")
	// ErrOldLayout indicates a layout version whose frames have no length field. NameNodes of Hadoop 2.7 and later
	// never write such a layout.
	ErrOldLayout = errors.New("segments of a layout version above -56 are not supported: their operations have no length")
)

const (
	paddingLayoutVersion   = -1  // what 0xFF padding reads as; Hadoop 3.x treats this version as a corrupt header
	firstLayoutWithLengths = -56 // Feature.EDITLOG_LENGTH; frames have a length field in this and lower versions
)

// A Scan summarizes the contents of a segment file. It counts only the transactions in the valid prefix, which extends
// from the header to the first byte that is not part of a valid frame.
type Scan struct {
	// CorruptHeader is set if the file is shorter than 8 bytes, or if its layout version is non-negative or -1
	// (padding). The segment then has no transactions. See Java's hasCorruptHeader.
	CorruptHeader bool
	LayoutVersion int32 // valid unless CorruptHeader is set
	Txns          int64 // number of frames in the valid prefix
	First         TxID  // txid of the first frame, if Txns > 0
	End           TxID  // largest txid in the valid prefix, if Txns > 0
	// EndOffset is the offset just past the valid prefix. It is 8 if there are no frames, and 0 if the header is
	// corrupt.
	EndOffset int64
	Tail      Tail
	BadOffset int64  // offset of the first invalid data, unless Tail is TailClean
	Reason    string // what is wrong at BadOffset
	// Garbled is set if Tail is TailTorn but the damage does not look like an interrupted write. Examples are a
	// complete frame with a flipped bit, and a zeroed sector followed by data.
	Garbled bool
	// Skip is the offset of the first frame in the valid prefix whose txid is out of sequence, or 0 if there is none.
	Skip int64
}

// Holds returns nil if the segment contains exactly the transactions first through last, in order. Otherwise it returns
// an error that describes the problem. A torn tail is allowed, since one can remain when a NameNode dies and a recovery
// finalizes its segment.
func (s Scan) Holds(first, last TxID) error {
	switch {
	case s.Tail == TailDamaged && s.HasTxns():
		return fmt.Errorf("it is damaged at offset %d, after txid %d: %s", s.BadOffset, s.End, s.Reason)
	case s.Tail == TailDamaged:
		return fmt.Errorf("it is damaged at offset %d, before its first transaction: %s", s.BadOffset, s.Reason)
	case !s.HasTxns() && s.Reason != "":
		return fmt.Errorf("it has no transaction: %s", s.Reason)
	case !s.HasTxns():
		return errors.New("it has no transaction")
	case s.End < last && s.Reason != "":
		return fmt.Errorf("it holds txids %d to %d: at offset %d: %s", s.First, s.End, s.BadOffset, s.Reason)
	case s.First != first || s.End != last:
		return fmt.Errorf("it holds txids %d to %d", s.First, s.End)
	case s.Skip != 0:
		return fmt.Errorf("it holds %d transactions, and one is missing at offset %d", s.Txns, s.Skip)
	}
	return nil
}

// Covers checks that the valid prefix of an in-progress segment includes every transaction that was written to the
// file. It returns nil if the txids are consecutive from first and the rest of the file looks unwritten. Otherwise the
// error explains why a transaction may be missing.
func (s Scan) Covers(first TxID) error {
	switch {
	case s.Garbled && s.HasTxns():
		return fmt.Errorf("it is damaged at offset %d, after txid %d: %s", s.BadOffset, s.End, s.Reason)
	case s.Garbled || s.HasTxns() || s.Tail == TailDamaged:
		return s.Holds(first, s.End)
	}
	return nil
}

// HasTxns reports whether the valid prefix contains at least one transaction.
func (s Scan) HasTxns() bool { return s.Txns > 0 }

// ScanSegment reads a segment file of the given size and finds where its transactions end. It verifies every CRC, and
// reads at most 256 KiB at a time. If the file is shorter than size, the scan stops at its actual end.
//
// Unlike Hadoop 3.x (FSEditLogLoader.scanEditLog), ScanSegment never counts transactions after an invalid frame, and
// unlike Hadoop 2.7, it does not trust a length without verifying the CRC. It accepts unknown opcodes, future layout
// versions, and txids that skip ahead or go backward. A repeated transaction counts as damage, because it means that a
// block was written to the wrong place and overwrote other data. Repeats go undetected after a gap in the txids.
//
// A file without a valid header is never TailClean. It is TailDamaged if it contains a valid frame, and TailTorn
// otherwise.
//
// Any error comes from r, or wraps ErrFeatureFlags or ErrOldLayout.
func ScanSegment(r io.ReaderAt, size int64) (Scan, error) {
	w := newWindow(r, size)
	s, err := scanHeader(w)
	if err != nil {
		return Scan{}, err
	}
	if s.CorruptHeader {
		return scanTail(w, s, HeaderLen)
	}
	for {
		s.addBuffered(w)
		f, bad, err := frameAt(w, s.EndOffset)
		if err != nil {
			return Scan{}, err
		}
		if bad == nil {
			bad = s.add(f)
		}
		if bad != nil {
			s.BadOffset, s.Reason = s.EndOffset, bad.Error()
			return scanTail(w, s, s.EndOffset+1)
		}
	}
}

// addBuffered extends the valid prefix with the frames in the window's buffer, as long as they are valid and their txids consecutive. This
// loop decides how long a failover waits for a long segment.
func (s *Scan) addBuffered(w *window) {
	if s.Txns == 0 || s.EndOffset < w.off || s.EndOffset > w.off+int64(w.buffered) {
		return
	}
	for b := w.buf[s.EndOffset-w.off : w.buffered]; ; {
		f, err := ParseFrame(b)
		if err != nil || f.TxID != s.End+1 || f.TxID < s.End {
			return
		}
		s.Txns++
		s.End = f.TxID
		s.EndOffset += int64(f.Length)
		b = b[f.Length:]
	}
}

// add extends the valid prefix with f. It returns an error if f repeats an earlier transaction.
func (s *Scan) add(f Frame) error {
	if s.repeats(f.TxID) {
		return fmt.Errorf("%w: txid %d after %d", ErrRepeated, f.TxID, s.End)
	}
	if s.Txns == 0 {
		s.First, s.End = f.TxID, f.TxID
	} else if s.Skip == 0 && f.TxID != s.End+1 {
		s.Skip = s.EndOffset
	}
	s.Txns++
	s.End = max(s.End, f.TxID)
	s.EndOffset += int64(f.Length)
	return nil
}

// repeats reports whether the valid prefix already contains id. It returns false if the prefix has gaps in its txids.
func (s *Scan) repeats(id TxID) bool {
	inRange := s.Txns > 0 && s.First <= id && id <= s.End
	hasNoGaps := s.Txns == int64(s.End-s.First)+1
	return inRange && hasNoGaps
}

func scanHeader(w *window) (Scan, error) {
	head, err := w.bytesAt(0, HeaderLen)
	if err != nil {
		return Scan{}, err
	}
	if len(head) < HeaderLen {
		return Scan{CorruptHeader: true, Reason: fmt.Sprintf("the file has %d bytes, the header needs 8", len(head))}, nil
	}
	layout := int32(binary.BigEndian.Uint32(head))
	// The header reads as zeros if the power failed after the file was extended but before its data was written.
	if layout == paddingLayoutVersion || layout >= 0 {
		reason := describeFileType(w)
		if reason == "" {
			reason = fmt.Sprintf("no header: the file begins with the bytes %08x", uint32(layout))
		}
		return Scan{CorruptHeader: true, Reason: reason}, nil
	}
	if layout > firstLayoutWithLengths {
		return Scan{}, fmt.Errorf("layout version %d: %w", layout, ErrOldLayout)
	}
	if binary.BigEndian.Uint32(head[4:]) != 0 {
		return Scan{}, ErrFeatureFlags
	}
	return Scan{LayoutVersion: layout, EndOffset: HeaderLen}, nil
}

// frameAt reads and verifies the frame at off. If there is no valid frame, bad gives the reason. Read errors are
// returned in err.
func frameAt(w *window, off int64) (f Frame, bad, err error) {
	head, err := w.bytesAt(off, frameHeadLen)
	if err != nil {
		return Frame{}, nil, err
	}
	if f, bad = parseHead(head); bad != nil {
		return Frame{}, bad, nil
	}
	if int64(f.Length) > w.size-off {
		return Frame{}, fmt.Errorf("%w: it needs %d bytes, but only %d remain", ErrTooShort, f.Length, w.size-off), nil
	}
	if f.Length <= len(w.buf) {
		b, err := w.bytesAt(off, f.Length)
		if err != nil {
			return Frame{}, nil, err
		}
		f, bad = ParseFrame(b)
		return f, bad, nil
	}
	sum, ok, err := w.checksum(0, off, f.Length-crcLen)
	if err != nil {
		return Frame{}, nil, err
	}
	stored, err := w.bytesAt(off+int64(f.Length-crcLen), crcLen)
	if err != nil {
		return Frame{}, nil, err
	}
	if !ok || len(stored) < crcLen {
		return Frame{}, ErrTooShort, nil
	}
	return f, verifyChecksum(f, sum, stored), nil
}

// scanTail completes a scan that found no valid frame at s.EndOffset. To classify the tail, it searches for a later
// valid frame, starting at offset from.
func scanTail(w *window, s Scan, from int64) (Scan, error) {
	s, _, err := searchTail(w, s, from)
	return s, err
}

// searchTail is like scanTail, but also returns the offset of the next valid frame, or 0 if it found none.
func searchTail(w *window, s Scan, from int64) (Scan, int64, error) {
	data, err := skipPadding(w, s.EndOffset)
	if err != nil {
		return Scan{}, 0, err
	}
	if data < 0 && !s.CorruptHeader {
		s.Tail = TailClean
		s.BadOffset, s.Reason = 0, ""
		return s, 0, nil
	}
	s.Tail = TailTorn
	if data < 0 {
		return s, 0, nil
	}
	if s.Reason == ErrPadding.Error() {
		s.BadOffset, s.Reason = data, "data after padding"
	}
	found, err := findFrame(w, from, s)
	switch {
	case err != nil:
		return Scan{}, 0, err
	case found.gaveUp:
		s.Tail = TailDamaged
		s.Reason += "; the search for a good frame after it was given up"
	case found.ok:
		s.Tail = TailDamaged
		s.BadOffset = min(s.BadOffset, found.offset)
		s.Reason += fmt.Sprintf("; a good frame with txid %d follows at offset %d", found.TxID, found.offset)
	default:
		next := InvalidTxID
		if s.HasTxns() {
			next = s.End + 1
		}
		rest, err := classifyEnd(w, next, max(s.EndOffset, HeaderLen), !s.CorruptHeader)
		if err != nil {
			return Scan{}, 0, err
		}
		s.Garbled = rest != endUnwritten
	}
	return s, found.offset, nil
}

// skipPadding returns the offset of the first non-padding byte at or after off, or -1 if there is none.
func skipPadding(w *window, off int64) (int64, error) {
	for {
		b, err := w.bufferedFrom(off)
		if len(b) == 0 || err != nil {
			return -1, err
		}
		for i := 0; i < len(b); {
			if len(b)-i >= 8 {
				if eight := binary.LittleEndian.Uint64(b[i:]); eight == 0 || eight == math.MaxUint64 {
					i += 8
					continue
				}
			}
			if !isPadding(b[i]) {
				return off + int64(i), nil
			}
			i++
		}
		off += int64(len(b))
	}
}
