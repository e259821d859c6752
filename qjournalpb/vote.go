package qjournalpb

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// A Vote indicates whether a node votes, that is, whether it promises new epochs and takes part in recovery during a
// failover. A gojn node includes it in getJournalState responses to other gojn nodes.
type Vote uint64

const (
	// VoteUnknown means that the node did not report its state. It is a Java JournalNode, which always votes.
	VoteUnknown Vote = iota
	// VoteWithheld means that the node takes no part in failovers, for example because it has lost the record of which
	// epoch it promised, or because of files that an operator has added to its directory.
	VoteWithheld
	// VoteBlank means that the node takes part in failovers, but no NameNode has ever started a segment on it.
	VoteBlank
	// VoteInformed means that the node takes part in failovers, and a NameNode has started a segment on it.
	VoteInformed
)

// SetVote adds v to a getJournalState response.
func SetVote(m proto.Message, v Vote) {
	addPrivateField(m, voteField, protowire.VarintType, protowire.AppendVarint(nil, uint64(v)))
}

// VoteOf returns the Vote stored by SetVote, or VoteUnknown if it is absent or invalid.
func VoteOf(m proto.Message) Vote {
	v, n := protowire.ConsumeVarint(privateField(m, voteField, protowire.VarintType))
	if n < 0 || Vote(v) > VoteInformed {
		return VoteUnknown
	}
	return Vote(v)
}
