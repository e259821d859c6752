package peers

import "context"

// assumed is a journal that no key names.
type assumed struct {
	like   Journal
	mayAsk func(context.Context, Peer) error
}

// Assume takes the nodes of like for those of the journal jid, which no key names. mayAsk, if not nil, is called before each
// Report, and its error ends that.
func (p *Peers) Assume(jid string, like Journal, mayAsk func(context.Context, Peer) error) {
	p.assumed.Store(jid, assumed{like, mayAsk})
}

func (p *Peers) assumedFor(jid string) (assumed, bool) {
	stored, _ := p.assumed.Load(jid)
	a, ok := stored.(assumed)
	return a, ok
}
