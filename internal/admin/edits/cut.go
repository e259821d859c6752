package edits

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// ErrRefused is wrapped by the error that Cut or Dump returns when it refuses to write incorrect or harmful output.
var ErrRefused = errors.New("refused")

func refusef(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrRefused, fmt.Sprintf(format, args...))
}

// A CutResult describes the file that Cut has written.
type CutResult struct {
	File string `json:"file"`
	storage.Range
	Notes []Problem `json:"notes"` // harmless problems found in the source
}

// Cut copies the selected transactions, which must all be readable, to a new segment file at output. If output is a
// directory, Cut creates the file there and names it like a finalized segment. The file appears only once it is
// complete and synced.
func Cut(ctx context.Context, s Selection, output string) (CutResult, error) {
	dir, name := filepath.Dir(output), filepath.Base(output)
	if info, err := os.Stat(output); err == nil && info.IsDir() {
		dir, name = output, ""
	}
	if _, err := os.Stat(filepath.Join(dir, "VERSION")); err == nil {
		return CutResult{}, refusef("%s is a node's directory; write elsewhere, "+
			"and move the file there while the node is stopped", dir)
	}
	tmp, err := os.CreateTemp(dir, ".cut-")
	if err != nil {
		return CutResult{}, err
	}
	remove := func() { _ = os.Remove(tmp.Name()) }
	defer remove()
	// Also remove the file on cancellation, because the process may then exit while a read or sync still hangs.
	stop := context.AfterFunc(ctx, remove)
	defer stop()
	defer tmp.Close()
	p, err := copyRange(ctx, tmp, s)
	if err != nil {
		return CutResult{}, err
	}
	named, isSegmentName := storage.ParseSegmentName(name)
	nameMatches := named.First == p.First && (named.InProgress || named.Last == p.Last)
	if isSegmentName && !nameMatches {
		return CutResult{}, refusef("the output file name %s does not match the selected txids %s", name, p.Range)
	}
	p.File = filepath.Join(dir, cmp.Or(name, p.Segment().Name))
	if err := cmp.Or(tmp.Sync(), ctx.Err()); err != nil {
		return CutResult{}, err
	}
	// Unlike a rename, a link never replaces a file.
	if err := os.Link(tmp.Name(), p.File); errors.Is(err, fs.ErrExist) {
		return CutResult{}, refusef("%s exists", p.File)
	} else if err != nil {
		return CutResult{}, err
	}
	return p, vfs.OS().SyncDir(dir)
}

// copyRange writes the selected transactions to w as one segment. They must be contiguous and share a layout version.
func copyRange(ctx context.Context, w io.Writer, s Selection) (p CutResult, err error) {
	c := newCursor(ctx, s.Log, s.Within)
	defer c.closeSegment()
	out := bufio.NewWriterSize(w, 256<<10)
	var header int32
	for c.next() && c.OK {
		layout, err := c.layout(s.Layout)
		switch {
		case err != nil:
			return p, err
		case header == 0:
			header = layout
			p.First = c.TxID
			_, _ = out.Write(editlog.AppendHeader(nil, layout)) // cannot fail, because the header fits in the buffer
		case layout != header:
			return p, layoutChangeError(c.TxID, header, layout)
		case c.TxID != p.Last+1:
			return p, refusef("the txids are not consecutive: txid %d follows %d in %s", c.TxID, p.Last, c.segment.Name)
		}
		p.Last = c.TxID
		_, c.err = out.Write(c.bytes)
	}
	missesStart := s.Within.First != All.First && p.First != s.Within.First
	missesEnd := s.Within.Last != All.Last && p.Last != s.Within.Last
	switch {
	case c.err != nil:
		return p, c.err
	case !c.OK:
		first := max(0, slices.IndexFunc(c.Problems, func(p Problem) bool { return !p.Harmless }))
		return p, refusef("%s; \"edits verify\" shows the intact ranges, which you can select with --from and --to", c.Problems[first])
	case header == 0:
		return p, refusef("%s has none of the requested transactions", s.Place)
	case missesStart || missesEnd:
		return p, refusef("%s has only txids %s of the requested range", s.Place, p.Range)
	}
	p.Notes = c.Problems
	return p, out.Flush()
}
