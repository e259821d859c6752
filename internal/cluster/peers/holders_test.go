package peers

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/storage"
)

// TestHolders: of Java's nodes the manifest says what they have of a segment, they get only questions, and each counts once. The
// number of all nodes is known only from a list that has this node and each other one by its own name.
func TestHolders(t *testing.T) {
	t.Parallel()
	finalized, movedOn, open, self := serve(t, hadoop35), serve(t, hadoop34), serve(t, hadoop27), serve(t, hadoop34)
	finalized.segments, finalized.epoch = []storage.Range{{First: 1, Last: 9}, {First: 10, Last: 20}}, 7
	movedOn.segments = []storage.Range{{First: 21, Last: 30}}
	open.segments, open.inProgress = []storage.Range{{First: 1, Last: 9}}, true
	self.process = NewProcess()
	names := newNames("again", "127.0.0.1")
	nodes := []Peer{finalized.peer(), movedOn.peer(), open.peer(), {"again", int(open.addr.Port())}, {"gone", 1}}
	p := client(t, Config{Resolver: names, Process: self.process}, append(nodes, self.peer())...)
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
	for name, p := range map[string]*Peers{
		"a list without this node": client(t, Config{Resolver: names}, nodes...),
		"names of several nodes":   client(t, resolved, finalized.peer(), self.peer()),
	} {
		if list, all, _ := p.Holders(ctx, "ns1", info, 10); all != 0 || len(list) == 0 {
			t.Errorf("%s: %d answers of %d nodes", name, len(list), all)
		}
	}
	if _, _, err := client(t, Config{}).Holders(ctx, "ns1", info, 10); !errors.Is(err, ErrNotConfigured) {
		t.Error(err)
	}
}
