package restore

import (
	"regexp"
	"strings"
	"testing"

	"gojn/internal/admin/backup"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// TestBoundary: a restore shows the operations on either side of its point, across segments, and even if it cannot
// decode them.
func TestBoundary(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".c1. .. .x. .c+").wantSave("ok")
	for to, want := range map[string]string{
		"0":  `^none in the backup \| 2 - OP_SET_PERMISSIONS /d .* \| Blocks`,
		"2":  `^2 - OP_SET_PERMISSIONS /d .* \| 3 \S+ OP_DELETE /d.* \| The restore undoes a delete`,
		"3":  `^3 \S+ OP_DELETE /d.* \| 8 - OP_UNKNOWN_200 .* \| .* is a delete. To undo the delete too, use --to 2\.`,
		"7":  `^3 .* \| 8 .* \| .* use --to 2\.`,
		"8":  `^8 - OP_UNKNOWN_200 .* \| 11 - OP_SET_PERMISSIONS .* \| Blocks`,
		"11": `^11 .* \| none in the backup \|`,
	} {
		p, err := w.plan(to)
		nodetest.Must(t, err)
		if got := p.LastKept + " | " + p.FirstDropped + " | " + p.Warnings[0]; !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("--to %s: %s", to, got)
		}
	}
}

// TestLongOperation: an operation is cut only if it is longer than 500 bytes.
func TestLongOperation(t *testing.T) {
	longest := 0
	for n := 400; n < 500; n++ {
		opcode, body := encodeOperation("delete:/" + strings.Repeat("n", n))
		data := frame.Append(nil, opcode, 1, body)
		line := describeOperation(backup.Operation{Frame: errtest.Value(editlog.ParseFrame(data))(t), Layout: -63, Bytes: data})
		if !strings.HasSuffix(line, "...") {
			longest = len(line)
		}
	}
	wantEqual(t, 500, longest)
}
