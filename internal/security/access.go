package security

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/jmx"
	"gojn/internal/config/hadoopconf"
	"gojn/servlet"
	"gojn/storage"
)

// Access holds the access rules of one node. It is safe for concurrent use.
type Access struct {
	identity *identity // nil without Kerberos
	rpc      *rpcAccess
	http     *httpAccess
}

// NewAccess loads krb5.conf, the keytabs and the access lists. It does not contact a KDC.
func NewAccess(s *hadoopconf.JournalNode, log *slog.Logger) (r *Access, err error) {
	r = &Access{}
	if r.identity, err = newIdentity(s, log); err != nil {
		return nil, err
	}
	if r.rpc, err = newRPCAccess(s, r.identity, log); err != nil {
		return nil, err
	}
	r.http, err = newHTTPAccess(s, r.identity, r.rpc, log)
	return r, err
}

// Run renews the node's login, monitors its keytabs and retries failed host lookups until ctx is canceled. It cancels
// all group lookups before returning.
//
// The dialed function returns the host names that NameNodes use to reach this node, or none if the configuration lists
// no JournalNodes. If certain is false, this node could not be identified among them, and hosts names them all. The journalNodes are the
// hosts of all configured JournalNodes.
func (r *Access) Run(ctx context.Context, journalNodes []string, dialed func(context.Context) (hosts []string, certain bool)) {
	var running sync.WaitGroup
	if r.identity != nil {
		running.Go(func() { r.identity.watch(ctx) })
		running.Go(func() { r.http.autoPolicy.watch(ctx, dialed) })
		running.Go(func() { runPeriodically(ctx, time.Minute, nil, func() { r.rpc.editUsers.resolve(ctx) }) })
	}
	var hosts []string
	if r.http.ticket == hadoopconf.TicketAuto {
		hosts = append(r.rpc.editUsers.hosts(), journalNodes...)
	}
	running.Go(func() { runPeriodically(ctx, time.Minute, nil, func() { r.rpc.knownHosts.update(ctx, hosts) }) })
	runPeriodically(ctx, resolveInterval, nil, func() { r.rpc.retryFailedHosts(ctx) })
	r.rpc.groups.Close()
	running.Wait()
}

// Secure configures server to enforce the rules. It must be called before Serve.
func (r *Access) Secure(server *hadooprpc.Server) {
	r.identity.requireKerberos(server)
	r.rpc.install(server)
}

// HTTP returns the rules of the HTTP port.
func (r *Access) HTTP() servlet.Access { return r.http }

// RecoveryPrepared records that a NameNode has begun to recover a segment, which the other nodes may then download.
func (r *Access) RecoveryPrepared(jid string, first storage.TxID) {
	r.rpc.knownHosts.addRecovery(segmentID{jid, first})
}

// Reload applies the access lists, group mapping and auth_to_local rules in s to new RPC connections and HTTP requests.
// The ACL of the HTTP administrators is not reloaded. If Reload fails, the previous rules stay in effect.
func (r *Access) Reload(s *hadoopconf.JournalNode) error { return r.rpc.reload(s) }

// Credentials returns the credentials with which the node authenticates to its peers, or nil without Kerberos.
func (r *Access) Credentials() *Credentials { return r.identity.credentials() }

// LoadCredentials loads the node's Kerberos credentials for use outside a running node. It returns nil without Kerberos.
func LoadCredentials(s *hadoopconf.JournalNode) (*Credentials, error) {
	id, err := newIdentity(s, slog.New(slog.DiscardHandler))
	return id.credentials(), err
}

// LoginStatus describes the state of the node's own Kerberos login.
type LoginStatus struct {
	Kerberos  bool
	TGTExpiry time.Time // expiry of the ticket-granting ticket; zero if there is none
	Problem   error     // see kerberos.Login.Problem
	// TicketWaived is set while known hosts may download edits without a ticket. StaleHTTPKey is the reason if the KDC has replaced the
	// key in the HTTP keytab, and otherwise nil.
	TicketWaived bool
	StaleHTTPKey error
}

// Login returns the state of the node's login. It never blocks on the KDC or the disk.
func (r *Access) Login() LoginStatus {
	id := r.identity
	if id == nil {
		return LoginStatus{}
	}
	status := LoginStatus{Kerberos: true, TGTExpiry: id.login.TGTExpiry(), Problem: id.login.Problem(), TicketWaived: r.http.waivesTicket()}
	if reason := r.http.autoPolicy.waiver(); errors.Is(reason, errHTTPKeyMismatch) {
		status.StaleHTTPKey = reason
	}
	return status
}

// Bean returns Hadoop's UgiMetrics JMX bean.
func (r *Access) Bean(hostname string) jmx.Bean { return r.rpc.ugi.bean(hostname) }

// NeedsRestart returns the error for an attempt to reload a configuration key that is only read at startup.
func NeedsRestart(key string) error {
	return fmt.Errorf("%s has changed: restart the node to apply the new value", key)
}

// runPeriodically calls f immediately, then once per interval and whenever it receives from wake, until ctx is
// canceled.
func runPeriodically(ctx context.Context, interval time.Duration, wake <-chan struct{}, f func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		f()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-wake:
		}
	}
}
