package access

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/internal/base/loglimit"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/authorize"
	"gojn/internal/security/principals"
	"gojn/jnserver"
)

// resolveTimeout is how long the start waits for name servers to resolve the hosts of the access lists.
const resolveTimeout = 20 * time.Second

// refusalKeys is how many refusals of clients have a log line of their own in a minute.
const refusalKeys = 1000

// rpcAccess decides which clients may open RPC connections, and from which hosts the HTTP port may be used.
type rpcAccess struct {
	identity *identity
	lists    atomic.Pointer[accessLists]
	log      *slog.Logger
	limited  *loglimit.Logger
	ugi      ugiMetrics
	hosts    map[string][]netip.Addr // the addresses that names in the lists had last; only reload uses it
}

// accessLists are the lists of one configuration. They do not change.
type accessLists struct {
	groups  *authorize.Groups
	proxies *authorize.Proxies
	policy  *authorize.Policy  // nil: all may connect (hadoop.security.authorization)
	http    authorize.Machines // from where the HTTP port may be used
}

func newRPCAccess(s *hadoopconf.JournalNode, id *identity, log *slog.Logger) (*rpcAccess, error) {
	a := &rpcAccess{identity: id, log: log, limited: loglimit.New(logging.Named(log, logging.Authorization), time.Minute, refusalKeys, time.Now), hosts: make(map[string][]netip.Addr)}
	if id != nil {
		id.login.Observe = a.ugi.loggedIn
	}
	return a, a.reload(s)
}

// reload applies the lists, the rules for user names, and the groups of users to new connections. After an error nothing has
// changed.
func (a *rpcAccess) reload(s *hadoopconf.JournalNode) error {
	if err := a.identity.addRealm(s); err != nil {
		return err
	}
	if before := a.lists.Load(); before != nil && (before.policy != nil) != s.Authorization.Enabled {
		return NeedsRestart("hadoop.security.authorization")
	}
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	failed := func(user string, err error) {
		a.limited.Log(slog.LevelWarn, "groups: "+err.Error(), "cannot look up the groups of a user", "user", user, "error", err)
	}
	lookup, onlyFiles := authorize.NewLookup(s.Authorization.Groups, a.log, failed)
	groups := authorize.NewGroups(s.Authorization.Groups, a.ugi.timed(lookup), time.Now, failed)
	directory := authorize.Directory{Groups: groups.Of, NameOf: principals.NameOf,
		Resolve: func(host string) ([]netip.Addr, error) { return a.resolve(ctx, host) },
		Unknown: func(list hadoopconf.Setting, host string, err error) {
			a.log.Warn("cannot resolve a host in an access list: it is ignored until the lists are read again", "key", list.Key,
				"host", host, "error", err)
		}}
	proxies, errProxies := authorize.NewProxies(s.Authorization, directory)
	http, errHTTP := directory.Machines(s.HTTPHosts)
	var policy *authorize.Policy
	var errPolicy error
	if s.Authorization.Enabled {
		policy, errPolicy = authorize.NewPolicy(s.Authorization, directory)
	}
	if err := errors.Join(errProxies, errHTTP, errPolicy); err != nil {
		return err
	}
	if onlyFiles && (proxies.NeedsGroups() || policy != nil && policy.NeedsGroups()) {
		a.log.Warn("the command id is missing: only the groups in /etc/group are known")
	}
	if err := a.identity.reload(s); err != nil {
		return err
	}
	a.lists.Store(&accessLists{groups, proxies, policy, http})
	return nil
}

// mayUseHTTP reports whether the HTTP port may be used from an address.
func (a *rpcAccess) mayUseHTTP(from netip.Addr) bool { return a.lists.Load().http.Includes(from) }

// groupsOf returns those groups of a user that can be found.
func (a *rpcAccess) groupsOf(ctx context.Context, user string) []string {
	groups, _ := a.lists.Load().groups.Of(ctx, user) // Groups logs errors
	return groups
}

// resolve looks up a host. While name servers fail it keeps the addresses that it had: a reload must not lock out a NameNode.
func (a *rpcAccess) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if before, ok := a.hosts[host]; err != nil && ok {
		a.log.Warn("cannot resolve a host in an access list: it keeps its old addresses", "host", host, "addresses", before, "error", err)
		return before, nil
	}
	if err == nil {
		a.hosts[host] = found
	}
	return found, err
}

// install makes the RPC server use the lists. It must be called before Serve.
func (a *rpcAccess) install(server *hadooprpc.Server) {
	server.Authorize = a.authorize
	server.Confine = a.lists.Load().policy != nil
	if a.identity != nil {
		server.Shared = usedByJournalNodes
	}
}

// usedByJournalNodes reports whether a method of QJournalProtocol is also called by other JournalNodes, whose principal may only
// open connections for the protocol between them.
func usedByJournalNodes(connection, protocol, method string) bool {
	return connection == jnserver.InterQJournalProtocol && protocol == jnserver.QJournalProtocol &&
		(method == "getJournalState" || method == "getEditLogManifest")
}

// authorize is Java's Server.Connection.authorizeConnection. A connection for ProtocolMetaInfo, which Java refuses for lack of a
// list, is allowed: the node checks with it that it is alive.
func (a *rpcAccess) authorize(ctx context.Context, id hadooprpc.Identity) error {
	lists := a.lists.Load()
	addr, _ := netip.ParseAddr(id.Address) // an invalid one is in no list
	c := authorize.Caller{User: hadooprpc.ShownName(id.User), ShortUser: id.ShortUser, RealUser: hadooprpc.ShownName(id.RealUser),
		Method: id.Method, Protocol: hadooprpc.ShownName(id.Protocol), Address: addr} // names in lists are shorter
	if id.RealUser != "" {
		var err error
		if c.ShortRealUser, err = a.shortName(id.RealUser); err != nil {
			return err
		}
	}
	err := lists.proxies.Check(ctx, c)
	checked := err == nil && lists.policy != nil && id.Protocol != hadooprpc.MetaProtocol
	if checked {
		err = lists.policy.Check(ctx, c)
	}
	var denied *authorize.Denied
	switch {
	case ctx.Err() != nil: // the node stops, and a lookup may have been interrupted
	case errors.As(err, &denied):
		a.logResult(slog.LevelWarn, id.Address, denied.Log)
	case checked:
		a.logResult(slog.LevelInfo, id.Address, fmt.Sprintf("Authorization successful for %s for protocol=interface %s", c, c.Protocol))
	}
	return err
}

func (a *rpcAccess) logResult(level slog.Level, client, text string) {
	a.limited.Log(level, client+" "+text, text, "remote", client)
}

// shortName is the name of a user in the lists.
func (a *rpcAccess) shortName(name string) (string, error) {
	if a.identity == nil {
		return hadooprpc.SimpleShortName(name)
	}
	return a.identity.shortName(name)
}
