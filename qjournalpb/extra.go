package qjournalpb

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// What gojn nodes tell each other travels in fields that Hadoop's messages do not have: Java nodes pass over them. The numbers are
// far from Hadoop's.
const (
	processField protowire.Number = 7_470_000 + iota
	voteField
	writingField
	writerField
	lastField
)

// addExtra adds a field with its value as protowire encodes it.
func addExtra(m proto.Message, num protowire.Number, typ protowire.Type, value []byte) {
	r := m.ProtoReflect()
	old := r.GetUnknown()
	r.SetUnknown(append(protowire.AppendTag(old[:len(old):len(old)], num, typ), value...))
}

// extra is the encoded value of the first such field, nil if there is none.
func extra(m proto.Message, num protowire.Number, typ protowire.Type) []byte {
	for b := m.ProtoReflect().GetUnknown(); len(b) > 0; {
		n, t, length := protowire.ConsumeField(b)
		if length < 0 {
			return nil
		}
		if n == num && t == typ {
			return b[protowire.SizeTag(num):length]
		}
		b = b[length:]
	}
	return nil
}
