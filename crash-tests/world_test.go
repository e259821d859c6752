package crashtests

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/journal"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/vfs"
)

const (
	editsDir    = "/data/jn"
	journalRoot = editsDir + "/ns1"
	layout      = -67
)

var nsInfo = storage.StorageInfo{
	LayoutVersion: layout, NamespaceID: 1073741825, ClusterID: "CID-crash", CTime: 1500000000000,
}

// A world combines a journal, its disk, a simulated writer and the model. Each RPC method records the request in the
// model, calls the journal, records the response, and returns the call's error. A world is not safe for concurrent use.
type world struct {
	damaged        storage.TxID   // first txid of the segment that a step has corrupted
	holder         *quorum.Holder // the other node's copy for a repair
	fs             *process       // wraps the file system passed to newWorld or openWorld
	j              *jnserver.Journal
	model          *model
	syncedWrites   bool // dfs.namenode.edits.noeditlogchannelflush
	reserve        fulldisk.ReserveSize
	epoch          storage.Epoch
	serial         int64
	committed      storage.TxID // the committed txid that requests carry, or 0 for none
	peerFile       []byte       // the segment that another node offers in acceptRecovery
	purgeOK        bool         // the last purge removed all of its files
	deferTasks     bool         // defer background tasks until removePurged
	deferredTasks  []func()     // the tasks deferred until removePurged
	purges         []call       // the purgeLogs calls that started those tasks
	collectedTasks *[]func()    // if not nil, collects all other background tasks
	rewritePending bool         // the last segment has not been rewritten yet; see slowStart
	startedSlowly  bool
}

// newWorld durably creates the edits directory on fsys and opens an unformatted journal in it.
func newWorld(fsys vfs.FS) (*world, error) {
	if err := fsys.MkdirAll(editsDir, 0o755); err != nil {
		return nil, err
	}
	for _, dir := range []string{"/", "/data", editsDir} {
		if err := fsys.SyncDir(dir); err != nil {
			return nil, err
		}
	}
	return openWorld(fsys, newModel())
}

// openWorld opens the journal on fsys, whose expected state is described by the given model.
func openWorld(fsys vfs.FS, l *model) (*world, error) {
	w := &world{fs: newProcess(fsys), model: l}
	return w, w.open()
}

func (w *world) open() error {
	j, err := jnserver.OpenJournal(w.env(), "ns1", journalRoot)
	if err != nil {
		return fmt.Errorf("open: %w", err)
	}
	w.j = j
	return nil
}

func (w *world) env() jnserver.Env {
	return jnserver.Env{
		FS: w.fs, Clock: fixedClock{}, Fetcher: peer{w}, Holders: peer{w}, CurrentPerm: 0o700, LockOwner: "4711@jn1.example.com",
		SyncedWrites: w.syncedWrites, Reserve: w.reserve, Background: w.background, Padding: padding(),
		GrowAhead: func(string) float64 { return 1.0 / 3 },
		Events: func(_ string, e journal.Event) {
			if p, ok := e.(journal.Purged); ok {
				w.purgeOK = len(p.Result.Failed) == 0
			}
		},
	}
}

// background implements journal.Env.Background without goroutines. It queues the task if tasks are being deferred or
// collected, and otherwise runs it immediately.
func (w *world) background(task func()) {
	switch {
	case w.deferTasks:
		w.deferredTasks = append(w.deferredTasks, task)
	case w.collectedTasks != nil:
		*w.collectedTasks = append(*w.collectedTasks, task)
	default:
		task()
	}
}

// collectTasks calls do and collects the background tasks that it starts. The returned function runs those tasks.
func (w *world) collectTasks(do func() error) (rest func(), err error) {
	var tasks []func()
	w.collectedTasks = &tasks
	err = do()
	w.collectedTasks = nil
	return func() {
		for _, task := range tasks {
			task()
		}
	}, err
}

type fixedClock struct{}

func (fixedClock) Now() time.Time { return time.UnixMilli(1795300000000) }

// peer is a fake JournalNode that serves the segment stored in the world for every URL.
type peer struct{ w *world }

func (peer) CheckURL(string) error { return nil }

func (p peer) Fetch(_ context.Context, _ string, dst io.Writer) (int64, error) {
	n, err := dst.Write(p.w.peerFile)
	return int64(n), err
}

// restart stops the node as SIGTERM does and opens the journal again.
func (w *world) restart() error {
	if err := w.j.Close(); err != nil {
		return fmt.Errorf("close: %w", err)
	}
	w.purges = nil // The deferred removals no longer take effect.
	w.fs.die()
	w.model.restarted()
	return w.open()
}

// kill simulates kill -9, which leaves unsynced writes in the page cache, and reopens the journal.
func (w *world) kill() error {
	w.deferredTasks, w.purges = nil, nil
	w.fs.die()
	w.model.restarted()
	return w.open()
}

func (w *world) info() journal.RequestInfo {
	w.serial++
	return journal.RequestInfo{
		JournalID: "ns1", Epoch: w.epoch, Serial: w.serial, Client: "10.0.0.1", Committed: w.committed, HasCommitted: w.committed != 0,
	}
}

func (w *world) call(c call, rpc func() error) error {
	w.model.recordRequest(c)
	rest, err := w.collectTasks(rpc)
	w.model.recordResponse(err)
	rest()
	return err
}

func (w *world) newCall(op string) call { return call{op: op, epoch: w.epoch, committed: w.committed} }

// format formats the journal with the force flag set.
func (w *world) format() error {
	w.purges = nil
	force := true
	return w.call(call{op: opFormat, info: nsInfo}, func() error {
		return w.j.Format(journal.FormatRequest{Info: nsInfo, BlockPoolID: "BP-1", SoftwareVersion: "3.4.2", Force: &force})
	})
}

// newEpoch requests epoch e and, on success, uses it for later requests.
func (w *world) newEpoch(e storage.Epoch) error {
	return w.call(call{op: opNewEpoch, epoch: e}, func() error {
		_, _, err := w.j.NewEpoch(nsInfo, e, "10.0.0.1")
		if err == nil {
			w.epoch, w.serial, w.committed = e, 0, 0
		}
		return err
	})
}

func (w *world) start(first storage.TxID) error {
	c := w.newCall(opStart)
	c.first = first
	return w.call(c, func() error {
		err := w.j.StartLogSegment(w.info(), first, layout)
		// Unlike a NameNode, the simulated writer skips the txids that a crash has left in doubt.
		if err != nil && strings.Contains(err.Error(), "allow-gap") && w.j.AllowGap(first) == nil {
			return w.j.StartLogSegment(w.info(), first, layout)
		}
		return err
	})
}

// write sends the transactions first to last in one batch, each with a body of size bytes.
func (w *world) write(segment, first, last storage.TxID, size int) error {
	c := w.newCall(opJournal)
	c.segment, c.first, c.last, c.records = segment, first, last, frames(first, last, size)
	b := journal.Batch{Segment: segment, First: first, Count: int64(last - first + 1), Records: c.records}
	return w.call(c, func() error { return w.j.Write(w.info(), b) })
}

func (w *world) heartbeat() error {
	return w.call(w.newCall(opHeartbeat), func() error { return w.j.Heartbeat(w.info()) })
}

func (w *world) finalize(first, last storage.TxID) error {
	c := w.newCall(opFinalize)
	c.first, c.last = first, last
	return w.call(c, func() error { return w.j.FinalizeLogSegment(w.info(), first, last) })
}

// prepare calls prepareRecovery. It also returns an error if the response contradicts the model.
func (w *world) prepare(first storage.TxID) (journal.RecoveryAnswer, error) {
	c := w.newCall(opPrepare)
	c.first = first
	var answer journal.RecoveryAnswer
	err := w.call(c, func() (err error) {
		answer, err = w.j.PrepareRecovery(w.info(), first)
		return err
	})
	if err == nil {
		err = w.model.checkPrepareResponse(first, answer)
	}
	return answer, err
}

// accept calls acceptRecovery for the segment first to last. The peer serves a copy whose transaction bodies are size
// bytes long.
func (w *world) accept(first, last storage.TxID, inProgress bool, size int) error {
	w.peerFile = segmentBytes(first, last, size)
	c := w.newCall(opAccept)
	c.first, c.last, c.inProgress, c.records = first, last, inProgress, frames(first, last, size)
	return w.acceptCall(c)
}

func (w *world) acceptCall(c call) error {
	state := journal.SegmentState{Start: c.first, End: c.last, InProgress: c.inProgress}
	return w.call(c, func() error {
		return w.j.AcceptRecovery(context.Background(), w.info(), state, "http://jn2.example.com:8480/getJournal")
	})
}

func sortedTxIDs[V any](m map[storage.TxID]V) []storage.TxID { return slices.Sorted(maps.Keys(m)) }

func (w *world) discard(start storage.TxID) error {
	return w.call(call{op: opDiscard, first: start}, func() error { return w.j.DiscardSegments(start) })
}

// purge calls purgeLogs with keep as the lowest txid to retain.
func (w *world) purge(keep storage.TxID) error {
	c := w.newCall(opPurge)
	c.first = keep
	w.model.recordRequest(c)
	w.purgeOK = false
	err := w.j.PurgeLogsOlderThan(w.info(), keep)
	if err == nil && w.deferTasks {
		w.model.recordEarlyResponse()
		w.purges = append(w.purges, c)
		return nil
	}
	if err == nil && !w.purgeOK {
		w.model.recordResponse(errPurgedInPart) // The RPC itself succeeded.
		return nil
	}
	w.model.recordResponse(err)
	return err
}

// removePurged runs the file removals that purgeDeferred deferred.
func (w *world) removePurged() error {
	waiting, purges := w.deferredTasks, w.purges
	w.deferredTasks, w.purges = nil, nil
	whole := true // Files that one purge fails to remove also survive the later purges.
	for i, remove := range waiting {
		if len(purges) == 0 { // The journal has been formatted or restarted since the purge.
			remove()
			continue
		}
		w.model.recordRequest(purges[i])
		w.purgeOK = false
		remove()
		if whole = whole && w.purgeOK; whole {
			w.model.recordResponse(nil)
		} else {
			w.model.recordResponse(errPurgedInPart)
		}
	}
	return nil
}

func (w *world) preUpgrade() error {
	return w.call(call{op: opPreUpgrade}, func() error { return w.j.DoPreUpgrade() })
}

var upgradedInfo = storage.StorageInfo{
	LayoutVersion: layout - 1, NamespaceID: nsInfo.NamespaceID, ClusterID: nsInfo.ClusterID, CTime: nsInfo.CTime + 1000,
}

func (w *world) upgrade() error {
	return w.call(call{op: opUpgrade, info: upgradedInfo}, func() error { return w.j.DoUpgrade(upgradedInfo) })
}

func (w *world) finalizeUpgrade() error {
	return w.call(call{op: opFinalizeUpgrade}, func() error { return w.j.DoFinalize() })
}

func (w *world) rollback() error {
	return w.call(call{op: opRollback}, func() error { return w.j.DoRollback() })
}
