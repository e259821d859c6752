package edits

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin/editops"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

func bigEndian(v any) string {
	b, _ := binary.Append(nil, binary.BigEndian, v)
	return string(b)
}

func encodeString(s string) string { return bigEndian(uint16(len(s))) + s }

const emptyRPCIDs = "\x00\x00\xff\xff\xff\xfe"

// deleteOp, chmodOp and addOp each return an opcode byte followed by the operation's body.
func deleteOp(path string, second int) string {
	return "\x02" + encodeString(path) + bigEndian(int64(second)*1000) + emptyRPCIDs
}
func chmodOp(path string) string { return "\x07" + encodeString(path) + "\x01\xed" }

func addOp(path string, second int, client [16]byte, blocks int) string {
	return "\x00" + bigEndian(int64(1)) + encodeString(path) + bigEndian(int16(3)) +
		bigEndian([3]int64{int64(second) * 1000}) + bigEndian(int32(blocks)) +
		strings.Repeat("\x11", 24*blocks) + "\x03ann\x01g\x01\xa4" + bigEndian(int32(0)) + "\x00" +
		encodeString("DFSClient_1") + encodeString("192.0.2.7") + "\x00\x00\x00" +
		encodeString(string(client[:])) + bigEndian(int32(1))
}

func segmentOf(ops ...string) []byte {
	b := editlog.AppendHeader(nil, -67)
	for i, op := range ops {
		b = frame.Append(b, op[0], i+1, []byte(op[1:]))
	}
	return b
}

func inMemory(b []byte) Selection {
	open := func(context.Context, storage.Segment) (*segmentFile, error) {
		return &segmentFile{ReaderAt: bytes.NewReader(b), Closer: io.NopCloser(nil), size: int64(len(b))}, nil
	}
	return Selection{segments: []storage.Segment{{Name: "memory"}}, open: open, Within: All}
}

// selectedTxIDs returns the txids that Dump prints with filter f, followed by "?first-last" for each range that may lie
// outside the time limits, and "unmatched" if the path filter skipped an undecodable operation.
func selectedTxIDs(t *testing.T, f Filter, ops ...string) string {
	t.Helper()
	var out strings.Builder
	s := inMemory(segmentOf(ops...))
	s.Filter = f
	found, err := Dump(t.Context(), &out, s, editops.Text)
	nodetest.Must(t, err)
	var words []string
	for line := range strings.Lines(out.String()) {
		words = append(words, strings.Fields(line[:min(len(line), 20)])[0])
	}
	for _, p := range found.Problems {
		if _, rest, ok := strings.Cut(p.Reason, "selected from txids "); ok {
			words = append(words, "?"+strings.Fields(rest)[0])
		} else if strings.Contains(p.Reason, "--path skips") {
			words = append(words, "unmatched")
		}
	}
	return strings.Join(words, " ")
}

// TestFilter: a time filter omits an operation without a timestamp only if the nearest timestamps before and after it
// are on the same side of the time range.
func TestFilter(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	b, _ := editops.ParseSubtree("/b")
	log := []string{chmodOp("/a"), deleteOp("/a", 10), chmodOp("/b"), deleteOp("/b", 20), "\x63vendor",
		chmodOp("/a"), deleteOp("/a", 30), chmodOp("/b")}
	for want, f := range map[string]Filter{
		"1 2 3 4 5 6 7 8":      {},
		"1 2 3 4 5 6 7 8 ?1-1": {From: at(10)},
		"5 6 7 8 ?5-6":         {From: at(21)},
		"8 ?8-8":               {From: at(31)},
		"1 ?1-1":               {To: at(9)},
		"1 2 3 4 5 6 ?5-6":     {To: at(20)},
		"3 4 5 6 ?3-3 ?5-6":    {From: at(20), To: at(20)},
		"3 ?3-3":               {From: at(11), To: at(19)},
		"4":                    {From: at(20), To: at(20), Opcodes: []byte{2}},
		"6 8 ?6-6":             {From: at(21), Opcodes: []byte{7}},
		"3 4 8 unmatched":      {Paths: []editops.Subtree{b}},
		"1 2 3 4 5 6 7 8 ?8-8": {To: at(40)},
	} {
		if got := selectedTxIDs(t, f, log...); got != want {
			t.Errorf("%+v: %s, want %s", f, got, want)
		}
	}
	setBack := []string{deleteOp("/a", 10), deleteOp("/a", 30), chmodOp("/a"), deleteOp("/a", 15)}
	if got := selectedTxIDs(t, Filter{To: at(20)}, setBack...); got != "1 3 4 ?3-3" {
		t.Errorf("with a clock that is set back: %s", got)
	}
	flood := []string{deleteOp("/a", 1), chmodOp("/a"), "\x63" + strings.Repeat("x", maxHeldBytes), chmodOp("/a"), deleteOp("/a", 2)}
	if got := selectedTxIDs(t, Filter{From: at(20)}, flood...); got != "2 3 4 ?2-4" {
		t.Errorf("with more than can be held: %s", got)
	}
}

// A heapWatcher is an io.Writer that samples the live heap size during writes and records the peak.
type heapWatcher struct {
	writes int
	most   uint64
}

func heapInUse() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func allocated() uint64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.TotalAlloc
}

func (h *heapWatcher) Write(b []byte) (int, error) {
	if h.writes++; h.writes%64 == 1 {
		h.most = max(h.most, heapInUse())
	}
	runtime.KeepAlive(b)
	return len(b), nil
}

func TestDumpBoundsMemoryForLargeOperation(t *testing.T) {
	const size = 512 << 10
	message := func(m string) string { return string(binary.AppendUvarint(nil, uint64(len(m)))) + m }
	for name, op := range map[string]string{
		"blocks":  addOp("/a", 1, [16]byte{}, size/24),
		"sources": "\x10" + encodeString("/t") + bigEndian(int32(size/2)) + strings.Repeat("\x00", size) + bigEndian(int64(1)) + emptyRPCIDs,
		"entries": "\x28" + message(strings.Repeat("\x12\x00", size/2)),
		"escapes": "\x28" + message("\x0a"+message(strings.Repeat("\x01", size))),
	} {
		s := inMemory(segmentOf(op))
		for _, format := range []editops.Format{editops.Text, editops.JSON, XML} {
			h, before, earlier := &heapWatcher{}, heapInUse(), allocated()
			if found, err := Dump(t.Context(), h, s, format); err != nil || len(found.Problems) > 0 {
				t.Fatalf("%s: %v, %v", name, found.Problems, err)
			}
			// Garbage may double the heap before it is collected.
			if most := min(2*(max(h.most, before)-before), allocated()-earlier); most > 10*size {
				t.Errorf("%s in format %d: %d times its size", name, format, most/size)
			}
		}
	}
}
