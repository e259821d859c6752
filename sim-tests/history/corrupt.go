package history

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
)

const (
	headerLen = 8
	sector    = 512
	// A frame consists of an opcode, the length of the remainder, a txid, the body and a checksum.
	txidAt, bodyAt, checksumLen = 5, 13, 4
)

// A Frame is an encoded transaction and its offset in a segment file.
type Frame struct {
	TxID  int64
	At    int
	Bytes []byte
}

// AppendFrame appends a transaction to b.
func AppendFrame(b []byte, op byte, txid int64, body []byte) []byte {
	at := len(b)
	b = binary.BigEndian.AppendUint32(append(b, op), uint32(bodyAt-txidAt+len(body)+checksumLen))
	b = append(binary.BigEndian.AppendUint64(b, uint64(txid)), body...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b[at:]))
}

// FrameAt returns the frame at the given offset and reports whether it is complete and has a valid checksum. It
// deliberately shares no code with the product.
func FrameAt(file []byte, at int) (Frame, bool) {
	if len(file)-at < bodyAt+checksumLen || file[at] == 0xFF {
		return Frame{}, false
	}
	sum := at + txidAt + int(binary.BigEndian.Uint32(file[at+1:])) - checksumLen
	if sum < at+bodyAt || sum+checksumLen > len(file) || crc32.ChecksumIEEE(file[at:sum]) != binary.BigEndian.Uint32(file[sum:]) {
		return Frame{}, false
	}
	return Frame{TxID: int64(binary.BigEndian.Uint64(file[at+txidAt:])), At: at, Bytes: file[at : sum+checksumLen]}, true
}

// Frames returns all intact frames of a segment file, including those that follow a corrupt region.
func Frames(file []byte) (frames []Frame) {
	for at, end := headerLen, dataEnd(file); at < end; {
		f, ok := FrameAt(file, at)
		if ok {
			frames = append(frames, f)
		}
		at += max(len(f.Bytes), 1)
	}
	return frames
}

// dataEnd returns the offset at which the trailing padding begins.
func dataEnd(file []byte) int {
	end := len(file)
	for end > 0 && file[end-1] == 0xFF {
		end--
	}
	return end
}

// Spoil returns the bytes that a WrongBit, WrongPlace or LostWrite step writes into a segment file, and their offset.
// It returns nil if the file contains no transaction. It aims at the last transaction at least half of the time. The
// data of a misdirected write comes from file, from one of the other files, or from an invented journal.
func (s Step) Spoil(file []byte, others ...[]byte) (wrong []byte, at int) {
	frames, r := Frames(file), rand.New(rand.NewPCG(s.Pick, 0))
	if len(frames) == 0 {
		return nil, 0
	}
	hit := frames[len(frames)-1-r.IntN(2)*r.IntN(len(frames))]
	at = hit.At + r.IntN(len(hit.Bytes))
	if r.IntN(3) == 0 { // Favor the frame's header, whose few bytes determine where the frame ends.
		at = hit.At + r.IntN(bodyAt)
	}
	end := frames[len(frames)-1].At + len(frames[len(frames)-1].Bytes)
	if s.Kind == WrongBit {
		switch n := r.IntN(20); {
		case n == 0: // Hit the file header but spare the layout version, since another version may be valid.
			at = headerLen - 1 - r.IntN(4)
		case n == 1 && end < len(file):
			at = end + r.IntN(1+r.IntN(min(len(file)-end, 2*sector)))
		}
		return []byte{file[at] ^ 1<<r.IntN(8)}, at
	}
	at -= at % sector
	size := min(sector, len(file)-at)
	if s.Kind == LostWrite {
		start := max(at, headerLen) // the header was synced before the first transaction was written
		return bytes.Repeat([]byte{0xFF}, at+size-start), start
	}
	source := append(others, file)[r.IntN(len(others)+1)]
	if from := sector * r.IntN(dataEnd(source)/sector+1); from+sector <= dataEnd(source) && r.IntN(3) > 0 {
		return bytes.Clone(source[from:][:size]), at
	}
	var other []byte // transactions of an unrelated journal
	for txid := 1000 + r.Int64N(1000); len(other) < 2*sector; txid++ {
		other = AppendFrame(other, 3, txid, bytes.Repeat([]byte{byte('a' + r.IntN(26))}, r.IntN(200)))
	}
	return other[r.IntN(sector):][:size], at
}
