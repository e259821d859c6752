package journal

import (
	"time"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// Batch is one batch of edits (Java JournalRequestProto). Records are appended as they are: a JournalNode stores bytes and
// does not look into operations. The slice is not kept.
type Batch struct {
	Segment storage.TxID // the txid that StartLogSegment was called with
	First   storage.TxID
	Count   int64
	Records []byte
}

// Write appends a batch to the open segment and syncs it (Java Journal.journal). It returns after the sync, or after the
// write if the batch is known to be committed. After a failed write or sync the segment is given up: a second sync of the
// same pages proves nothing.
func (j *Journal) Write(r RequestInfo, b Batch) error {
	return j.withLock(OpJournal, never, func() error {
		if err := j.begin(r); err != nil {
			return err
		}
		if err := checkWriter(j.fence, r); err != nil {
			return err
		}
		if b.Count == 0 {
			return nil // as in Hadoop 3.x, an empty batch only updates the committed txid
		}
		rule := batch{segment: b.Segment, first: b.First, count: b.Count}
		if b.Count < 0 || rule.last() < b.First {
			return refuse(javaerr.IllegalArgument, "Bad number of transactions %d at txid %d", b.Count, b.First)
		}
		abort, err := checkBatch(j.position(), rule)
		if abort {
			j.abortSegment(err.Error())
		}
		if err != nil {
			return err
		}
		return j.append(rule, b.Records)
	})
}

func (j *Journal) append(b batch, records []byte) error {
	start := j.env.Clock.Now()
	sync := mustSync(j.fence.committedTxID(), b)
	err := j.open.w.Append(records)
	syncing := start
	if err == nil && sync {
		syncing = j.env.Clock.Now()
		err = j.open.w.Sync()
	}
	if err != nil {
		// A failed write leaves the earlier batches intact, and abortSegment syncs them. After a failed sync they may not be on the disk.
		j.distrust(j.open.first, err)
		j.abortSegment(err.Error())
		return err
	}
	now := j.env.Clock.Now()
	synced := time.Duration(0)
	if sync {
		synced = now.Sub(syncing)
	}
	j.open.w.Publish()
	j.keepEdits(b, records)
	j.open.next = b.last() + 1
	j.setHighest(j.open.first, b.last())
	j.trust.written[j.open.first] = written{last: b.last()}
	j.lastWrite = now
	j.prepareSoon()
	j.emit(EditsWritten{First: b.first, Txns: b.count, Bytes: len(records), Took: now.Sub(start), Synced: synced, Lagging: !sync})
	return nil
}

// Heartbeat carries epoch, serial and committed txid while the writer has no edits for this node (Java Journal.heartbeat).
// Unlike Java it refuses an unformatted journal, where Java would create epoch files.
func (j *Journal) Heartbeat(r RequestInfo) error {
	return j.withLock(OpHeartbeat, never, func() error {
		err := j.begin(r)
		if err == nil {
			j.prepareSoon()
		}
		return err
	})
}

// batch is one Write as the checks see it.
type batch struct {
	segment storage.TxID // the segment the writer believes to be open
	first   storage.TxID
	count   int64
}

func (b batch) last() storage.TxID { return b.first + storage.TxID(b.count) - 1 }

// position is where the open segment stands; open is false if there is none.
type position struct {
	open  bool
	first storage.TxID // the segment's first transaction
	next  storage.TxID // the transaction that the next batch must begin with
}

// checkBatch checks the order of batches, as Java's Journal.journal does. abort means that the open segment must be closed, because the
// writer is writing another segment. A batch with a wrong first txid leaves the segment open.
func checkBatch(p position, b batch) (abort bool, err error) {
	switch {
	case !p.open:
		return false, refuse(javaerr.JournalOutOfSync, "Can't write, no segment open")
	case p.first != b.segment:
		return true, refuse(javaerr.JournalOutOfSync, "Writer out of sync: it thinks it is writing segment %d but current segment is %d",
			b.segment, p.first)
	case p.next != b.first:
		return false, refuse(javaerr.JournalOutOfSync, "Can't write txid %d expecting nextTxId=%d", b.first, p.next)
	}
	return false, nil
}

// mustSync reports whether a batch must be synced before the answer. A batch at or below the committed txid is already on a quorum, and may
// stay unsynced for now (HDFS-3885). committed must include the committed txid of the batch's own request.
func mustSync(committed storage.TxID, b batch) bool { return b.last() > committed }

func (j *Journal) position() position {
	if j.open == nil {
		return position{}
	}
	return position{open: true, first: j.open.first, next: j.open.next}
}
