package editlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// Tail is what follows the good frames of a segment.
type Tail int

const (
	// TailClean is the end of the file, or nothing but padding (0xFF, 0x00) up to it.
	TailClean Tail = iota
	// TailTorn is bytes that are no frame, and no good frame after them: the last write reached the disk only in part, or, if
	// Scan.Garbled, the last frames are damaged.
	TailTorn
	// TailDamaged is bytes that are no frame, and a good frame after them: operations are lost.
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
	// ErrFeatureFlags is a header with layout flags, which no release writes (Java LayoutFlags.read).
	ErrFeatureFlags = errors.New("Found feature flags which we can't handle. Please upgrade your software.") //nolint:staticcheck,revive // Java's words
	// ErrOldLayout is a layout whose frames have no length field. No NameNode from 2.7 on writes it.
	ErrOldLayout = errors.New("segments of a layout version above -56 are not supported: their operations have no length")
)

const (
	noHeader      = -1  // the layout version of a header of padding; corrupt for Java 3.x
	lengthsLayout = -56 // Feature.EDITLOG_LENGTH: from here down frames have a length
)

// Scan is what a segment file holds. The transactions are those of the prefix: all frames from the header to the first
// byte that is no good frame.
type Scan struct {
	// CorruptHeader is set if the file has no header: fewer than 8 bytes, or a layout version that is not negative or is
	// -1 (padding). The segment then has no transactions (Java's hasCorruptHeader).
	CorruptHeader bool
	LayoutVersion int32 // unless CorruptHeader
	Txns          int64 // number of frames of the prefix
	First         TxID  // txid of the first frame, if Txns > 0
	End           TxID  // largest txid of the prefix, if Txns > 0
	// EndOffset is the end of the last good frame of the prefix: 8 if there is none, 0 if the header is corrupt.
	EndOffset int64
	Tail      Tail
	BadOffset int64  // first byte that is neither frame nor padding, unless TailClean
	Reason    string // what is wrong at BadOffset
	// Garbled is set for a TailTorn that does not look unwritten: a whole frame with a wrong bit, or zeros with data after them.
	Garbled bool
	// Skip is the offset of the first frame of the prefix whose txid does not follow that before it, 0 if there is none.
	Skip int64
}

// Holds returns why the segment is not whole, nil if it is: it has each transaction from first to last, in order, and no other.
// Bytes that are no frame may follow, as where a writer died before a recovery ended the segment.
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
		return fmt.Errorf("it holds %d transactions, and at offset %d one is left out", s.Txns, s.Skip)
	}
	return nil
}

// Covers returns why the prefix of a segment in progress that begins at first may lack a transaction that was written to it, nil
// if the rest of the file looks unwritten.
func (s Scan) Covers(first TxID) error {
	switch {
	case s.Garbled && s.HasTxns():
		return fmt.Errorf("it is damaged at offset %d, after txid %d: %s", s.BadOffset, s.End, s.Reason)
	case s.Garbled || s.HasTxns() || s.Tail == TailDamaged:
		return s.Holds(first, s.End)
	}
	return nil
}

// HasTxns reports whether the segment has a transaction.
func (s Scan) HasTxns() bool { return s.Txns > 0 }

// ScanSegment reads a segment of size bytes and finds where its transactions end. It checks every CRC and holds at most 256 KiB of
// the file. If the file is shorter than size, its real end counts.
//
// Unlike Java 3.x (FSEditLogLoader.scanEditLog) it never continues after a bad frame, and unlike 2.7 it believes no length without
// its CRC. Unknown opcodes, gaps in the txids, txids that go back and future layouts are accepted. A transaction that is there
// twice is not: a block of the file was written to the wrong place, and what it has overwritten is lost.
//
// A file without header is never TailClean: it is torn, or damaged if a good frame follows.
//
// The error is that of r or wraps ErrFeatureFlags or ErrOldLayout.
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

// add extends the prefix by a frame, unless it has that transaction already.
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

// repeats reports whether the prefix has id already; false if the prefix has gaps.
func (s *Scan) repeats(id TxID) bool {
	return s.Txns > 0 && s.First <= id && id <= s.End && s.Txns == int64(s.End-s.First)+1
}

func scanHeader(w *window) (Scan, error) {
	head, err := w.at(0, HeaderLen)
	if err != nil {
		return Scan{}, err
	}
	if len(head) < HeaderLen {
		return Scan{CorruptHeader: true, Reason: fmt.Sprintf("the file has %d bytes, the header needs 8", len(head))}, nil
	}
	layout := int32(binary.BigEndian.Uint32(head))
	// A file system leaves zeros if the power was cut after it had made the file longer.
	if layout == noHeader || layout >= 0 {
		return Scan{CorruptHeader: true, Reason: cmp.Or(otherFile(w), fmt.Sprintf("no header: the file begins with the bytes %08x", uint32(layout)))}, nil
	}
	if layout > lengthsLayout {
		return Scan{}, fmt.Errorf("layout version %d: %w", layout, ErrOldLayout)
	}
	if binary.BigEndian.Uint32(head[4:]) != 0 {
		return Scan{}, ErrFeatureFlags
	}
	return Scan{LayoutVersion: layout, EndOffset: HeaderLen}, nil
}

// frameAt reads the frame at off. bad is why there is none, err an error of reading.
func frameAt(w *window, off int64) (f Frame, bad, err error) {
	head, err := w.at(off, frameHeadLen)
	if err != nil {
		return Frame{}, nil, err
	}
	if f, bad = parseHead(head); bad != nil {
		return Frame{}, bad, nil
	}
	if int64(f.Length) > w.size-off {
		return Frame{}, fmt.Errorf("%w: it has %d bytes, %d are there", ErrTooShort, f.Length, w.size-off), nil
	}
	if f.Length <= len(w.buf) {
		b, err := w.at(off, f.Length)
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
	stored, err := w.at(off+int64(f.Length-crcLen), crcLen)
	if err != nil {
		return Frame{}, nil, err
	}
	if !ok || len(stored) < crcLen {
		return Frame{}, ErrTooShort, nil
	}
	return f, checkSum(f, sum, stored), nil
}

// scanTail finishes a scan that found no frame at s.EndOffset. It searches for a good frame from offset from on.
func scanTail(w *window, s Scan, from int64) (Scan, error) {
	s, _, err := searchTail(w, s, from)
	return s, err
}

// searchTail is scanTail that also returns the offset of that frame, 0 if there is none.
func searchTail(w *window, s Scan, from int64) (Scan, int64, error) {
	data, err := skipPadding(w, s.EndOffset)
	if err != nil {
		return Scan{}, 0, err
	}
	if data < 0 && !s.CorruptHeader {
		s.Tail, s.BadOffset, s.Reason = TailClean, 0, ""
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
		s.BadOffset = min(s.BadOffset, found.at)
		s.Reason += fmt.Sprintf("; a good frame with txid %d follows at offset %d", found.TxID, found.at)
	default:
		next := InvalidTxID
		if s.HasTxns() {
			next = s.End + 1
		}
		rest, err := endingAt(w, next, max(s.EndOffset, HeaderLen), !s.CorruptHeader)
		if err != nil {
			return Scan{}, 0, err
		}
		s.Garbled = rest != unwritten
	}
	return s, found.at, nil
}

// skipPadding returns the offset of the first byte from off on that is no padding, -1 if there is none.
func skipPadding(w *window, off int64) (int64, error) {
	for {
		b, err := w.rest(off)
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
