package security

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"gojn/hadooprpc"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos"
	"gojn/jnserver"
)

// editUsers decides which Kerberos principals have access to edits: the NameNodes, and everyone with the same short name as this node,
// such as the other JournalNodes (GetJournalEditServlet.isValidRequestor). The rule applies to downloads. Without
// hadoop.security.authorization it also applies to RPC, where Java lets everyone with a ticket format a journal.
type editUsers struct {
	identity  *identity
	nameNodes []hadoopconf.NameNode
	// resolved maps a NameNode to its principal, once DNS has provided the name that replaces _HOST.
	resolved sync.Map
}

func newEditUsers(id *identity, nameNodes []hadoopconf.NameNode) *editUsers {
	u := &editUsers{identity: id, nameNodes: nameNodes}
	for _, n := range nameNodes {
		switch address, err := netip.ParseAddr(n.Host); {
		case n.Host == "" || address.IsUnspecified(): // The NameNode is on this machine.
			u.resolved.Store(n, kerberos.WithHost(n.Principal, hostOf(id.principal)))
		case err != nil || !kerberos.NeedsHost(n.Principal):
			u.resolved.Store(n, kerberos.WithHost(n.Principal, n.Host))
		}
	}
	return u
}

// resolve looks up the names of the NameNodes that are configured by their addresses. A failed lookup keeps the earlier result.
func (u *editUsers) resolve(ctx context.Context) {
	for _, n := range u.nameNodes {
		if principal, err := kerberos.WithOwnName(ctx, n.Principal, n.Host); err == nil {
			u.resolved.Store(n, principal)
		}
	}
}

// include reports whether a client has access to edits. It never waits for DNS. While a NameNode's name is unknown, the client
// must connect from that NameNode's address, and its principal may have any host.
//
// Depending on the release, Hadoop compares the NameNodes' principals with either the client's full principal or its short name.
// Both are accepted here, so that a NameNode need not be mapped to this node's short name.
func (u *editUsers) include(principal, short string, from netip.Addr) bool {
	return u.isOwnUser(short) || slices.ContainsFunc(u.nameNodes, func(n hadoopconf.NameNode) bool {
		if expected, known := u.resolved.Load(n); known {
			return expected == principal || expected == short
		}
		address, _ := netip.ParseAddr(n.Host)
		return from.IsValid() && from == address.Unmap() && kerberos.WithHost(n.Principal, hostOf(principal)) == principal
	})
}

// isOwnUser reports whether a short name is that of the node's own principal.
func (u *editUsers) isOwnUser(short string) bool {
	own, err := u.identity.shortName(u.identity.principal)
	return err == nil && short == own
}

// hosts returns the hosts of the NameNodes.
func (u *editUsers) hosts() (hosts []string) {
	for _, n := range u.nameNodes {
		hosts = append(hosts, n.Host, n.ServiceHost)
	}
	return slices.DeleteFunc(hosts, func(host string) bool { return host == "" })
}

func hostOf(principal string) string {
	_, rest, _ := strings.Cut(principal, "/")
	host, _, _ := strings.Cut(rest, "@")
	return host
}

// String lists who has access, for messages.
func (u *editUsers) String() string {
	own, _ := u.identity.shortName(u.identity.principal)
	names := []string{"the user " + own}
	for _, n := range u.nameNodes {
		if principal, known := u.resolved.Load(n); known {
			names = append(names, fmt.Sprint(principal))
		} else {
			names = append(names, n.Principal+" at "+n.Host)
		}
	}
	return strings.Join(slices.Compact(names), ", ")
}

// stateMethods are the methods of QJournalProtocol that neither change a journal nor return edits. canRollBack is not among them, because
// a NameNode that gets a yes rolls back its own directories before it calls doRollback.
var stateMethods = []string{"isFormatted", "getJournalState", "getEditLogManifest", "getJournalCTime"}

// methodsBeforeDownload are the calls by which a NameNode, a JournalNode or a command learns what it can download.
var methodsBeforeDownload = []string{"getEditLogManifest", "getEditLogManifestFromJournal", "getJournalState"}

// editUserOf returns the principal that has authenticated, not a user whom it impersonates, and whether it has access to edits.
func (a *rpcAccess) editUserOf(id hadooprpc.Identity) (principal string, from netip.Addr, hasAccess bool) {
	principal, short := id.User, id.ShortUser
	if id.RealUser != "" {
		principal = id.RealUser
		short, _ = a.shortName(principal) // The server has checked the name.
	}
	from, _ = netip.ParseAddr(id.Address)
	return principal, from, a.editUsers.include(principal, short, from.Unmap())
}

// restrict implements hadooprpc.Config.Restrict. It also keeps a caller's address known, because a connection may outlast callerLifetime.
func (a *rpcAccess) restrict(id hadooprpc.Identity) func(protocol, method string) error {
	principal, from, hasAccess := a.editUserOf(id)
	switch {
	case hasAccess:
		return func(_, method string) error {
			if slices.Contains(methodsBeforeDownload, method) {
				a.knownHosts.addCaller(principal, from)
			}
			return nil
		}
	case a.lists.Load().policy != nil: // The service ACLs have admitted the client.
		return nil
	}
	return func(protocol, method string) error {
		if protocol != jnserver.QJournalProtocol || slices.Contains(stateMethods, method) {
			return nil
		}
		err := fmt.Errorf("user %s may not call %s: it is neither a NameNode in the JournalNode's site files "+
			"(dfs.namenode.kerberos.principal) nor the JournalNode's own user; use a ticket of one of these: %s",
			hadooprpc.ShownName(principal), method, a.editUsers)
		a.logResult(slog.LevelWarn, id.Address, err.Error())
		return err
	}
}
