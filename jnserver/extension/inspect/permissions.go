package inspect

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"gojn/storage"
)

const (
	// permissionBatch and permissionTime limit the work of one inspection, so that a slow disk is not taken for a hung one.
	permissionBatch = 100
	permissionTime  = 50 * time.Millisecond
	// permissionInterval is the time from the end of one pass over the segments to the start of the next.
	permissionInterval = time.Minute
)

// A permissionScan looks for finalized segments that the node may not read, such as a file that root has moved in. The node
// lists such a segment, so a NameNode would fail only when it needs those edits.
type permissionScan struct {
	remaining []storage.Segment // the rest of the current pass
	nextPass  time.Time
}

// next opens the next few segments, the newest first. If the permission is denied, it returns that error, and begins
// with the same segment the next time.
func (p *permissionScan) next(d *Disk, segments []storage.Segment) error {
	if len(p.remaining) == 0 && !d.Now().Before(p.nextPass) {
		p.remaining = segments
	}
	deadline := d.Now().Add(permissionTime)
	for range min(permissionBatch, len(p.remaining)) {
		last := len(p.remaining) - 1
		if err := d.checkReadable(p.remaining[last]); errors.Is(err, fs.ErrPermission) {
			return err
		}
		p.remaining = p.remaining[:last]
		p.nextPass = d.Now().Add(permissionInterval)
		if d.Now().After(deadline) {
			break
		}
	}
	return nil
}

func (d *Disk) checkReadable(s storage.Segment) error {
	if s.InProgress { // The journal has opened it already.
		return nil
	}
	f, err := d.Data().FS().OpenFile(d.SegmentPath(s.Name), os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	return f.Close()
}
