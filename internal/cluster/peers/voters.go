package peers

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
)

// Voters asks all other nodes of the journal what they count for, on behalf of this node, from a command; self is its address
// as Config.Listen or the configuration may have it. What the answers prove:
//
//   - getJournalState: that the journal is formatted. Not the epoch that it promised: an emptied node learns that from others. A
//     gojn node adds whether it votes, and whether a writer has ever started a segment on it.
//   - the last writer's epoch, which writerEpoch reads from /jmx at the node's URL: the same of a Java node, which always votes.
//     Only startLogSegment sets it.
//   - a manifest would prove nothing: an emptied node may have fetched finalized segments from others.
//
// The error is why the nodes are not known.
func (p *Peers) Voters(
	ctx context.Context, jid string, self Peer, writerEpoch func(ctx context.Context, url string) (storage.Epoch, error),
) (quorum.Others, error) {
	if p.cfg.SharedEdits.ResolveNames {
		return quorum.Others{}, errors.New("dfs.namenode.edits.qjournals.resolution-enabled is true, and a name may leave out nodes that are down; " +
			"list each node: -D dfs.namenode.edits.qjournals.resolution-enabled=false -D " + keySharedEdits + "=qjournal://HOST:PORT;.../" + jid)
	}
	j := p.journal(jid)
	nodes, err := p.voters(ctx, j)
	if err != nil {
		return quorum.Others{}, err
	}
	names, selves := make([]string, len(nodes)), 0
	for i, n := range nodes {
		names[i] = n.peer.String()
		if nodes[i].self = n.self || n.peer == self; nodes[i].self {
			selves++
		}
	}
	if selves != 1 {
		return quorum.Others{}, fmt.Errorf("%s names %s, and this node, %s, %d times, not once; correct the list, or name this node as it is there: "+
			"-D dfs.journalnode.rpc-address=HOST:PORT", keySharedEdits, strings.Join(names, ", "), self, selves)
	}
	others := quorum.Others{Nodes: len(nodes)}
	for _, a := range p.askAll(ctx, j, nodes, p.cfg.VoteTimeout) {
		if a.isSelf() {
			continue
		}
		n := a.said()
		if n.Java {
			base, _ := baseURL(a.peer, a.state.GetFromURL(), a.state.GetHttpPort())
			switch epoch, err := writerEpoch(ctx, base); {
			case err != nil:
				n.Standing, n.Error = quorum.Silent, err.Error()
			case epoch > 0:
				n.Standing = quorum.Informed
			default:
				n.Standing = quorum.Blank
			}
		}
		others.Answers = append(others.Answers, n)
	}
	return others, context.Cause(ctx)
}
