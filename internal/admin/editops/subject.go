package editops

import (
	"strings"
)

// Opcode is the inverse of Name. Case does not count, and OP_ may be left out.
func Opcode(name string) (byte, bool) {
	name = "OP_" + strings.TrimPrefix(strings.ToUpper(name), "OP_")
	for opcode := range byte(255) {
		if Name(opcode) == name {
			return opcode, true
		}
	}
	return 0, false
}

// Path returns what the operation is about, as it is stored; nothing if it has no path.
func (o *Op) Path() []byte { return o.path }

// ClientID returns the 16 bytes that name the caller's RPC client. Only calls that must not be repeated have them.
func (o *Op) ClientID() []byte {
	if n := len(o.fields); n >= 2 && o.fields[n-2].kind == kindUUID {
		return o.fields[n-2].bytes
	}
	return nil
}

// Creator returns the owner of a new file and the address of the client that creates it.
func (o *Op) Creator() (owner, machine []byte, ok bool) {
	if o.opcode != opAdd || o.err != nil {
		return nil, nil, false
	}
	return o.value("USERNAME"), o.value("CLIENT_MACHINE"), true
}

func (o *Op) value(name string) []byte {
	for i := range o.fields {
		if o.fields[i].name == name {
			return o.fields[i].bytes
		}
	}
	return nil
}

// Word returns a name as the format Text prints it.
func Word(name []byte) string { return string(appendWord(nil, name)) }

// UUID returns a client's id as all formats print it.
func UUID(id []byte) string { return string((&field{kind: kindUUID, bytes: id}).appendPlain(nil)) }
