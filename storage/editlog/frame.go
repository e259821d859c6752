// Package editlog reads and writes the bytes of a segment file: header, frames and padding. It finds where the transactions end,
// but does not decode operations. It has no I/O except through the io.ReaderAt that it is given.
package editlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"strconv"
)

// A segment file (Hadoop's EditLogFileOutputStream, FSEditLogOp.Writer), all numbers big-endian:
//
//	0        4        8
//	+--------+--------+-------+-------+- ... -+---------------+
//	| layout | flags  | frame | frame |       | 0xFF padding  |
//	| int32  | 0      |       |       |       | (or 0x00)     |
//	+--------+--------+-------+-------+- ... -+---------------+
//
//	frame:
//	0    1        5                13            5+length-4   5+length
//	+----+--------+----------------+---- ... ----+------------+
//	| op | length |      txid      |    body     |   CRC-32   |
//	+----+--------+----------------+---- ... ----+------------+
//
// length counts what follows it. The CRC (IEEE) covers everything before it.
const (
	// HeaderLen is the length of a segment's header: layout version and the length of its (always absent) layout flags.
	HeaderLen = 8
	// MinFrameLen is the length of a frame without body.
	MinFrameLen = frameHeadLen + crcLen
	// MaxOpSize is the default of dfs.namenode.max.op.size. A site may raise that, so longer frames are read too.
	MaxOpSize = 50 << 20
	// OpInvalid is the opcode that ends the log: the first byte of the padding (FSEditLogOpCodes.OP_INVALID).
	OpInvalid = 0xFF
	// PreallocateSize is the size of the blocks of 0xFF by which a file grows (EditLogFileOutputStream.MIN_PREALLOCATION_LENGTH).
	PreallocateSize = 1 << 20

	// maxFrameLen is the most that ipc.maximum.data.length can be. What a node has acknowledged it must read, also after that
	// key was lowered, and so must commands that do not know the key.
	maxFrameLen = math.MaxInt32

	frameHeadLen = 13 // op, length, txid
	crcLen       = 4
	lengthEnd    = 5 // offset after the length field, from where length counts
)

// What can be wrong with a frame. ParseFrame wraps them; a Scan's Reason has their text.
var (
	ErrPadding  = errors.New("padding instead of a frame")
	ErrTooShort = errors.New("data ends inside the frame")
	ErrLength   = errors.New("impossible frame length")
	ErrChecksum = errors.New("checksum does not match")
	ErrRepeated = errors.New("a transaction is there twice") // only in a Scan
)

// Frame describes one operation without its body.
type Frame struct {
	Op     byte
	TxID   TxID
	Length int // of the whole frame in bytes, at least MinFrameLen
}

// AppendHeader appends the header of a segment to b. The layout version is the NameNode's, whichever that is.
func AppendHeader(b []byte, layoutVersion int32) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(layoutVersion))
	return append(b, 0, 0, 0, 0)
}

// ParseFrame reads the frame at the start of b, which may hold more, and checks its length and CRC. Any opcode but
// OpInvalid and any txid is accepted. The error wraps ErrPadding, ErrTooShort, ErrLength or ErrChecksum.
func ParseFrame(b []byte) (Frame, error) {
	f, err := parseHead(b)
	if err != nil {
		return Frame{}, err
	}
	if f.Length > len(b) {
		return Frame{}, fmt.Errorf("%w: it has %d bytes, %d are there", ErrTooShort, f.Length, len(b))
	}
	sum := f.Length - crcLen
	if err := checkSum(f, crc32.ChecksumIEEE(b[:sum]), b[sum:f.Length]); err != nil {
		return Frame{}, err
	}
	return f, nil
}

// Body returns the bytes between txid and CRC of the frame f, which is at the start of b.
func (f Frame) Body(b []byte) []byte { return b[frameHeadLen : f.Length-crcLen] }

// parseHead reads op, length and txid, and checks them; the rest of the frame need not be there.
func parseHead(b []byte) (Frame, error) {
	if len(b) > 0 && b[0] == OpInvalid {
		return Frame{}, ErrPadding
	}
	if len(b) < lengthEnd {
		return Frame{}, fmt.Errorf("%w: %d bytes are there", ErrTooShort, len(b))
	}
	length := int64(int32(binary.BigEndian.Uint32(b[1:]))) + lengthEnd
	if length < MinFrameLen || length > maxFrameLen {
		return Frame{}, fmt.Errorf("%w: %d is not within %d..%d", ErrLength, length, MinFrameLen, maxFrameLen)
	}
	if len(b) < frameHeadLen {
		return Frame{}, fmt.Errorf("%w: it has %d bytes, %d are there", ErrTooShort, length, len(b))
	}
	return Frame{Op: b[0], TxID: TxID(binary.BigEndian.Uint64(b[lengthEnd:])), Length: int(length)}, nil
}

func checkSum(f Frame, sum uint32, stored []byte) error {
	if want := binary.BigEndian.Uint32(stored); sum != want {
		return fmt.Errorf("%w: op 0x%02x, txid %d, %d bytes: stored %08x, computed %08x",
			ErrChecksum, f.Op, f.TxID, f.Length, want, sum)
	}
	return nil
}

// TxID is the id of one transaction of the edit log, signed as in Java. In protobuf it is a uint64 in two's complement.
type TxID int64

// InvalidTxID is Hadoop's HdfsServerConstants.INVALID_TXID: "unknown" on the wire and on disk.
const InvalidTxID TxID = -12345

// String returns "none" for InvalidTxID. Java's messages and file names have the number, %d.
func (t TxID) String() string {
	if t == InvalidTxID {
		return "none"
	}
	return strconv.FormatInt(int64(t), 10)
}
