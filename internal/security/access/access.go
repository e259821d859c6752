// Package access decides who may use a node's two ports, and has the node's own Kerberos identity.
//
//	identity.go    the node's principal, keytabs, login and rules for user names
//	rpc.go         which clients may open RPC connections; lists.go: the ACLs for that; hosts.go: the addresses of their hosts
//	http.go        which may see which page; tickets.go: how they prove who they are; ticketneed.go: whether /getJournal needs that
//	try.go         the same tickets for journalnode check
//	ugimetrics.go  Hadoop's bean of logins and look-ups
package access

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/jmx"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/outgoing"
	"gojn/servlet"
)

// Rules are the access rules of one node. Its methods may be called from any goroutine.
type Rules struct {
	identity *identity // nil: no Kerberos
	rpc      *rpcAccess
	http     *httpAccess
}

// New reads krb5.conf, the keytabs and the lists. It asks no KDC.
func New(s *hadoopconf.JournalNode, log *slog.Logger) (r *Rules, err error) {
	r = &Rules{}
	if r.identity, err = newIdentity(s, log); err != nil {
		return nil, err
	}
	if r.rpc, err = newRPCAccess(s, r.identity, log); err != nil {
		return nil, err
	}
	r.http, err = newHTTPAccess(s, r.identity, r.rpc, log)
	return r, err
}

// Run keeps the node logged in, watches its keytabs and resolves the hosts of its ACLs until ctx ends, and then ends the look-ups of
// groups. dialed returns the names by which NameNodes know the node, none if that is not configured; unless certain, only one of them is
// the node's.
func (r *Rules) Run(ctx context.Context, dialed func(context.Context) (hosts []string, certain bool)) {
	var running sync.WaitGroup
	if r.identity != nil {
		running.Go(func() { r.identity.watch(ctx) })
		running.Go(func() { r.http.need.watch(ctx, dialed) })
	}
	every(ctx, resolveInterval, nil, func() { r.rpc.resolveAgain(ctx) })
	r.rpc.groups.Close()
	running.Wait()
}

// Secure makes an RPC server apply the rules. It must be called before Serve.
func (r *Rules) Secure(server *hadooprpc.Server) {
	r.identity.secure(server)
	r.rpc.install(server)
}

// HTTP returns the rules of the HTTP port.
func (r *Rules) HTTP() servlet.Access { return r.http }

// Reload applies new lists and rules for user names to new connections. After an error nothing has changed.
func (r *Rules) Reload(s *hadoopconf.JournalNode) error { return r.rpc.reload(s) }

// Credentials are what the node shows to other nodes; nil without Kerberos.
func (r *Rules) Credentials() *outgoing.Credentials { return r.identity.credentials() }

// Credentials returns the credentials of a node that is not running.
func Credentials(s *hadoopconf.JournalNode) (*outgoing.Credentials, error) {
	id, err := newIdentity(s, slog.New(slog.DiscardHandler))
	return id.credentials(), err
}

// Login is how the node's own login fares.
type Login struct {
	Kerberos  bool
	TicketEnd time.Time // zero if it has no ticket
	Problem   error     // see kerberos.Login.Problem
}

// Login waits for no KDC and no disk.
func (r *Rules) Login() Login {
	if id := r.identity; id != nil {
		return Login{Kerberos: true, TicketEnd: id.login.TicketEnd(), Problem: id.login.Problem()}
	}
	return Login{}
}

// Bean is Hadoop's UgiMetrics.
func (r *Rules) Bean(hostname string) jmx.Bean { return r.rpc.ugi.bean(hostname) }

// NeedsRestart is the error for a changed key that is only read at start.
func NeedsRestart(key string) error { return fmt.Errorf("%s has changed: restart the node", key) }

// every calls f now, after each interval and for each value of sooner, until ctx ends.
func every(ctx context.Context, interval time.Duration, sooner <-chan struct{}, f func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		f()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-sooner:
		}
	}
}
