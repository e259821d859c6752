package storage

import "gojn/storage/vfs"

var (
	AppendPaxos = appendPaxos
	ParsePaxos  = parsePaxos
)

func (w *SegmentWriter) SetSpare(spare func() bool) { w.spare = spare }

// AccessOf returns the Access through which an extension uses d.
func AccessOf(d *Dir) Access { return Access{&d.View, d} }

// CreateSegment creates a segment that belongs to no Dir.
func CreateSegment(fsys vfs.FS, dir string, first TxID, layout int32, syncedWrites bool) (*SegmentWriter, error) {
	return createSegment(fsys, nil, nil, dir, first, firstBlock(layout), syncedWrites)
}
