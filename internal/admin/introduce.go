package admin

import (
	"context"
	"net"
	"sync"

	"gojn/internal/security"
)

// introduce authenticates by RPC to each node that has waived the ticket for downloads. Such a node sends edits only to addresses that it
// knows. The outcome is ignored, because the node records the address even if a service ACL refuses the call.
func (c *Cluster) introduce(ctx context.Context, q Quorum) {
	if c.user == nil {
		return
	}
	config := c.peersConfig
	if config.Dial = c.options.Dial; config.Dial == nil {
		config.Dial = new(net.Dialer).DialContext // The connection must have the source address of a download, not that of a principal's host.
	}
	user := &security.Credentials{Login: c.user.Login, NodePrincipal: c.nodePrincipal, Protection: c.Settings.Security.Protection}
	client := user.Peers(config)
	defer client.Close()
	var wg sync.WaitGroup
	for _, n := range q.Nodes {
		if n.waivesTicket {
			wg.Go(func() { _, _ = client.JournalState(ctx, n.Peer, q.Journal) })
		}
	}
	wg.Wait()
}
