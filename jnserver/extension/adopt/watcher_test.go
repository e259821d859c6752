package adopt_test

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestRestoredFileFillsGap: an intact file that fills a gap appears in the next manifest, whether or not the node had
// noticed the gap.
func TestRestoredFileFillsGap(t *testing.T) {
	for name, afterRemoval := range map[string]func(n *jnservertest.Watched){
		"not noticed": func(*jnservertest.Watched) {},
		"noticed":     func(n *jnservertest.Watched) { n.Tick(5) },
		"restarted":   (*jnservertest.Watched).Restart,
	} {
		for _, first := range []storage.TxID{1, 4} {
			t.Run(fmt.Sprint(name, "/", first), func(t *testing.T) {
				n := jnservertest.NewWatched(t)
				n.Remove(first, first+2)
				afterRemoval(n)
				_, _ = n.J.EditLogManifest(1, true) // at the same time by the directory's clock
				n.Put(first, first+2)
				n.WantManifest("[1,3] [4,6] [7,9]")
				if scan, err := jt.ReadSegment(t, n.J, first); err != nil || scan.End != first+2 {
					t.Errorf("it ends at %d, %v", scan.End, err)
				}
			})
		}
	}
}

// TestWhichFilesAreAdopted: a manually added file is adopted if the next segment starts directly after it, if the node
// had the same range before, or if it ends with OP_END_LOG_SEGMENT and is committed. A finalized file that conflicts
// with the node's segments is renamed, so that it is not used after a restart either. Any other file is left unchanged.
func TestWhichFilesAreAdopted(t *testing.T) {
	const three = "[1,3] [4,6] [7,9]"
	lose := func(n *jnservertest.Watched, firsts ...storage.TxID) {
		for _, first := range firsts {
			n.Remove(first, first+2)
		}
		n.Restart()
	}
	stale := func(n *jnservertest.Watched) { n.Open(10, 11); n.Open(20, 20) }
	for name, tt := range map[string]struct {
		do       func(n *jnservertest.Watched)
		manifest string
		told     []string
	}{
		"shorter than the open one": {func(n *jnservertest.Watched) { n.Open(10, 20); n.Put(10, 19) },
			three + " [10,20]", []string{"rejected edits_10-19: the file's txids conflict with edits_inprogress_10"}},
		"only the open one's first txid": {func(n *jnservertest.Watched) { n.Open(10, 20); n.Put(10, 10) },
			three + " [10,20]", []string{"rejected edits_10-10: the file's txids conflict with edits_inprogress_10"}},
		"nothing is known to be committed": {func(n *jnservertest.Watched) {
			jt.Must(n.T, n.J.Close())
			jt.Must(n.T, n.Mem.Remove(jt.CurrentDir+"committed-txid"))
			n.Restart()
			n.PutEnded(10, 12)
		}, three, []string{"waits edits_10-12: the file's last txid 12 is not known to be committed"}},
		"between the halves of an upgrade": {func(n *jnservertest.Watched) { jt.Must(n.T, n.J.DoPreUpgrade()); n.Put(4, 7) }, three, nil},
		"shorter than one in progress": {func(n *jnservertest.Watched) { n.Open(10, 20); n.Restart(); n.Put(10, 19) },
			three + " [10,20]", []string{"rejected edits_10-19: edits_inprogress_10 is still in progress"}},
		"after one in progress": {func(n *jnservertest.Watched) { n.Open(10, 11); n.Restart(); n.PutEnded(12, 14) },
			three + " [10,11]", []string{"waits edits_12-14: edits_inprogress_10 is still in progress"}},
		"beyond the newest": {func(n *jnservertest.Watched) { n.PutEnded(10, 12) }, three, []string{"waits edits_10-12: the file's last txid 12"}},
		"committed, but others may have more": {func(n *jnservertest.Watched) {
			n.W.Committed = 20
			jt.Must(n.T, n.J.Heartbeat(n.W.Info()))
			n.Put(10, 19)
		}, three, []string{"waits edits_10-19: the file may be incomplete"}},
		"overlapping": {func(n *jnservertest.Watched) { lose(n, 4); n.Put(4, 7); n.Put(3, 6) }, "[1,3] [7,9]",
			[]string{"rejected edits_4-7: the file overlaps edits_7-9", "rejected edits_3-6: the file overlaps edits_1-3"}},
		"short of the next segment": {func(n *jnservertest.Watched) { lose(n, 4); n.Put(4, 5) }, "[1,3] [7,9]",
			[]string{"waits edits_4-5: the file may be incomplete"}},
		"ended, before a gap": {func(n *jnservertest.Watched) { n.Open(20, 20); n.PutEnded(10, 12) }, three + " [10,12] [20,20]", []string{"adopted edits_10-12"}},
		"with other edits than a stale one": {func(n *jnservertest.Watched) {
			stale(n)
			jt.WriteFile(n.T, n.Mem, jnservertest.FinalPath(10, 19), slices.Concat(jt.SegmentFile(10, 10), jt.FrameWith(11, "else"), jt.Frames(12, 19)))
		}, three + " [20,20]", []string{"waits edits_10-19: the local file edits_inprogress_10 and edits_10-19 contain different edits"}},
		"two for one gap": {func(n *jnservertest.Watched) { lose(n, 4); n.Put(4, 5); n.Put(4, 6) }, three,
			[]string{"rejected edits_4-5: the file overlaps edits_4-6", "adopted edits_4-6"}},
		"in progress": {func(n *jnservertest.Watched) {
			jt.WriteFile(n.T, n.Mem, jt.CurrentDir+storage.InProgressName(10), jt.SegmentFile(10, 12))
		},
			three, []string{"waits edits_inprogress_10: the file is an in-progress segment"}},
		"other ranges for a removed one": {func(n *jnservertest.Watched) { n.Remove(4, 6); n.Put(4, 4); n.Put(5, 6) }, "[1,3] [4,4] [5,6] [7,9]",
			[]string{"adopted edits_4-4", "adopted edits_5-6"}},
		"the newest, which was here": {func(n *jnservertest.Watched) { n.Remove(7, 9); n.Tick(1); n.Put(7, 9) }, three, []string{"adopted edits_7-9"}},
		"the newest, which was discarded": {func(n *jnservertest.Watched) {
			n.Remove(7, 9)
			n.Tick(1)
			jt.Must(n.T, n.J.DiscardSegments(7))
			n.Put(7, 9)
		}, "[1,3] [4,6]", []string{"waits edits_7-9"}},
		"the newest, ended": {func(n *jnservertest.Watched) { lose(n, 7); n.PutEnded(7, 9) }, three, []string{"adopted edits_7-9"}},
		"all, one after the other": {func(n *jnservertest.Watched) { lose(n, 1, 4, 7); n.Put(1, 3); n.Tick(5); n.Put(4, 6); n.PutEnded(7, 9) }, three,
			[]string{"waits edits_1-3", "adopted edits_1-3", "adopted edits_4-6", "adopted edits_7-9"}},
		"all, into a wiped node": {func(n *jnservertest.Watched) {
			lose(n, 1, 4, 7)
			jt.Must(n.T, n.J.Close())
			for _, name := range []string{"last-promised-epoch", "last-writer-epoch", "committed-txid"} {
				jt.Must(n.T, n.Mem.Remove(jt.CurrentDir+name))
			}
			n.Restart()
			n.Put(1, 3)
			n.PutEnded(4, 6)
			n.Put(7, 9)
		}, "[1,3] [4,6]", []string{"adopted edits_1-3", "adopted edits_4-6", "waits edits_7-9"}},
		"for a stale one": {func(n *jnservertest.Watched) { stale(n); n.Put(10, 19) }, three + " [10,19] [20,20]", []string{"adopted edits_10-19"}},
		"for a stale one that was removed": {func(n *jnservertest.Watched) {
			stale(n)
			jt.Must(n.T, n.Mem.Remove(jt.CurrentDir+storage.InProgressName(10)))
			n.Put(10, 19)
		}, three + " [10,19] [20,20]", []string{"adopted edits_10-19"}},
	} {
		t.Run(name, func(t *testing.T) {
			n := jnservertest.NewWatched(t)
			tt.do(n)
			n.Tick(31)
			n.WantManifest(tt.manifest)
			waits := false
			for _, text := range tt.told {
				what, name, _ := strings.Cut(text, " ")
				name, _, _ = strings.Cut(name, ":")
				if waits = what == "waits"; what == "rejected" {
					name += storage.SuffixRejected
				}
				n.WantFile(name)
			}
			if n.WantEvents(tt.told...); waits {
				return // the next start counts it, as Java's does
			}
			n.Mem = n.Mem.CrashClone(nil)
			n.J = jnservertest.Open(t, jnservertest.NewEnv(n.Mem, jt.NoFetch))
			n.WantManifest(tt.manifest)
		})
	}
}

// TestAdoptedFileIsDurable: a file appears in the manifest only after it and its directory are synced, and never if its
// own sync has failed.
func TestAdoptedFileIsDurable(t *testing.T) {
	for _, fails := range []string{"", "sync", "syncdir"} {
		n := jnservertest.NewWatched(t)
		n.Remove(4, 6)
		n.Restart()
		n.Put(4, 6)
		if fails != "" {
			n.Hook = func(op memfs.Op) error {
				if op.Kind == fails {
					return &memfs.Lost{Err: jt.ErrDisk}
				}
				return nil
			}
			n.WantManifest("[1,3] [7,9]")
			n.Hook = nil
		}
		if fails == "sync" {
			n.Tick(31)
			n.WantEvents("waits edits_4-6: the file cannot be synced")
			continue
		}
		n.WantManifest("[1,3] [4,6] [7,9]")
		if got := jt.ReadFile(t, n.Mem.CrashClone(nil), jnservertest.FinalPath(4, 6)); !slices.Equal(got, jt.SegmentFile(4, 6)) {
			t.Errorf("after a power cut it has %q", got)
		}
	}
}

// TestUnfinishedCopy: a file that is still growing or is unreadable waits indefinitely, and is adopted once it is
// complete and readable.
func TestUnfinishedCopy(t *testing.T) {
	for _, end := range []string{"whole", "stalls", "unreadable", "chown"} {
		n := jnservertest.NewWatched(t)
		n.Remove(4, 6)
		n.Tick(1)
		data := jt.SegmentFile(4, 6)
		for _, size := range []int{0, 5, 8 + jt.FrameLen, len(data) - 1} {
			jt.WriteFile(t, n.Mem, jnservertest.FinalPath(4, 6), data[:size])
			n.Tick(25)
			n.WantManifest("[1,3] [7,9]")
		}
		if end != "stalls" {
			n.Put(4, 6)
		}
		if end == "unreadable" || end == "chown" {
			n.Hook = func(op memfs.Op) error {
				if op.Kind == "open" && op.Path == jnservertest.FinalPath(4, 6) {
					return syscall.EACCES
				}
				return nil
			}
			n.Tick(10)
		}
		n.WantFile("edits_4-6")
		if end == "chown" {
			n.Hook = nil
		}
		n.Tick(25)
		want := map[string]string{"whole": "adopted", "chown": "adopted", "stalls": "waits edits_4-6: it ",
			"unreadable": "waits edits_4-6: open " + jnservertest.ShortNames(jnservertest.FinalPath(4, 6)) + ": permission denied"}[end]
		if last := n.Events[len(n.Events)-1]; !strings.HasPrefix(last, want) {
			t.Errorf("%s: events %q", end, n.Events)
		}
		n.WantFile("edits_4-6")
	}
}

// TestIntactFileReplacesDamagedSegment: an intact file copied over a damaged segment is synced and adopted. The damaged
// file is never rejected, and is not reread while it is unchanged.
func TestIntactFileReplacesDamagedSegment(t *testing.T) {
	for name, replace := range map[string]func(n *jnservertest.Watched){
		"in place": func(n *jnservertest.Watched) { n.Put(7, 9) },
		"by rename": func(n *jnservertest.Watched) {
			jt.WriteFile(n.T, n.Mem, jt.Root+"/copy", jt.SegmentFile(7, 9))
			jt.Must(n.T, n.Mem.Rename(jt.Root+"/copy", jnservertest.FinalPath(7, 9)))
		},
		"after its removal": func(n *jnservertest.Watched) { n.Remove(7, 9); n.Tick(1); n.Put(7, 9) },
	} {
		t.Run(name, func(t *testing.T) {
			n := jnservertest.NewWatched(t)
			jt.Flip(t, n.Mem, jnservertest.FinalPath(7, 9), 20)
			n.Restart()
			n.Tick(5)
			n.Hook = func(op memfs.Op) error {
				if op.Kind != "stat" {
					t.Errorf("nothing has changed: %+v", op)
				}
				return nil
			}
			n.Tick(60)
			n.Hook = nil
			if len(n.J.Snapshot().Bad) != 1 {
				t.Fatalf("bad are %v", n.J.Snapshot().Bad)
			}
			replace(n)
			n.Tick(1)
			n.WantEvents("adopted edits_7-9")
			if got := jt.ReadFile(t, n.Mem.CrashClone(nil), jnservertest.FinalPath(7, 9)); !slices.Equal(got, jt.SegmentFile(7, 9)) {
				t.Errorf("after a power cut it has %q", got)
			}
			answer, err := n.J.PrepareRecovery(jt.NewWriter(t, n.J, 2).Info(), 7)
			if bad := n.J.Snapshot().Bad; err != nil || answer.Segment.End != 9 || len(bad) > 0 {
				t.Errorf("%+v, %v; bad are %v", answer, err, bad)
			}
		})
	}
}

// TestShortFileAddedBetweenScans: a manually added file that is too short is not used, even if a shutdown, recovery,
// upgrade, discard, or disk error precedes the next periodic scan.
func TestShortFileAddedBetweenScans(t *testing.T) {
	for name, then := range map[string]func(n *jnservertest.Watched){
		"stop":     func(n *jnservertest.Watched) { jt.Must(n.T, n.J.Close()) },
		"recovery": func(n *jnservertest.Watched) { n.W = jt.NewWriter(n.T, n.J, 2); n.Finalize(10, 20) },
		"upgrade": func(n *jnservertest.Watched) {
			jt.Must(n.T, n.J.DoPreUpgrade())
			jt.Must(n.T, n.J.DoUpgrade(jt.UpgradedInfo))
		},
		"discard": func(n *jnservertest.Watched) { jt.Must(n.T, n.J.DiscardSegments(21)) },
		"fault": func(n *jnservertest.Watched) {
			n.Hook = (&jt.Fault{Armed: true, Match: func(op memfs.Op) bool { return op.Kind == "rename" }}).Hook
			if n.J.FinalizeLogSegment(n.W.Info(), 10, 20) == nil {
				n.T.Error("no fault")
			}
			n.Hook = nil
			n.WantManifest("[1,3] [4,6] [7,9] [10,20]")
			n.Tick(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := jnservertest.NewWatched(t)
			n.Open(10, 20)
			n.Tick(5)
			n.Put(10, 19)
			then(n)
			n.J = jnservertest.Open(t, jnservertest.NewEnv(jt.Everything(n.Mem), jt.NoFetch))
			n.WantManifest("[1,3] [4,6] [7,9] [10,20]")
		})
	}
}

// TestUnwatchedJournalIgnoresNewFiles: a journal opened without WatchFiles, as commands open it, leaves added files
// unchanged and uses them when it is reopened.
func TestUnwatchedJournalIgnoresNewFiles(t *testing.T) {
	n := jnservertest.NewWatched(t)
	n.Env.WatchFiles = false
	n.Restart()
	n.Put(10, 12)
	n.Tick(31)
	n.Restart()
	n.WantManifest("[1,3] [4,6] [7,9] [10,12]")
}

// TestScanIgnoresOwnFiles: the node's own files are neither adopted nor rejected, even if a scan coincides with a
// roll, purge, or upgrade.
func TestScanIgnoresOwnFiles(t *testing.T) {
	n := jnservertest.NewWatched(t)
	var later []func()
	n.Env.Background = func(task func()) { later = append(later, task) }
	n.Restart()
	jt.Must(t, n.J.PurgeLogsOlderThan(n.W.Info(), 7))
	n.Tick(31)
	for _, task := range later {
		task()
	}
	n.Env.Background = nil
	n.Restart()

	// A look lists the directory after each operation of a roll, and decides when that is over.
	first := storage.TxID(10)
	for at := 1; at < 25; at++ {
		n.Clock.Advance(time.Minute)
		var looking sync.WaitGroup
		var mu sync.Mutex
		listed, ops := make(chan struct{}), 0
		var once sync.Once
		n.Hook = func(op memfs.Op) error {
			if op.Kind == "stat" && strings.HasPrefix(path.Base(op.Path), "edits_") {
				mu.Lock()
				if ops >= at {
					once.Do(func() { close(listed) })
				}
				mu.Unlock()
				return nil
			}
			mu.Lock()
			ops++
			now := ops == at
			mu.Unlock()
			if now {
				looking.Go(func() {
					defer once.Do(func() { close(listed) })
					if err := n.J.CheckFiles(t.Context()); err != nil {
						t.Error(err)
					}
				})
				select {
				case <-listed:
				case <-time.After(time.Second): // it waits for the lock already
				}
			}
			return nil
		}
		n.Open(first, first)
		n.Finalize(first, first)
		looking.Wait()
		first++
	}
	n.Hook = nil
	jt.Must(t, n.J.DoPreUpgrade())
	n.Tick(31)
	jt.Must(t, n.J.DoUpgrade(jt.UpgradedInfo))
	n.Tick(31)
	n.WantEvents()
	if got := len(n.J.Snapshot().Segments); got != 25 {
		t.Errorf("%d segments", got)
	}
}

// TestUnchangedDirectoryCostsAStat: scanning an unchanged directory takes one Stat, and a manifest without a gap needs
// no I/O. In a large directory a roll triggers no listing, but a file added during the roll is still found later.
func TestUnchangedDirectoryCostsAStat(t *testing.T) {
	n := jnservertest.NewWatched(t)
	jt.Must(t, n.J.Close())
	for tx := storage.TxID(10); tx < 1100; tx++ {
		n.Put(tx, tx)
	}
	n.Restart()
	n.Tick(3)
	ops := map[string]int{}
	n.Hook = func(op memfs.Op) error { ops[op.Kind]++; return nil }
	n.Tick(10)
	_, err := n.J.EditLogManifest(1, true)
	if err != nil || len(ops) != 1 || ops["stat"] != 10 {
		t.Errorf("%v, %v", ops, err)
	}
	for tx := storage.TxID(1100); tx < 1103; tx++ {
		n.Open(tx, tx)
		n.Tick(60)
		n.Finalize(tx, tx)
		n.Tick(60)
	}
	if ops["readdir"] != 0 {
		t.Errorf("rolls: %v", ops)
	}
	n.Hook = func(op memfs.Op) error {
		if op.Kind == "syncdata" {
			n.Put(2000, 2001)
		}
		return nil
	}
	n.Open(1103, 1103)
	n.Tick(300)
	n.WantEvents("rejected edits_2000-2001")
	n.Put(3000, 3001) // before a roll
	n.Clock.Advance(time.Second)
	n.Finalize(1103, 1103)
	n.Tick(1)
	n.Tick(2)
	n.WantEvents("waits edits_3000-3001")
}

// TestManifestWithHangingDisk: a request for a manifest with a gap does not wait for a sync of new edits, and waits
// for a hung disk only until its timeout. Later requests do not wait at all.
func TestManifestWithHangingDisk(t *testing.T) {
	n := jnservertest.NewWatched(t)
	n.Remove(4, 6)
	var running sync.WaitGroup
	gate, hangs, waits := jt.NewGate(), "syncdata", 0
	n.Env.Background = running.Go
	n.Env.Within = func(ctx context.Context, _ time.Duration) (context.Context, context.CancelFunc) {
		waits++
		ctx, cancel := context.WithCancel(ctx)
		if arrived := gate.Arrived; hangs == "stat" {
			running.Go(func() { <-arrived; cancel() })
		}
		return ctx, cancel
	}
	n.Restart()
	n.Open(10, 10)
	running.Wait() // for the rewrite and the next segment, which must not meet the hook
	n.Hook = func(op memfs.Op) error {
		if op.Kind == hangs {
			gate.Pass()
		}
		return nil
	}
	gate.Armed.Store(true)
	running.Go(func() { _ = n.J.Write(n.W.Info(), jt.Writes(10, 11, 11)) })
	<-gate.Arrived
	n.WantManifest("[1,3] [7,9] [10,10]")
	close(gate.Open)
	running.Wait()

	gate, hangs, waits = jt.NewGate(), "stat", 0
	gate.Armed.Store(true)
	n.Put(4, 6)
	n.WantManifest("[1,3] [7,9] [10,11]")
	n.WantManifest("[1,3] [7,9] [10,11]")
	if waits != 1 {
		t.Errorf("%d manifests have waited", waits)
	}
	close(gate.Open)
	running.Wait()
	n.WantManifest("[1,3] [4,6] [7,9] [10,11]")
}

// TestPeersDoNotTriggerLargeListings: below 1,000 segments, any request for a manifest with a gap lists the directory
// after a roll. In a larger directory only a NameNode's request does, because peers request a manifest from txid 0 in
// every sync round.
func TestPeersDoNotTriggerLargeListings(t *testing.T) {
	n := jnservertest.NewWatched(t)
	jt.Must(t, n.J.Close())
	next := storage.TxID(11) // after a gap
	for ; next < 11+995; next++ {
		n.Put(next, next)
	}
	n.Restart()
	lists := func(look func()) (listed bool) {
		n.Hook = func(op memfs.Op) error { listed = listed || op.Kind == "readdir"; return nil }
		look()
		n.Hook = nil
		return listed
	}
	manifest := func(since storage.TxID) func() {
		return func() { _, err := n.J.EditLogManifest(since, false); jt.Must(t, err) }
	}
	for segments := 999; segments <= 1000; segments, next = segments+1, next+1 {
		n.Open(next, next)
		n.Tick(5)
		n.Finalize(next, next)
		few := segments < 1000
		if lists(func() { n.Tick(1) }) != few || lists(manifest(0)) != few || !lists(manifest(1)) {
			t.Errorf("with %d segments", segments)
		}
	}
}

// TestScanTimeout: an RPC waits at most three seconds for a directory scan.
func TestScanTimeout(t *testing.T) {
	n := jnservertest.NewWatched(t)
	var limit time.Duration
	n.Env.Within = func(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
		limit = d
		return context.WithCancel(ctx)
	}
	n.Restart()
	if jt.NewWriter(t, n.J, 2); limit != 3*time.Second {
		t.Error(limit)
	}
}

// TestAdoptionDuringRepair: a file copied over a damaged segment is adopted even if another segment is repaired
// during the same scan.
func TestAdoptionDuringRepair(t *testing.T) {
	n := jnservertest.NewWatched(t)
	n.Env.Holders = jnservertest.FinalizedPeer(6)
	n.Restart()
	for _, seg := range n.J.Snapshot().Segments[:2] {
		jt.Flip(t, n.Mem, jt.CurrentDir+seg.Name, 20)
		jt.Must(t, n.J.Scrub(seg, func(int) bool { return true }))
	}
	n.Tick(5)
	n.Put(1, 3)
	n.Hook = func(memfs.Op) error { // the scan has its list of damaged segments
		n.Hook = nil
		jt.Must(t, n.J.Repair(t.Context(), 4, jt.FetchBytes(jt.SegmentFile(4, 6))))
		return nil
	}
	n.Tick(1)
	n.WantEvents("adopted edits_1-3")
	if bad := n.J.Snapshot().Bad; len(bad) > 0 {
		t.Errorf("still damaged: %v", bad)
	}
}

// TestWaitingFileIsRemoved: a file that is gone is not rejected, although it would now conflict with the open segment.
func TestWaitingFileIsRemoved(t *testing.T) {
	n := jnservertest.NewWatched(t)
	n.Put(10, 12)
	n.Tick(5)
	n.Remove(10, 12)
	n.Open(10, 20)
	if n.Tick(5); jt.Exists(t, n.Mem, jt.CurrentDir+"gojn.refused") || !n.J.Snapshot().Votes() {
		t.Errorf("%v, %v", jt.Names(t, n.Mem, jt.CurrentDir), n.J.VoteError())
	}
}

// TestClosedJournalDoesNotScan: the periodic checks do not touch the directory of a closed journal, which another
// process may own by then.
func TestClosedJournalDoesNotScan(t *testing.T) {
	n := jnservertest.NewWatched(t)
	_, err := jt.ReadSegment(t, n.J, 1)
	jt.Must(t, errors.Join(err, n.J.Close()))
	n.Hook = func(op memfs.Op) error { t.Errorf("%+v", op); return nil }
	jt.Must(t, errors.Join(n.J.CheckFiles(t.Context()), n.J.DropMissing(), n.J.CheckServed(t.Context())))
	n.Hook = nil
}
