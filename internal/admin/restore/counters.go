package restore

import (
	"bufio"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"gojn/internal/admin/editops"
	"gojn/storage"
	"gojn/storage/editlog"
)

// A restored NameNode would hand out the block IDs and generation stamps of the dropped files again, and take their replicas, which the
// DataNodes still have, for those of new files. So a restore ends with a segment that raises these counters.
//
// One number stands for all three counters: the generation stamp, the block ID, and the number of the striped block group.
type counter int64

const (
	// countsPerSecond is more than a NameNode can hand out. A counter that follows the clock therefore also exceeds those of edits
	// that the backup never saw, and those of an earlier restore.
	countsPerSecond = 1 << 20
	// leadOverSaved applies if a saved counter is ahead of the clock, which was then wrong at some time.
	leadOverSaved = 1 << 40
	// blocksPerGroup is the distance between the IDs of striped block groups, which begin at the lowest int64.
	blocksPerGroup = 16
	// maxCounter is the highest counter whose striped block ID is negative.
	maxCounter = math.MaxInt64 / blocksPerGroup
)

// nextCounter returns the counter for a restore at the given time. It must exceed highest, because a lower block ID stops the NameNode.
func nextCounter(now time.Time, highest counter) (counter, error) {
	next := counter(now.Unix()) * countsPerSecond
	if next <= highest {
		next = min(highest, maxCounter) + leadOverSaved
	}
	if next > maxCounter {
		return 0, errors.New("the block IDs or generation stamps in the backup are too high to be raised")
	}
	return next, nil
}

func counterOfBlock(id int64) counter {
	if id < 0 {
		return counter((id - math.MinInt64) / blocksPerGroup)
	}
	return counter(id)
}

// segment returns the segment that sets the counters to c, and its txids.
func (c counter) segment(layout int32, first storage.TxID) ([]byte, storage.Range) {
	b := editlog.AppendHeader(nil, layout)
	r := storage.Range{First: first, Last: first - 1}
	add := func(name string, body []byte) {
		opcode, _ := editops.Opcode(name) // The names are constants.
		r.Last++
		b = editlog.AppendFrame(b, opcode, r.Last, body)
	}
	add("OP_START_LOG_SEGMENT", nil)
	add("OP_SET_GENSTAMP_V2", binary.BigEndian.AppendUint64(nil, uint64(c)))
	add("OP_ALLOCATE_BLOCK_ID", binary.BigEndian.AppendUint64(nil, uint64(c)))
	if editops.HasErasureCoding(layout) {
		add("OP_ALLOCATE_BLOCK_ID", binary.BigEndian.AppendUint64(nil, uint64(math.MinInt64+int64(c)*blocksPerGroup)))
	}
	add("OP_END_LOG_SEGMENT", nil)
	return b, r
}

// highestInSegment returns the highest counter that a segment sets.
func highestInSegment(segment io.ReaderAt, size int64) (highest counter, err error) {
	setStamp, _ := editops.Opcode("OP_SET_GENSTAMP_V2")
	allocateID, _ := editops.Opcode("OP_ALLOCATE_BLOCK_ID")
	r, err := editlog.NewReader(segment, size)
	for err == nil {
		var frame editlog.Frame
		var bytes []byte
		frame, bytes, err = r.Next()
		if err == nil && (frame.Op == setStamp || frame.Op == allocateID) && len(frame.Body(bytes)) == 8 {
			highest = max(highest, counterOfBlock(int64(binary.BigEndian.Uint64(frame.Body(bytes)))))
		}
	}
	if errors.Is(err, io.EOF) {
		return highest, nil
	}
	return 0, err
}

// highestInImage returns the highest counter in an fsimage's first section, the NameSystemSection of fsimage.proto. It returns 0 if it
// cannot read that, as with a codec other than Hadoop's default and gzip. The counter then relies on the clock alone.
func highestInImage(image io.ReaderAt) (highest counter) {
	const (
		magicLen                           = 8 // HDFSIMG1
		maxSectionLen                      = 100
		stampField, blockField, groupField = 3, 5, 8
	)
	section := func() io.Reader { return io.NewSectionReader(image, magicLen, 1<<16) }
	var r io.Reader
	var err error
	if r, err = zlib.NewReader(section()); err != nil {
		if r, err = gzip.NewReader(section()); err != nil {
			r = section()
		}
	}
	b, _ := bufio.NewReader(r).Peek(maxSectionLen) // A section that is cut short is rejected below.
	b, _ = protowire.ConsumeBytes(b)
	for previous := protowire.Number(0); len(b) > 0; {
		field, kind, n := protowire.ConsumeTag(b)
		if n < 0 || kind != protowire.VarintType || field <= previous {
			return 0
		}
		value, m := protowire.ConsumeVarint(b[n:])
		if m < 0 {
			return 0
		}
		if field == stampField || field == blockField || field == groupField {
			highest = max(highest, counterOfBlock(int64(value)))
		}
		previous, b = field, b[n+m:]
	}
	return highest
}
