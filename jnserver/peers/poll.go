package peers

import (
	"context"
	"slices"
	"sync"
	"time"

	"gojn/jnserver/quorum"
	"gojn/storage"
)

// Poll queries all other nodes of a journal concurrently about their writer and their progress. Manifests are requested
// from txid since, so a recent txid keeps them short. It fails only if the list of nodes cannot be determined; the
// error wraps ErrNotConfigured if no list is configured.
//
// The earlier argument holds the responses to the previous poll. It spares a Java JournalNode the cost of reading its
// in-progress segment in order to list it: if the node had such a segment at the previous poll, and has neither
// promised an epoch nor finalized the segment since, Poll reuses the node's previous last txid.
func (p *Peers) Poll(ctx context.Context, jid string, since storage.TxID, earlier []quorum.Node) (quorum.Others, error) {
	ctx, cancel := p.withTimeout(ctx, p.cfg.Timeout)
	defer cancel()
	j := p.journal(jid)
	others, answers, err := p.pollStates(ctx, j, p.cfg.StateTimeout)
	if err != nil {
		return others, err
	}
	var wg sync.WaitGroup
	for i, n := range others.Answers {
		if n.Error != "" {
			continue
		}
		a := answers[slices.IndexFunc(answers, func(a stateResult) bool { return a.err == nil && a.peer.String() == n.Name })]
		if n.LacksProgress {
			wg.Go(func() { p.addSegments(ctx, &others.Answers[i], a.peer, j, since, earlier) })
		}
	}
	wg.Wait()
	return others, nil
}

// QuickPoll is like [Peers.Poll], but fetches no manifests. It makes one call per node, which is served from memory, with
// limit as its timeout.
func (p *Peers) QuickPoll(ctx context.Context, jid string, limit time.Duration) (quorum.Others, error) {
	others, _, err := p.pollStates(ctx, p.journal(jid), limit)
	return others, err
}

func (p *Peers) pollStates(ctx context.Context, j Journal, limit time.Duration) (quorum.Others, []stateResult, error) {
	q, err := p.nodeListFor(j)
	if err != nil {
		return quorum.Others{}, nil, err
	}
	nodes, _ := p.resolveAll(ctx, q.nodes)
	p.recordPosition(j.ID, nodes)
	answers := p.queryAll(ctx, j, nodes, limit)
	others := p.toOthers(j.ID, answers)
	if !slices.ContainsFunc(answers, stateResult.isSelf) {
		// This node may or may not be listed under another name. It is safer to assume the larger cluster.
		others.Nodes = max(others.Nodes, len(nodes)+1)
	}
	return others, answers, nil
}

// addSegments completes n from the manifests of a Java JournalNode. A node without an
// in-progress segment is not writing. The converse does not hold, because a restarted Java JournalNode still lists its
// in-progress file.
func (p *Peers) addSegments(ctx context.Context, n *quorum.Node, peer Peer, j Journal, since storage.TxID, earlier []quorum.Node) {
	var r Report
	err := p.addFinalized(ctx, &r, peer, j, since)
	i := slices.IndexFunc(earlier, func(e quorum.Node) bool {
		return e.Name == n.Name && e.Promised == n.Promised && e.Segment > r.Last
	})
	switch {
	case err != nil:
	case i >= 0 && n.Java:
		r.InProgress, r.Last = earlier[i].Segment, earlier[i].Last
	default:
		err = p.addInProgress(ctx, &r, peer, j)
	}
	if err != nil {
		n.Error = err.Error()
		return
	}
	n.Segment = r.InProgress
	n.Last = r.Last
	n.Committed = max(r.Committed, 0)
	for _, s := range r.Segments {
		n.FinalizedEnds = append(n.FinalizedEnds, s.Last)
	}
	if n.Writing == quorum.Unknown && r.InProgress == 0 {
		n.Writing = quorum.No
	}
}
