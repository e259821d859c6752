package servlet_test

import (
	"strings"
	"testing"

	"gojn/servlet"
)

// TestPage_Peers: each peer's row shows its state at the last poll, and the headline warns if no more nodes may fail.
func TestPage_Peers(t *testing.T) {
	for _, c := range []struct {
		nodes         int
		peer          servlet.PeerProgress
		headline, row string
	}{
		{3, servlet.PeerProgress{}, "quorum The", "not known"},
		{3, servlet.PeerProgress{Asked: pageTime, Formatted: true}, "quorum The", "0 up to date when polled"},
		{3, servlet.PeerProgress{Asked: pageTime, Formatted: true, LastTxID: -1}, "quorum The", "not known reachable;"},
		{3, servlet.PeerProgress{Asked: pageTime, Error: "refused"}, "quorum, none to spare", "no response: refused"},
		{3, servlet.PeerProgress{Asked: pageTime}, "quorum, none to spare", "not formatted"},
		{3, servlet.PeerProgress{Asked: pageTime, Formatted: true, Abstains: true}, "quorum, none to spare", "0 does not vote"},
		{3, servlet.PeerProgress{Asked: pageTime, Formatted: true, Out: "receives no edits"}, "quorum, none to spare", "0 receives no edits"},
		{5, servlet.PeerProgress{Asked: pageTime, Error: "refused"}, "quorum The", "no response"},
		{2, servlet.PeerProgress{Asked: pageTime, Error: "refused"}, "quorum, too few healthy peers", "no response"},
	} {
		p, j := emptyPage(), goodJournal("ns1")
		c.peer.Node = "jn2"
		j.details.Nodes, j.details.Peers[0] = c.nodes, c.peer
		addJournal(&p, j)
		text := textOf(t, get(t, servePage(t, p)+"/").body)
		if !strings.Contains(text, "Takes part in the "+c.headline) || !strings.Contains(text, "jn2 "+c.row) {
			t.Errorf("%+v: %s", c, text)
		}
	}
}
