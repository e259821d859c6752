package syncer_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver/peers"
	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestFormatAdoptsPromisedEpoch: a newly formatted node immediately adopts its peer's promised epoch. Otherwise another
// new node could conclude that the journal has never been written.
func TestFormatAdoptsPromisedEpoch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(storage.InvalidTxID).promised = 3
		b := newTestNode(t, c, func(cfg *syncer.Config) { cfg.Format = true }).start()
		advanceTime(10 * time.Second)
		if s := b.j.Snapshot(); !s.Formatted() || s.Info != info || !s.Vote.Withheld || s.Promised != 3 {
			t.Errorf("%+v", s)
		}
	})
}

// TestFormatRequiresUsedAndConsistentPeers: a journal is not formatted while all peers are unused or their namespaces
// differ, because a NameNode may be formatting them one by one.
func TestFormatRequiresUsedAndConsistentPeers(t *testing.T) {
	for _, c := range []struct {
		name            string
		first, second   storage.Epoch // promised
		namespace       int32         // of the second
		wants, disputed bool
	}{
		{"one is used, one is new", 3, 0, info.NamespaceID, true, false},
		{"one is new, one is used", 0, 3, info.NamespaceID, true, false},
		{"both are new", 0, 0, info.NamespaceID, false, false},
		{"one is new and another namespace's", 3, 0, 43, false, true},
		{"one is new, the used one is another namespace's", 0, 3, 43, false, true},
		{"both are used", 2, 3, 43, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				nodes := &fakeCluster{}
				nodes.addPeer(storage.InvalidTxID).promised = c.first
				second := nodes.addPeer(storage.InvalidTxID)
				second.promised, second.info.NamespaceID = c.second, c.namespace
				b := newTestNode(t, nodes, func(cfg *syncer.Config) { cfg.Format = true }).start()
				advanceTime(10 * time.Minute)
				s := b.j.Snapshot()
				if s.Formatted() != c.wants || c.wants && s.Promised != 3 {
					t.Errorf("formatted: %t, promised %d", s.Formatted(), s.Promised)
				}
				if disputed := b.log.count("disagree on the journal's namespace") > 0; disputed != c.disputed {
					t.Errorf("disputed: %t, want %t", disputed, c.disputed)
				}
			})
		})
	}
}

// TestFormat: an unformatted journal is formatted like that of a peer with edits, and its segments are then downloaded
// (JournalNodeSyncer.formatWithSyncer). The journal does not take part in failovers yet.
func TestFormat(t *testing.T) {
	format := func(cfg *syncer.Config) { cfg.Format = true }
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		old, empty, full := c.addPeer(900).add(1, 3), c.addPeer(900), c.addPeer(900).add(1, 3)
		old.noStorageInfo = true
		full.down = true
		b := newTestNode(t, c, format).start()
		advanceTime(10 * time.Minute)
		if b.j.Snapshot().Formatted() {
			t.Fatalf("formatted after %s or %s", old.Peer, empty.Peer)
		}
		c.change(func() { full.down = false })
		advanceTime(3 * time.Minute)
		b.wantSegments("[[1,3]]")
		if s := b.j.Snapshot(); s.Info != info || !s.Vote.Withheld {
			t.Errorf("%+v", s)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(900).add(1, 3)
		b := newTestNode(t, c, nil).start()
		advanceTime(10 * time.Minute)
		if b.j.Snapshot().Formatted() {
			t.Error("formatted without dfs.journalnode.enable.sync.format")
		}
		b.format() // by hand
		advanceTime(3 * time.Second)
		b.wantSegments("[[1,3]]")
	})
}

// TestFormatSkipsPeersWithoutJournal: neither this node's own address nor an unformatted peer keeps the journal from being formatted. A
// promise that cannot be stored is reported.
func TestFormatSkipsPeersWithoutJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(0).refusal = peers.ErrMyself
		c.addPeer(0).promised = 3
		c.addPeer(0).info = storage.StorageInfo{}
		b := newTestNode(t, c, func(cfg *syncer.Config) { cfg.Format = true })
		b.hook = func(op memfs.Op) error {
			if op.Kind == "rename" && strings.Contains(op.Path, "last-promised-epoch") {
				return errors.New("input/output error")
			}
			return nil
		}
		b.start()
		advanceTime(time.Minute)
		if !b.j.Snapshot().Formatted() || b.log.count("cannot be formatted") == 0 {
			t.Errorf("%+v\n%s", b.j.Snapshot(), b.log.text.String())
		}
	})
}
