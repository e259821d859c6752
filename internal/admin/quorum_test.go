package admin

import (
	"context"
	"net"
	"slices"
	"syscall"
	"testing"
	"time"

	"gojn/internal/security"
	"gojn/internal/security/kerberos"
	"gojn/internal/testing/errtest"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// TestCommitted: if no node reports a committed txid, a segment counts as committed once another segment follows it or
// a majority has finalized it.
func TestCommitted(t *testing.T) {
	n := Node{Formatted: true, Votes: true, Writer: 2, Segment: 11, Last: 15, Segments: []storage.Range{{First: 1, Last: 10}}}
	q := Quorum{Nodes: []Node{n, n, n}}
	for i, want := range []int{10, 15} {
		q.Nodes[i].Segments, q.Nodes[i].Segment = append(q.Nodes[i].Segments, storage.Range{First: 11, Last: 15}), 0
		if got := q.Committed(); int(got) != want {
			t.Errorf("finalized on %d nodes: %d, want %d", i+1, got, want)
		}
	}
}

func TestEmptySegmentOfMinorityIsIgnored(t *testing.T) {
	q := Quorum{Nodes: []Node{{Writer: 2, Last: 10, Segment: 11}, {Writer: 2, Last: 10}, {Writer: 3, Last: 10, Segment: 12}}}
	q.ignoreRefusedStarts()
	if q.Nodes[0].Segment != 11 || q.Nodes[2].Segment != 0 {
		t.Errorf("%+v", q.Nodes)
	}
}

// TestSegmentWithOneEditIsNotIgnored: a segment is not empty if it has one edit, even on a minority of the nodes.
func TestSegmentWithOneEditIsNotIgnored(t *testing.T) {
	q := Quorum{Nodes: []Node{{Writer: 3, Last: 11, Segment: 11}, {Writer: 2, Last: 10}, {Writer: 2, Last: 10}}}
	q.ignoreRefusedStarts()
	if q.Nodes[0].Segment != 11 {
		t.Errorf("%+v", q.Nodes[0])
	}
}

// TestPollSome: an excluded node is reported as unresponsive, and the nodes after it are still queried.
func TestPollSome(t *testing.T) {
	c := fakeCluster{nodes: []*fakeNode{{}, {}}}.open(t)
	q := errtest.Value(c.PollSome(t.Context(), ns1, func(p peers.Peer) bool { return p == jn(2) }))(t)
	if q.Nodes[0].Error == "" || q.Nodes[1].Last != 10 {
		t.Errorf("%+v", q.Nodes)
	}
}

// TestSelf: the node that dfs.journalnode.rpc-address names is the local one, even if its IP address is not local.
func TestSelf(t *testing.T) {
	c := fakeCluster{nodes: []*fakeNode{{}, {}, {}}, noRPC: true}.open(t)
	c.Settings.RPC.Address.Host = "jn2"
	got, err := c.Self(t.Context(), errtest.Value(c.Poll(t.Context(), ns1))(t))
	if err != nil || len(got) != 1 || got[0].Peer != jn(2) {
		t.Errorf("%+v, %v", got, err)
	}
}

// TestFirst: the old segments of a node that has missed a purge are not the start of the log. A node that merely lacks segments does not
// move the start.
func TestFirst(t *testing.T) {
	purge := &health.Journal{LastPurge: time.Unix(1, 0)}
	missed := Node{Segments: []storage.Range{{First: 1, Last: 10}}, Segment: 41}
	lacking := Node{Segments: []storage.Range{{First: 31, Last: 40}}, Segment: 41}
	purged := Node{Segments: lacking.Segments, Segment: 41, Health: purge}
	purgedAll := Node{Segment: 41, Health: purge}
	for name, c := range map[string]struct {
		nodes []Node
		want  storage.TxID
	}{
		"one has missed the purge":           {[]Node{missed, lacking, lacking}, 31},
		"and another is down":                {[]Node{missed, purged, {}}, 31},
		"the purge has left no segment":      {[]Node{missed, purgedAll, purgedAll}, 41},
		"one lacks segments and one is down": {[]Node{missed, lacking, {}}, 1},
		"two are new":                        {[]Node{missed, {Segment: 41}, {Segment: 41}}, 1},
		"two have nothing at all":            {[]Node{missed, {Health: purge}, {Health: purge}}, 1},
		"only one has purged":                {[]Node{missed, missed, purged}, 1},
		"no node has a finalized segment":    {[]Node{purgedAll, purgedAll, purgedAll}, 0},
	} {
		if got := (Quorum{Nodes: c.nodes}).First(); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

// TestIntroduce: a user connects by RPC to the nodes that have waived the ticket, and to no others.
func TestIntroduce(t *testing.T) {
	c := fakeCluster{nodes: []*fakeNode{{}, {}}}.open(t)
	var dialed []string
	c.user, c.options.Dial = &security.Credentials{Login: new(kerberos.Login)}, func(_ context.Context, _, address string) (net.Conn, error) {
		dialed = append(dialed, address)
		return nil, syscall.ECONNREFUSED
	}
	waiving, other := peers.Peer{Host: "127.0.0.1", Port: 1}, peers.Peer{Host: "127.0.0.1", Port: 2}
	c.introduce(t.Context(), Quorum{Journal: ns1, Nodes: []Node{{Peer: waiving, waivesTicket: true}, {Peer: other}}})
	if !slices.Equal(dialed, []string{waiving.String()}) {
		t.Errorf("%q", dialed)
	}
}
