package hadooprpc

import (
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// truncatedText is the text of Java's InvalidProtocolBufferException.truncatedMessage.
const truncatedText = "While parsing a protocol message, the input ended unexpectedly in the middle of a field.  " +
	"This could mean either that the input has been truncated or that an embedded message misreported its own length."

// minAliasSize is the minimum size at which a bytes field aliases the input instead of being copied.
const minAliasSize = 4 << 10

var errTruncated = errorf(CodeApplication, ClassInvalidProtobuf, "%s", truncatedText)

// splitDelimited splits b into its leading varint-delimited message and the remaining bytes.
func splitDelimited(b []byte) (msg, rest []byte, err error) {
	n, size := protowire.ConsumeVarint(b)
	if size < 0 || n > uint64(len(b)-size) {
		return nil, nil, errTruncated
	}
	end := size + int(n)
	return b[size:end:end], b[end:], nil
}

// unmarshal parses b into m as Java's parseFrom does. Unknown fields are preserved, and missing required fields are
// listed in an InvalidProtocolBufferException. Large top-level bytes fields of m alias b.
func unmarshal(b []byte, m proto.Message) error {
	if err := unmarshalAlias(b, m); err != nil {
		if rpcErr, ok := errors.AsType[*Error](err); ok {
			return rpcErr
		}
		if err := protowire.ParseError(checkWireFormat(b)); err != nil {
			return errTruncated
		}
		return errorf(CodeApplication, ClassInvalidProtobuf, "Protocol message could not be parsed: %v", err)
	}
	if proto.CheckInitialized(m) == nil {
		return nil
	}
	return errorf(CodeApplication, ClassInvalidProtobuf, "%s", missingFieldsText(m))
}

// checkWireFormat returns the negative protowire error code for the first malformed field in b, or 0 if there is none.
func checkWireFormat(b []byte) int {
	for len(b) > 0 {
		_, _, n := protowire.ConsumeField(b)
		if n < 0 {
			return n
		}
		b = b[n:]
	}
	return 0
}

// unmarshalAlias merges b into m without copying large top-level bytes fields. It does not check for required fields.
func unmarshalAlias(b []byte, m proto.Message) error {
	options := proto.UnmarshalOptions{AllowPartial: true, Merge: true}
	if len(b) < minAliasSize {
		return options.Unmarshal(b, m)
	}
	r := m.ProtoReflect()
	fields := r.Descriptor().Fields()
	start := 0 // offset of the first byte not yet merged into m
	for at := 0; at < len(b); {
		num, typ, tag := protowire.ConsumeTag(b[at:])
		if tag < 0 {
			return errTruncated
		}
		size := protowire.ConsumeFieldValue(num, typ, b[at+tag:])
		if size < 0 {
			return errTruncated
		}
		end := at + tag + size
		f := fields.ByNumber(num)
		isSingularBytes := f != nil && f.Kind() == protoreflect.BytesKind && !f.IsList()
		if isSingularBytes && typ == protowire.BytesType && size >= minAliasSize {
			if err := options.Unmarshal(b[start:at], m); err != nil {
				return err
			}
			v, _ := protowire.ConsumeBytes(b[at+tag:])
			r.Set(f, protoreflect.ValueOfBytes(v[:len(v):len(v)]))
			start = end
		}
		at = end
	}
	return options.Unmarshal(b[start:], m)
}

// missingFieldsText lists the required fields that m lacks, in the format of Java's UninitializedMessageException
// (MessageReflection.findMissingFields).
func missingFieldsText(m proto.Message) string {
	var missing []string
	findMissingFields(m.ProtoReflect(), "", &missing)
	return "Message missing required fields: " + strings.Join(missing, ", ")
}

// maxMissingFields limits the number of missing fields reported, so that a message with a million incomplete
// submessages does not produce a huge error text.
const maxMissingFields = 100

// findMissingFields appends the paths of missing required fields to out: first those of m, in declaration order, and
// then those of its submessages.
func findMissingFields(m protoreflect.Message, prefix string, out *[]string) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if f.Cardinality() == protoreflect.Required && !m.Has(f) && len(*out) < maxMissingFields {
			*out = append(*out, prefix+string(f.Name()))
		}
	}
	for i := range fields.Len() {
		f := fields.Get(i)
		if f.Message() == nil || f.IsMap() || !m.Has(f) {
			continue
		}
		if !f.IsList() {
			findMissingFields(m.Get(f).Message(), prefix+string(f.Name())+".", out)
			continue
		}
		list := m.Get(f).List()
		for j := range list.Len() {
			if len(*out) >= maxMissingFields {
				return
			}
			findMissingFields(list.Get(j).Message(), fmt.Sprintf("%s%s[%d].", prefix, f.Name(), j), out)
		}
	}
}
