package qjournalpb

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// Private fields used to repair a segment. The repairing node adds the segment's first txid to a getJournalState
// request, and a gojn peer adds a Holder to the response.
const (
	segmentField protowire.Number = 7_470_010 + iota
	holderField
)

// AskForSegment marks a getJournalState request as a query about the segment that starts at txid first.
func AskForSegment(m proto.Message, first int64) {
	addPrivateField(m, segmentField, protowire.VarintType, protowire.AppendVarint(nil, uint64(first)))
}

// AskedSegment returns the txid stored by AskForSegment and reports whether it is present.
func AskedSegment(m proto.Message) (first int64, asked bool) {
	v, n := protowire.ConsumeVarint(privateField(m, segmentField, protowire.VarintType))
	return int64(v), n > 0
}

// A Holder describes a node's copy of the segment requested with AskForSegment. Its fields are encoded as varints in
// declaration order; later versions may append more.
type Holder struct {
	// Flags is a bit set of HolderVotes, HolderFinalized, HolderMovedOn and HolderOrigin.
	Flags int64
	// Had is the higher of the committed txid known to the node and the last txid known to have been written to its
	// copy of the segment. Last is the segment's last txid if the node has finalized it.
	Had, Last int64
	// Writer is the last writer's epoch. AcceptedIn and AcceptedEnd are the epoch and end txid of the recovery that the
	// node accepted for the segment, if any.
	Writer, AcceptedIn, AcceptedEnd int64
}

// Bits of Holder.Flags.
const (
	HolderVotes     = 1 << iota // the node may take part in a recovery, unlike one that has lost its directory
	HolderFinalized             // the node has finalized the segment, so Last is valid
	HolderMovedOn               // the node has a later segment
	HolderOrigin                // Writer, AcceptedIn and AcceptedEnd are valid
)

func (h *Holder) wireFields() []*int64 {
	return []*int64{&h.Flags, &h.Had, &h.Last, &h.Writer, &h.AcceptedIn, &h.AcceptedEnd}
}

// SetHolder adds h to a getJournalState response.
func SetHolder(m proto.Message, h Holder) {
	var b []byte
	for _, n := range h.wireFields() {
		b = protowire.AppendVarint(b, uint64(*n))
	}
	addPrivateField(m, holderField, protowire.BytesType, protowire.AppendBytes(nil, b))
}

// HolderOf returns the Holder stored by SetHolder and reports whether it is present. Java JournalNodes do not send one.
func HolderOf(m proto.Message) (h Holder, ok bool) {
	b, _ := protowire.ConsumeBytes(privateField(m, holderField, protowire.BytesType))
	for _, number := range h.wireFields() {
		v, n := protowire.ConsumeVarint(b)
		if n < 0 {
			return Holder{}, false
		}
		*number = int64(v)
		b = b[n:]
	}
	return h, true
}
