package peers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"gojn/jnserver/quorum"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// Holders queries all other nodes concurrently about their copies of the segment that begins at first, without using
// any call reserved for a writer. It returns the responses, the size of the cluster (0 if that is uncertain), and the
// errors of any failed queries. If this node is not among the configured nodes, it returns only an error that matches
// ErrNotListed. Holders is part of the journal.Holders interface.
func (p *Peers) Holders(
	ctx context.Context, jid string, info storage.StorageInfo, first storage.TxID,
) (list []quorum.Holder, all int, err error) {
	ctx, cancel := p.withTimeout(ctx, p.cfg.Timeout)
	defer cancel()
	j := p.journal(jid)
	q, err := p.nodeListFor(j)
	if err != nil {
		return nil, 0, fmt.Errorf("no other node is asked: %w (%s)", err, keySharedEdits)
	}
	nodes, _ := p.resolveAll(ctx, q.nodes)
	holders := make([]quorum.Holder, len(nodes))
	answers := make([]stateResult, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		answers[i] = stateResult{node: n, err: ErrMyself}
		if !n.self {
			wg.Go(func() { holders[i], answers[i] = p.queryHolder(ctx, n, j, first) })
		}
	}
	wg.Wait()
	var counted []stateResult
	for i, a := range answers {
		switch {
		case a.isSelf():
		case a.err != nil && err == nil:
			err = a.err
		case a.err != nil:
			err = fmt.Errorf("%w; %w", err, a.err)
		case !slices.ContainsFunc(counted, a.sameNode):
			holders[i].URL = holders[i].URL + SegmentRequest{JournalID: jid, First: first, StorageInfo: &info, Want: EvenDamaged}.Path()
			counted = append(counted, a)
			list = append(list, holders[i])
		}
	}
	switch listed := slices.ContainsFunc(answers, stateResult.isSelf); {
	case !listed && err != nil: // one of the unreachable addresses may be this node's
		return nil, 0, fmt.Errorf("%w; %w", ErrNotListed, err)
	case !listed:
		return nil, 0, ErrNotListed
	}
	// The size of the cluster is uncertain if one DNS name may stand for several nodes, since DNS may omit those that
	// are down. It is also uncertain if the list was configured for another journal.
	if !p.cfg.SharedEdits.ResolveNames && q.journalID == jid {
		all = len(nodes)
	}
	return list, all, err
}

// Holder repeats the query of Holders for the named node. It is part of the journal.Holders interface.
func (p *Peers) Holder(ctx context.Context, jid, name string, first storage.TxID) (quorum.Holder, error) {
	j := p.journal(jid)
	all, err := p.All(ctx, j)
	i := slices.IndexFunc(all, func(peer Peer) bool { return peer.String() == name })
	if i < 0 {
		return quorum.Holder{}, errors.Join(fmt.Errorf("%s is no longer one of this journal's JournalNodes", name), err)
	}
	h, a := p.queryHolder(ctx, node{peer: all[i]}, j, first)
	return h, a.err
}

// queryHolder queries one node about the segment that begins at first, and sets h.URL to the node's base URL. For a
// Java JournalNode, it derives the segment's state from the manifest.
func (p *Peers) queryHolder(ctx context.Context, n node, j Journal, first storage.TxID) (h quorum.Holder, a stateResult) {
	p.forgetRefusals()
	ctx, cancel := p.withTimeout(ctx, p.cfg.StateTimeout)
	defer cancel()
	req := &pb.GetJournalStateRequestProto{Jid: j.id(), NameServiceId: j.nameservice()}
	pb.AskForSegment(req, int64(first))
	a = stateResult{node: n, state: new(pb.GetJournalStateResponseProto)}
	a.addr, a.err = p.call(ctx, n.peer, qJournal, "getJournalState", req, a.state)
	if a.err != nil {
		return h, a
	}
	h = quorum.Holder{Node: n.peer.String(), Promised: a.promised(), Votes: a.vote() != pb.VoteWithheld}
	h.URL, a.err = baseURL(n.peer, a.state.GetFromURL(), a.state.GetHttpPort())
	if a.err != nil {
		return h, a
	}
	if reported, ok := pb.HolderOf(a.state); ok {
		is := func(flag int64) bool { return reported.Flags&flag != 0 }
		h.Votes = is(pb.HolderVotes)
		h.Finalized = is(pb.HolderFinalized)
		h.MovedOn = is(pb.HolderMovedOn)
		h.Had = storage.TxID(reported.Had)
		h.Last = storage.TxID(reported.Last)
		if is(pb.HolderOrigin) {
			h.Origin = &quorum.Origin{
				Writer:      storage.Epoch(reported.Writer),
				AcceptedIn:  storage.Epoch(reported.AcceptedIn),
				AcceptedEnd: storage.TxID(reported.AcceptedEnd),
			}
		}
		return h, a
	}
	var m Manifest
	m, a.err = p.manifest(ctx, n.peer, j, first)
	h.Had = m.Committed
	for _, s := range m.Segments {
		if s.First == first {
			h.Finalized = true
			h.Last = s.Last
		} else if s.Last >= first {
			h.MovedOn = true
		}
	}
	return h, a
}
