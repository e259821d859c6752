package qjournalpb

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// Vote is what a gojn JournalNode adds to its answer to getJournalState for other gojn nodes: what it counts for in an election.
type Vote uint64

const (
	// VoteUnknown is the state of a node which does not say: a Java node, which always votes, or an older gojn.
	VoteUnknown Vote = iota
	// VoteWithheld is the state of a node which does not know what it has promised, and takes no part.
	VoteWithheld
	// VoteBlank is the state of a node which votes and on which no writer has ever started a segment.
	VoteBlank
	// VoteInformed is the state of a node which votes and on which a writer has started a segment.
	VoteInformed
)

// SetVote adds a vote to an answer.
func SetVote(m proto.Message, v Vote) {
	addExtra(m, voteField, protowire.VarintType, protowire.AppendVarint(nil, uint64(v)))
}

// VoteOf is what SetVote added, VoteUnknown if that is nothing or no vote.
func VoteOf(m proto.Message) Vote {
	v, n := protowire.ConsumeVarint(extra(m, voteField, protowire.VarintType))
	if n < 0 || Vote(v) > VoteInformed {
		return VoteUnknown
	}
	return Vote(v)
}
