package editlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"strconv"
)

// A segment file has the following format (see Hadoop's EditLogFileOutputStream and FSEditLogOp.Writer). All numbers
// are big-endian.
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
// The length field counts the bytes of the frame that follow it. The CRC (IEEE) covers all preceding bytes of the
// frame.
const (
	// HeaderLen is the length of a segment's header, which holds the layout version and the length of the layout flags
	// (always zero).
	HeaderLen = 8
	// MinFrameLen is the length of a frame with an empty body.
	MinFrameLen = frameHeadLen + crcLen
	// MaxOpSize is the default value of dfs.namenode.max.op.size. Because a site may raise that setting, this package
	// also accepts longer frames.
	MaxOpSize = 50 << 20
	// OpInvalid is the opcode that marks the end of the log (FSEditLogOpCodes.OP_INVALID). It is also the padding byte.
	OpInvalid = 0xFF
	// PreallocateSize is the size of the chunks of 0xFF padding by which Hadoop extends a segment file
	// (EditLogFileOutputStream.MIN_PREALLOCATION_LENGTH).
	PreallocateSize = 1 << 20

	// maxFrameLen is the largest possible value of ipc.maximum.data.length. The configured value is not used as the
	// limit, because acknowledged frames must stay readable after the setting is lowered, and for commands that do not
	// know the setting.
	maxFrameLen = math.MaxInt32

	frameHeadLen   = 13 // opcode, length and txid
	crcLen         = 4
	lengthFieldEnd = 5 // offset in a frame of the first byte after the length field
)

// These errors describe an invalid frame. ParseFrame wraps them, and Scan.Reason includes their text.
var (
	ErrPadding  = errors.New("found padding where a transaction should begin")
	ErrTooShort = errors.New("data ends inside the frame")
	ErrLength   = errors.New("impossible frame length")
	ErrChecksum = errors.New("checksum does not match")
	ErrRepeated = errors.New("a transaction occurs twice") // appears in Scan.Reason; never returned by ParseFrame
)

// A Frame describes one encoded edit log operation. It does not hold the operation's body.
type Frame struct {
	Op     byte
	TxID   TxID
	Length int // total length in bytes; at least MinFrameLen
}

// AppendHeader appends a segment header to b and returns the extended slice. The layout version comes from the NameNode
// and is not validated.
func AppendHeader(b []byte, layoutVersion int32) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(layoutVersion))
	return append(b, 0, 0, 0, 0)
}

// AppendFrame appends the frame of an operation to b and returns the extended slice.
func AppendFrame(b []byte, op byte, txid TxID, body []byte) []byte {
	start := len(b)
	b = append(b, op)
	b = binary.BigEndian.AppendUint32(b, uint32(MinFrameLen-lengthFieldEnd+len(body)))
	b = binary.BigEndian.AppendUint64(b, uint64(txid))
	b = append(b, body...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b[start:]))
}

// ParseFrame parses the frame at the start of b and verifies its length and CRC. It ignores data after the frame, and
// accepts any txid and any opcode except OpInvalid. Any error wraps ErrPadding, ErrTooShort, ErrLength or ErrChecksum.
func ParseFrame(b []byte) (Frame, error) {
	f, err := parseHead(b)
	if err != nil {
		return Frame{}, err
	}
	if f.Length > len(b) {
		return Frame{}, fmt.Errorf("%w: it needs %d bytes, but only %d remain", ErrTooShort, f.Length, len(b))
	}
	sum := f.Length - crcLen
	if err := verifyChecksum(f, crc32.ChecksumIEEE(b[:sum]), b[sum:f.Length]); err != nil {
		return Frame{}, err
	}
	return f, nil
}

// Body returns the bytes between the txid and the CRC of f, which must be at the start of b.
func (f Frame) Body(b []byte) []byte { return b[frameHeadLen : f.Length-crcLen] }

// parseHead parses the opcode, length and txid at the start of b, and rejects padding and impossible lengths. The rest
// of the frame need not be present.
func parseHead(b []byte) (Frame, error) {
	if len(b) > 0 && b[0] == OpInvalid {
		return Frame{}, ErrPadding
	}
	if len(b) < lengthFieldEnd {
		return Frame{}, fmt.Errorf("%w: %d bytes are there", ErrTooShort, len(b))
	}
	length := int64(int32(binary.BigEndian.Uint32(b[1:]))) + lengthFieldEnd
	if length < MinFrameLen || length > maxFrameLen {
		return Frame{}, fmt.Errorf("%w: %d is not within %d..%d", ErrLength, length, MinFrameLen, maxFrameLen)
	}
	if len(b) < frameHeadLen {
		return Frame{}, fmt.Errorf("%w: it needs %d bytes, but only %d remain", ErrTooShort, length, len(b))
	}
	return Frame{Op: b[0], TxID: TxID(binary.BigEndian.Uint64(b[lengthFieldEnd:])), Length: int(length)}, nil
}

func verifyChecksum(f Frame, sum uint32, stored []byte) error {
	if want := binary.BigEndian.Uint32(stored); sum != want {
		return fmt.Errorf("%w: op 0x%02x, txid %d, %d bytes: stored %08x, computed %08x",
			ErrChecksum, f.Op, f.TxID, f.Length, want, sum)
	}
	return nil
}

// A TxID identifies a transaction in the edit log. It is signed, as in Java; protobuf messages carry it as a uint64 in
// two's complement.
type TxID int64

// InvalidTxID is Hadoop's HdfsServerConstants.INVALID_TXID. It represents an unknown txid on the wire and on disk.
const InvalidTxID TxID = -12345

// String returns t in decimal, or "none" for InvalidTxID. Use %d in file names and in messages that must match Java's,
// which always show the number.
func (t TxID) String() string {
	if t == InvalidTxID {
		return "none"
	}
	return strconv.FormatInt(int64(t), 10)
}
