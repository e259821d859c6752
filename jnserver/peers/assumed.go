package peers

import "context"

// assumedJournal holds the arguments to Assume for a journal that is not in the configuration.
type assumedJournal struct {
	sameNodesAs    Journal
	checkQueryable func(context.Context, Peer) error
}

// Assume declares that the journal jid, which is not in the configuration, has the same nodes as the configured journal
// passed as like. If mayAsk is not nil, [Peers.Report] calls it before querying a peer about jid, and skips the query
// if mayAsk returns an error.
func (p *Peers) Assume(jid string, like Journal, mayAsk func(context.Context, Peer) error) {
	p.assumed.Store(jid, assumedJournal{like, mayAsk})
}

func (p *Peers) assumedFor(jid string) (assumedJournal, bool) {
	stored, _ := p.assumed.Load(jid)
	a, ok := stored.(assumedJournal)
	return a, ok
}
