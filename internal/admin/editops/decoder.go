package editops

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// maxOptions limits the number of options of a rename or an erasure coding policy. Unlike other lists, these are
// decoded into memory all at once.
const maxOptions = 1 << 16

// A decoder reads the body of an operation and collects its fields. After the first error, all reads return zero
// values.
type decoder struct {
	Op
	layout int32
	rest   []byte

	listStart  int           // index of the first field of the current list
	listIsLong bool          // fields of the current list were discarded to save memory
	onChunk    func([]field) // if non-nil, receives a list's fields before they are discarded
}

func (d *decoder) fail(format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf(format, args...)
	}
	d.rest = nil
}

func (d *decoder) readBytes(n int64) []byte {
	if n < 0 || n > int64(len(d.rest)) {
		d.fail("a field at byte %d needs %d bytes, but only %d are left", d.length-len(d.rest), n, len(d.rest))
		return nil
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

// unsigned reads a big-endian number of n bytes.
func (d *decoder) unsigned(n int64) (v int64) {
	for _, c := range d.readBytes(n) {
		v = v<<8 | int64(c)
	}
	return v
}

func (d *decoder) int8() int64  { return int64(int8(d.unsigned(1))) }
func (d *decoder) int16() int64 { return int64(int16(d.unsigned(2))) }
func (d *decoder) int32() int64 { return int64(int32(d.unsigned(4))) }
func (d *decoder) int64() int64 { return d.unsigned(8) }

// vlong reads a variable-length integer (WritableUtils.readVLong). The first byte holds either the value itself or its
// sign and length.
func (d *decoder) vlong() int64 {
	switch first := d.int8(); {
	case first >= -112:
		return first
	case first >= -120:
		return d.unsigned(-112 - first)
	default:
		return ^d.unsigned(-120 - first)
	}
}

// utf8 reads a string in Hadoop's DeprecatedUTF8 encoding.
func (d *decoder) utf8() []byte { return d.readBytes(d.unsigned(2)) }

// text reads a string in Hadoop's Text encoding.
func (d *decoder) text() []byte { return d.readBytes(d.vlong()) }

// checkListLength returns n if it is a plausible list length, given that each element needs at least one byte.
// Otherwise it records an error and returns 0.
func (d *decoder) checkListLength(n int64) int64 {
	if n < 0 || n > int64(len(d.rest)) {
		d.fail("invalid list length %d with %d bytes left", n, len(d.rest))
		return 0
	}
	return n
}

// optionCount reads the length of a list of options.
func (d *decoder) optionCount() int64 {
	n := d.checkListLength(d.int32())
	if n > maxOptions {
		d.fail("the operation has more than %d options", maxOptions)
		return 0
	}
	return n
}

// flags reads the bits that mark which of n optional fields follow.
func (d *decoder) flags(n int) int64 {
	flags := d.unsigned(4)
	if flags>>n != 0 {
		d.fail("unknown flags %#x", flags)
	}
	return flags
}

// message reads a length-prefixed protobuf message.
func (d *decoder) message() []byte {
	b, n := protowire.ConsumeBytes(d.rest)
	if n < 0 {
		d.fail("invalid protobuf message: %w", protowire.ParseError(n))
		return nil
	}
	d.rest = d.rest[n:]
	return b
}

// A protoValue is the value of a protobuf field, either a varint or a byte string. An absent field has nil bytes.
type protoValue struct {
	number int64
	bytes  []byte
}

// forEachProtoField calls f for each varint or length-delimited field of the protobuf message m.
func (d *decoder) forEachProtoField(m []byte, f func(protowire.Number, protoValue)) {
	for len(m) > 0 && d.err == nil {
		num, typ, n := protowire.ConsumeField(m)
		if n < 0 {
			d.fail("invalid protobuf message: %w", protowire.ParseError(n))
			return
		}
		_, _, tag := protowire.ConsumeTag(m)
		switch typ {
		case protowire.VarintType:
			v, _ := protowire.ConsumeVarint(m[tag:])
			f(num, protoValue{number: int64(v)})
		case protowire.BytesType:
			b, _ := protowire.ConsumeBytes(m[tag:])
			f(num, protoValue{bytes: b})
		}
		m = m[n:]
	}
}

// protoFields returns fields 1 to 4 of the protobuf message m, indexed by field number.
func (d *decoder) protoFields(m []byte) (values [5]protoValue) {
	d.forEachProtoField(m, func(num protowire.Number, v protoValue) {
		if int(num) < len(values) {
			values[num] = v
		}
	})
	return values
}

// add appends a field for the caller to fill in.
func (d *decoder) add(name string, k kind, hidden Format) *field {
	d.fields = append(d.fields, field{})
	f := &d.fields[len(d.fields)-1]
	f.name = name
	f.kind = k
	f.hiddenIn = hidden
	return f
}

func (d *decoder) addNumber(name string, v int64)  { d.add(name, kindNumber, 0).number = v }
func (d *decoder) addString(name string, b []byte) { d.add(name, kindString, 0).bytes = b }
func (d *decoder) addMarker(name string, k kind)   { d.add(name, k, 0) }

// addOptionalString adds a string field unless b is empty.
func (d *decoder) addOptionalString(name string, b []byte) {
	if len(b) > 0 {
		d.addString(name, b)
	}
}

func (d *decoder) addEnum(name string, values [][]byte, v int64) {
	if v < 0 || v >= int64(len(values)) {
		d.fail("unknown %s %d", name, v)
		return
	}
	d.addString(name, values[v])
}

// addPath adds the path that the operation applies to. The Text format omits the field, because it prints the path in a
// separate column.
func (d *decoder) addPath(name string, path []byte) {
	d.path = path
	d.add(name, kindString, Text).bytes = path
}

// addTimestamp adds the operation's timestamp. The Text format omits the field, because it prints the time in a
// separate column.
func (d *decoder) addTimestamp(name string, millis int64) {
	d.millis = millis
	d.add(name, kindNumber, Text).number = millis
}

// hide omits d.fields[first:] from the given formats.
func (d *decoder) hide(first int, formats Format) {
	for i := first; i < len(d.fields); i++ {
		d.fields[i].hiddenIn |= formats
	}
}
