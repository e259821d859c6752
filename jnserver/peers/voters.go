package peers

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gojn/jnserver/quorum"
	"gojn/storage"
)

// Voters returns the voting states of the journal's other nodes, for a command that acts on behalf of this node. This
// node must be listed exactly once, either as self or under the address from Config.Listen. Voters fails if it cannot
// determine the list of nodes, or if ctx is done.
//
// A gojn node reports in getJournalState whether it votes and whether a writer has ever started a segment on it. A Java
// JournalNode always votes. To learn whether it has had a writer, Voters calls writerEpoch, which reads the last
// writer's epoch from /jmx at the given URL. Only startLogSegment sets that epoch. Neither the promised epoch nor a
// manifest would be proof, because a wiped node can obtain promises and finalized segments from others.
func (p *Peers) Voters(
	ctx context.Context, jid string, self Peer, writerEpoch func(ctx context.Context, url string) (storage.Epoch, error),
) (quorum.Others, error) {
	if p.cfg.SharedEdits.ResolveNames {
		return quorum.Others{}, errors.New("dfs.namenode.edits.qjournals.resolution-enabled is true, " +
			"and a DNS name may omit nodes that are down; " +
			"list each node: -D dfs.namenode.edits.qjournals.resolution-enabled=false -D " +
			keySharedEdits + "=qjournal://HOST:PORT;.../" + jid)
	}
	j := p.journal(jid)
	nodes, err := p.resolveMembers(ctx, j)
	if err != nil {
		return quorum.Others{}, err
	}
	names := make([]string, len(nodes))
	selves := 0
	for i, n := range nodes {
		names[i] = n.peer.String()
		if n.self || n.peer == self {
			nodes[i].self = true
			selves++
		}
	}
	if selves != 1 {
		return quorum.Others{}, fmt.Errorf("%s (%s) must list this node, %s, exactly once, but lists it %d times; correct the list, "+
			"or specify this node's address as it is listed: -D dfs.journalnode.rpc-address=HOST:PORT",
			keySharedEdits, strings.Join(names, ", "), self, selves)
	}
	others := quorum.Others{Nodes: len(nodes)}
	for _, a := range p.queryAll(ctx, j, nodes, p.cfg.VoteTimeout) {
		if a.isSelf() {
			continue
		}
		n := a.toNode()
		if n.Java {
			base, _ := baseURL(a.peer, a.state.GetFromURL(), a.state.GetHttpPort())
			epoch, err := writerEpoch(ctx, base)
			switch {
			case err != nil:
				n.VotingState = quorum.Silent
				n.Error = err.Error()
			case epoch > 0:
				n.VotingState = quorum.VotesWithEdits
			default:
				n.VotingState = quorum.VotesWithoutEdits
			}
		}
		others.Answers = append(others.Answers, n)
	}
	return others, context.Cause(ctx)
}
