package daemon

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

	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/peers"
)

// OwnNames returns the host names that clients use for this node. It prefers the names in the qjournal URIs, then the
// host of the RPC address unless that is a wildcard, and finally the machine's host name.
func OwnNames(ctx context.Context, s *hadoopconf.JournalNode, others *peers.Peers) []string {
	if hosts, certain := others.OwnHosts(ctx); certain {
		return hosts
	}
	host := s.RPC.Address.Host
	ip, err := netip.ParseAddr(host)
	isWildcard := err == nil && ip.IsUnspecified()
	if host != "" && !isWildcard {
		return []string{host}
	}
	return []string{HostName()}
}

// Unreachable returns an error if one of the names resolves only to IPv6 addresses while a port is bound to 0.0.0.0,
// which accepts only IPv4. Such a configuration can work for the Java JournalNode, because a JVM also accepts IPv6 on
// 0.0.0.0 unless java.net.preferIPv4Stack is set.
func Unreachable(ctx context.Context, ports []Port, names []string, resolver peers.Resolver) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, name := range names {
		found, _ := resolver.LookupNetIP(ctx, "ip", name) // a name that does not resolve is skipped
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
			return fmt.Errorf("%s has only IPv6 addresses, such as %s, and 0.0.0.0 accepts only IPv4: "+
				"set %s to :: to accept both IPv4 and IPv6", name, found[0], strings.Join(keys, " and "))
		}
	}
	return nil
}

// WarnIfUnreachable logs a warning if Unreachable returns an error for the node's own names and ports.
func WarnIfUnreachable(ctx context.Context, s *hadoopconf.JournalNode, others *peers.Peers, log *slog.Logger) {
	ports := Ports(s)
	if !slices.ContainsFunc(ports, func(p Port) bool { return p.Address.Host == "0.0.0.0" }) {
		return
	}
	if err := Unreachable(ctx, ports, OwnNames(ctx, s, others), net.DefaultResolver); err != nil {
		log.Warn("the node cannot be reached by its host name", "error", err)
	}
}

// HostName returns the machine's host name, or "localhost" if it cannot be determined.
func HostName() string {
	name, err := os.Hostname()
	if err != nil {
		return "localhost"
	}
	return name
}
