package peers

import (
	"errors"
	"strings"
	"time"

	"gojn/hadooprpc"
)

// A Hadoop 2 node with service authorization rejects every connection for InterQJournalProtocol, and counts each
// attempt in RpcAuthorizationFailures, a metric on which operators alert. To keep that count low, a peer's refusal is
// cached, and the protocol is not tried on that peer again while the refusal is in the cache.
const (
	refusalTTL = 10 * time.Minute
	// With Kerberos the refusal expires sooner. All queries then need InterQJournalProtocol, so no other call can
	// reveal that the peer has been upgraded.
	kerberosRefusalTTL = time.Minute
)

type refusal struct {
	err   error
	until time.Time
}

// recentRefusal returns the cached refusal that applies to r, or nil if the call should be attempted.
func (p *Peers) recentRefusal(r route) error {
	stored, _ := p.refusals.Load(r.peer)
	last, ok := stored.(refusal)
	needsInterQJournal := r.protocol == interQJournal || p.cfg.Secure != nil
	if ok && needsInterQJournal && time.Now().Before(last.until) {
		return last.err
	}
	return nil
}

// noteFailure caches err if the peer rejected the protocol as unknown. Any other connection failure clears the cached
// refusal, since the peer may be restarting with a newer release.
func (p *Peers) noteFailure(peer Peer, err error) {
	remote, ok := errors.AsType[*hadooprpc.RemoteError](err)
	switch {
	case connectionReusable(err):
	case !ok || remote.Class != hadooprpc.ClassAuthorization || !strings.Contains(remote.Message, "Unknown protocol"):
		p.refusals.Delete(peer)
	case p.cfg.Secure != nil:
		p.refusals.Store(peer, refusal{err, time.Now().Add(kerberosRefusalTTL)})
	default:
		p.refusals.Store(peer, refusal{err, time.Now().Add(refusalTTL)})
	}
}

// forgetRefusals clears the cached refusals if Kerberos is in use, where they block all queries. It is called before
// queries that a NameNode may be waiting for, so that a stale refusal cannot fail a recovery.
func (p *Peers) forgetRefusals() {
	if p.cfg.Secure != nil {
		p.refusals.Clear()
	}
}
