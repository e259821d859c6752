package edits

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
)

type files = map[string][]byte

var segment = jt.SegmentFile // builds a segment with an 8-byte header and 21-byte transactions

func noProgress(int, int) {}

func span(first, last storage.TxID) storage.Range { return storage.Range{First: first, Last: last} }

func flipByte(b []byte, offset int) []byte {
	b[offset] ^= 0xFF
	return b
}

func logOf(t *testing.T, content files) Log {
	t.Helper()
	dir := t.TempDir()
	for name, b := range content {
		nodetest.Must(t, os.WriteFile(filepath.Join(dir, name), b, 0o400))
	}
	logs, err := Find(dir)
	nodetest.Must(t, err)
	return logs[0]
}

// walk reads l with a cursor, and returns a string of the txids read followed by the problems found.
func walk(t *testing.T, l Log, within storage.Range) string {
	t.Helper()
	var seen strings.Builder
	c := newCursor(t.Context(), l, within)
	for c.next() {
		fmt.Fprint(&seen, c.TxID)
	}
	nodetest.Must(t, c.err)
	for _, p := range c.Problems {
		seen.WriteString(map[bool]string{true: " note", false: " bad"}[p.Harmless])
		if p.Offset != nil {
			fmt.Fprint(&seen, "@", *p.Offset)
		}
		if p.Missing != nil {
			fmt.Fprint(&seen, ":", p.Missing)
		}
	}
	return seen.String()
}

func TestCursor(t *testing.T) {
	damaged := files{"edits_1-5": flipByte(segment(1, 5), 65)}
	gap := files{"edits_1-2": segment(1, 2), "edits_5-6": segment(5, 6)}
	for _, c := range []struct {
		name   string
		files  files
		within storage.Range
		want   string
	}{
		{"whole", files{"edits_1-2": segment(1, 2), "edits_inprogress_3": segment(3, 4), "edits_inprogress_5.empty": nil}, All, "1234"},
		{"damage", damaged, All, "1245 bad@50:3-3"},
		{"up to damage", damaged, span(1, 2), "12"},
		{"after damage", damaged, span(4, 5), "45"},
		{"only damage", damaged, span(3, 3), " bad@50:3-3"},
		{"header", files{"edits_1-2": flipByte(segment(1, 2), 0)}, All, "12 bad@0"},
		{"gap", gap, All, "1256 bad:3-4"},
		{"into a gap", gap, span(2, 3), "2 bad:3-4"},
		{"out of a gap", gap, span(4, 5), "5 bad:3-4"},
		{"after a gap", gap, span(5, 9), "56"},
		{"purged range", files{"edits_5-6": segment(5, 6)}, span(1, 5), "5 note"},
		{"jump", files{"edits_1-4": slices.Concat(segment(1, 1), jt.Frames(4, 4))}, All, "14 bad@29:2-3"},
		{"late start", files{"edits_1-3": segment(2, 3)}, All, "23 bad@8:1-1"},
		{"short", files{"edits_1-3": segment(1, 2), "edits_4-4": segment(4, 4)}, All, "124 bad@50:3-3"},
		{"long", files{"edits_1-2": segment(1, 3)}, All, "123 bad@71"},
		{"empty", files{"edits_1-2": nil}, All, " bad@0:1-2"},
		{"overlap", files{"edits_1-3": segment(1, 3), "edits_2-4": segment(2, 4)}, All, "1234 bad"},
		{"torn and finalized", files{"edits_1-2": segment(1, 2)[:40]}, All, "1 bad@29:2-2"},
		{"torn in progress", files{"edits_inprogress_1": segment(1, 2)[:40]}, All, "1 note@29"},
		{"a wrong bit in the last frame", files{"edits_inprogress_1": flipByte(segment(1, 2), 45)}, All, "1 bad@29"},
		{"damaged in progress", files{"edits_inprogress_1": flipByte(segment(1, 3), 45)}, All, "13 bad@29:2-2"},
		{"stale", files{"edits_inprogress_1": segment(1, 4), "edits_3-5": segment(3, 5)}, All, "12345 note"},
		{"stale and short", files{"edits_inprogress_1": segment(1, 1), "edits_3-3": segment(3, 3)}, All, "13 bad:2-2"},
		{"replaced", files{"edits_inprogress_1": flipByte(segment(1, 4), 22), "edits_1-2": segment(1, 2)}, All, "12 note@8:1-1 note"},
	} {
		if got := walk(t, logOf(t, c.files), c.within); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestCursorWhileTheNodeRollsAndPurges(t *testing.T) {
	l := logOf(t, files{"edits_1-2": segment(1, 2), "edits_inprogress_3": segment(3, 4)})
	nodetest.Must(t, os.Remove(l.Place+"/edits_1-2"))
	nodetest.Must(t, os.Rename(l.Place+"/edits_inprogress_3", l.Place+"/edits_3-4"))
	if got := walk(t, l, All); got != "34 note" {
		t.Errorf("got %q", got)
	}
}
