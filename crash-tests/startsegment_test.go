package crashtests

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"gojn/storage"
	"gojn/storage/vfs"
)

// checkStartedSegments checks the in-progress segment files against the guarantees of startLogSegment: the writer's
// epoch reaches the disk before the file does, and the header is durable once the call is acknowledged. The check must
// run before the journal is opened, because opening it moves empty segments aside.
func (l *model) checkStartedSegments(disk vfs.FS) error {
	const current = journalRoot + "/current/"
	if _, err := readPrefix(disk, current+"VERSION"); err != nil {
		return nil //nolint:nilerr // not formatted, or a state that does not count
	}
	entries, err := disk.ReadDir(current)
	if err != nil {
		return err
	}
	for _, e := range entries {
		s, ok := storage.ParseSegmentName(e.Name())
		if !ok || !s.InProgress {
			continue
		}
		by, begun, known := l.startOf(s.First)
		if !known {
			continue
		}
		writer, err := readPrefix(disk, current+"last-writer-epoch")
		if err == nil {
			err = errOldWriter
		}
		if n, _ := strconv.ParseInt(strings.TrimSpace(string(writer)), 10, 64); storage.Epoch(n) < by {
			return fmt.Errorf("startLogSegment: %s is there, started by epoch %d, and the writer's epoch is %d: %w",
				s.Name, by, n, err)
		}
		file, err := readPrefix(disk, current+s.Name)
		if err != nil {
			return err
		}
		if begun && !bytes.HasPrefix(file, header(layout)) {
			return fmt.Errorf("startLogSegment: %s was acknowledged and has no header", s.Name)
		}
	}
	return nil
}

var errOldWriter = errors.New("a power cut has left the file and taken the epoch back")

// startOf considers the states in which the segment starting at first is in progress. It returns the lowest epoch that
// started the segment, whether the start was acknowledged in all of those states, and whether there is any such state.
func (l *model) startOf(first storage.TxID) (by storage.Epoch, begun, known bool) {
	for _, s := range l.states {
		seg, ok := s.segments[first]
		if !ok || seg.final {
			continue
		}
		if !known {
			by, begun, known = seg.startEpoch, seg.startAcked, true
		}
		by, begun = min(by, seg.startEpoch), begun && seg.startAcked
	}
	return by, begun, known
}

// readPrefix returns up to the first 4096 bytes of the named file.
func readPrefix(fsys vfs.FS, name string) (data []byte, err error) {
	f, err := fsys.OpenFile(name, 0, 0)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return io.ReadAll(io.NewSectionReader(f, 0, 4096))
}
