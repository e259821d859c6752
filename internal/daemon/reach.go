package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
)

// port is one that the node listens on, with the middle of its keys: rpc, http or https.
type port struct {
	name     string
	address  hadoopconf.SocketAddress
	bindHost string
}

func portsOf(s *hadoopconf.JournalNode) []port {
	ports := []port{{"rpc", s.RPC.Listen(), s.RPC.BindHost}}
	if s.HTTPPolicy.HTTP() {
		ports = append(ports, port{"http", s.HTTP.Listen(), s.HTTP.BindHost})
	}
	if s.HTTPPolicy.HTTPS() {
		ports = append(ports, port{"https", s.HTTPS.Listen(), s.HTTPS.BindHost})
	}
	return ports
}

// ownNames are those by which others know this node: of the lists of nodes, else of its address, else of this machine.
func ownNames(ctx context.Context, s *hadoopconf.JournalNode, others *peers.Peers) []string {
	if hosts, certain := others.Dialed(ctx); certain {
		return hosts
	}
	if ip, err := netip.ParseAddr(s.RPC.Address.Host); s.RPC.Address.Host != "" && (err != nil || !ip.IsUnspecified()) {
		return []string{s.RPC.Address.Host}
	}
	return []string{hostName()}
}

// unreachable returns why nobody can connect to one of the names, nil if that is not known. On 0.0.0.0 a JVM also takes IPv6,
// unless it prefers IPv4.
func unreachable(ctx context.Context, ports []port, names []string, resolver peers.Resolver) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, name := range names {
		found, _ := resolver.LookupNetIP(ctx, "ip", name) // then nothing is known
		if len(found) == 0 || slices.ContainsFunc(found, func(a netip.Addr) bool { return a.Unmap().Is4() }) {
			continue
		}
		var keys []string
		for _, p := range ports {
			if p.address.Host == "0.0.0.0" {
				keys = append(keys, "dfs.journalnode."+p.name+"-bind-host")
			}
		}
		if len(keys) > 0 {
			return fmt.Errorf("%s has only addresses of IPv6, such as %s, and 0.0.0.0 takes only IPv4: set %s to :: for both", name, found[0], strings.Join(keys, " and "))
		}
	}
	return nil
}

func (d *Daemon) warnIfUnreachable(ctx context.Context, s *hadoopconf.JournalNode, log *slog.Logger) {
	ports := portsOf(s)
	if !slices.ContainsFunc(ports, func(p port) bool { return p.address.Host == "0.0.0.0" }) {
		return
	}
	if err := unreachable(ctx, ports, ownNames(ctx, s, d.peers), net.DefaultResolver); err != nil {
		log.Warn("the node cannot be reached by its name", "error", err)
	}
}
