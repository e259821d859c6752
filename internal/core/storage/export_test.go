package storage

var (
	AppendPaxos = appendPaxos
	ParsePaxos  = parsePaxos
)

func (w *SegmentWriter) SetSpare(spare func() bool) { w.spare = spare }
