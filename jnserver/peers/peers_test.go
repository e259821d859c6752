package peers

import (
	"slices"
	"testing"
	"time"

	"gojn/storage"
)

// TestSources: a segment can be fetched from the nodes that list exactly its range, in the order of the configuration.
func TestSources(t *testing.T) {
	t.Parallel()
	exact, longer, old, empty, hangs := serve(t, hadoop35), serve(t, hadoop34), serve(t, hadoop27), serve(t, hadoop34), serve(t, hadoop34)
	exact.segments = []storage.Range{{First: 1, Last: 9}, {First: 10, Last: 20}, {First: 21, Last: 30}}
	longer.segments = []storage.Range{{First: 1, Last: 9}, {First: 10, Last: 21}}
	old.segments, old.from = []storage.Range{{First: 10, Last: 20}}, "http://0.0.0.0:8490"
	hangs.hang = make(chan struct{})
	names := newFakeResolver("exact", "127.0.0.1")
	self := serve(t, hadoop34)
	self.process = NewProcessID()
	if got := newTestPeers(t, Config{}, old.peer()).Sources(ctx, "ns1", info, 10, 20); len(got) != 0 {
		t.Errorf("by a list without this node: %q", got)
	}
	p := newTestPeers(t, Config{Resolver: names, StateTimeout: 3 * time.Second, Process: self.process},
		self.peer(), old.peer(), longer.peer(), Peer{"exact", int(exact.addr.Port())}, empty.peer(), hangs.peer(), Peer{"gone", 1})
	const tail = "/getJournal?jid=ns1&segmentTxId=10&storageInfo=-67%3A5%3A9%3ACID-1&inProgressOk=false"
	want := []string{"http://127.0.0.1:8490" + tail, "http://exact:8480" + tail}
	if got := p.Sources(ctx, "ns1", info, 10, 20); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	if got := p.Sources(ctx, "ns1", info, 10, 19); len(got) != 0 {
		t.Errorf("%q", got)
	}
	if got := newTestPeers(t, Config{}).Sources(ctx, "ns1", info, 10, 20); len(got) != 0 {
		t.Errorf("%q", got)
	}
}
