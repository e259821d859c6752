package edits

import (
	"sync"

	"gojn/internal/admin/editops"
)

const (
	fullBatch = 128 << 10
	// largeOp is the length from which an operation is written piece by piece. Its text can be 100 times as long.
	largeOp = 16 << 10
)

// A batch is operations that a goroutine formats, which takes ten times as long as reading them.
type batch struct {
	frames     []batchFrame
	bytes      []byte
	formatting sync.WaitGroup
	text       []byte
}

type batchFrame struct {
	item
	err error // of decoding
}

func (b *batch) add(it *item) {
	b.bytes, b.frames = append(b.bytes, it.bytes...), append(b.frames, batchFrame{item: *it})
}

func (b *batch) start(format editops.Format) {
	b.formatting.Go(func() {
		var op editops.Op
		frames, rest, text := b.frames, b.bytes, b.text // b shares cache lines with other batches
		for i := range frames {
			f := &frames[i]
			f.bytes = rest[:f.Length]
			f.err = f.decode(&op)
			text, rest = op.Append(text, format, int64(f.TxID)), rest[f.Length:]
		}
		b.text = text
	})
}

func (b *batch) reset() {
	b.frames, b.bytes, b.text = b.frames[:0], b.bytes[:0], b.text[:0]
}
