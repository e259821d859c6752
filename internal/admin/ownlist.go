package admin

import (
	"context"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gojn/internal/cluster/peers"
)

// OwnList is the JournalNodes of a NameNode that was started with another dfs.namenode.shared.edits.dir than the site files have now.
type OwnList struct {
	Addresses []netip.AddrPort // sorted
	// Shared lists the nodes that are also in the site files. OthersUp counts the remaining nodes that accept a connection.
	Shared   []peers.Peer
	OthersUp int
}

// PollNameNodes is like AskNameNodes, and also sets the OwnList of each NameNode that is known to have one.
func (c *Cluster) PollNameNodes(ctx context.Context, j peers.Journal) []NameNode {
	all := c.AskNameNodes(ctx, j)
	ctx, cancel := c.forNameNodes(ctx)
	defer cancel()
	var asking sync.WaitGroup
	for i, n := range all {
		if n.hasLoaded() {
			asking.Go(func() { all[i].OwnList = c.askOwnList(ctx, j, n) })
		}
	}
	asking.Wait()
	return all
}

// askOwnList returns nil if the NameNode has the list of the site files, or if the two cannot be compared.
func (c *Cluster) askOwnList(ctx context.Context, j peers.Journal, n NameNode) *OwnList {
	var status string
	if c.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "NameJournalStatus", &status) != nil {
		return nil
	}
	own := &OwnList{Addresses: parseJournalStatus(status)}
	nodes, _ := c.peers.All(ctx, j) // the look at the nodes reports the error
	others := slices.Clone(own.Addresses)
	for _, node := range nodes {
		at := c.peers.Addresses(ctx, node)
		if len(at) == 0 {
			return nil
		}
		if i := slices.IndexFunc(others, func(a netip.AddrPort) bool { return slices.Contains(at, a) }); i >= 0 {
			own.Shared, others = append(own.Shared, node), slices.Delete(others, i, i+1)
		}
	}
	if len(own.Shared) == 0 { // it reaches the nodes by another network
		return nil
	}
	if len(own.Addresses) == len(nodes) && (len(others) == 0 || c.mayHaveNames(ctx, j, n, nodes)) {
		return nil
	}
	up := make(chan bool)
	for _, address := range others {
		go func() {
			_, err := c.knock(ctx, address.String())
			up <- err == nil
		}()
	}
	for range others {
		if <-up {
			own.OthersUp++
		}
	}
	return own
}

var quorumManager = regexp.MustCompile(`QJM to \[([^\]]*)\]`)

// parseJournalStatus returns the addresses in NameJournalStatus, none unless that has exactly one quorum and each address can be read.
func parseJournalStatus(status string) (addresses []netip.AddrPort) {
	managers := quorumManager.FindAllStringSubmatch(status, -1)
	if len(managers) != 1 {
		return nil
	}
	for address := range strings.SplitSeq(managers[0][1], ", ") {
		colon := strings.LastIndex(address, ":") // IPv6 has no brackets here
		ip, badIP := netip.ParseAddr(address[:max(colon, 0)])
		port, badPort := strconv.ParseUint(address[colon+1:], 10, 16)
		if badIP != nil || badPort != nil {
			return nil
		}
		addresses = append(addresses, netip.AddrPortFrom(ip.Unmap(), uint16(port)))
	}
	slices.SortFunc(addresses, netip.AddrPort.Compare)
	return addresses
}

// mayHaveNames reports whether the NameNode's running configuration names all the nodes, or does not arrive. A NameNode goes on showing the
// address that a name had at first, although it follows the name to a new one, as when a pod was replaced.
func (c *Cluster) mayHaveNames(ctx context.Context, j peers.Journal, n NameNode, nodes []peers.Peer) bool {
	conf, _, err := c.nameNodePage(ctx, n.URL, "/conf")
	if err != nil {
		return true
	}
	uris := regexp.MustCompile(`qjournal://[^/<"]*/`+regexp.QuoteMeta(j.ID)+`\b`).FindAllString(string(conf), -1)
	return slices.ContainsFunc(uris, func(uri string) bool {
		named := peers.NodesOf(uri)
		return !slices.ContainsFunc(nodes, func(node peers.Peer) bool { return !c.isAmong(ctx, node, named) })
	})
}

// isAmong reports whether one of the names is that of the node, or leads to it from this machine.
func (c *Cluster) isAmong(ctx context.Context, node peers.Peer, names []peers.Peer) bool {
	at := c.peers.Addresses(ctx, node)
	return slices.ContainsFunc(names, func(name peers.Peer) bool {
		return Node{Peer: node}.Is(name.String()) ||
			slices.ContainsFunc(c.peers.Addresses(ctx, name), func(a netip.AddrPort) bool { return slices.Contains(at, a) })
	})
}
