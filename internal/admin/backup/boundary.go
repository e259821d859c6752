package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin/editops"
	"gojn/storage"
)

// describeBoundary sets p.LastKept and p.FirstDropped, and warns if a restore to an earlier point ends with a delete.
// Nothing in it can fail the restore.
func (p *Plan) describeBoundary(ctx context.Context, c *catalog, to Point) {
	var before, after []*entry
	run := c.runs[slices.IndexFunc(c.runs, func(run []*entry) bool { return slices.Contains(run, p.entries[0]) })]
	for _, e := range run {
		if e.isImage() {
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
	kept := c.findOperation(ctx, before, func(o operation) (matches, more bool) { return o.TxID <= p.TxID, o.TxID < p.TxID })
	dropped := c.findOperation(ctx, after, func(o operation) (matches, more bool) { return o.TxID > p.TxID, o.TxID <= p.TxID })
	p.LastKept = kept.text
	p.FirstDropped = dropped.text
	if kept.name == "OP_DELETE" && !to.latest {
		warning := fmt.Sprintf("The last operation that is kept is a delete. To undo the delete too, use --to %d.", kept.txid-1)
		p.Warnings = slices.Insert(p.Warnings, 0, warning)
	}
}

// A foundOperation is the result of findOperation.
type foundOperation struct {
	txid       storage.TxID
	name, text string
}

// maxBoundarySegments limits the search for an operation, because an idle cluster has many segments without any.
const maxBoundarySegments = 100

// findOperation searches the segments in the given order, and returns the last match in the first segment that has one.
// It skips the operations that only begin or end a segment. If it finds nothing, the result's text says why.
func (c *catalog) findOperation(ctx context.Context, segments []*entry, test func(operation) (matches, more bool)) foundOperation {
	for i, e := range segments {
		if i == maxBoundarySegments {
			return foundOperation{text: fmt.Sprintf("none within %d segments", i)}
		}
		var match operation
		err := c.walkSavedSegment(ctx, e, func(o operation) bool {
			if o.isSegmentMarker() {
				return true
			}
			matches, more := test(o)
			if matches {
				match = operation{o.Frame, o.layout, append(match.bytes[:0], o.bytes...)}
			}
			return more
		})
		if err != nil {
			return foundOperation{text: fmt.Sprintf("not known (%v)", err)}
		}
		if match.bytes != nil {
			return foundOperation{match.TxID, editops.Name(match.Op), match.String()}
		}
	}
	return foundOperation{text: "none in the backup"}
}

// String returns the beginning of the line that "edits dump" prints for the operation.
func (o operation) String() string {
	const maxLength = 500
	var decoded editops.Op
	_ = decoded.Decode(o.layout, o.Op, o.Body(o.bytes)) // After an error, the line shows the opcode and the length.
	line := strings.TrimSpace(string(decoded.Append(nil, editops.Text, int64(o.TxID))))
	if len(line) > maxLength {
		return strings.ToValidUTF8(line[:maxLength], "") + "..."
	}
	return line
}
