package qjournalpb

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

const knownPromiseField protowire.Number = 7_470_020

// SetKnownPromise adds an epoch to getJournalState between gojn nodes: to the request what the asking node has promised, to the
// answer what the other one would now name to a NameNode.
func SetKnownPromise(m proto.Message, epoch uint64) {
	addExtra(m, knownPromiseField, protowire.VarintType, protowire.AppendVarint(nil, epoch))
}

// KnownPromise is what SetKnownPromise added; 0 if there is none.
func KnownPromise(m proto.Message) uint64 {
	epoch, _ := protowire.ConsumeVarint(extra(m, knownPromiseField, protowire.VarintType))
	return epoch
}
