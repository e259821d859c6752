package editlog

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
)

// A batch is written over padding, and a power cut keeps or loses each of its sectors as a whole. So where a write was interrupted,
// the first frame that is lost reaches into a sector that still has padding, or zeros if the file had just grown. A frame that is
// all there and has a wrong checksum was written, and may have been acknowledged.

// sectorSize is what a disk writes whole or not at all.
const sectorSize = 512

func isPadding(b byte) bool { return b == 0x00 || b == OpInvalid }

// blank reports whether b is all padding or all zeros.
func blank(b []byte) bool {
	return len(b) == 0 || isPadding(b[0]) && !slices.ContainsFunc(b, func(c byte) bool { return c != b[0] })
}

// unwrittenSector returns the offset of the first byte that the frame of txid id, which should be at off, has in a sector that
// looks unwritten; -1 if there is none. The next good frame, or the end of the file, is at end. id is InvalidTxID if not known.
func unwrittenSector(w *window, id TxID, off, end int64) (int64, error) {
	border := (off/sectorSize + 1) * sectorSize
	rest, err := w.at(off, int(border-off))
	if err != nil {
		return -1, err
	}
	// Up to four zeros are how a frame of OP_ADD begins.
	if len(rest) == 0 || blank(rest) && (rest[0] == OpInvalid || len(rest) >= lengthEnd) {
		return off, nil
	}
	length, err := announced(w, id, off)
	for ; err == nil && border < min(off+length, end); border += sectorSize {
		var sector []byte
		if sector, err = w.at(border, sectorSize); err == nil && blank(sector) {
			return border, nil
		}
	}
	return -1, err
}

// ending is what follows the last good frame of a file.
type ending int

const (
	// unwritten is padding, or a write that was interrupted.
	unwritten ending = iota
	// zeroed is zeros with data after them. A disk that loses a sector leaves that, and rarely a power cut while the file grows.
	zeroed
	// garbled is all else.
	garbled
)

// endingAt looks at what follows off, where no good frame is left. The header is synced before any batch, so a file without one
// is garbled unless it is empty.
func endingAt(w *window, id TxID, off int64, hasHeader bool) (ending, error) {
	end, count, err := dataEnd(w, off)
	if err != nil || count <= 1 { // a wrong bit in the padding: a frame has more bytes
		return unwritten, err
	}
	length, err := announced(w, id, off)
	if err != nil || !hasHeader {
		return garbled, err
	}
	if wrong, err := wrongLength(w, off, length, end); wrong || err != nil {
		return garbled, err
	}
	if off+length > w.size || end <= off+length-crcLen { // it was cut short, at whatever byte
		return unwritten, nil
	}
	at, err := unwrittenSector(w, id, off, w.size)
	if at < 0 || err != nil {
		return garbled, err
	}
	if b, err := w.at(at, 1); at < end && len(b) > 0 && b[0] == 0 || err != nil {
		return zeroed, err
	}
	return unwritten, nil
}

// announced is the length that the frame at off has by its head, or that of the shortest frame if the head is not that of id.
func announced(w *window, id TxID, off int64) (int64, error) {
	head, err := w.at(off, frameHeadLen)
	if f, bad := parseHead(head); bad == nil && (f.TxID == id || id == InvalidTxID && f.TxID > 0 && f.TxID <= maxPlausibleTxID) {
		return int64(f.Length), err
	}
	return MinFrameLen, err
}

// dataEnd returns the offset after the last byte from off on that is no padding, off if there is none, and how many there are.
func dataEnd(w *window, off int64) (end, count int64, err error) {
	for end = off; ; {
		if off, err = skipPadding(w, off); off < 0 || err != nil {
			return end, count, err
		}
		b, err := w.at(off, sectorSize)
		if err != nil {
			return 0, 0, err
		}
		for i, c := range b {
			if !isPadding(c) {
				end, count = off+int64(i)+1, count+1
			}
		}
		off += sectorSize
	}
}

// wrongLength reports whether the frame at off is whole except for its length, which makes it look cut short. It tries the lengths
// that differ in one bit, and those that end with the data.
func wrongLength(w *window, off, length, end int64) (bool, error) {
	var lengths []int64
	for bit := range 31 {
		lengths = append(lengths, ((length-lengthEnd)^(1<<bit))+lengthEnd)
	}
	for more := range int64(crcLen) { // a checksum may end as padding does
		lengths = append(lengths, end+more-off)
	}
	for _, n := range lengths {
		if n < MinFrameLen || n > maxFrameLen || off+n > min(end+crcLen, w.size) {
			continue
		}
		op, err := w.at(off, 1)
		if len(op) == 0 || err != nil {
			return false, err
		}
		head := binary.BigEndian.AppendUint32([]byte{op[0]}, uint32(n-lengthEnd))
		sum, ok, err := w.checksum(crc32.ChecksumIEEE(head), off+lengthEnd, int(n-lengthEnd-crcLen))
		if err != nil {
			return false, err
		}
		stored, err := w.at(off+n-crcLen, crcLen)
		if err != nil || ok && len(stored) == crcLen && binary.BigEndian.Uint32(stored) == sum {
			return err == nil, err
		}
	}
	return false, nil
}
