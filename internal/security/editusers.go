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
	if own, err := u.identity.shortName(u.identity.principal); err == nil && short == own {
		return true
	}
	return slices.ContainsFunc(u.nameNodes, func(n hadoopconf.NameNode) bool {
		if expected, known := u.resolved.Load(n); known {
			return expected == principal || expected == short
		}
		address, _ := netip.ParseAddr(n.Host)
		return from.IsValid() && from == address.Unmap() && kerberos.WithHost(n.Principal, hostOf(principal)) == principal
	})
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

// stateMethods are the methods of QJournalProtocol that neither change a journal nor return edits.
var stateMethods = []string{"isFormatted", "getJournalState", "getEditLogManifest", "getJournalCTime", "canRollBack"}

// restrict implements hadooprpc.Config.Restrict. It judges the principal that has authenticated, not a user whom it impersonates.
func (a *rpcAccess) restrict(id hadooprpc.Identity) func(protocol, method string) error {
	principal, short := id.User, id.ShortUser
	if id.RealUser != "" {
		principal = id.RealUser
		short, _ = a.shortName(principal) // authorize has checked the name
	}
	from, _ := netip.ParseAddr(id.Address)
	if a.editUsers.include(principal, short, from.Unmap()) {
		return nil
	}
	return func(protocol, method string) error {
		if protocol != jnserver.QJournalProtocol || slices.Contains(stateMethods, method) {
			return nil
		}
		err := fmt.Errorf("user %s may not call %s: it is neither a NameNode in the JournalNode's site files "+
			"(dfs.namenode.kerberos.principal) nor the JournalNode's own user", hadooprpc.ShownName(principal), method)
		a.logResult(slog.LevelWarn, id.Address, err.Error())
		return err
	}
}
