// Package editops decodes the operations of the edit log (Hadoop's FSEditLogOp) and prints them as text, JSON or the XML of
// "hdfs oev". It is for tools: a JournalNode stores operations without knowing what they mean.
package editops

import (
	"errors"
	"fmt"
	"time"
)

// The layout versions at which the bytes of an operation changed (NameNodeLayoutVersion). Later layouts have lower numbers.
const (
	storagePolicyLayout = -60 // the oldest that is decoded; 2.7 writes -63
	erasureCodingLayout = -64
	snapshotTimeLayout  = -66
)

// ErrUnknown is wrapped by the error of [Op.Decode] for an opcode that no release up to 3.5 writes.
var ErrUnknown = errors.New("unknown opcode")

// Op is a decoded operation. Its zero value is ready for Decode, and reusing it saves allocations.
type Op struct {
	opcode byte
	length int
	err    error
	path   []byte // what the operation is about, if it has a path
	millis int64  // when it happened, or 0
	fields []field
}

// A field is a value, or a bracket around fields. The fields of an operation have the names and the order of oev's XML.
type field struct {
	name   string
	kind   kind
	hidden Format // the formats that leave it out
	number int64
	bytes  []byte
}

type kind uint8

const (
	kindNumber kind = iota
	kindMode
	kindBool
	kindString
	kindKey     // bytes in hexadecimal
	kindValue   // the same after 0x
	kindUUID    // 16 bytes or none
	kindOptions // indexes of renameOptions
	kindGroup
	kindGroupEnd
	kindList // XML has no brackets around lists
	kindListEnd
	kindLong // the elements of a long list: number is its kind, and they begin at bytes
)

// Decode sets o to the operation with the given body: the bytes of a frame between txid and checksum. o refers to body.
// After an error o prints as its opcode and length.
func (o *Op) Decode(layout int32, opcode byte, body []byte) error {
	d := decoder{Op: Op{opcode: opcode, length: len(body), fields: o.fields[:0]}, layout: layout, rest: body}
	if layout > storagePolicyLayout {
		d.fail("layout version %d is older than Hadoop 2.6", layout)
	} else if d.operation(); len(d.rest) > 0 {
		d.fail("%d bytes follow the last field that layout version %d has", len(d.rest), layout)
	}
	if d.err != nil {
		d.path, d.millis, d.fields = nil, 0, d.fields[:0]
	}
	*o = d.Op
	return o.err
}

// Time returns when the operation happened by the NameNode's clock, in UTC. Creating, closing, truncating, concatenating,
// renaming and deleting have a time, as have new tokens, rolling upgrades and, from Hadoop 3.3.0, snapshots. The times of
// OP_TIMES are the client's choice and do not count. Times need not rise with txids: clocks are set, and NameNodes fail over.
func (o *Op) Time() (time.Time, bool) {
	if o.millis <= 0 {
		return time.Time{}, false
	}
	return time.UnixMilli(o.millis).UTC(), true
}

// Time is [Op.Time] of an operation that is not decoded yet. One that cannot be decoded has no time.
func Time(layout int32, opcode byte, body []byte) (time.Time, bool) {
	var o Op
	if o.Decode(layout, opcode, body) != nil {
		return time.Time{}, false
	}
	return o.Time()
}

// Name returns Hadoop's name of an opcode, such as OP_DELETE, or one like OP_UNKNOWN_99.
func Name(opcode byte) string {
	if int(opcode) < len(names) && names[opcode] != "" {
		return names[opcode]
	}
	return fmt.Sprintf("OP_UNKNOWN_%d", opcode)
}
