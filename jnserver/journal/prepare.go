package journal

import (
	"cmp"

	"gojn/storage"
)

// preparation identifies the promised epoch and the segment during which the files for the next startLogSegment were last prepared. There
// is one attempt for each such pair, so that further batches and heartbeats cost only a comparison.
type preparation struct {
	promised storage.Epoch
	after    storage.TxID // Journal.lastOpened
}

// prepareSoon schedules prepare to run in the background. It takes effect after a segment's first batch, which completes the roll, or after
// a heartbeat that the node gets while it waits for the next roll. mu is held.
func (j *Journal) prepareSoon() {
	if now := (preparation{j.fence.promised, j.lastOpened}); now != j.preparedFor {
		j.preparedFor = now
		j.afterUnlock = append(j.afterUnlock, func() { j.prepare(0) })
	}
}

// prepare creates the files for the next startLogSegment. It syncs them without holding mu, so that no other call waits. layout is the
// NameNode's own layout version, or 0. The layout version of the last segment takes precedence, because a NameNode keeps writing that
// version until a rolling upgrade is finalized.
func (j *Journal) prepare(layout int32) {
	if j.env.Background == nil { // the syncs would delay the answer to a batch
		return
	}
	j.mu.Lock()
	room, fence := j.dir.RoomToPrepare(), j.fence
	layout = cmp.Or(j.layout, layout, j.dir.Info().LayoutVersion)
	needsEpochFile := fence.promised != fence.writer && j.dir.WriterEpochNeedsFile(fence.promised)
	j.mu.Unlock()
	if !room {
		return
	}
	if needsEpochFile {
		j.dir.PrepareWriterEpoch(fence.promised)
	}
	if !fence.committedKnown {
		j.dir.PrepareCommitted()
	}
	j.dir.PrepareSegment(layout)
}
