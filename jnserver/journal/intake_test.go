package journal_test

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

	"gojn/internal/testing/frame"

	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
	"gojn/jnserver/journaltest"
	"gojn/storage/vfs"
)

// watchedNode is a running journal whose files a test changes as an operator would. It starts with the finalized
// segments 1-3, 4-6, and 7-9.
type watchedNode struct {
	t      *testing.T
	mem    *vfs.Mem
	clock  *journaltest.Clock
	env    journal.Env
	j      *journal.Journal
	w      *writer
	hook   func(vfs.Op) error
	events []string // events about files
}

func newWatchedNode(t *testing.T) *watchedNode {
	t.Helper()
	n := &watchedNode{t: t, mem: vfs.NewMem(), clock: journaltest.NewClock()}
	n.mem.SetClock(n.clock.Now)
	n.env = newEnv(vfs.Inject(n.mem, func(op vfs.Op) error {
		if n.hook == nil {
			return nil
		}
		return n.hook(op)
	}), noFetch)
	n.env.Clock, n.env.WatchFiles = n.clock, true
	n.env.Events = func(_ string, e journal.Event) {
		switch e := e.(type) {
		case journal.FileAdopted:
			n.events = append(n.events, "adopted "+journaltest.ShortNames(e.Name))
		case journal.FileWaits:
			n.events = append(n.events, "waits "+journaltest.ShortNames(e.Name+": "+e.Reason))
		case journal.FileRejected:
			n.events = append(n.events, "rejected "+journaltest.ShortNames(e.Name+": "+e.Reason))
		}
	}
	n.j = openJournal(t, n.env)
	must(t, n.j.Format(formatRequest()))
	n.w = newWriter(t, n.j, 1)
	for first := storage.TxID(1); first < 9; first += 3 {
		n.open(first, first+2)
		n.finalize(first, first+2)
	}
	n.clock.Advance(time.Second)
	return n
}

func (n *watchedNode) open(first, last storage.TxID) {
	must(n.t, n.j.StartLogSegment(n.w.Info(), first, layout))
	must(n.t, n.j.Write(n.w.Info(), writes(first, first, last)))
	n.w.Committed = last
}

func (n *watchedNode) finalize(first, last storage.TxID) {
	must(n.t, n.j.FinalizeLogSegment(n.w.Info(), first, last))
}

func (n *watchedNode) restart() {
	must(n.t, n.j.Close())
	n.j = openJournal(n.t, n.env)
}

func finalPath(first, last storage.TxID) string {
	return currentDir + storage.FinalizedName(first, last)
}

func (n *watchedNode) put(first, last storage.TxID) {
	writeTo(n.t, n.mem, finalPath(first, last), segmentFile(first, last))
}

// putEnded adds a segment file that ends with OP_END_LOG_SEGMENT.
func (n *watchedNode) putEnded(first, last storage.TxID) {
	end := frame.Encode(23, last, nil)
	writeTo(n.t, n.mem, finalPath(first, last), append(segmentFile(first, last-1), end...))
}

func (n *watchedNode) remove(first, last storage.TxID) {
	must(n.t, n.mem.Remove(finalPath(first, last)))
}

// tick advances the clock by the given number of seconds, calling CheckFiles once per second.
func (n *watchedNode) tick(seconds int) {
	n.t.Helper()
	for range seconds {
		n.clock.Advance(time.Second)
		must(n.t, n.j.CheckFiles(n.t.Context()))
	}
}

func (n *watchedNode) wantManifest(want string) {
	n.t.Helper()
	m, err := n.j.EditLogManifest(1, true)
	must(n.t, err)
	if got := fmt.Sprint(m.Logs); got != "["+want+"]" {
		n.t.Errorf("the manifest is %s, want [%s]; events %q", got, want, n.events)
	}
}

// wantFile checks that current/ contains the named file. The txids in name have no leading zeros.
func (n *watchedNode) wantFile(name string) {
	n.t.Helper()
	if all := strings.Fields(journaltest.ShortNames(strings.Join(names(n.t, n.mem, currentDir), " "))); !slices.Contains(all, name) {
		n.t.Errorf("there is no %s: %s", name, all)
	}
}

// wantEvents checks that the events since the previous call start with the given prefixes.
func (n *watchedNode) wantEvents(want ...string) {
	n.t.Helper()
	if !slices.EqualFunc(n.events, want, strings.HasPrefix) {
		n.t.Errorf("events %q, want %q", n.events, want)
	}
	n.events = nil
}

// TestRestoredFileFillsGap: an intact file that fills a gap appears in the next manifest, whether or not the node had
// noticed the gap.
func TestRestoredFileFillsGap(t *testing.T) {
	for name, afterRemoval := range map[string]func(n *watchedNode){
		"not noticed": func(*watchedNode) {},
		"noticed":     func(n *watchedNode) { n.tick(5) },
		"restarted":   (*watchedNode).restart,
	} {
		for _, first := range []storage.TxID{1, 4} {
			t.Run(fmt.Sprint(name, "/", first), func(t *testing.T) {
				n := newWatchedNode(t)
				n.remove(first, first+2)
				afterRemoval(n)
				_, _ = n.j.EditLogManifest(1, true) // at the same time by the directory's clock
				n.put(first, first+2)
				n.wantManifest("[1,3] [4,6] [7,9]")
				if scan, err := readSegment(t, n.j, first); err != nil || scan.End != first+2 {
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
	lose := func(n *watchedNode, firsts ...storage.TxID) {
		for _, first := range firsts {
			n.remove(first, first+2)
		}
		n.restart()
	}
	stale := func(n *watchedNode) { n.open(10, 11); n.open(20, 20) }
	for name, tt := range map[string]struct {
		do       func(n *watchedNode)
		manifest string
		told     []string
	}{
		"shorter than the open one": {func(n *watchedNode) { n.open(10, 20); n.put(10, 19) },
			three + " [10,20]", []string{"rejected edits_10-19: the file's txids conflict with edits_inprogress_10"}},
		"only the open one's first txid": {func(n *watchedNode) { n.open(10, 20); n.put(10, 10) },
			three + " [10,20]", []string{"rejected edits_10-10: the file's txids conflict with edits_inprogress_10"}},
		"nothing is known to be committed": {func(n *watchedNode) {
			must(n.t, n.j.Close())
			must(n.t, n.mem.Remove(currentDir+"committed-txid"))
			n.restart()
			n.putEnded(10, 12)
		}, three, []string{"waits edits_10-12: the file's last txid 12 is not known to be committed"}},
		"between the halves of an upgrade": {func(n *watchedNode) { must(n.t, n.j.DoPreUpgrade()); n.put(4, 7) }, three, nil},
		"shorter than one in progress": {func(n *watchedNode) { n.open(10, 20); n.restart(); n.put(10, 19) },
			three + " [10,20]", []string{"rejected edits_10-19: edits_inprogress_10 is still in progress"}},
		"after one in progress": {func(n *watchedNode) { n.open(10, 11); n.restart(); n.putEnded(12, 14) },
			three + " [10,11]", []string{"waits edits_12-14: edits_inprogress_10 is still in progress"}},
		"beyond the newest": {func(n *watchedNode) { n.putEnded(10, 12) }, three, []string{"waits edits_10-12: the file's last txid 12"}},
		"committed, but others may have more": {func(n *watchedNode) {
			n.w.Committed = 20
			must(n.t, n.j.Heartbeat(n.w.Info()))
			n.put(10, 19)
		}, three, []string{"waits edits_10-19: the file may be incomplete"}},
		"overlapping": {func(n *watchedNode) { lose(n, 4); n.put(4, 7); n.put(3, 6) }, "[1,3] [7,9]",
			[]string{"rejected edits_4-7: the file overlaps edits_7-9", "rejected edits_3-6: the file overlaps edits_1-3"}},
		"short of the next segment": {func(n *watchedNode) { lose(n, 4); n.put(4, 5) }, "[1,3] [7,9]",
			[]string{"waits edits_4-5: the file may be incomplete"}},
		"ended, before a gap": {func(n *watchedNode) { n.open(20, 20); n.putEnded(10, 12) }, three + " [10,12] [20,20]", []string{"adopted edits_10-12"}},
		"with other edits than a stale one": {func(n *watchedNode) {
			stale(n)
			writeTo(n.t, n.mem, finalPath(10, 19), slices.Concat(segmentFile(10, 10), frameWith(11, "else"), frames(12, 19)))
		}, three + " [20,20]", []string{"waits edits_10-19: the local file edits_inprogress_10 and edits_10-19 contain different edits"}},
		"two for one gap": {func(n *watchedNode) { lose(n, 4); n.put(4, 5); n.put(4, 6) }, three,
			[]string{"rejected edits_4-5: the file overlaps edits_4-6", "adopted edits_4-6"}},
		"in progress": {func(n *watchedNode) { writeTo(n.t, n.mem, currentDir+storage.InProgressName(10), segmentFile(10, 12)) },
			three, []string{"waits edits_inprogress_10: the file is an in-progress segment"}},
		"other ranges for a removed one": {func(n *watchedNode) { n.remove(4, 6); n.put(4, 4); n.put(5, 6) }, "[1,3] [4,4] [5,6] [7,9]",
			[]string{"adopted edits_4-4", "adopted edits_5-6"}},
		"the newest, which was here": {func(n *watchedNode) { n.remove(7, 9); n.tick(1); n.put(7, 9) }, three, []string{"adopted edits_7-9"}},
		"the newest, which was discarded": {func(n *watchedNode) {
			n.remove(7, 9)
			n.tick(1)
			must(n.t, n.j.DiscardSegments(7))
			n.put(7, 9)
		}, "[1,3] [4,6]", []string{"waits edits_7-9"}},
		"the newest, ended": {func(n *watchedNode) { lose(n, 7); n.putEnded(7, 9) }, three, []string{"adopted edits_7-9"}},
		"all, one after the other": {func(n *watchedNode) { lose(n, 1, 4, 7); n.put(1, 3); n.tick(5); n.put(4, 6); n.putEnded(7, 9) }, three,
			[]string{"waits edits_1-3", "adopted edits_1-3", "adopted edits_4-6", "adopted edits_7-9"}},
		"all, into a wiped node": {func(n *watchedNode) {
			lose(n, 1, 4, 7)
			must(n.t, n.j.Close())
			for _, name := range []string{"last-promised-epoch", "last-writer-epoch", "committed-txid"} {
				must(n.t, n.mem.Remove(currentDir+name))
			}
			n.restart()
			n.put(1, 3)
			n.putEnded(4, 6)
			n.put(7, 9)
		}, "[1,3] [4,6]", []string{"adopted edits_1-3", "adopted edits_4-6", "waits edits_7-9"}},
		"for a stale one": {func(n *watchedNode) { stale(n); n.put(10, 19) }, three + " [10,19] [20,20]", []string{"adopted edits_10-19"}},
		"for a stale one that was removed": {func(n *watchedNode) {
			stale(n)
			must(n.t, n.mem.Remove(currentDir+storage.InProgressName(10)))
			n.put(10, 19)
		}, three + " [10,19] [20,20]", []string{"adopted edits_10-19"}},
	} {
		t.Run(name, func(t *testing.T) {
			n := newWatchedNode(t)
			tt.do(n)
			n.tick(31)
			n.wantManifest(tt.manifest)
			waits := false
			for _, text := range tt.told {
				what, name, _ := strings.Cut(text, " ")
				name, _, _ = strings.Cut(name, ":")
				if waits = what == "waits"; what == "rejected" {
					name += storage.SuffixRejected
				}
				n.wantFile(name)
			}
			if n.wantEvents(tt.told...); waits {
				return // the next start counts it, as Java's does
			}
			n.mem = n.mem.CrashClone(nil)
			n.j = openJournal(t, newEnv(n.mem, noFetch))
			n.wantManifest(tt.manifest)
		})
	}
}

// TestAdoptedFileIsDurable: a file appears in the manifest only after it and its directory are synced, and never if its
// own sync has failed.
func TestAdoptedFileIsDurable(t *testing.T) {
	for _, fails := range []string{"", "sync", "syncdir"} {
		n := newWatchedNode(t)
		n.remove(4, 6)
		n.restart()
		n.put(4, 6)
		if fails != "" {
			n.hook = func(op vfs.Op) error {
				if op.Kind == fails {
					return &vfs.Lost{Err: errDisk}
				}
				return nil
			}
			n.wantManifest("[1,3] [7,9]")
			n.hook = nil
		}
		if fails == "sync" {
			n.tick(31)
			n.wantEvents("waits edits_4-6: the file cannot be synced")
			continue
		}
		n.wantManifest("[1,3] [4,6] [7,9]")
		if got := readFrom(t, n.mem.CrashClone(nil), finalPath(4, 6)); !slices.Equal(got, segmentFile(4, 6)) {
			t.Errorf("after a power cut it has %q", got)
		}
	}
}

// TestUnfinishedCopy: a file that is still growing or is unreadable waits indefinitely, and is adopted once it is
// complete and readable.
func TestUnfinishedCopy(t *testing.T) {
	for _, end := range []string{"whole", "stalls", "unreadable", "chown"} {
		n := newWatchedNode(t)
		n.remove(4, 6)
		n.tick(1)
		data := segmentFile(4, 6)
		for _, size := range []int{0, 5, 8 + frameLen, len(data) - 1} {
			writeTo(t, n.mem, finalPath(4, 6), data[:size])
			n.tick(25)
			n.wantManifest("[1,3] [7,9]")
		}
		if end != "stalls" {
			n.put(4, 6)
		}
		if end == "unreadable" || end == "chown" {
			n.hook = func(op vfs.Op) error {
				if op.Kind == "open" && op.Path == finalPath(4, 6) {
					return syscall.EACCES
				}
				return nil
			}
			n.tick(10)
		}
		n.wantFile("edits_4-6")
		if end == "chown" {
			n.hook = nil
		}
		n.tick(25)
		want := map[string]string{"whole": "adopted", "chown": "adopted", "stalls": "waits edits_4-6: it ",
			"unreadable": "waits edits_4-6: open " + journaltest.ShortNames(finalPath(4, 6)) + ": permission denied"}[end]
		if last := n.events[len(n.events)-1]; !strings.HasPrefix(last, want) {
			t.Errorf("%s: events %q", end, n.events)
		}
		n.wantFile("edits_4-6")
	}
}

// TestIntactFileReplacesDamagedSegment: an intact file copied over a damaged segment is synced and adopted. The damaged
// file is never rejected, and is not reread while it is unchanged.
func TestIntactFileReplacesDamagedSegment(t *testing.T) {
	for name, replace := range map[string]func(n *watchedNode){
		"in place": func(n *watchedNode) { n.put(7, 9) },
		"by rename": func(n *watchedNode) {
			writeTo(n.t, n.mem, journalRoot+"/copy", segmentFile(7, 9))
			must(n.t, n.mem.Rename(journalRoot+"/copy", finalPath(7, 9)))
		},
		"after its removal": func(n *watchedNode) { n.remove(7, 9); n.tick(1); n.put(7, 9) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newWatchedNode(t)
			flip(t, n.mem, finalPath(7, 9), 20)
			n.restart()
			n.tick(5)
			n.hook = func(op vfs.Op) error {
				if op.Kind != "stat" {
					t.Errorf("nothing has changed: %+v", op)
				}
				return nil
			}
			n.tick(60)
			n.hook = nil
			if len(n.j.Snapshot().Bad) != 1 {
				t.Fatalf("bad are %v", n.j.Snapshot().Bad)
			}
			replace(n)
			n.tick(1)
			n.wantEvents("adopted edits_7-9")
			if got := readFrom(t, n.mem.CrashClone(nil), finalPath(7, 9)); !slices.Equal(got, segmentFile(7, 9)) {
				t.Errorf("after a power cut it has %q", got)
			}
			answer, err := n.j.PrepareRecovery(newWriter(t, n.j, 2).Info(), 7)
			if bad := n.j.Snapshot().Bad; err != nil || answer.Segment.End != 9 || len(bad) > 0 {
				t.Errorf("%+v, %v; bad are %v", answer, err, bad)
			}
		})
	}
}

// TestShortFileAddedBetweenScans: a manually added file that is too short is not used, even if a shutdown, recovery,
// upgrade, discard, or disk error precedes the next periodic scan.
func TestShortFileAddedBetweenScans(t *testing.T) {
	for name, then := range map[string]func(n *watchedNode){
		"stop":     func(n *watchedNode) { must(n.t, n.j.Close()) },
		"recovery": func(n *watchedNode) { n.w = newWriter(n.t, n.j, 2); n.finalize(10, 20) },
		"upgrade":  func(n *watchedNode) { must(n.t, n.j.DoPreUpgrade()); must(n.t, n.j.DoUpgrade(upgradedInfo)) },
		"discard":  func(n *watchedNode) { must(n.t, n.j.DiscardSegments(21)) },
		"fault": func(n *watchedNode) {
			n.hook = (&failing{Armed: true, Match: func(op vfs.Op) bool { return op.Kind == "rename" }}).Hook
			if n.j.FinalizeLogSegment(n.w.Info(), 10, 20) == nil {
				n.t.Error("no fault")
			}
			n.hook = nil
			n.wantManifest("[1,3] [4,6] [7,9] [10,20]")
			n.tick(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newWatchedNode(t)
			n.open(10, 20)
			n.tick(5)
			n.put(10, 19)
			then(n)
			n.j = openJournal(t, newEnv(everything(n.mem), noFetch))
			n.wantManifest("[1,3] [4,6] [7,9] [10,20]")
		})
	}
}

// TestUnwatchedJournalIgnoresNewFiles: a journal opened without WatchFiles, as commands open it, leaves added files
// unchanged and uses them when it is reopened.
func TestUnwatchedJournalIgnoresNewFiles(t *testing.T) {
	n := newWatchedNode(t)
	n.env.WatchFiles = false
	n.restart()
	n.put(10, 12)
	n.tick(31)
	n.restart()
	n.wantManifest("[1,3] [4,6] [7,9] [10,12]")
}

// TestScanIgnoresOwnFiles: the node's own files are neither adopted nor rejected, even if a scan coincides with a
// roll, purge, or upgrade.
func TestScanIgnoresOwnFiles(t *testing.T) {
	n := newWatchedNode(t)
	var later []func()
	n.env.Background = func(task func()) { later = append(later, task) }
	n.restart()
	must(t, n.j.PurgeLogsOlderThan(n.w.Info(), 7))
	n.tick(31)
	for _, task := range later {
		task()
	}
	n.env.Background = nil
	n.restart()

	// A look lists the directory after each operation of a roll, and decides when that is over.
	first := storage.TxID(10)
	for at := 1; at < 25; at++ {
		n.clock.Advance(time.Minute)
		var looking sync.WaitGroup
		var mu sync.Mutex
		listed, ops := make(chan struct{}), 0
		var once sync.Once
		n.hook = func(op vfs.Op) error {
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
					if err := n.j.CheckFiles(t.Context()); err != nil {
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
		n.open(first, first)
		n.finalize(first, first)
		looking.Wait()
		first++
	}
	n.hook = nil
	must(t, n.j.DoPreUpgrade())
	n.tick(31)
	must(t, n.j.DoUpgrade(upgradedInfo))
	n.tick(31)
	n.wantEvents()
	if got := len(n.j.Snapshot().Segments); got != 25 {
		t.Errorf("%d segments", got)
	}
}

// TestUnchangedDirectoryCostsAStat: scanning an unchanged directory takes one Stat, and a manifest without a gap needs
// no I/O. In a large directory a roll triggers no listing, but a file added during the roll is still found later.
func TestUnchangedDirectoryCostsAStat(t *testing.T) {
	n := newWatchedNode(t)
	must(t, n.j.Close())
	for tx := storage.TxID(10); tx < 1100; tx++ {
		n.put(tx, tx)
	}
	n.restart()
	n.tick(3)
	ops := map[string]int{}
	n.hook = func(op vfs.Op) error { ops[op.Kind]++; return nil }
	n.tick(10)
	_, err := n.j.EditLogManifest(1, true)
	if err != nil || len(ops) != 1 || ops["stat"] != 10 {
		t.Errorf("%v, %v", ops, err)
	}
	for tx := storage.TxID(1100); tx < 1103; tx++ {
		n.open(tx, tx)
		n.tick(60)
		n.finalize(tx, tx)
		n.tick(60)
	}
	if ops["readdir"] != 0 {
		t.Errorf("rolls: %v", ops)
	}
	n.hook = func(op vfs.Op) error {
		if op.Kind == "syncdata" {
			n.put(2000, 2001)
		}
		return nil
	}
	n.open(1103, 1103)
	n.tick(300)
	n.wantEvents("rejected edits_2000-2001")
	n.put(3000, 3001) // before a roll
	n.clock.Advance(time.Second)
	n.finalize(1103, 1103)
	n.tick(1)
	n.tick(2)
	n.wantEvents("waits edits_3000-3001")
}

// TestManifestWithHangingDisk: a request for a manifest with a gap does not wait for a sync of new edits, and waits
// for a hung disk only until its timeout. Later requests do not wait at all.
func TestManifestWithHangingDisk(t *testing.T) {
	n := newWatchedNode(t)
	n.remove(4, 6)
	var running sync.WaitGroup
	gate, hangs, waits := newGate(), "syncdata", 0
	n.env.Background = running.Go
	n.env.Within = func(ctx context.Context, _ time.Duration) (context.Context, context.CancelFunc) {
		waits++
		ctx, cancel := context.WithCancel(ctx)
		if arrived := gate.Arrived; hangs == "stat" {
			running.Go(func() { <-arrived; cancel() })
		}
		return ctx, cancel
	}
	n.restart()
	n.open(10, 10)
	running.Wait() // for the rewrite and the next segment, which must not meet the hook
	n.hook = func(op vfs.Op) error {
		if op.Kind == hangs {
			gate.Pass()
		}
		return nil
	}
	gate.Armed.Store(true)
	running.Go(func() { _ = n.j.Write(n.w.Info(), writes(10, 11, 11)) })
	<-gate.Arrived
	n.wantManifest("[1,3] [7,9] [10,10]")
	close(gate.Open)
	running.Wait()

	gate, hangs, waits = newGate(), "stat", 0
	gate.Armed.Store(true)
	n.put(4, 6)
	n.wantManifest("[1,3] [7,9] [10,11]")
	n.wantManifest("[1,3] [7,9] [10,11]")
	if waits != 1 {
		t.Errorf("%d manifests have waited", waits)
	}
	close(gate.Open)
	running.Wait()
	n.wantManifest("[1,3] [4,6] [7,9] [10,11]")
}

// TestPeersDoNotTriggerLargeListings: below 1,000 segments, any request for a manifest with a gap lists the directory
// after a roll. In a larger directory only a NameNode's request does, because peers request a manifest from txid 0 in
// every sync round.
func TestPeersDoNotTriggerLargeListings(t *testing.T) {
	n := newWatchedNode(t)
	must(t, n.j.Close())
	next := storage.TxID(11) // after a gap
	for ; next < 11+995; next++ {
		n.put(next, next)
	}
	n.restart()
	lists := func(look func()) (listed bool) {
		n.hook = func(op vfs.Op) error { listed = listed || op.Kind == "readdir"; return nil }
		look()
		n.hook = nil
		return listed
	}
	manifest := func(since storage.TxID) func() {
		return func() { _, err := n.j.EditLogManifest(since, false); must(t, err) }
	}
	for segments := 999; segments <= 1000; segments, next = segments+1, next+1 {
		n.open(next, next)
		n.tick(5)
		n.finalize(next, next)
		few := segments < 1000
		if lists(func() { n.tick(1) }) != few || lists(manifest(0)) != few || !lists(manifest(1)) {
			t.Errorf("with %d segments", segments)
		}
	}
}

// TestScanTimeout: an RPC waits at most three seconds for a directory scan.
func TestScanTimeout(t *testing.T) {
	n := newWatchedNode(t)
	var limit time.Duration
	n.env.Within = func(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
		limit = d
		return context.WithCancel(ctx)
	}
	n.restart()
	if newWriter(t, n.j, 2); limit != 3*time.Second {
		t.Error(limit)
	}
}

// TestAdoptionDuringRepair: a file copied over a damaged segment is adopted even if another segment is repaired
// during the same scan.
func TestAdoptionDuringRepair(t *testing.T) {
	n := newWatchedNode(t)
	for _, seg := range n.j.Snapshot().Segments[:2] {
		flip(t, n.mem, currentDir+seg.Name, 20)
		must(t, n.j.Scrub(seg, func(int) bool { return true }))
	}
	n.tick(5)
	n.put(1, 3)
	n.hook = func(vfs.Op) error { // the look has its list of damaged segments
		n.hook = nil
		w := verifiedDownload(t, n.j, 4, 6)
		_, err := w.Compare()
		must(t, errors.Join(err, n.j.ReplaceDamaged(w, storage.InvalidTxID), n.j.EndSync(w)))
		return nil
	}
	n.tick(1)
	n.wantEvents("adopted edits_1-3")
}

// TestWaitingFileIsRemoved: a file that is gone is not rejected, although it would now conflict with the open segment.
func TestWaitingFileIsRemoved(t *testing.T) {
	n := newWatchedNode(t)
	n.put(10, 12)
	n.tick(5)
	n.remove(10, 12)
	n.open(10, 20)
	if n.tick(5); has(t, n.mem, currentDir+"gojn.refused") || !n.j.Snapshot().Votes() {
		t.Errorf("%v, %v", names(t, n.mem, currentDir), n.j.VoteError())
	}
}

// TestClosedJournalDoesNotScan: the periodic checks do not touch the directory of a closed journal, which another
// process may own by then.
func TestClosedJournalDoesNotScan(t *testing.T) {
	n := newWatchedNode(t)
	_, err := readSegment(t, n.j, 1)
	must(t, errors.Join(err, n.j.Close()))
	n.hook = func(op vfs.Op) error { t.Errorf("%+v", op); return nil }
	must(t, errors.Join(n.j.CheckFiles(t.Context()), n.j.DropMissing(), n.j.CheckServed(t.Context())))
	n.hook = nil
}
