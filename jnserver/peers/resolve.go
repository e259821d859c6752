package peers

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
)

// A node is a configured JournalNode together with the addresses that its name currently resolves to.
type node struct {
	peer  Peer
	addrs []netip.Addr // empty if the name does not resolve
	self  bool
}

// resolve returns the addresses of a host. IPv4 addresses come first, because a node bound to 0.0.0.0 listens on them.
func (p *Peers) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{addr.Unmap()}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, p.cfg.LookupTimeout)
	defer cancel()
	found, err := p.cfg.Resolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	var addrs []netip.Addr
	for _, a := range found {
		a = a.Unmap()
		if !slices.Contains(addrs, a) {
			addrs = append(addrs, a)
		}
	}
	if len(addrs) == 0 {
		return nil, fmt.Errorf("%s has no address", host)
	}
	slices.SortStableFunc(addrs, func(a, b netip.Addr) int { return cmp.Compare(a.BitLen(), b.BitLen()) })
	return addrs, nil
}

// resolveAll resolves the configured nodes concurrently and marks those that are this node. If a name may stand for
// several nodes (ResolveNames), unknown lists the names that failed to resolve, which leave the size of the cluster
// uncertain.
func (p *Peers) resolveAll(ctx context.Context, configured []Peer) (nodes []node, unknown []string) {
	nodes = make([]node, len(configured))
	var lookups sync.WaitGroup
	for i, peer := range configured {
		lookups.Go(func() {
			addrs, _ := p.resolve(ctx, peer.Host) // a later call to the node reports the error
			nodes[i] = node{peer: peer, addrs: addrs}
		})
	}
	lookups.Wait()
	if p.cfg.SharedEdits.ResolveNames {
		nodes, unknown = expandAddresses(nodes)
	}
	own, wildcardPort := p.ownAddresses()
	for i, n := range nodes {
		nodes[i].self = slices.ContainsFunc(n.addrs, func(a netip.Addr) bool {
			addrPort := netip.AddrPortFrom(a.WithZone(""), uint16(n.peer.Port))
			return own[addrPort] || (a.IsLoopback() && n.peer.Port == wildcardPort)
		})
	}
	return nodes, unknown
}

// expandAddresses returns a separate node for each address, like Java's Util.getAddressesList with resolution enabled,
// and the names that did not resolve. If a name has both IPv4 and IPv6 addresses, only the IPv4 addresses are used, as
// in Hadoop. Unlike Java, it does not map the addresses back to names, so it needs no reverse DNS.
func expandAddresses(configured []node) (nodes []node, unknown []string) {
	for _, n := range configured {
		if len(n.addrs) == 0 {
			nodes = append(nodes, n)
			unknown = append(unknown, n.peer.Host)
			continue
		}
		for _, a := range n.addrs { // IPv4 addresses come first
			peer := Peer{Host: a.String(), Port: n.peer.Port}
			if a.BitLen() == n.addrs[0].BitLen() && !slices.ContainsFunc(nodes, func(o node) bool { return o.peer == peer }) {
				nodes = append(nodes, node{peer: peer, addrs: []netip.Addr{a}})
			}
		}
	}
	return nodes, unknown
}

// ownAddresses returns the addresses that are known to reach this node. The second result is the node's port if it
// listens on all interfaces, and 0 otherwise.
func (p *Peers) ownAddresses() (own map[netip.AddrPort]bool, wildcardPort int) {
	p.mu.Lock()
	own = maps.Clone(p.ownAddrs)
	p.mu.Unlock()
	if p.cfg.Listen == nil {
		return own, 0
	}
	tcp, ok := p.cfg.Listen().(*net.TCPAddr)
	if !ok || tcp == nil {
		return own, 0
	}
	add := func(ip net.IP) {
		if addr, ok := netip.AddrFromSlice(ip); ok {
			own[netip.AddrPortFrom(addr.Unmap(), uint16(tcp.Port))] = true
		}
	}
	add(net.IPv4zero) // a wildcard address in the configuration means this node, as in Java
	add(net.IPv6unspecified)
	if tcp.IP != nil && !tcp.IP.IsUnspecified() {
		add(tcp.IP)
		return own, 0
	}
	list, err := p.cfg.Interfaces()
	if err != nil {
		p.cfg.Logger.Warn("cannot list this machine's IP addresses: this JournalNode may mistake itself for a peer", "error", err)
	}
	for _, a := range list {
		if ip, ok := a.(*net.IPNet); ok {
			add(ip.IP)
		}
	}
	return own, tcp.Port
}

// addOwnAddress records that a call to peer at the given address reached this node itself.
func (p *Peers) addOwnAddress(peer Peer, at netip.Addr) {
	addr := netip.AddrPortFrom(at.WithZone(""), uint16(peer.Port))
	p.mu.Lock()
	known := p.ownAddrs[addr]
	p.ownAddrs[addr] = true
	p.mu.Unlock()
	if !known {
		p.cfg.Logger.Info("recognized a configured JournalNode address as this node's own", "peer", peer.String(), "address", at)
	}
}

// IsLocalHost reports whether host resolves to an address of this machine.
func (p *Peers) IsLocalHost(ctx context.Context, host string) bool {
	addrs, _ := p.resolve(ctx, host)
	interfaces, _ := p.cfg.Interfaces()
	return slices.ContainsFunc(addrs, func(addr netip.Addr) bool {
		return addr.IsLoopback() || slices.ContainsFunc(interfaces, func(a net.Addr) bool {
			own, isIP := a.(*net.IPNet)
			return isIP && own.IP.Equal(addr.AsSlice())
		})
	})
}

// Addresses returns the addresses of a node, or none if its name does not resolve.
func (p *Peers) Addresses(ctx context.Context, peer Peer) (all []netip.AddrPort) {
	addrs, _ := p.resolve(ctx, peer.Host)
	for _, a := range addrs {
		all = append(all, netip.AddrPortFrom(a, uint16(peer.Port)))
	}
	return all
}
