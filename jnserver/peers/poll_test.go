package peers

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// TestPoll: a node is reported as not writing only if it is known to have no segment open, and each node is counted
// once.
func TestPoll(t *testing.T) {
	type answers = []func(n *fakeNode)
	process := NewProcessID()
	none := func(n *fakeNode) { n.process = process }
	open := func(n *fakeNode) { n.process, n.writing = NewProcessID(), true }
	itself := func(n *fakeNode) { n.refusal = javaerr.New(javaerr.SameNode, "this JournalNode asks itself") }
	silent := func(n *fakeNode) { n.hang = make(chan struct{}) }
	refuses := func(class javaerr.Class) func(n *fakeNode) {
		return func(n *fakeNode) { n.refusal = javaerr.New(class, "no") }
	}
	java := func(leftOver, inProgress bool) func(n *fakeNode) {
		return func(n *fakeNode) { n.leftOver, n.inProgress = leftOver, inProgress }
	}
	for _, c := range []struct {
		name                 string
		nodes                answers
		all, none, open, bad int
		elsewhere            bool
	}{
		{"gojn nodes", answers{itself, none, open}, 3, 1, 1, 0, false},
		{"Java nodes", answers{itself, java(false, false), java(false, true)}, 3, 1, 1, 0, false},
		{"Java nodes with an older segment in progress", answers{itself, java(true, false), java(true, true)}, 3, 1, 1, 0, false},
		{"a segment in progress before the first promise", answers{itself, func(n *fakeNode) { n.epoch, n.inProgress = 0, true }}, 2, 1, 0, 0, false},
		{"not formatted", answers{itself, refuses(javaerr.JournalNotFormatted)}, 2, 1, 0, 0, false},
		{"an error", answers{itself, refuses(javaerr.IOException)}, 2, 0, 0, 1, false},
		{"silent", answers{itself, none, silent}, 3, 1, 0, 1, false},
		{"one process twice", answers{itself, none, none}, 3, 1, 0, 0, false},
		{"this node is none of them", answers{none, open}, 3, 1, 1, 0, true},
		{"this node may be the silent one", answers{open, silent}, 3, 0, 1, 1, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var nodes []Peer
			for _, set := range c.nodes {
				n := serve(t, hadoop27)
				n.epoch, n.segments = 3, []storage.Range{{First: 1, Last: 3}}
				set(n)
				nodes = append(nodes, n.peer())
			}
			v, err := newTestPeers(t, Config{StateTimeout: 3 * time.Second}, nodes...).Poll(t.Context(), "ns1", 0, nil)
			var none, open, bad int
			for _, n := range v.Answers {
				switch {
				case n.Writing == quorum.No:
					none++
				case n.Error == "":
					open++
				default:
					bad++
				}
			}
			if err != nil || v.Nodes != c.all || none != c.none || open != c.open || bad != c.bad || v.SelfNotListed != c.elsewhere {
				t.Errorf("%+v, %v", v, err)
			}
		})
	}
}

// TestPoll_NotConfigured: without a configuration no node is queried, and the error is ErrNotConfigured.
func TestPoll_NotConfigured(t *testing.T) {
	dialled := func(context.Context, string, string) (net.Conn, error) {
		t.Error("a node was asked")
		return nil, errors.New("no")
	}
	if _, err := newTestPeers(t, Config{Dial: dialled}).Poll(t.Context(), "ns1", 0, nil); !errors.Is(err, ErrNotConfigured) {
		t.Error(err)
	}
	p := newTestPeers(t, Config{Dial: dialled, SharedEdits: hadoopconf.SharedEdits{Base: "file:///mnt/edits"}})
	if _, err := p.Poll(t.Context(), "ns1", 0, nil); err == nil || errors.Is(err, ErrNotConfigured) || !strings.Contains(err.Error(), keySharedEdits) {
		t.Error(err)
	}
}

// TestPoll_AvoidsRescanOnJavaNode: a Java JournalNode has to reread its in-progress segment only after a roll or a new
// promise, or if no earlier poll is passed in.
func TestPoll_AvoidsRescanOnJavaNode(t *testing.T) {
	n := serve(t, hadoop34)
	n.epoch, n.segments, n.inProgress = 3, []storage.Range{{First: 1, Last: 3}}, true
	p := newTestPeers(t, Config{}, n.peer())
	var earlier []quorum.Node
	for i, c := range []struct {
		change func()
		scans  int
	}{
		{func() {}, 1},
		{func() {}, 1},
		{func() {}, 1},
		{func() { n.segments = append(n.segments, storage.Range{First: 4, Last: 9}) }, 2},
		{func() { n.epoch++ }, 3},
		{func() {}, 3},
		{func() { earlier = nil }, 4},
	} {
		n.set(c.change)
		o, err := p.Poll(t.Context(), "ns1", 0, earlier)
		if earlier = o.Answers; err != nil || n.called("getEditLogManifest") != c.scans || earlier[0].Writing != quorum.Unknown ||
			earlier[0].Committed != 7 || earlier[0].Last != n.segments[len(n.segments)-1].Last {
			t.Fatalf("look %d: %+v, %v, %d scans", i, earlier, err, n.called("getEditLogManifest"))
		}
	}
}
