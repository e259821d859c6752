package editops

import (
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
)

// A list is a kind of list that can have millions of elements. Their fields would need up to 300 times their bytes, so a long
// list is only checked and becomes one field of kindLong, which is decoded again piece by piece when it is needed.
type list int64

const (
	blockList        list = iota
	compactBlockList      // sizes and generation stamps are differences from the previous block's
	packedACLList         // entries of one byte, 0nsttppp: whether a name follows, scope, type, permission (AclEditLogUtil)
	protoACLList          // of an AclEditLogProto
	xattrList             // of an XAttrEditLogProto
	sourceList
)

// fullPiece is the number of fields from which a list is long.
const fullPiece = 1024

// bracketed adds a list in its brackets.
func (d *decoder) bracketed(name string, l list, message []byte) {
	d.bracket(name, kindList)
	d.list(l, message)
	d.bracket(name, kindListEnd)
}

// list adds the elements of a list, which are in message if that is protobuf's, and else are read.
func (d *decoder) list(l list, message []byte) {
	from := d.rest
	if l == protoACLList || l == xattrList {
		from = message
	}
	d.listStart, d.long = len(d.fields), false
	if d.elements(l, from); d.long {
		d.fields = append(d.fields[:d.listStart], field{kind: kindLong, number: int64(l), bytes: from})
	}
}

// pieces calls use with the fields of a long list, whole elements at a time.
func (f *field) pieces(use func([]field)) {
	d := decoder{rest: f.bytes, use: use}
	d.elements(list(f.number), f.bytes)
	use(d.fields)
}

// endElement drops the fields of the current list if they fill a piece. It reports whether the list can go on.
func (d *decoder) endElement() bool {
	if len(d.fields)-d.listStart >= fullPiece {
		if d.use != nil {
			d.use(d.fields)
		}
		d.fields, d.long = d.fields[:d.listStart], true
	}
	return d.err == nil
}

func (d *decoder) elements(l list, message []byte) {
	switch l {
	case blockList:
		for n := d.count(d.int32()); n > 0 && d.endElement(); n-- {
			d.block(d.int64(), d.int64(), d.int64())
		}
	case compactBlockList:
		var size, stamp int64
		for n := d.count(d.vlong()); n > 0 && d.endElement(); n-- {
			id := d.int64()
			size += d.vlong()
			stamp += d.vlong()
			d.block(id, size, stamp)
		}
	case packedACLList:
		for n := d.count(d.int32()); n > 0 && d.endElement(); n-- {
			bits := d.unsigned(1)
			var name []byte
			if bits&0x40 != 0 {
				name = d.utf8()
			}
			d.aclEntry(bits>>5&1, bits>>3&3, bits&7, name)
		}
	case sourceList:
		for i, n := int64(1), d.count(d.int32()); i <= n && d.endElement(); i++ {
			d.string("SOURCE"+strconv.FormatInt(i, 10), d.utf8())
		}
	case protoACLList, xattrList:
		d.eachProto(message, func(num protowire.Number, v protoValue) {
			if num != 2 || !d.endElement() {
				return
			}
			if e := d.proto(v.bytes); l == xattrList {
				d.xattr(e[1].number, e[2].bytes, e[3].bytes)
			} else {
				d.aclEntry(e[2].number, e[1].number, e[3].number, e[4].bytes)
			}
		})
	}
}
