package admin

import (
	"context"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gojn/internal/base/compat"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// An OwnList describes the JournalNodes that a running NameNode uses, when they differ from those now configured in
// dfs.namenode.shared.edits.dir.
type OwnList struct {
	Addresses []netip.AddrPort // sorted
	// Shared lists the NameNode's JournalNodes that are also in the site files. OthersUp is the number of its other
	// JournalNodes that accept a connection.
	Shared   []peers.Peer
	OthersUp int
	// Moved lists the nodes that have new addresses. It is set only in NameNode.FormerList.
	Moved []peers.Peer
}

// PollNameNodes is like QueryNameNodes, but also sets ZKFC, OwnList, FormerList, Segment, Tailer, Fencing and LongestSilence.
func (c *Cluster) PollNameNodes(ctx context.Context, j peers.Journal) []NameNode {
	all := c.QueryNameNodes(ctx, j)
	ctx, cancel := c.withNameNodeTimeout(ctx)
	defer cancel()
	var wg sync.WaitGroup
	for i, n := range all {
		all[i].LongestSilence = c.longestSilence(len(all))
		if n.ZKFCAddress != "" {
			wg.Go(func() { all[i].ZKFC = c.probeZKFC(ctx, n.ZKFCAddress) })
		}
		if !n.hasLoaded() {
			continue
		}
		if n.State == NameNodeStandby {
			wg.Go(func() { all[i].Tailer, all[i].Fencing = c.queryStandby(ctx, n) })
		}
		wg.Go(func() {
			var status string
			if err := c.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "NameJournalStatus", &status); err != nil {
				return
			}
			all[i].Segment = parseOpenSegment(status)
			all[i].OwnList, all[i].FormerList = c.compareLists(ctx, j, n, parseJournalStatus(status))
		})
	}
	wg.Wait()
	if slices.ContainsFunc(all, func(n NameNode) bool { return n.Tailer.AutomaticFailover }) {
		for i := range all {
			all[i].AutomaticFailover = true
		}
	}
	return all
}

// compareLists compares the JournalNodes that NameNode n uses with the configured list, and returns its OwnList and its FormerList. Both
// are nil if the lists match, or cannot be compared.
func (c *Cluster) compareLists(ctx context.Context, j peers.Journal, n NameNode, used []netip.AddrPort) (own, former *OwnList) {
	list := &OwnList{Addresses: used}
	nodes, _ := c.peers.All(ctx, j) // polling the JournalNodes reports the same error
	others := slices.Clone(used)
	var moved []peers.Peer
	for _, node := range nodes {
		addrs := c.peers.Addresses(ctx, node)
		if len(addrs) == 0 {
			return nil, nil
		}
		if i := slices.IndexFunc(others, func(a netip.AddrPort) bool { return slices.Contains(addrs, a) }); i >= 0 {
			list.Shared = append(list.Shared, node)
			others = slices.Delete(others, i, i+1)
		} else if node.Host != n.Host() { // A host often has another address for itself.
			moved = append(moved, node)
		}
	}
	switch sameNames := len(used) == len(nodes) && (len(others) == 0 || c.confMayListAll(ctx, j, n, nodes)); {
	case !sameNames && len(list.Shared) > 0: // Otherwise the NameNode presumably reaches the nodes over another network.
		list.OthersUp = len(c.openPorts(ctx, others))
		return list, nil
	case sameNames && len(moved) > 0 && c.keepsAddresses(ctx, n):
		open := c.openPorts(ctx, others)
		list.OthersUp, list.Moved = len(open), moved
		if aliases := slices.DeleteFunc(open, func(a netip.AddrPort) bool { return a.Addr().IsLoopback() }); len(aliases) < len(moved) {
			return nil, list
		}
	}
	return nil, nil
}

func (c *Cluster) keepsAddresses(ctx context.Context, n NameNode) bool {
	var version string
	err := c.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "SoftwareVersion", &version)
	return err == nil && compat.KeepsAddresses.In(compat.VersionOf(version))
}

// openPorts returns the addresses that accept a connection.
func (c *Cluster) openPorts(ctx context.Context, addresses []netip.AddrPort) []netip.AddrPort {
	open := make([]netip.AddrPort, len(addresses))
	var wg sync.WaitGroup
	for i, address := range addresses {
		wg.Go(func() {
			if _, err := c.probePort(ctx, address.String()); err == nil {
				open[i] = address
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(open, func(a netip.AddrPort) bool { return !a.IsValid() })
}

var qjmOpenSegment = regexp.MustCompile(`Writing segment beginning at txid (\d{1,18})\.`)

// parseOpenSegment returns the first txid of the open segment in a NameJournalStatus attribute, or 0 if there is none
// (Java QuorumOutputStream.generateReport).
func parseOpenSegment(status string) storage.TxID {
	match := qjmOpenSegment.FindStringSubmatch(status)
	if match == nil {
		return 0
	}
	first, _ := strconv.ParseInt(match[1], 10, 64) // 18 digits cannot overflow
	return storage.TxID(first)
}

var qjmAddressList = regexp.MustCompile(`QJM to \[([^\]]*)\]`)

// parseJournalStatus returns the sorted JournalNode addresses in a NameJournalStatus attribute. It returns nil unless
// the attribute lists exactly one quorum and every address is valid.
func parseJournalStatus(status string) (addresses []netip.AddrPort) {
	managers := qjmAddressList.FindAllStringSubmatch(status, -1)
	if len(managers) != 1 {
		return nil
	}
	for address := range strings.SplitSeq(managers[0][1], ", ") {
		host, number, _ := strings.CutLast(address, ":") // Hadoop prints IPv6 addresses without brackets
		ip, badIP := netip.ParseAddr(host)
		port, badPort := strconv.ParseUint(number, 10, 16)
		if badIP != nil || badPort != nil {
			return nil
		}
		addresses = append(addresses, netip.AddrPortFrom(ip.Unmap(), uint16(port)))
	}
	slices.SortFunc(addresses, netip.AddrPort.Compare)
	return addresses
}

// confMayListAll reports whether the NameNode's running configuration lists all of the nodes. It also returns true if
// the NameNode does not respond, but not if it refuses the request. Comparing IP addresses is not enough: when a host
// name moves to a new address, as when a pod is replaced, the NameNode keeps reporting the old address.
func (c *Cluster) confMayListAll(ctx context.Context, j peers.Journal, n NameNode, nodes []peers.Peer) bool {
	conf, err := c.getFromNameNode(ctx, n.URL, "/conf")
	if err != nil {
		return true
	}
	uris := regexp.MustCompile(`qjournal://[^/<"]*/`+regexp.QuoteMeta(j.ID)+`\b`).FindAllString(string(conf.body), -1)
	return slices.ContainsFunc(uris, func(uri string) bool {
		named := peers.NodesOf(uri)
		return !slices.ContainsFunc(nodes, func(node peers.Peer) bool { return !c.IsAmong(ctx, node, named) })
	})
}

// IsAmong reports whether any entry in names matches the node's name, or resolves locally to one of its addresses.
func (c *Cluster) IsAmong(ctx context.Context, node peers.Peer, names []peers.Peer) bool {
	addrs := c.peers.Addresses(ctx, node)
	return slices.ContainsFunc(names, func(name peers.Peer) bool {
		return Node{Peer: node}.Is(name.String()) ||
			slices.ContainsFunc(c.peers.Addresses(ctx, name), func(a netip.AddrPort) bool { return slices.Contains(addrs, a) })
	})
}
