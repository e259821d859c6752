package editops

import (
	"errors"
	"fmt"
	"time"
)

// These are the layout versions that changed the encoding of an operation (NameNodeLayoutVersion). Newer layouts have
// lower numbers.
const (
	storagePolicyLayout = -60 // the oldest supported layout; Hadoop 2.7 writes -63
	erasureCodingLayout = -64
	snapshotTimeLayout  = -66
)

// HasErasureCoding reports whether a NameNode that writes the given layout version knows striped blocks.
func HasErasureCoding(layout int32) bool { return layout <= erasureCodingLayout }

// ErrUnknown is wrapped by the error that [Op.Decode] returns for an opcode that it does not know. It knows the opcodes
// of Hadoop releases up to 3.5.
var ErrUnknown = errors.New("unknown opcode")

// Op is a decoded operation. Its zero value is ready for Decode, and reusing it saves allocations.
type Op struct {
	opcode byte
	length int
	err    error
	path   []byte // the path that the operation applies to, if any
	millis int64  // timestamp in Unix milliseconds, or 0 if there is none
	fields []field
}

// A field is a named value, or a marker for the start or end of a group or list. Fields have the same names and order
// as the XML elements that "hdfs oev" prints.
type field struct {
	name     string
	kind     kind
	hiddenIn Format // set of formats that omit this field
	number   int64
	bytes    []byte
}

type kind uint8

const (
	kindNumber kind = iota
	kindMode
	kindBool
	kindString
	kindHex           // bytes printed in hexadecimal
	kindPrefixedHex   // bytes printed in hexadecimal with a 0x prefix
	kindUUID          // a 16-byte client ID, or empty
	kindRenameOptions // each byte is an index into renameOptions
	kindGroup
	kindGroupEnd
	kindList // only JSON prints the start and end of a list
	kindListEnd
	kindLongList // an undecoded long list; field.number is its listKind, and field.bytes its input
)

// Decode decodes an operation into o. The body is the part of a transaction between the txid and the checksum, and o
// retains references to it. If Decode fails, o can still be printed, and shows its opcode and length.
func (o *Op) Decode(layout int32, opcode byte, body []byte) error {
	d := decoder{opcode: opcode, length: len(body), fields: o.fields[:0], layout: layout, rest: body}
	if layout > storagePolicyLayout {
		d.fail("layout version %d is from before Hadoop 2.6, and is not supported", layout)
	} else {
		d.operation()
	}
	if len(d.rest) > 0 {
		d.fail("%d unexpected bytes follow the operation's last field (layout version %d)", len(d.rest), layout)
	}
	if d.err != nil {
		d.path = nil
		d.millis = 0
		d.fields = d.fields[:0]
	}
	*o = d.Op
	return o.err
}

// Time returns the operation's timestamp in UTC, according to the NameNode's clock, and reports whether it has one.
//
// Operations that create, close, truncate, concatenate, rename or delete files or directories have a timestamp. So do
// those that issue a delegation token, start or finalize a rolling upgrade and, since Hadoop 3.3.0, create, rename or
// delete a snapshot. The times in OP_TIMES are ignored because the client chooses them. Timestamps need not increase
// with txids, since clocks get adjusted and NameNodes fail over.
func (o *Op) Time() (time.Time, bool) {
	if o.millis <= 0 {
		return time.Time{}, false
	}
	return time.UnixMilli(o.millis).UTC(), true
}

// Time decodes an operation and returns its timestamp; see [Op.Time]. It returns false if the operation cannot be
// decoded.
func Time(layout int32, opcode byte, body []byte) (time.Time, bool) {
	var o Op
	if o.Decode(layout, opcode, body) != nil {
		return time.Time{}, false
	}
	return o.Time()
}

// Name returns Hadoop's name for an opcode, such as OP_DELETE. For an unknown opcode it returns a name like
// OP_UNKNOWN_99.
func Name(opcode byte) string {
	if int(opcode) < len(opcodeNames) && opcodeNames[opcode] != "" {
		return opcodeNames[opcode]
	}
	return fmt.Sprintf("OP_UNKNOWN_%d", opcode)
}
