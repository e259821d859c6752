package edits

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"

	"gojn/internal/admin/editops"
	"gojn/storage"
)

// XML tells Dump to choose between editops.XML2 and editops.XML3 according to the log's layout version.
const XML = editops.XML2 | editops.XML3

// A Selection specifies the transactions that Dump, Stats or Cut operates on.
type Selection struct {
	Log
	Within storage.Range
	// Layout is the layout version to assume for a segment with a corrupt header. If it is 0, such a segment is an
	// error.
	Layout int32
	// Filter is ignored by Cut.
	Filter
	// OnProblem, if non-nil, is called for each problem as it is found, and the Findings then list no problems. Cut ignores
	// it.
	OnProblem func(Problem)
	// OnSegment, if non-nil, is called before a segment is opened, with its position in the log, counted from 1. All earlier
	// output has been written by then. Cut ignores it.
	OnSegment func(number, total int)
}

// Dump prints the selected transactions to w. For a transaction that cannot be decoded, it prints the length in place
// of the fields.
func Dump(ctx context.Context, w io.Writer, s Selection, format editops.Format) (Findings, error) {
	c := newScan(ctx, s)
	d := &dumper{scan: c, out: bufio.NewWriterSize(w, 64<<10), format: format}
	// After an error, leave an XML document unterminated, so that no parser mistakes it for complete.
	if err := c.run(d); err != nil || format&XML == 0 {
		return c.Findings, err
	}
	if c.lastLayout == 0 {
		return c.Findings, errors.New("cannot write XML: the layout version is not known, because no segment header was read")
	}
	d.startXML(c.lastLayout)
	_, _ = d.out.WriteString(editops.XMLEnd) // Flush returns the error
	return c.Findings, d.out.Flush()
}

// A dumper is the consumer that formats and writes operations for Dump.
type dumper struct {
	scan    *scan
	out     *bufio.Writer
	format  editops.Format
	layout  int32    // layout version of the XML document, or 0 before its header is written
	batches [8]batch // ring buffer; one batch is filled while the others are being formatted
	filling int      // index of the batch being filled
}

func (d *dumper) consume(it *rawOp) error {
	if d.format&XML != 0 {
		d.startXML(it.layout)
		if it.layout != d.layout {
			return layoutChangeError(it.TxID, d.layout, it.layout)
		}
	}
	if it.Length >= largeOpSize {
		var op editops.Op
		err := d.drain()
		d.checkDecodeError(it, it.decode(&op))
		return cmp.Or(err, op.Write(d.out, d.format, int64(it.TxID)))
	}
	b := &d.batches[d.filling]
	b.add(it)
	if len(b.bytes) >= batchSize {
		return d.advance()
	}
	return nil
}

func (d *dumper) flush() error { return cmp.Or(d.drain(), d.out.Flush()) }

// advance starts formatting the current batch, then writes out the oldest batch so that it can be filled next.
func (d *dumper) advance() error {
	if b := &d.batches[d.filling]; len(b.frames) > 0 {
		b.start(d.format)
	}
	d.filling = (d.filling + 1) % len(d.batches)
	b := &d.batches[d.filling]
	b.formatting.Wait()
	defer b.reset()
	for i := range b.frames {
		d.checkDecodeError(&b.frames[i].rawOp, b.frames[i].err)
	}
	_, err := d.out.Write(b.text)
	return err
}

// checkDecodeError records err, if non-nil, as a failure to decode the operation.
func (d *dumper) checkDecodeError(it *rawOp, err error) {
	if err != nil {
		// An unknown opcode is harmless unless the output is XML: "hdfs oev" could not convert a document with an
		// undecoded operation back to a segment.
		d.scan.reportDecodeError(it, err, "", d.format&XML == 0)
	}
}

// drain formats and writes all pending batches.
func (d *dumper) drain() (err error) {
	for range d.batches {
		err = cmp.Or(err, d.advance())
	}
	return err
}

// startXML writes the XML header if it has not been written yet.
func (d *dumper) startXML(layout int32) {
	if d.layout != 0 {
		return
	}
	d.layout = layout
	if d.format == XML {
		d.format = editops.XMLFor(layout)
	}
	_, _ = d.out.Write(editops.AppendXMLStart(nil, d.format, layout)) // later writes return the error
}

func layoutChangeError(at storage.TxID, from, to int32) error {
	return refusef("the layout version changes from %d to %d at txid %d, and the output can have only one version: "+
		"use --to %d or --from %d", from, to, at, at-1, at)
}
