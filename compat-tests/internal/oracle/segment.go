package oracle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sort"
	"strconv"
)

// Segment is one edits file: its name and its complete transactions.
type Segment struct {
	Name          string
	Path          string
	First         int64 // from the file name
	Last          int64 // from the file name if finalized; otherwise the last frame's txid, or First-1
	InProgress    bool
	LayoutVersion int32
	Header        []byte // the first 8 bytes of the file
	Frames        []Frame
}

// Frame is one transaction as it is in the file, from the opcode to the checksum.
type Frame struct {
	TxID  int64
	Bytes []byte
}

var (
	finalizedName  = regexp.MustCompile(`^edits_(\d+)-(\d+)$`)
	inProgressName = regexp.MustCompile(`^edits_inprogress_(\d+)$`)
)

const (
	headerLength = 8
	opInvalid    = 0xFF // terminator and padding
	minFrame     = 17
)

// parseSegment reads an edits file into s, following EditLogFileInputStream. After the header, each transaction
// consists of an opcode, an int32 length, an int64 txid, a body, and a CRC-32. Parsing stops at padding or at the end
// of the file. Malformed data is an error in a finalized segment, and marks the end of an in-progress segment.
func parseSegment(path string, s *Segment) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if len(data) < headerLength {
		if s.InProgress {
			return nil
		}
		return fmt.Errorf("%s: %d bytes", s.Name, len(data))
	}
	s.Header = data[:headerLength]
	s.LayoutVersion = int32(binary.BigEndian.Uint32(data))
	for at := headerLength; at < len(data) && data[at] != opInvalid; {
		frame, err := parseFrame(data[at:])
		if err != nil {
			if s.InProgress {
				return nil
			}
			return fmt.Errorf("%s: at byte %d: %w", s.Name, at, err)
		}
		s.Frames = append(s.Frames, frame)
		at += len(frame.Bytes)
	}
	return nil
}

func parseFrame(data []byte) (Frame, error) {
	if len(data) < minFrame {
		return Frame{}, fmt.Errorf("torn transaction of %d bytes", len(data))
	}
	length := int64(int32(binary.BigEndian.Uint32(data[1:]))) + 5
	if length < minFrame || length > int64(len(data)) {
		return Frame{}, fmt.Errorf("transaction length %d", length)
	}
	frame := data[:length]
	if got, want := crc32.ChecksumIEEE(frame[:length-4]), binary.BigEndian.Uint32(frame[length-4:]); got != want {
		return Frame{}, fmt.Errorf("checksum %08x, want %08x", got, want)
	}
	return Frame{TxID: int64(binary.BigEndian.Uint64(frame[5:])), Bytes: frame}, nil
}

// ReadJournal reads all segments in a current/ directory, sorted by first txid. It returns an error if a finalized
// segment does not contain exactly the transactions in its name. The journal may be in use: ReadJournal starts over if
// a segment is renamed while it is reading.
func ReadJournal(current string) ([]Segment, error) {
	segments, err := readAll(current)
	for again := 0; errors.Is(err, fs.ErrNotExist) && again < 10; again++ {
		segments, err = readAll(current)
	}
	return segments, err
}

func readAll(current string) ([]Segment, error) {
	entries, err := os.ReadDir(current)
	if err != nil {
		return nil, err
	}
	var segments []Segment
	for _, entry := range entries {
		s, ok := parseSegmentName(current, entry.Name())
		if !ok {
			continue
		}
		if err := s.read(); err != nil {
			return nil, fmt.Errorf("%s: %w", current, err)
		}
		segments = append(segments, s)
	}
	sort.Slice(segments, func(i, j int) bool { return segments[i].First < segments[j].First })
	return segments, nil
}

// ReadOpen reads the in-progress segments in a current/ directory, which may be in use. It skips a segment that is
// finalized after the directory was listed.
func ReadOpen(current string) ([]Segment, error) {
	paths, err := filepath.Glob(filepath.Join(current, "edits_inprogress_*"))
	if err != nil {
		return nil, err
	}
	var open []Segment
	for _, path := range paths {
		s, ok := parseSegmentName(current, filepath.Base(path))
		if !ok { // set aside by a recovery
			continue
		}
		if err := s.read(); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", current, err)
		}
		open = append(open, s)
	}
	return open, nil
}

// ReadSegment reads one edits file.
func ReadSegment(path string) (Segment, error) {
	s, ok := parseSegmentName(filepath.Split(path))
	if !ok {
		return s, fmt.Errorf("%s is not the name of a segment", path)
	}
	err := s.read()
	return s, err
}

// parseSegmentName parses a segment's file name without reading the file. It reports whether name is a valid segment
// name.
func parseSegmentName(current, name string) (s Segment, ok bool) {
	s = Segment{Name: name, Path: filepath.Join(current, name)}
	if m := finalizedName.FindStringSubmatch(name); m != nil {
		s.First, s.Last = number(m[1]), number(m[2])
	} else if m := inProgressName.FindStringSubmatch(name); m != nil {
		s.First, s.InProgress = number(m[1]), true
	} else {
		return s, false
	}
	return s, true
}

// read parses the segment's file and checks its txids against the file name.
func (s *Segment) read() error {
	if err := parseSegment(s.Path, s); err != nil {
		return err
	}
	return s.check()
}

func number(digits string) int64 {
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return -1
	}
	return n
}

// check verifies that the txids are consecutive and match the file name. It sets Last for an in-progress segment.
func (s *Segment) check() error {
	for i, frame := range s.Frames {
		if want := s.First + int64(i); frame.TxID != want {
			return fmt.Errorf("%s: txid %d where %d belongs", s.Name, frame.TxID, want)
		}
	}
	end := s.First + int64(len(s.Frames)) - 1
	if s.InProgress {
		s.Last = end
	}
	if s.Last != end {
		return fmt.Errorf("%s: its transactions end at %d", s.Name, end)
	}
	return nil
}
