package peers

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/storage"
)

// TestHolders: the state of a Java JournalNode's copy comes from its manifest, using only read-only calls, and each
// node is counted once. The size of the cluster is known only if each node is listed individually, and a list without
// this node yields no copies.
func TestHolders(t *testing.T) {
	t.Parallel()
	finalized, movedOn, open, self := serve(t, hadoop35), serve(t, hadoop34), serve(t, hadoop27), serve(t, hadoop34)
	finalized.segments, finalized.epoch = []storage.Range{{First: 1, Last: 9}, {First: 10, Last: 20}}, 7
	movedOn.segments = []storage.Range{{First: 21, Last: 30}}
	open.segments, open.inProgress = []storage.Range{{First: 1, Last: 9}}, true
	self.process = NewProcessID()
	names := newFakeResolver("again", "127.0.0.1")
	nodes := []Peer{finalized.peer(), movedOn.peer(), open.peer(), {"again", int(open.addr.Port())}, {"gone", 1}}
	p := newTestPeers(t, Config{Resolver: names, Process: self.process}, append(nodes, self.peer())...)
	list, all, err := p.Holders(ctx, "ns1", info, 10)
	var got []string
	for _, h := range list {
		got = append(got, fmt.Sprint(h.Promised, h.Finalized, h.Last, h.MovedOn, h.Origin))
		if !strings.HasSuffix(h.URL, "segmentTxId=10&storageInfo=-67%3A5%3A9%3ACID-1&inProgressOk=true&damagedOk=true") {
			t.Error(h.URL)
		}
	}
	if want := "7 true 20 false <nil>; 0 false 0 true <nil>; 0 false 0 false <nil>"; strings.Join(got, "; ") != want {
		t.Errorf("%q, want %s", got, want)
	}
	if all != 6 || err == nil || !strings.Contains(err.Error(), "gone") {
		t.Errorf("%d nodes, %v", all, err)
	}
	if again, err := p.Holder(ctx, "ns1", list[0].Node, 10); err != nil || again.Last != 20 {
		t.Errorf("%+v, %v", again, err)
	}
	resolved := Config{Resolver: names, Process: self.process, SharedEdits: hadoopconf.SharedEdits{ResolveNames: true}}
	if list, all, _ := newTestPeers(t, resolved, finalized.peer(), self.peer()).Holders(ctx, "ns1", info, 10); all != 0 || len(list) == 0 {
		t.Errorf("names of several nodes: %d answers of %d nodes", len(list), all)
	}
	if list, _, err := newTestPeers(t, Config{Resolver: names}, nodes...).Holders(ctx, "ns1", info, 10); len(list) > 0 || !errors.Is(err, ErrNotListed) {
		t.Errorf("a list without this node: %d answers, %v", len(list), err)
	}
	if _, _, err := newTestPeers(t, Config{}).Holders(ctx, "ns1", info, 10); !errors.Is(err, ErrNotConfigured) {
		t.Error(err)
	}
}
