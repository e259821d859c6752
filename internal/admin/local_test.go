package admin

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/testing/errtest"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// TestLocalDirs: a journal has a local directory only if the local node is one of its JournalNodes.
func TestLocalDirs(t *testing.T) {
	c := fakeCluster{nodes: []*fakeNode{{}, {}}, noRPC: true, keys: []string{"dfs.journalnode.edits.dir", "/edits"}}.open(t)
	for host, want := range map[string][]string{"jn2": {"/edits/ns1"}, "jn3": nil} {
		c.Settings.RPC.Address.Host = host
		if got, err := c.LocalDirs(t.Context()); err != nil || !slices.Equal(got, want) {
			t.Errorf("on %s: %v, %v; want %v", host, got, err, want)
		}
	}
}

// TestLocalWarnsOfAlteredFiles: a change to a file with edits is logged unless it is routine.
func TestLocalWarnsOfAlteredFiles(t *testing.T) {
	for _, routine := range []bool{false, true} {
		var text strings.Builder
		l := Local{log: slog.New(slog.NewTextHandler(&text, nil))}
		l.logAltered("ns1", journal.FileAltered{Path: "edits_1-5", Routine: routine})
		if strings.Contains(text.String(), "edits_1-5") == routine {
			t.Errorf("routine %t: %q", routine, text.String())
		}
	}
}

// TestFetchReportsProgress: Fetch downloads the missing segments, and reports its progress ten times a second.
func TestFetchReportsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &fakeNode{delay: 250 * time.Millisecond, files: map[string][]byte{"1": segmentFile(1, 5)}}
		c := fakeCluster{nodes: []*fakeNode{n}, noRPC: true}.open(t)
		q := errtest.Value(c.Poll(t.Context(), ns1))(t)
		q.Nodes[0].Segments = []storage.Range{{First: 1, Last: 5}}
		l := errtest.Value(c.OpenLocal(filepath.Join(t.TempDir(), "ns1")))(t)
		defer func() { errtest.Must(t, l.Close()) }()
		errtest.Must(t, l.FormatLikePeer(ns1Version))
		const want = "0/1 0/1 0/0 "
		got := ""
		status, err := l.Fetch(t.Context(), q, func(done, total int) {
			got += fmt.Sprintf("%d/%d ", done, total)
			if !strings.HasPrefix(want, got) {
				t.Fatalf("progress %s, want %s", got, want)
			}
		}, slog.New(slog.DiscardHandler))
		if err != nil || status.Synced != 1 || got != want {
			t.Errorf("%+v, %v; progress %s", status, err, got)
		}
	})
}

// TestPolledPeers: only formatted nodes that have listed their segments are sources, each with its own segments.
func TestPolledPeers(t *testing.T) {
	p := polledPeers{quorum: Quorum{Nodes: []Node{{Peer: jn(1), Listed: true}, {Peer: jn(2), Formatted: true}}}}
	if list, err := p.Of(t.Context(), ns1); err == nil {
		t.Errorf("unusable nodes are sources: %v", list)
	}
	segments := []storage.Range{{First: 1, Last: 5}, {First: 6, Last: 10}}
	p.quorum.Nodes = append(p.quorum.Nodes, Node{Peer: jn(3), Listed: true, Formatted: true, Segments: segments})
	if list, err := p.Of(t.Context(), ns1); err != nil || !slices.Equal(list.Peers, []peers.Peer{jn(3)}) {
		t.Errorf("sources: %v, %v", list, err)
	}
	if m, err := p.Manifest(t.Context(), jn(3), ns1, 0); err != nil || !slices.Equal(m.Segments, segments) {
		t.Errorf("manifest: %v, %v", m, err)
	}
	for first, last := range map[storage.TxID]storage.TxID{1: 5, 6: 10, 11: 0} {
		got, _, err := p.Holders(t.Context(), "ns1", ns1Version, first)
		if err != nil || len(got) != 1 || got[0].Last != last || got[0].Finalized != (last > 0) {
			t.Errorf("holders of segment %d: %+v, %v", first, got, err)
		}
	}
}
