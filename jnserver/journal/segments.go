package journal

import (
	"context"
	"math"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/editlog"
)

// StartLogSegment opens a new segment (Java Journal.startLogSegment). The writer's epoch is durable before the file exists, so that a crash
// never leaves the new file with the old epoch. layout is the layout version for the file's header. If it is 0, the request had none, and
// the layout version in VERSION is used.
func (j *Journal) StartLogSegment(r RequestInfo, first storage.TxID, layout int32) error {
	return j.withWriter(context.Background(), OpStart, r, first, func() error {
		defer j.add.Intake.OwnChange()()
		if err := j.begin(r); err != nil {
			return err
		}
		if first < 0 {
			return refuse(javaerr.IllegalArgument, "Bad txid %d to start a log segment at", first)
		}
		j.abortSegment("the NameNode is starting segment " + first.String())
		if err := j.abandonUpgrade("the NameNode is starting segment " + first.String()); err != nil {
			return err
		}
		if err := j.checkStart(first); err != nil {
			return err
		}
		j.noteWriter(r.Epoch)
		if err := j.checkContinues(r, first); err != nil {
			return err
		}
		if err := j.setEmptyAside(storage.Range{First: first + 1, Last: math.MaxInt64}); err != nil {
			return err
		}
		if err := j.noteCommittedBefore(first); err != nil {
			return err
		}
		if j.fence.writer != r.Epoch {
			if err := j.dir.SetWriterEpoch(r.Epoch); err != nil {
				return err
			}
			j.fence.writer = r.Epoch
		}
		if err := j.dir.DeletePaxos(first); err != nil {
			return err
		}
		if layout == 0 {
			layout = j.dir.Info().LayoutVersion
		}
		// Forget any old segment at this txid now, even if creating the new file fails.
		j.edits.DropFrom(first)
		j.trust.forget(first)
		if j.highestIn == first { // the highest txid was the old segment's only transaction
			j.setHighest(storage.InvalidTxID, first-1)
		}
		w, err := j.dir.StartSegment(first, layout)
		if err != nil {
			return err
		}
		j.open = &openSegment{first: first, next: first, layout: layout, w: w}
		j.lastOpened, j.layout = first, layout
		j.writtenAgainFrom(first)
		j.endTakeover()
		if first != j.gapAllowed {
			j.gapAllowed = storage.InvalidTxID
		}
		j.emit(SegmentStarted{First: first, LayoutVersion: layout, Epoch: r.Epoch, Client: r.Client})
		return nil
	})
}

// writtenAgainFrom resets keepFrom and passed for the txids from first on. A NameNode writes such txids again after the rollback of a
// rolling upgrade, after a restore, or after a segment that no majority has started.
func (j *Journal) writtenAgainFrom(first storage.TxID) {
	j.keepFrom = min(j.keepFrom, first)
	if j.passed >= first {
		j.passed = storage.InvalidTxID
	}
}

// noteCommittedBefore applies the rule that all txids before a new segment are committed. A journal that regains its vote through this
// segment stores first-1 as its committed txid. Recoveries ignore the segment while it is empty, so that txid may be the only sign of the
// edits that the node has lost.
func (j *Journal) noteCommittedBefore(first storage.TxID) error {
	if !j.dir.Vote().Withheld && j.dir.PutIn() == nil || first <= max(j.fence.committedTxID()+1, 1) {
		return nil
	}
	if err := j.dir.SetCommitted(first - 1); err != nil {
		return err
	}
	j.fence.committed, j.fence.committedKnown = first-1, true
	return nil
}

// lastStarted is the first transaction of the last segment that is in progress here, or was set aside as empty; InvalidTxID if there
// is none. Nothing else shows that a writer has started a segment in which it has written nothing.
func (j *Journal) lastStarted() (storage.TxID, error) {
	entries, err := j.dir.FS().ReadDir(j.dir.CurrentDir())
	last := storage.InvalidTxID
	for _, e := range entries {
		if seg, ok := storage.ParseSegmentName(strings.TrimSuffix(e.Name(), storage.SuffixEmpty)); ok && seg.InProgress {
			last = max(last, seg.First)
		}
	}
	return last, err
}

func (j *Journal) checkStart(first storage.TxID) error {
	seg, found, err := j.find(first)
	if err != nil {
		return err
	}
	if !found {
		if had, ok := j.trust.written[first]; ok {
			return refuse(javaerr.IllegalState, "Log segment %d is gone but this node has acknowledged txid %d in it", first, had.last)
		}
		return nil
	}
	var scan editlog.Scan
	if seg.InProgress {
		if scan, err = j.scan(seg); err != nil {
			return err
		}
		if j.trust.lost(first, scanEnd(scan)) {
			return refuse(javaerr.IllegalState, "Log segment %s ends at txid %s on disk but this node has acknowledged txid %d in it",
				j.path(seg), scanEnd(scan), j.trust.written[first].last)
		}
	}
	return checkStartOver(j.dir.CurrentDir(), seg, scan)
}

// FinalizeLogSegment gives a segment its final name (Java Journal.finalizeLogSegment). The segment must end exactly at last. The end of the
// open segment is known; any other segment is scanned. Unlike in Java, the transactions and the new name are durable. The call may be
// repeated.
func (j *Journal) FinalizeLogSegment(r RequestInfo, first, last storage.TxID) error {
	defer j.arrivals.end(j.arrivals.begin())
	j.awaitToFinalize(first)
	return j.withLock(OpFinalize, never, func() error {
		defer j.add.Intake.OwnChange()()
		if err := j.begin(r); err != nil {
			return err
		}
		if last < first {
			return refuse(javaerr.IllegalArgument, "Bad range to finalize: %d to %d", first, last) // Java would make edits_5-4
		}
		j.noteRecovery(r, recoveredEnd{end: last, chosen: true, inProgress: j.recovered.inProgress})
		closed := j.open != nil && j.open.first == first // the open segment needs no scan: this process wrote it
		if closed {
			if err := j.closeSegment(last); err != nil {
				return err
			}
		}
		seg, found, err := j.find(first)
		if err != nil {
			return err
		}
		if !found {
			return refuse(javaerr.JournalOutOfSync, "No log file to finalize at transaction ID %d", first)
		}
		if !seg.InProgress {
			if err := checkRefinalize(j.dir.CurrentDir(), seg, last); err != nil {
				return err
			}
			return j.dir.DropObsoletePaxos(first)
		}
		if err := j.abandonUpgrade("the NameNode is finalizing segment " + first.String()); err != nil {
			return err
		}
		if !closed {
			if err := j.checkFinalize(seg, last); err != nil {
				return err
			}
		}
		if err := j.dir.Finalize(seg, last); err != nil {
			j.distrust(first, err)
			return err
		}
		j.trust.finalized(first, last)
		if last >= j.highest {
			j.setHighest(first, last)
		}
		j.emit(SegmentFinalized{First: first, Last: last})
		return j.dir.DropObsoletePaxos(first)
	})
}

// closeSegment closes the open segment for finalizing it. The segment is closed even if the end is wrong, as in Java.
func (j *Journal) closeSegment(last storage.TxID) error {
	p := j.position()
	w := j.open.w
	j.open = nil
	if err := w.Close(); err != nil {
		j.distrust(p.first, err)
		return err
	}
	return checkFinalizeOpen(p, last)
}

func (j *Journal) checkFinalize(seg storage.Segment, last storage.TxID) error {
	if err := j.checkVerified(seg); err != nil {
		return err
	}
	if bad, ok := j.trust.of(seg.First); ok && bad.Trust == Damaged {
		return refuse(javaerr.IOException, "Refusing to finalize log segment %s, which is %s here: %s", j.path(seg), bad.Trust, bad.Reason)
	}
	scan, err := j.scan(seg)
	if err != nil {
		return err
	}
	if err := checkFinalizeScanned(j.path(seg), seg, scan, last); err != nil {
		return err
	}
	if bad, ok := j.trust.of(seg.First); ok {
		return refuse(javaerr.IOException, "Refusing to finalize log segment %s, which is %s here: %s", j.path(seg), bad.Trust, bad.Reason)
	}
	return nil
}

func (j *Journal) path(s storage.Segment) string { return j.dir.CurrentDir() + "/" + s.Name }

// abortSegment closes the open segment and leaves its padding in place (Java Journal.abortCurSegment). Batches that were acknowledged
// without a sync (see mustSync) are synced now. If that sync fails, the segment cannot be trusted.
func (j *Journal) abortSegment(reason string) {
	if j.open == nil {
		return
	}
	first, last := j.open.first, j.open.next-1
	j.distrust(first, j.open.w.Abort())
	j.open = nil
	j.emit(SegmentAborted{First: first, Last: last, Reason: reason})
}

// checkStartOver decides whether a segment may be started although a file with that first txid exists (Java Journal.startLogSegment). The
// file must be in progress and hold only its START_LOG_SEGMENT transaction, as when a writer died right after starting it. scan is the scan
// of that file, and is unused if the file is finalized.
func checkStartOver(dir string, s storage.Segment, scan editlog.Scan) error {
	if !s.InProgress {
		return refuse(javaerr.IllegalState, "Already have a finalized segment %s beginning at %d", editLogFile(dir, s, s.Last, false), s.First)
	}
	end := scanEnd(scan)
	if end == s.First && scan.Tail != editlog.TailDamaged {
		return nil
	}
	return refuse(javaerr.IllegalState, "The log file %s seems to contain valid transactions", editLogFile(dir, s, end, scan.CorruptHeader))
}

// checkFinalizeOpen is the check of Java's Journal.finalizeLogSegment on the segment that is open here.
func checkFinalizeOpen(p position, end storage.TxID) error {
	if p.next != end+1 {
		return refuse(javaerr.JournalOutOfSync, "Trying to finalize in-progress log segment %d to end at txid %d but only written up to txid %d",
			p.first, end, p.next-1)
	}
	return nil
}

// checkFinalizeScanned is the check of Java's Journal.finalizeLogSegment on a segment that this process has not just
// written: its end on disk must be exactly the one asked for. A damaged file is never finalized.
func checkFinalizeScanned(path string, s storage.Segment, scan editlog.Scan, end storage.TxID) error {
	if got := scanEnd(scan); got != end {
		return refuse(javaerr.JournalOutOfSync,
			"Trying to finalize in-progress log segment %d to end at txid %d but log %s on disk only contains up to txid %d",
			s.First, end, path, got)
	}
	if scan.Tail == editlog.TailDamaged {
		return refuse(javaerr.IOException, "Refusing to finalize log segment %s, which is damaged at offset %d: %s", path, scan.BadOffset, scan.Reason)
	}
	return nil
}

// checkRefinalize is the check of Java's Journal.finalizeLogSegment on a finalized segment: a repeated call must name the same end.
func checkRefinalize(dir string, s storage.Segment, end storage.TxID) error {
	if s.Last != end {
		return refuse(javaerr.IllegalArgument, "Trying to re-finalize already finalized log %s with different endTxId %d",
			editLogFile(dir, s, s.Last, false), end)
	}
	return nil
}
