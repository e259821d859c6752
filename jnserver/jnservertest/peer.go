package jnservertest

import (
	"context"
	"errors"

	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A Peer is the only other node of a journal that repairs a segment. It implements repair.Holders. The bytes of its copy come
// from the journal's fetcher.
type Peer struct {
	Copy quorum.Holder
	Down bool
}

// FinalizedPeer returns a Peer that has finalized the segment at txid last.
func FinalizedPeer(last storage.TxID) *Peer {
	return &Peer{Copy: quorum.Holder{Votes: true, Had: last, Finalized: true, Last: last}}
}

// Holders returns the peer's copy, unless the peer is down.
func (p *Peer) Holders(ctx context.Context, jid string, _ storage.StorageInfo, first storage.TxID) ([]quorum.Holder, int, error) {
	const nodes = 2
	h, err := p.Holder(ctx, jid, "jn2", first)
	if err != nil {
		return nil, nodes, err
	}
	return []quorum.Holder{h}, nodes, nil
}

// Holder returns the peer's copy, unless the peer is down.
func (p *Peer) Holder(_ context.Context, _, node string, _ storage.TxID) (quorum.Holder, error) {
	if p.Down {
		return quorum.Holder{}, errors.New("connection refused")
	}
	h := p.Copy
	h.Node, h.URL = node, "http://"+node+"/getJournal"
	return h, nil
}
