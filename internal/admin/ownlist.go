package admin

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/fault"
)

// ownList is the JournalNodes of a NameNode that was started with another dfs.namenode.shared.edits.dir than the site files have now.
type ownList struct {
	addresses []netip.AddrPort // sorted
	// shared are the nodes of the site files that it has. othersUp is how many of the rest take a connection.
	shared   []peers.Peer
	othersUp int
}

// withOwnLists adds the list of each NameNode that is known to have another one.
func (c *Cluster) withOwnLists(ctx context.Context, j peers.Journal, all []NameNode) []NameNode {
	ctx, cancel := c.forNameNodes(ctx)
	defer cancel()
	var asking sync.WaitGroup
	for i, n := range all {
		if n.State == NameNodeActive || n.State == NameNodeStandby || n.State == NameNodeObserver {
			asking.Go(func() { all[i].own = c.askOwnList(ctx, j, n) })
		}
	}
	asking.Wait()
	return all
}

// askOwnList returns nil if the NameNode has the list of the site files, or if the two cannot be compared.
func (c *Cluster) askOwnList(ctx context.Context, j peers.Journal, n NameNode) *ownList {
	var status string
	if c.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "NameJournalStatus", &status) != nil {
		return nil
	}
	own := &ownList{addresses: parseJournalStatus(status)}
	nodes, _ := c.peers.All(ctx, j) // the look at the nodes reports the error
	others := slices.Clone(own.addresses)
	for _, node := range nodes {
		at := c.peers.Addresses(ctx, node)
		if len(at) == 0 {
			return nil
		}
		if i := slices.IndexFunc(others, func(a netip.AddrPort) bool { return slices.Contains(at, a) }); i >= 0 {
			own.shared, others = append(own.shared, node), slices.Delete(others, i, i+1)
		}
	}
	if len(own.shared) == 0 { // it reaches the nodes by another network
		return nil
	}
	if len(own.addresses) == len(nodes) && (len(others) == 0 || c.mayHaveNames(ctx, j, n, nodes)) {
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
		own.othersUp += oneIf(<-up)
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

// withOtherLists returns the NameNodes that have their own list. It leaves out a list by which the active NameNode writes to all nodes
// that it seems to lack: that list has them under other addresses.
func (s Status) withOtherLists() []NameNode {
	found := slices.DeleteFunc(slices.Clone(s.NameNodes), func(n NameNode) bool { return n.own == nil })
	for _, active := range inState(found, NameNodeActive) {
		reached := s.those(func(n NodeStatus) bool { return n.InQuorum && !s.Idle || slices.Contains(active.own.shared, n.Peer) })
		if len(reached) == len(s.Nodes) && len(active.own.addresses) == len(s.Nodes) {
			found = slices.DeleteFunc(found, func(n NameNode) bool { return slices.Equal(n.own.addresses, active.own.addresses) })
		}
	}
	return found
}

// usable is how many nodes of its own list a NameNode can count on, if of those in the site files only these run.
func (n NameNode) usable(running []NodeStatus) int {
	count := n.own.othersUp
	for _, node := range running {
		// A takeover begins a new segment, so a standby can use a node that only waits for one.
		fit := node.Dependable || n.State != NameNodeActive && node.worst().Kind == fault.AwaitsRoll
		count += oneIf(fit && slices.Contains(n.own.shared, node.Peer))
	}
	return count
}

func (n NameNode) describeList() string {
	return fmt.Sprintf("NameNode %s is running with a different list of JournalNodes from the site files, %v", n.Name(), n.own.addresses)
}

// costsOwnMajority says which NameNode loses the majority of its own list if only the others stay, "" if none does. If no node is named
// as going, any one may go.
func (s Status) costsOwnMajority(going, others []NodeStatus) string {
	for _, n := range s.withOtherLists() {
		now, then, needed := n.usable(s.Nodes), n.usable(others), quorum.Majority(len(n.own.addresses))
		if len(going) == 0 {
			then = max(now-1, n.own.othersUp)
		}
		if now >= needed && then < needed {
			return fmt.Sprintf("%s: it could use only %d of those, and needs %d", n.describeList(), then, needed)
		}
	}
	return ""
}

// otherLists has a cause for each such NameNode, the standbys first. An active one must hand over in an order that depends on the change.
func (v sight) otherLists(s Status) (causes []cause) {
	found := s.withOtherLists()
	for _, n := range slices.Concat(inState(found, NameNodeStandby, NameNodeObserver), inState(found, NameNodeActive)) {
		next := []Step{{v.hostOf(n), "hdfs getconf -confKey dfs.namenode.shared.edits.dir",
			"it must be the same on all machines. If you are adding, removing or moving nodes, continue with the steps in operations.md"}}
		if n.State != NameNodeActive {
			next = append(next, Step{v.hostOf(n), "systemctl restart " + nameNodeUnit, "when its site files have the right list"})
		}
		causes = append(causes, cause{fmt.Sprintf("%s: it can use %d of those, and needs %d", n.describeList(), n.usable(s.Nodes),
			quorum.Majority(len(n.own.addresses))), next})
	}
	return causes
}
