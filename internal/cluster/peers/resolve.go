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

// node is one node of a journal, with the addresses that its name has now.
type node struct {
	peer  Peer
	addrs []netip.Addr // none if the name does not resolve
	self  bool
}

// resolve returns the addresses of a host, those of IPv4 first, on which a node that binds 0.0.0.0 listens.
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
		if a = a.Unmap(); !slices.Contains(addrs, a) {
			addrs = append(addrs, a)
		}
	}
	if len(addrs) == 0 {
		return nil, fmt.Errorf("%s has no address", host)
	}
	slices.SortStableFunc(addrs, func(a, b netip.Addr) int { return cmp.Compare(a.BitLen(), b.BitLen()) })
	return addrs, nil
}

// resolveAll resolves the nodes of a URI. Where one name stands for many nodes, unknown are those names that do not resolve, so
// that it is not known how many nodes there are.
func (p *Peers) resolveAll(ctx context.Context, written []Peer) (nodes []node, unknown []string) {
	nodes = make([]node, len(written))
	var lookups sync.WaitGroup
	for i, peer := range written {
		lookups.Go(func() {
			addrs, _ := p.resolve(ctx, peer.Host) // who asks the node gets the error
			nodes[i] = node{peer: peer, addrs: addrs}
		})
	}
	lookups.Wait()
	if p.cfg.SharedEdits.ResolveNames {
		nodes, unknown = expand(nodes)
	}
	own, everywhere := p.ownAddresses()
	for i, n := range nodes {
		nodes[i].self = slices.ContainsFunc(n.addrs, func(a netip.Addr) bool {
			return own[netip.AddrPortFrom(a.WithZone(""), uint16(n.peer.Port))] || a.IsLoopback() && n.peer.Port == everywhere
		})
	}
	return nodes, unknown
}

// expand makes one node of each address (Util.getAddressesList with resolution enabled). Of a name with IPv4 and IPv6 addresses
// only those of IPv4 count, as for Hadoop's Java, which prefers them. Java goes on with the names that the addresses have in turn;
// here the addresses do, so that reverse look-ups may fail.
func expand(written []node) (nodes []node, unknown []string) {
	for _, n := range written {
		if len(n.addrs) == 0 {
			nodes, unknown = append(nodes, n), append(unknown, n.peer.Host)
			continue
		}
		for _, a := range n.addrs { // those of IPv4 are first
			peer := Peer{Host: a.String(), Port: n.peer.Port}
			if a.BitLen() == n.addrs[0].BitLen() && !slices.ContainsFunc(nodes, func(o node) bool { return o.peer == peer }) {
				nodes = append(nodes, node{peer: peer, addrs: []netip.Addr{a}})
			}
		}
	}
	return nodes, unknown
}

// ownAddresses returns the addresses at which this node is known to be reached. everywhere is its port if it listens on all addresses, else
// 0.
func (p *Peers) ownAddresses() (own map[netip.AddrPort]bool, everywhere int) {
	p.mu.Lock()
	own = maps.Clone(p.own)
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
		p.cfg.Logger.Warn("the addresses of this machine cannot be read: this JournalNode may ask itself for segments", "error", err)
	}
	for _, a := range list {
		if ip, ok := a.(*net.IPNet); ok {
			add(ip.IP)
		}
	}
	return own, tcp.Port
}

// addOwnAddress remembers where a peer that turned out to be this node was reached.
func (p *Peers) addOwnAddress(peer Peer, at netip.Addr) {
	addr := netip.AddrPortFrom(at.WithZone(""), uint16(peer.Port))
	p.mu.Lock()
	known := p.own[addr]
	p.own[addr] = true
	p.mu.Unlock()
	if !known {
		p.cfg.Logger.Info("a configured JournalNode is this one itself", "peer", peer.String(), "address", at)
	}
}

// Addresses returns the addresses of a node, or none if its name does not resolve.
func (p *Peers) Addresses(ctx context.Context, peer Peer) (all []netip.AddrPort) {
	addrs, _ := p.resolve(ctx, peer.Host)
	for _, a := range addrs {
		all = append(all, netip.AddrPortFrom(a, uint16(peer.Port)))
	}
	return all
}
