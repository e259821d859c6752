package restore

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"gojn/internal/admin/editops"
	"gojn/internal/testing/errtest"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// TestNextCounter: the counter follows the clock, unless the backup is ahead of that.
func TestNextCounter(t *testing.T) {
	now := time.Unix(1<<30, 0)
	for highest, want := range map[counter]counter{
		0:                          1 << 50,
		1<<50 - 1:                  1 << 50,
		1 << 50:                    1<<50 + 1<<40,
		maxCounter - leadOverSaved: maxCounter,
		maxCounter:                 0,
		math.MaxInt64:              0,
	} {
		if got, err := nextCounter(now, highest); got != want || (err != nil) != (want == 0) {
			t.Errorf("above %d: %d, %v", highest, got, err)
		}
	}
}

// TestCounterSegment: only a layout with erasure coding gets a striped block ID.
func TestCounterSegment(t *testing.T) {
	const contiguous = "OP_START_LOG_SEGMENT 6 OP_SET_GENSTAMP_V2 genstampv2=1000 7 OP_ALLOCATE_BLOCK_ID block_id=1000"
	for layout, want := range map[int32]string{
		-63: "5-8: 5 " + contiguous + " 8 OP_END_LOG_SEGMENT",
		-64: "5-9: 5 " + contiguous + " 8 OP_ALLOCATE_BLOCK_ID block_id=-9223372036854759808 9 OP_END_LOG_SEGMENT",
	} {
		segment, txids := counter(1000).segment(layout, 5)
		got := fmt.Append(nil, txids, ": ")
		for rest := segment[editlog.HeaderLen:]; len(rest) > 0; {
			frame := errtest.Value(editlog.ParseFrame(rest))(t)
			var op editops.Op
			errtest.Must(t, op.Decode(layout, frame.Op, frame.Body(rest)))
			got, rest = op.Append(got, editops.Text, int64(frame.TxID)), rest[frame.Length:]
		}
		wantEqual(t, want, strings.ReplaceAll(strings.Join(strings.Fields(string(got)), " "), " -", ""))
		wantEqual(t, counter(1000), errtest.Value(highestInSegment(bytes.NewReader(segment), int64(len(segment))))(t))
	}
}

// TestHighestInSegment: only the operations that allocate a block ID or a generation stamp count.
func TestHighestInSegment(t *testing.T) {
	for name, want := range map[string]counter{"OP_SET_GENSTAMP_V2": 77, "OP_ALLOCATE_BLOCK_ID": 77, "OP_SET_GENSTAMP_V1": 0} {
		op, _ := editops.Opcode(name)
		segment := frame.Append(editlog.AppendHeader(nil, -63), op, 1, binary.BigEndian.AppendUint64(nil, 77))
		wantEqual(t, want, errtest.Value(highestInSegment(bytes.NewReader(segment), int64(len(segment))))(t))
	}
}

// imageWith returns the beginning of an fsimage in which one field of the NameSystemSection has the given value.
func imageWith(field protowire.Number, value int64) string {
	section := protowire.AppendVarint(protowire.AppendTag([]byte{8, 1}, field, protowire.VarintType), uint64(value))
	return "HDFSIMG1" + string(protowire.AppendBytes(nil, section)) + "next section"
}

func TestHighestInImage(t *testing.T) {
	compressed := func(newWriter func(io.Writer) io.WriteCloser) string {
		b := bytes.NewBufferString("HDFSIMG1")
		w := newWriter(b)
		_, _ = io.WriteString(w, strings.TrimPrefix(imageWith(5, 77), b.String()))
		errtest.Must(t, w.Close())
		return b.String() + "next section"
	}
	for image, want := range map[string]counter{
		string(errtest.Value(hex.DecodeString(formattedImage))(t)): 1 << 30,

		imageWith(3, 77):                  77,
		imageWith(8, math.MinInt64+77*16): 77,
		imageWith(6, 77):                  0, // the txid
		imageWith(5, 77)[:12]:             0,
		"":                                0,
		"HDFSIMG1\x04\x28\x4d\x28\x4d":    0, // a repeated field
		"HDFSIMG1\x02\x2a\x4d":            0, // a field that is no number

		compressed(func(w io.Writer) io.WriteCloser { return zlib.NewWriter(w) }): 77,
		compressed(func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) }): 77,
	} {
		if got := highestInImage(strings.NewReader(image)); got != want {
			t.Errorf("%q: %d, want %d", image, got, want)
		}
	}
}

// formattedImage is the beginning of the first fsimage of Hadoop 3.4.2.
const formattedImage = "48444653494d4731210891d5a88f0510e80718e8072000288080808004300040808080808080808080011e0a04200128"

// TestRestoreRaisesCounters: unless the journal is kept, the last segment raises the counters above the clock, the fsimage and the edits.
func TestRestoreRaisesCounters(t *testing.T) {
	const future = 1 << 55
	ahead, _ := counter(future).segment(-63, 4)
	for name, tt := range map[string]struct {
		change func(*fixture)
		least  counter
	}{
		"the clock": {func(*fixture) {}, counter(time.Now().Unix()) << 20},
		"the fsimage": {func(w *fixture) {
			w.NameNodes[0].Image = imageWith(5, future)
			w.NameNodes[1].Image = imageWith(5, future)
		}, future + 1},
		"the edits": {func(w *fixture) {
			for _, n := range w.Nodes {
				n.Segments[txids(4, 7)] = ahead
			}
		}, future + 1},
	} {
		w := newFixture(t).setCluster(0, ".1. .23.")
		tt.change(w)
		w.wantSave("ok")
		p := errtest.Value(w.plan("7"))(t)
		errtest.Must(t, p.Write(t.Context(), noProgress))
		last := errtest.Value(os.ReadFile(p.Dir + "/current/" + txids(8, p.script.written.last).Segment().Name))(t)
		if got := errtest.Value(highestInSegment(bytes.NewReader(last), int64(len(last))))(t); got < tt.least || got > 2*tt.least {
			t.Errorf("%s: the counter is %d, want just above %d", name, got, tt.least)
		}
	}
}
