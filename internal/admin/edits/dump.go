package edits

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"

	"gojn/internal/admin/editops"
	"gojn/internal/core/storage"
)

// XML is the format of the oev whose major release writes the log's layout version.
const XML = editops.XML2 | editops.XML3

// A Selection is the transactions of a log that Dump, Stats or Cut works on.
type Selection struct {
	Log
	Within storage.Range
	// Layout is the layout version of segments whose header is damaged. If it is 0, such a segment is an error.
	Layout int32
	// Filter and Tell are not for Cut. Tell, if not nil, gets each problem at once, and the Findings list none.
	Filter
	Tell func(Problem)
}

// Dump prints the readable transactions. One that cannot be decoded is printed with its length.
func Dump(ctx context.Context, w io.Writer, s Selection, format editops.Format) (Findings, error) {
	c := newScan(ctx, s)
	d := &dumper{scan: c, out: bufio.NewWriterSize(w, 64<<10), format: format}
	// After an error the document stays open, so that no parser takes it for complete.
	if err := c.run(d); err != nil || format&XML == 0 {
		return c.Findings, err
	}
	if c.lastLayout == 0 {
		return c.Findings, errors.New("no segment with a header was read, and XML needs a layout version")
	}
	d.startXML(c.lastLayout)
	_, _ = d.out.WriteString(editops.XMLEnd) // Flush returns the error
	return c.Findings, d.out.Flush()
}

type dumper struct {
	scan    *scan
	out     *bufio.Writer
	format  editops.Format
	layout  int32    // of the XML document, once it has begun
	batches [8]batch // a ring: one is filled while the others are formatted
	filling int
}

func (d *dumper) take(it *item) error {
	if d.format&XML != 0 {
		if d.startXML(it.layout); it.layout != d.layout {
			return layoutChange(it.TxID, d.layout, it.layout)
		}
	}
	if it.Length >= largeOp {
		var op editops.Op
		err := d.drain()
		d.check(it, it.decode(&op))
		return cmp.Or(err, op.Write(d.out, d.format, int64(it.TxID)))
	}
	b := &d.batches[d.filling]
	if b.add(it); len(b.bytes) >= fullBatch {
		return d.advance()
	}
	return nil
}

func (d *dumper) pause() error { return cmp.Or(d.drain(), d.out.Flush()) }

// advance starts to format the batch that was filled, and writes the oldest one.
func (d *dumper) advance() error {
	if b := &d.batches[d.filling]; len(b.frames) > 0 {
		b.start(d.format)
	}
	d.filling = (d.filling + 1) % len(d.batches)
	b := &d.batches[d.filling]
	b.formatting.Wait()
	defer b.reset()
	for i := range b.frames {
		d.check(&b.frames[i].item, b.frames[i].err)
	}
	_, err := d.out.Write(b.text)
	return err
}

// check reports an error of decoding.
func (d *dumper) check(it *item, err error) {
	if err != nil {
		d.scan.reportUndecoded(it, err, "", d.format&XML == 0) // oev could not convert such XML back
	}
}

// drain writes all batches.
func (d *dumper) drain() (err error) {
	for range d.batches {
		err = cmp.Or(err, d.advance())
	}
	return err
}

// startXML begins the document, unless it has begun.
func (d *dumper) startXML(layout int32) {
	if d.layout != 0 {
		return
	}
	if d.layout = layout; d.format == XML {
		d.format = editops.XMLFor(layout)
	}
	_, _ = d.out.Write(editops.AppendXMLStart(nil, d.format, layout)) // later writes return the error
}

func layoutChange(at storage.TxID, from, to int32) error {
	return refusef("the layout version changes from %d to %d at txid %d, and the output can have only one: use --to %d or --from %d",
		from, to, at, at-1, at)
}
