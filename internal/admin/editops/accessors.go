package editops

import (
	"slices"
	"strings"
)

// Opcode returns the opcode with the given [Name], and reports whether there is one. The name is case-insensitive, and
// the OP_ prefix is optional.
func Opcode(name string) (byte, bool) {
	name = "OP_" + strings.TrimPrefix(strings.ToUpper(name), "OP_")
	for opcode := range byte(255) {
		if Name(opcode) == name {
			return opcode, true
		}
	}
	return 0, false
}

// Path returns the path that the operation applies to, in its stored encoding. The result is empty if there is no path.
func (o *Op) Path() []byte { return o.path }

// Destination returns the new path of a rename, in its stored encoding. For other operations, the result is empty.
func (o *Op) Destination() []byte { return o.fieldBytes("DST") }

// MayOverwrite reports whether the operation is a create or a rename that was allowed to replace a file. The edit log does
// not record whether such a file existed.
func (o *Op) MayOverwrite() bool {
	isFlag := func(f field) bool { return f.name == "OVERWRITE" && f.number != 0 }
	isOption := func(option byte) bool { return renameOptions[option] == "OVERWRITE" }
	return slices.ContainsFunc(o.fields, isFlag) || slices.ContainsFunc(o.fieldBytes("OPTIONS"), isOption)
}

// ClientID returns the 16-byte ID of the RPC client that caused the operation, or an empty slice. The NameNode logs the
// ID only for calls that are not idempotent.
func (o *Op) ClientID() []byte {
	if n := len(o.fields); n >= 2 && o.fields[n-2].kind == kindUUID {
		return o.fields[n-2].bytes
	}
	return nil
}

// Creator returns the owner of the file that an OP_ADD creates, and the client's address. For other operations, ok is
// false.
func (o *Op) Creator() (owner, machine []byte, ok bool) {
	if o.opcode != opAdd || o.err != nil {
		return nil, nil, false
	}
	return o.fieldBytes("USERNAME"), o.fieldBytes("CLIENT_MACHINE"), true
}

func (o *Op) fieldBytes(name string) []byte {
	for i := range o.fields {
		if o.fields[i].name == name {
			return o.fields[i].bytes
		}
	}
	return nil
}

// QuoteIfNeeded returns name as the Text format prints it, quoted and escaped if necessary.
func QuoteIfNeeded(name []byte) string { return string(appendQuotedIfNeeded(nil, name)) }

// FormatUUID formats a 16-byte client ID as a UUID.
func FormatUUID(id []byte) string {
	f := field{kind: kindUUID, bytes: id}
	return string(f.appendPlain(nil))
}
