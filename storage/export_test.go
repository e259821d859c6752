package storage

var (
	AppendPaxos = appendPaxos
	ParsePaxos  = parsePaxos
)

func (w *SegmentWriter) SetSpare(spare func() bool) { w.spare = spare }

// AccessOf returns the Access through which an extension uses d.
func AccessOf(d *Dir) Access { return Access{&d.View, d} }
