package peers

import (
	"context"
	"slices"
	"sync"
	"time"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
)

// Look asks all other nodes of a journal, at the same time, about its writer and how far they are. The answers are shorter the nearer
// since is to the end of the log. The error is why the nodes are not known; it wraps ErrNotConfigured if no key names them.
//
// A Java node reads its segment in progress to list it. It is spared that if it had one in earlier and has neither promised nor
// finalized anything since; its Last is then the earlier one.
func (p *Peers) Look(ctx context.Context, jid string, since storage.TxID, earlier []quorum.Node) (quorum.Others, error) {
	ctx, cancel := p.within(ctx, p.cfg.Timeout)
	defer cancel()
	j := p.journal(jid)
	others, answers, err := p.states(ctx, j, p.cfg.SourceTimeout)
	if err != nil {
		return others, err
	}
	var asking sync.WaitGroup
	for i, n := range others.Answers {
		if n.Error != "" {
			continue
		}
		a := answers[slices.IndexFunc(answers, func(a answer) bool { return a.err == nil && a.peer.String() == n.Name })]
		if n.Terse {
			asking.Go(func() { p.addSegments(ctx, &others.Answers[i], a.peer, j, since, earlier) })
		}
	}
	asking.Wait()
	return others, nil
}

// Glance is Look without manifests: one call, which every node answers from memory within limit.
func (p *Peers) Glance(ctx context.Context, jid string, limit time.Duration) (quorum.Others, error) {
	others, _, err := p.states(ctx, p.journal(jid), limit)
	return others, err
}

func (p *Peers) states(ctx context.Context, j Journal, limit time.Duration) (quorum.Others, []answer, error) {
	q, err := p.quorum(j)
	if err != nil {
		return quorum.Others{}, nil, err
	}
	nodes, _ := p.resolveAll(ctx, q.nodes)
	p.notePlace(j.ID, nodes)
	answers := p.askAll(ctx, j, nodes, limit)
	others := p.others(j.ID, answers)
	if !slices.ContainsFunc(answers, answer.isSelf) { // it may be one of them under another name: a majority of more is the safe answer
		others.Nodes = max(others.Nodes, len(nodes)+1)
	}
	return others, answers, nil
}

// addSegments adds what the manifests of a Java node or an older gojn say. Without a segment in progress none is open. With one it
// may be: a Java node that was restarted has its file in progress too, and does not write it.
func (p *Peers) addSegments(ctx context.Context, n *quorum.Node, peer Peer, j Journal, since storage.TxID, earlier []quorum.Node) {
	var r Report
	err := p.addFinalized(ctx, &r, peer, j, since)
	i := slices.IndexFunc(earlier, func(e quorum.Node) bool { return e.Name == n.Name && e.Promised == n.Promised && e.Segment > r.Last })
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
	n.Segment, n.Last, n.Committed = r.InProgress, r.Last, max(r.Committed, 0)
	for _, s := range r.Segments {
		n.Ends = append(n.Ends, s.Last)
	}
	if n.Writing == quorum.Unknown && r.InProgress == 0 {
		n.Writing = quorum.No
	}
}
