// Package health declares the health of a node and of its journals, and decides which problems make them degraded. The
// types are the JSON of /health. The web UI, the metrics and the commands read the same values.
//
// Package jnserver fills in what a journal knows about itself. Packages monitor and peerwatch add what they find out
// about closed journals and from the other nodes.
package health

import (
	"slices"
	"time"

	"gojn/internal/fault"
)

// A Node is the health of a JournalNode, and the response of /health.
type Node struct {
	// Status is "ok" if [Node.OK] reports true, and "degraded" otherwise. The handler sets it.
	Status string `json:"status"`
	// Ready reports whether the node has started, accepts RPCs, and is not shutting down.
	Ready    bool      `json:"ready"`
	Journals []Journal `json:"journals"`
	// Release is the Hadoop release whose behavior the node imitates (gojn.compat.release).
	Release string `json:"release,omitempty"`
	// Asked lists the IDs of journals that clients have requested but that do not exist on this node. They do not make
	// the node degraded.
	Asked []string `json:"asked,omitempty"`
	// Downloads holds the result of the latest attempt to download from each of the other nodes, made as a test.
	Downloads []Download `json:"downloads,omitempty"`
	// LoginError explains why the node cannot obtain its Kerberos ticket.
	LoginError string `json:"loginError,omitempty"`
	// TicketWaived is set while /getJournal answers known hosts without a ticket.
	TicketWaived bool `json:"ticketWaived,omitempty"`
	// HTTPKeyError is set if the reason for that is a key that the KDC has replaced.
	HTTPKeyError string `json:"httpKeyError,omitempty"`
	// Faults is the result of [Node.AllFaults]. The handler sets it.
	Faults fault.List `json:"faults,omitempty"`
}

// A Download is the result of a trial download from another node, which tests access without transferring a segment.
type Download struct {
	Node  string    `json:"node"` // the other node's RPC address
	At    time.Time `json:"at"`
	Error string    `json:"error,omitempty"`
	// Reachable reports whether the other node responds to RPCs. Only then does Error make this node degraded.
	Reachable bool `json:"reachable"`
}

// FailedDownloads returns the trial downloads that failed even though the other node is reachable.
func (h Node) FailedDownloads() []Download {
	return slices.DeleteFunc(slices.Clone(h.Downloads), func(d Download) bool { return d.Error == "" || !d.Reachable })
}

// AllFaults returns the node-level faults, which make the node degraded without making any journal degraded. They do
// not stop the node from accepting edits, and a restart does not fix them.
func (h Node) AllFaults() (list fault.List) {
	for _, j := range h.Journals {
		if !j.Unused {
			list = append(list, j.NodeFaults()...)
		}
	}
	return append(list, h.OwnFaults()...)
}

// OwnFaults returns the faults that belong to none of the node's journals.
func (h Node) OwnFaults() (list fault.List) {
	if h.LoginError != "" {
		list = append(list, fault.NoTicket.Errorf("no Kerberos ticket: %s", h.LoginError))
	}
	if h.HTTPKeyError != "" {
		list = append(list, fault.StaleHTTPKey.Errorf("the KDC has replaced the HTTP key, so install the current keytab: %s", h.HTTPKeyError))
	}
	for _, d := range h.FailedDownloads() {
		list = append(list, fault.NoDownloads.Errorf("cannot download segments from %s: %s", d.Node, d.Error))
	}
	return list
}

// Problems returns the messages of the faults that AllFaults reports.
func (h Node) Problems() []string { return h.AllFaults().Texts() }

// JournalsOK reports whether all journals are healthy, ignoring those marked Unused.
func (h Node) JournalsOK() bool {
	return !slices.ContainsFunc(h.Journals, func(j Journal) bool { return !j.Unused && !j.OK() })
}

// OK reports whether the node and all journals in use are healthy.
func (h Node) OK() bool { return h.JournalsOK() && len(h.Problems()) == 0 }
