// Package frame encodes transactions of an edit log for tests. It imports nothing of the product, so that it can judge the product's
// reader, and any package's tests can use it.
package frame

import (
	"encoding/binary"
	"hash/crc32"
)

// Len is the length of each frame of Run.
const Len = 21

// Encode is one transaction as a NameNode writes it: opcode, length, txid, body and checksum.
func Encode[T ~int64 | ~uint64 | ~int](op byte, txid T, body []byte) []byte {
	return Append(nil, op, txid, body)
}

// Append adds the frame of Encode to b. It allocates nothing if b has room.
func Append[T ~int64 | ~uint64 | ~int](b []byte, op byte, txid T, body []byte) []byte {
	at := len(b)
	b = binary.BigEndian.AppendUint32(append(b, op), uint32(8+len(body)+4))
	b = append(binary.BigEndian.AppendUint64(b, uint64(txid)), body...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b[at:]))
}

// Run is good frames of the transactions first to last.
func Run[T ~int64 | ~uint64 | ~int](first, last T) (frames []byte) {
	for txid := first; txid <= last; txid++ {
		frames = append(frames, Encode(3, txid, []byte("body"))...)
	}
	return frames
}
