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
	layout   int32 // of the XML document, once it has begun
	op       editops.Op
	reported [256]bool // the opcodes that could not be decoded
}

func (d *dumper) print(c *cursor, fallback int32) error {
	layout, err := c.layout(fallback)
	if err != nil {
		return err
	}
	isXML := d.format&XML != 0
	if isXML {
		if d.startXML(layout); layout != d.layout {
			return layoutChange(c, d.layout, layout)
		}
	}
	if err := d.op.Decode(layout, c.Op, c.Body(c.bytes)); err != nil && !d.reported[c.Op] {
		d.reported[c.Op] = true
		c.report(Problem{
			Offset:   new(c.reader.Offset() - int64(c.Length)),
			Reason:   fmt.Sprintf("txid %d is the first %s that cannot be decoded: %v", c.TxID, editops.Name(c.Op), err),
			Harmless: errors.Is(err, editops.ErrUnknown) && !isXML, // oev could not convert such XML back
		})
	}
	_, err = d.out.Write(d.op.Append(d.out.AvailableBuffer(), d.format, int64(c.TxID)))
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
