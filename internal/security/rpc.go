package security

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/dns"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/authorize"
	"gojn/jnserver"
)

// maxLogKeys is how many distinct messages each rate-limited logger tracks. Any further messages share one rate limit.
const maxLogKeys = 1000

// rpcAccess decides which clients may open RPC connections, and from which hosts the HTTP port may be used.
type rpcAccess struct {
	identity    *identity
	editUsers   *editUsers // nil without Kerberos
	knownHosts  *knownHosts
	lists       atomic.Pointer[accessLists]
	log         *slog.Logger
	limitedLog  *logging.Limited
	logins      *loginAudit
	ugi         ugiMetrics
	groups      *authorize.Groups
	callerNames dns.Cache // reverse lookups of the addresses from which an expected principal has connected
}

func newRPCAccess(s *hadoopconf.JournalNode, id *identity, log *slog.Logger) (*rpcAccess, error) {
	a := &rpcAccess{
		identity:   id,
		knownHosts: newKnownHosts(),
		log:        log,
		limitedLog: logging.NewLimited(logging.Named(log, logging.Authorization), time.Minute, maxLogKeys, time.Now),
	}
	a.logins = newLoginAudit(log, s.Release)
	a.groups = authorize.NewGroups(a.ugi.getGroups.Add, func(user string, err error) {
		a.limitedLog.Log(slog.LevelWarn, "groups: "+err.Error(), "cannot look up the groups of a user", "user", user, "error", err,
			"remedy", "check LDAP or SSSD, or set hadoop.user.group.static.mapping.overrides")
	})
	if id != nil {
		id.login.Observe = a.ugi.recordLogin
		a.editUsers = newEditUsers(id, s.Security.NameNodes)
		if !s.Authorization.Enabled {
			log.Warn("hadoop.security.authorization is false, so only users who may download edits may use RPC: "+
				"a NameNode that is not listed here cannot write or read edits", "allowed", a.editUsers.String())
		}
	}
	return a, a.reload(s)
}

// mayUseHTTP reports whether a client at the given address may use the HTTP port.
func (a *rpcAccess) mayUseHTTP(from netip.Addr) bool { return a.lists.Load().httpHosts.Includes(from) }

// groupsOf returns the groups of user. The result may be incomplete if a lookup fails.
func (a *rpcAccess) groupsOf(ctx context.Context, user string) []string {
	groups, _ := a.groups.Of(ctx, user) // the onFailure callback logs failing sources
	return groups
}

// install makes server enforce the access lists and audit logins. It must be called before Serve.
func (a *rpcAccess) install(server *hadooprpc.Server) {
	server.Authorize = a.authorize
	a.logins.observe(&server.Observer)
	server.Confine = a.lists.Load().policy != nil
	if a.identity != nil {
		server.Shared = allowedOnInterQJournal
		server.Restrict = a.restrict
	}
}

// allowedOnInterQJournal reports whether a call is to one of the two QJournalProtocol methods that are also allowed on an
// InterQJournalProtocol connection. The connection argument is the protocol that the connection declared. Other
// JournalNodes need these methods, but service authorization may bar them from opening QJournalProtocol connections.
func allowedOnInterQJournal(connection, protocol, method string) bool {
	return connection == jnserver.InterQJournalProtocol && protocol == jnserver.QJournalProtocol &&
		(method == "getJournalState" || method == "getEditLogManifest")
}

// authorize checks a new connection against the proxy-user rules and the service ACLs (Java
// Server.Connection.authorizeConnection). Java rejects ProtocolMetaInfo connections because that protocol has no ACL.
// They are allowed here, because the node uses them to check its own liveness.
func (a *rpcAccess) authorize(ctx context.Context, id hadooprpc.Identity) error {
	if a.identity != nil {
		if principal, from, hasAccess := a.editUserOf(id); hasAccess {
			a.knownHosts.addCaller(principal, from) // A command's user may download edits, although the ACLs below refuse it.
		}
	}
	lists := a.lists.Load()
	addr, _ := netip.ParseAddr(id.Address) // an invalid address matches only the host list "*"
	// ShownName truncates overlong names for the log. ACLs are matched against the short names, which stay intact.
	c := authorize.Caller{
		User:      hadooprpc.ShownName(id.User),
		ShortUser: id.ShortUser,
		RealUser:  hadooprpc.ShownName(id.RealUser),
		Method:    id.Method,
		Protocol:  hadooprpc.ShownName(id.Protocol),
		Address:   addr,
	}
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
	case ctx.Err() != nil: // log nothing, since shutdown may have interrupted a lookup
	case errors.As(err, &denied):
		a.logResult(slog.LevelWarn, id.Address, denied.LogText)
	case checked:
		a.logResult(slog.LevelInfo, id.Address, fmt.Sprintf("Authorization successful for %s for protocol=interface %s", c, c.Protocol))
	}
	return err
}

func (a *rpcAccess) logResult(level slog.Level, client, text string) {
	a.limitedLog.Log(level, client+" "+text, text, "remote", client)
}

// shortName returns the name under which a user or principal appears in ACLs.
func (a *rpcAccess) shortName(name string) (string, error) {
	if a.identity == nil {
		return hadooprpc.SimpleShortName(name)
	}
	return a.identity.shortName(name)
}
