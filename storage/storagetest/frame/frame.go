// Package frame encodes edit log transactions for tests. It imports no other gojn package, so it is an independent
// check on gojn's edit log reader, and any package's tests can use it.
package frame

import (
	"encoding/binary"
	"hash/crc32"
)

// Len is the length in bytes of each transaction that Range encodes.
const Len = 21

// Encode encodes one transaction as a NameNode does: opcode, length, txid, body and checksum.
func Encode[T ~int64 | ~uint64 | ~int](op byte, txid T, body []byte) []byte {
	return Append(nil, op, txid, body)
}

// Append is like Encode but appends the transaction to b. It does not allocate if b has enough capacity.
func Append[T ~int64 | ~uint64 | ~int](b []byte, op byte, txid T, body []byte) []byte {
	at := len(b)
	b = append(b, op)
	b = binary.BigEndian.AppendUint32(b, uint32(8+len(body)+4))
	b = binary.BigEndian.AppendUint64(b, uint64(txid))
	b = append(b, body...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b[at:]))
}

// Range returns valid encoded transactions with the txids first through last.
func Range[T ~int64 | ~uint64 | ~int](first, last T) (frames []byte) {
	for txid := first; txid <= last; txid++ {
		frames = append(frames, Encode(3, txid, []byte("body"))...)
	}
	return frames
}
