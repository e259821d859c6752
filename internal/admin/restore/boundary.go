package restore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/editops"
	"gojn/storage"
)

// describeBoundary sets p.LastKept and p.FirstDropped, and warns if a restore to an earlier point ends with a delete, or
// cannot usefully undo the first dropped operation. Nothing in it can fail the restore.
func (p *Plan) describeBoundary(ctx context.Context, c catalog, to Point) {
	var before, after []*backup.Entry
	run := c.Runs[slices.IndexFunc(c.Runs, func(run []*backup.Entry) bool { return slices.Contains(run, p.entries[0]) })]
	for _, e := range run {
		if e.IsImage() {
			continue
		}
		if e.First <= p.TxID {
			before = append(before, e)
		}
		if e.Last > p.TxID {
			after = append(after, e)
		}
	}
	slices.Reverse(before)
	kept := c.findOperation(ctx, before, func(o backup.Operation) (matches, more bool) { return o.TxID <= p.TxID, o.TxID < p.TxID })
	dropped := c.findOperation(ctx, after, func(o backup.Operation) (matches, more bool) { return o.TxID > p.TxID, o.TxID <= p.TxID })
	p.LastKept = kept.text
	p.FirstDropped = dropped.text
	if kept.name == "OP_DELETE" && !to.latest {
		warning := fmt.Sprintf("The last operation that is kept is a delete. To undo the delete too, use --to %d.", kept.txid-1)
		p.Warnings = slices.Insert(p.Warnings, 0, warning)
	}
	if p.Use != JournalKept && dropped.name != "" {
		p.warnAboutDropped(ctx, c, after)
	}
}

// A foundOperation is the result of findOperation.
type foundOperation struct {
	txid       storage.TxID
	name, text string
	decoded    *editops.Op // nil if name is empty
}

// maxBoundarySegments limits the search for an operation, because an idle cluster has many segments without any.
const maxBoundarySegments = 100

// findOperation searches the segments in the given order, and returns the last match in the first segment that has one.
// It skips the operations that only begin or end a segment. If it finds nothing, the result's text says why.
func (c catalog) findOperation(
	ctx context.Context, segments []*backup.Entry, test func(backup.Operation) (matches, more bool),
) foundOperation {
	for i, e := range segments {
		if i == maxBoundarySegments {
			return foundOperation{text: fmt.Sprintf("none within %d segments", i)}
		}
		var match backup.Operation
		err := c.WalkSegment(ctx, e, func(o backup.Operation) bool {
			if o.IsSegmentMarker() {
				return true
			}
			matches, more := test(o)
			if matches {
				match = backup.Operation{Frame: o.Frame, Layout: o.Layout, Bytes: append(match.Bytes[:0], o.Bytes...)}
			}
			return more
		})
		if err != nil {
			return foundOperation{text: fmt.Sprintf("not known (%v)", err)}
		}
		if match.Bytes != nil {
			return foundOperation{match.TxID, editops.Name(match.Op), describeOperation(match), decode(match)}
		}
	}
	return foundOperation{text: "none in the backup"}
}

// describeOperation returns the beginning of the line that "edits dump" prints for the operation.
func describeOperation(o backup.Operation) string {
	const maxLength = 500
	line := strings.TrimSpace(string(decode(o).Append(nil, editops.Text, int64(o.TxID))))
	if len(line) > maxLength {
		return strings.ToValidUTF8(line[:maxLength], "") + "..."
	}
	return line
}

// decode decodes an operation. After an error, the result has only the opcode and the length.
func decode(o backup.Operation) *editops.Op {
	var decoded editops.Op
	_ = decoded.Decode(o.Layout, o.Op, o.Body(o.Bytes))
	return &decoded
}
