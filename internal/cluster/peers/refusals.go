package peers

import (
	"errors"
	"strings"
	"time"

	"gojn/hadooprpc"
)

// A node of Hadoop 2 with service authorization refuses every connection for InterQJournalProtocol, and counts each in
// RpcAuthorizationFailures, on which operators alert. So that refusal is remembered, and no such connection is made for a while.
const (
	refusedFor = 10 * time.Minute
	// With Kerberos all questions need that protocol, so nothing shows that the peer was replaced by one that has it.
	refusedWithKerberosFor = time.Minute
)

type refusal struct {
	err   error
	until time.Time
}

// recentRefusal returns the answer that a call is expected to get, nil if the call should be made.
func (p *Peers) recentRefusal(r route) error {
	stored, _ := p.refusals.Load(r.peer)
	if last, ok := stored.(refusal); ok && time.Now().Before(last.until) && (r.protocol == interQJournal || p.cfg.Secure != nil) {
		return last.err
	}
	return nil
}

// noteFailure takes the error of a call. A connection that fails in any other way may mean that the peer is being replaced.
func (p *Peers) noteFailure(peer Peer, err error) {
	remote, ok := errors.AsType[*hadooprpc.RemoteError](err)
	switch {
	case answered(err):
	case !ok || remote.Class != hadooprpc.ClassAuthorization || !strings.Contains(remote.Message, "Unknown protocol"):
		p.refusals.Delete(peer)
	case p.cfg.Secure != nil:
		p.refusals.Store(peer, refusal{err, time.Now().Add(refusedWithKerberosFor)})
	default:
		p.refusals.Store(peer, refusal{err, time.Now().Add(refusedFor)})
	}
}

// forgetRefusals comes before questions for which a NameNode may be waiting: an old refusal must not fail its recovery.
func (p *Peers) forgetRefusals() {
	if p.cfg.Secure != nil {
		p.refusals.Clear()
	}
}
