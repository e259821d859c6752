package qjournalpb

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// SetProgress adds to an answer to getJournalState, for other gojn nodes, the epoch of the last writer and the last transaction.
// Hadoop's calls have the first only in a recovery.
func SetProgress(m proto.Message, writer, last uint64) {
	addExtra(m, writerField, protowire.VarintType, protowire.AppendVarint(nil, writer))
	addExtra(m, lastField, protowire.VarintType, protowire.AppendVarint(nil, last))
}

// Progress is what SetProgress added; known is false if there is none, as in the answer of a Java node or an older gojn.
func Progress(m proto.Message) (writer, last uint64, known bool) {
	writer, n := protowire.ConsumeVarint(extra(m, writerField, protowire.VarintType))
	last, k := protowire.ConsumeVarint(extra(m, lastField, protowire.VarintType))
	return writer, last, n > 0 && k > 0
}
