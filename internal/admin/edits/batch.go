package edits

import (
	"sync"

	"gojn/internal/editops"
	"gojn/storage/editlog"
)

const (
	fullBatch = 128 << 10
	// hugeBatch has an operation so large that only one such may be in memory.
	hugeBatch = 4 * fullBatch
)

// A batch is operations of one segment that a goroutine formats, which takes ten times as long as reading them.
type batch struct {
	layout     int32
	frames     []batchFrame
	bytes      []byte
	formatting sync.WaitGroup
	text       []byte
}

type batchFrame struct {
	editlog.Frame
	offset int64
	err    error // of decoding
}

func (b *batch) add(c *cursor, layout int32) {
	b.layout, b.bytes = layout, append(b.bytes, c.bytes...)
	b.frames = append(b.frames, batchFrame{Frame: c.Frame, offset: c.reader.Offset() - int64(c.Length)})
}

func (b *batch) start(format editops.Format) {
	b.formatting.Go(func() {
		var op editops.Op
		layout, frames, rest, text := b.layout, b.frames, b.bytes, b.text // b shares cache lines with other batches
		for i := range frames {
			f := &frames[i]
			f.err = op.Decode(layout, f.Op, f.Body(rest[:f.Length]))
			text, rest = op.Append(text, format, int64(f.TxID)), rest[f.Length:]
		}
		b.text = text
	})
}

func (b *batch) reset() {
	if len(b.bytes) >= hugeBatch {
		b.bytes, b.text = nil, nil
	}
	b.frames, b.bytes, b.text = b.frames[:0], b.bytes[:0], b.text[:0]
}
