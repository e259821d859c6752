package listen

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
)

// OwnNames returns the names by which others know this node: from the lists of nodes, else from its address, else the host name.
func OwnNames(ctx context.Context, s *hadoopconf.JournalNode, others *peers.Peers) []string {
	if hosts, certain := others.Dialed(ctx); certain {
		return hosts
	}
	if ip, err := netip.ParseAddr(s.RPC.Address.Host); s.RPC.Address.Host != "" && (err != nil || !ip.IsUnspecified()) {
		return []string{s.RPC.Address.Host}
	}
	return []string{HostName()}
}

// Unreachable returns why nobody can connect to one of the names, nil if that is not known. On 0.0.0.0 a JVM also takes IPv6,
// unless it prefers IPv4.
func Unreachable(ctx context.Context, ports []Port, names []string, resolver peers.Resolver) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, name := range names {
		found, _ := resolver.LookupNetIP(ctx, "ip", name) // then nothing is known
		if len(found) == 0 || slices.ContainsFunc(found, func(a netip.Addr) bool { return a.Unmap().Is4() }) {
			continue
		}
		var keys []string
		for _, p := range ports {
			if p.Address.Host == "0.0.0.0" {
				keys = append(keys, "dfs.journalnode."+p.Server+"-bind-host")
			}
		}
		if len(keys) > 0 {
			return fmt.Errorf("%s has only addresses of IPv6, such as %s, and 0.0.0.0 takes only IPv4: set %s to :: for both", name, found[0], strings.Join(keys, " and "))
		}
	}
	return nil
}

// WarnIfUnreachable logs what Unreachable finds.
func WarnIfUnreachable(ctx context.Context, s *hadoopconf.JournalNode, others *peers.Peers, log *slog.Logger) {
	ports := Ports(s)
	if !slices.ContainsFunc(ports, func(p Port) bool { return p.Address.Host == "0.0.0.0" }) {
		return
	}
	if err := Unreachable(ctx, ports, OwnNames(ctx, s, others), net.DefaultResolver); err != nil {
		log.Warn("the node cannot be reached by its name", "error", err)
	}
}

// HostName returns the name of this machine.
func HostName() string {
	name, err := os.Hostname()
	if err != nil {
		return "localhost"
	}
	return name
}
