package qjournalpb

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// A gojn node that repairs a segment adds its first txid to getJournalState, and a gojn node adds a Holder to the answer.
const (
	segmentField protowire.Number = 7_470_010 + iota
	holderField
)

// AskForSegment adds to a request of getJournalState which segment it is about.
func AskForSegment(m proto.Message, first int64) {
	addExtra(m, segmentField, protowire.VarintType, protowire.AppendVarint(nil, uint64(first)))
}

// AskedSegment is what AskForSegment added.
func AskedSegment(m proto.Message) (first int64, asked bool) {
	v, n := protowire.ConsumeVarint(extra(m, segmentField, protowire.VarintType))
	return int64(v), n > 0
}

// Holder is what a node has of that segment. It is sent as varints in this order; later versions may add more.
type Holder struct {
	// Flags is a set of HolderVotes and its like.
	Flags int64
	// Had is the last txid that is committed or was in the file, and Last that of a finalized file.
	Had, Last int64
	// Writer is the last writer's epoch, AcceptedIn and AcceptedEnd are the recovery record.
	Writer, AcceptedIn, AcceptedEnd int64
}

// The flags of a Holder.
const (
	HolderVotes     = 1 << iota // it was not wiped
	HolderFinalized             // Last is valid
	HolderMovedOn               // it has a later segment
	HolderOrigin                // Writer and the recovery record are valid
)

func (h *Holder) numbers() []*int64 {
	return []*int64{&h.Flags, &h.Had, &h.Last, &h.Writer, &h.AcceptedIn, &h.AcceptedEnd}
}

// SetHolder adds a Holder to an answer.
func SetHolder(m proto.Message, h Holder) {
	var b []byte
	for _, n := range h.numbers() {
		b = protowire.AppendVarint(b, uint64(*n))
	}
	addExtra(m, holderField, protowire.BytesType, protowire.AppendBytes(nil, b))
}

// HolderOf is what SetHolder added; false if there is none, as in the answer of a Java node or an older gojn.
func HolderOf(m proto.Message) (h Holder, ok bool) {
	b, _ := protowire.ConsumeBytes(extra(m, holderField, protowire.BytesType))
	for _, number := range h.numbers() {
		v, n := protowire.ConsumeVarint(b)
		if n < 0 {
			return Holder{}, false
		}
		*number, b = int64(v), b[n:]
	}
	return h, true
}
