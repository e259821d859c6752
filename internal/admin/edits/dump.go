package edits

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"gojn/internal/admin"
	"gojn/internal/editops"
)

// XML is the format of the oev whose major release writes the log's layout version.
const XML = editops.XML2 | editops.XML3

// A Selection is the transactions of a log that Dump or Cut works on.
type Selection struct {
	Log
	Within admin.Range
	// Layout is the layout version of segments whose header is damaged. If it is 0, such a segment is an error.
	Layout int32
}

// Dump prints the readable transactions. One that cannot be decoded is printed with its length.
func Dump(ctx context.Context, w io.Writer, s Selection, format editops.Format) (Findings, error) {
	c := newCursor(ctx, s.Log, s.Within)
	defer c.closeSegment()
	d := dumper{out: bufio.NewWriterSize(w, 64<<10), format: format}
	lastLayout := s.Layout
	for c.nextSegment() {
		lastLayout = cmp.Or(c.reader.LayoutVersion(), lastLayout)
		for c.nextInSegment() {
			c.err = d.print(c, s.Layout)
		}
		c.err = cmp.Or(c.err, d.drain(c))
	}
	// After an error the document stays open, so that no parser takes it for complete.
	if format&XML != 0 && c.err == nil {
		if lastLayout == 0 {
			return c.Findings, errors.New("no segment with a header was read, and XML needs a layout version")
		}
		d.startXML(lastLayout)
		_, _ = d.out.WriteString(editops.XMLEnd) // Flush returns the error
	}
	return c.Findings, cmp.Or(c.err, d.out.Flush())
}

type dumper struct {
	out      *bufio.Writer
	format   editops.Format
	layout   int32    // of the XML document, once it has begun
	batches  [8]batch // a ring: one is filled while the others are formatted
	filling  int
	reported [256]bool // the opcodes that could not be decoded
}

func (d *dumper) print(c *cursor, fallback int32) error {
	layout, err := c.layout(fallback)
	if err != nil {
		return err
	}
	if d.format&XML != 0 {
		if d.startXML(layout); layout != d.layout {
			return layoutChange(c, d.layout, layout)
		}
	}
	b := &d.batches[d.filling]
	switch b.add(c, layout); {
	case len(b.bytes) >= hugeBatch:
		return d.drain(c)
	case len(b.bytes) >= fullBatch:
		return d.advance(c)
	}
	return nil
}

// advance starts to format the batch that was filled, and writes the oldest one.
func (d *dumper) advance(c *cursor) error {
	d.batches[d.filling].start(d.format)
	d.filling = (d.filling + 1) % len(d.batches)
	b := &d.batches[d.filling]
	b.formatting.Wait()
	defer b.reset()
	for _, f := range b.frames {
		if f.err != nil && !d.reported[f.Op] {
			d.reported[f.Op] = true
			c.add(Problem{
				File: c.segment.Name, Offset: new(f.offset),
				Reason:   fmt.Sprintf("txid %d is the first %s that cannot be decoded: %v", f.TxID, editops.Name(f.Op), f.err),
				Harmless: errors.Is(f.err, editops.ErrUnknown) && d.format&XML == 0, // oev could not convert such XML back
			})
		}
	}
	_, err := d.out.Write(b.text)
	return err
}

// drain writes all batches.
func (d *dumper) drain(c *cursor) (err error) {
	for range d.batches {
		err = cmp.Or(err, d.advance(c))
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

func layoutChange(c *cursor, from, to int32) error {
	return refusef("the layout version changes from %d to %d at txid %d, and the output can have only one: use --to %d or --from %d",
		from, to, c.TxID, c.TxID-1, c.TxID)
}
