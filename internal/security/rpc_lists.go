package security

import (
	"context"
	"errors"
	"maps"
	"slices"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/authorize"
)

// accessLists is an immutable snapshot of the configured access lists and the addresses of the hosts that they name.
type accessLists struct {
	settings *hadoopconf.JournalNode
	hosts    resolvedHosts

	proxies   *authorize.Proxies
	policy    *authorize.Policy  // nil if hadoop.security.authorization is false
	httpHosts authorize.Machines // hosts that may use the HTTP port
}

// reload applies the access lists, group mapping and auth_to_local rules in s to new connections. If it fails, the
// previous configuration stays in effect.
func (a *rpcAccess) reload(s *hadoopconf.JournalNode) error {
	if err := a.identity.addRealm(s); err != nil {
		return err
	}
	var hosts resolvedHosts
	if before := a.lists.Load(); before != nil {
		if (before.policy != nil) != s.Authorization.Enabled {
			return NeedsRestart("hadoop.security.authorization")
		}
		hosts = before.hosts
	}
	// The first pass only collects the host names, so that they can be resolved concurrently.
	var names []string
	collect := func(_ hadoopconf.Setting, host string, _ error) { names = append(names, host) }
	if _, err := a.parseLists(s, nil, collect); err != nil {
		return err
	}
	hosts = hosts.resolve(context.Background(), names)
	for name, host := range hosts {
		if host.err != nil && len(host.addresses) > 0 {
			a.log.Warn("cannot resolve a host in an access list: its previous addresses stay in use", "host", name,
				"addresses", host.addresses, "error", host.err)
		}
	}
	lists, err := a.parseLists(s, hosts, func(list hadoopconf.Setting, host string, err error) {
		a.log.Warn("cannot resolve a host in an access list: the host is ignored until its name resolves", "key", list.Key,
			"host", host, "error", err)
	})
	if err != nil {
		return err
	}
	if err := a.identity.reload(s); err != nil {
		return err
	}
	onlyFiles := a.groups.Configure(s.Authorization.Groups, a.log)
	needsGroups := lists.proxies.NeedsGroups() || (lists.policy != nil && lists.policy.NeedsGroups())
	if onlyFiles && needsGroups {
		a.log.Warn("the command id is missing: only the groups in /etc/group are known",
			"remedy", "install it, or set hadoop.user.group.static.mapping.overrides")
	}
	a.lists.Store(lists)
	return nil
}

// parseLists parses the access lists in s. It takes addresses from hosts instead of querying DNS, and calls unknown for
// each listed host that has no address there.
func (a *rpcAccess) parseLists(
	s *hadoopconf.JournalNode, hosts resolvedHosts, unknown func(list hadoopconf.Setting, host string, err error),
) (*accessLists, error) {
	directory := authorize.Directory{Groups: a.groups.Of, NameOf: a.callerNames.NameOf, Resolve: hosts.addressesOf, OnUnresolved: unknown}
	lists := &accessLists{settings: s, hosts: hosts}
	var errProxies, errHTTP, errPolicy error
	lists.proxies, errProxies = authorize.NewProxies(s.Authorization, directory)
	lists.httpHosts, errHTTP = directory.Machines(s.HTTPHosts)
	if s.Authorization.Enabled {
		lists.policy, errPolicy = authorize.NewPolicy(s.Authorization, directory)
	}
	return lists, errors.Join(errProxies, errHTTP, errPolicy)
}

// retryFailedHosts retries the failed host lookups and updates the access lists with any addresses that it finds.
func (a *rpcAccess) retryFailedHosts(ctx context.Context) {
	before := a.lists.Load()
	found := before.hosts.resolve(ctx, before.hosts.failedNames())
	maps.DeleteFunc(found, func(_ string, host resolvedHost) bool { return host.err != nil })
	if len(found) == 0 {
		return
	}
	hosts := maps.Clone(before.hosts)
	maps.Copy(hosts, found)
	lists, err := a.parseLists(before.settings, hosts, func(hadoopconf.Setting, string, error) {})
	if err == nil && a.lists.CompareAndSwap(before, lists) { // the swap fails after a concurrent reload
		a.log.Info("hosts in access lists can be resolved now", "hosts", slices.Sorted(maps.Keys(found)))
	}
}
