package allowvote

import (
	"context"
	"errors"
	"fmt"

	"gojn/internal/admin"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// errMember means that the local node may be in the list of the site files.
var errMember = errors.New("this node may already be in the list of JournalNodes")

// checkNewNode returns the highest promised epoch if the local node is new, and so may vote although it has no edits: a list that adds
// one node has no majority without a node of the current list that has them.
//
// The local node does not vote, so it is not in the list if all listed nodes do. No NameNode may name it either, or it could be a member
// that was wiped. The active NameNode has then recovered all edits without it, and nothing that it has ever promised still matters.
func checkNewNode(c *admin.Cluster) (promised storage.Epoch, err error) {
	if c == nil {
		return 0, errMember
	}
	ctx, j := context.Background(), c.Journals[0] // Each query has the cluster's timeout.
	q, err := c.Poll(ctx, j)
	if err != nil || q.Count(func(n admin.Node) bool { return n.Error == "" && n.Votes }) < len(q.Nodes) {
		return 0, errMember
	}
	var listed []peers.Peer
	for _, n := range q.Nodes {
		listed = append(listed, n.Peer)
		promised = max(promised, n.Promised)
	}
	const refusal = "this node is not in the list, and may vote only while every NameNode runs with that list and one is active"
	nameNodes := c.QueryNameNodes(ctx, j)
	for _, n := range nameNodes {
		list, err := c.NameNodeList(ctx, n, listed)
		if err != nil || !c.SameNodes(ctx, list, listed) {
			return 0, fmt.Errorf("%s, but NameNode %s is not known to do so: see 'journalnode change-nodes'", refusal, n.Name())
		}
	}
	if len(admin.InState(nameNodes, admin.NameNodeActive)) != 1 {
		return 0, fmt.Errorf("%s, but the site files name no NameNode that is active: see 'journalnode change-nodes'", refusal)
	}
	return promised, nil
}
