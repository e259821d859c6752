package journal

import (
	"cmp"

	"gojn/internal/core/storage"
)

// preparation is the state in which the files for the next startLogSegment were last prepared. Each state gets one attempt, so that
// a batch or heartbeat costs only a comparison.
type preparation struct {
	promised storage.Epoch
	after    storage.TxID // Journal.lastOpened
}

// prepareSoon has the files for the next startLogSegment made in the background. It follows a segment's first batch, with which the
// roll is over, and the heartbeats that a node gets while it waits for the next roll. mu is held.
func (j *Journal) prepareSoon() {
	if now := (preparation{j.fence.promised, j.lastOpened}); now != j.preparedFor {
		j.preparedFor = now
		j.afterUnlock = append(j.afterUnlock, func() { j.prepare(0) })
	}
}

// prepare makes the files for the next startLogSegment; no call or question waits for their syncs. layout is the NameNode's own layout
// version, or 0. That of the last segment comes first, as a NameNode keeps it until a rolling upgrade is finalized.
func (j *Journal) prepare(layout int32) {
	if j.env.Background == nil { // a batch would wait for it
		return
	}
	j.mu.Lock()
	room, fence := j.dir.RoomToPrepare(), j.fence
	layout = cmp.Or(j.layout, layout, j.dir.Info().LayoutVersion)
	j.mu.Unlock()
	if !room {
		return
	}
	if fence.promised != fence.writer {
		j.dir.PrepareWriterEpoch(fence.promised)
	}
	j.dir.PrepareSegment(layout)
}
