// Package admintest builds the responses of a healthy cluster, which tests then modify.
package admintest

import (
	"fmt"
	"net/netip"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// Working returns a quorum of the nodes jn1:8485 and so on, which all have txids 1 to 15 of the writer of epoch 2.
func Working(nodes int) admin.Quorum {
	q := admin.Quorum{Journal: peers.Journal{ID: "ns1"}}
	for i := range nodes {
		peer := peers.Peer{Host: fmt.Sprint("jn", i+1), Port: 8485}
		q.Nodes = append(q.Nodes, admin.Node{Peer: peer, Address: peer.String(), Reachable: true, Kind: admin.Gojn, Formatted: true, Votes: true,
			Namespace: admin.Namespace{ID: 7, ClusterID: "CID-1"},
			Promised:  2, Writer: 2, Writing: admin.WritingYes, Segment: 11, Last: 15, Listed: true,
			Segments: []storage.Range{{First: 1, Last: 5}, {First: 6, Last: 10}}})
	}
	return q
}

// NameNodes returns the NameNodes nn1, nn2 and so on of Working's cluster, at 10.0.0.1, 10.0.0.2 and so on.
func NameNodes(nameservice string, states ...admin.NameNodeState) []admin.NameNode {
	var all []admin.NameNode
	for i, state := range states {
		n := admin.NameNode{ID: fmt.Sprint("nn", i+1), Nameservice: nameservice, Address: fmt.Sprintf("host%d:8020", i+1), State: state,
			IP: netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)})}
		switch state {
		case admin.NameNodeActive:
			n.ClusterID = "CID-1"
			n.LastTxID = 15
		case admin.NameNodeStandby, admin.NameNodeObserver:
			n.ClusterID = "CID-1"
			n.LastTxID = 10
		case admin.NameNodeDown, admin.NameNodeUnknown:
			n.Error = "no connection"
		}
		all = append(all, n)
	}
	return all
}

// Snapshot returns a snapshot of two polls.
func Snapshot(first, now admin.Quorum, nameNodes ...admin.NameNode) admin.Snapshot {
	return admin.Snapshot{First: first, Now: now, NameNodes: nameNodes}
}

// HealthWith returns the health of a journal that has one fault.
func HealthWith(kind fault.Kind, text string) *health.Journal {
	return &health.Journal{Faults: fault.List{{Kind: kind, Text: text}}}
}
