package main

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"gojn/compat-tests/internal/wire"
)

// A fixture is a set of segment files that both sides share through hard links, so that they read the same disk blocks
// and cached pages. No scenario changes their contents.
type fixture struct {
	dir     string
	segment string // a file with the transactions 1 to last
	last    int64
}

// layoutVersion is the edit log layout version of Hadoop 3.4.2, which all segments in the benchmark use.
const layoutVersion = -67

// newFixture creates dir with one large segment and, for each count in s.manifests, a subdirectory of that many small
// segments.
func newFixture(dir string, s scale) (fixture, error) {
	f := fixture{dir: dir, segment: filepath.Join(dir, "segment")}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return f, err
	}
	var err error
	if f.last, err = writeSegment(f.segment, 1, s.segmentBytes); err != nil {
		return f, err
	}
	for _, n := range s.manifests {
		dir := filepath.Join(dir, manifestJournal(n))
		if err := os.Mkdir(dir, 0o755); err != nil {
			return f, err
		}
		for txid := range int64(n) {
			if _, err := writeSegment(filepath.Join(dir, finalizedName(txid+1, txid+1)), txid+1, 0); err != nil {
				return f, err
			}
		}
	}
	return f, nil
}

// writeSegment writes a segment that starts at txid first, and returns its last txid. The segment contains as many
// small edits as fit in size bytes, but at least one. Unless size is 0, the file is synced so that writeback cannot
// disturb a measurement.
func writeSegment(name string, first, size int64) (last int64, err error) {
	file, err := os.Create(name)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	out := bufio.NewWriterSize(file, int(min(max(size, 4<<10), 1<<20)))
	layout := int32(layoutVersion)
	header := binary.BigEndian.AppendUint32(nil, uint32(layout))
	written, err := out.Write(append(header, 0, 0, 0, 0))
	if err != nil {
		return 0, err
	}
	for txid := first; ; txid++ {
		op := smallEdit(txid)
		if txid > first && int64(written+len(op)) > size {
			break
		}
		n, err := out.Write(op)
		if err != nil {
			return 0, err
		}
		written += n
		last = txid
	}
	if err := out.Flush(); err != nil {
		return 0, err
	}
	if size == 0 {
		return last, nil // The many small segments are synced together later.
	}
	return last, file.Sync()
}

// smallEdit returns an encoded mkdir operation of about 150 bytes.
func smallEdit(txid int64) []byte { return wire.Mkdir(txid, "/bench/"+strings.Repeat("x", 60)) }

func finalizedName(first, last int64) string { return fmt.Sprintf("edits_%019d-%019d", first, last) }

// finalized returns the file name of the large segment when finalized.
func (f fixture) finalized() string { return finalizedName(1, f.last) }

// linkInto links the files into the formatted journals of a side whose nodes are stopped.
func (f fixture) linkInto(s *side, sc scale) error {
	if err := os.Link(f.segment, filepath.Join(s.main.Current("big"), f.finalized())); err != nil {
		return err
	}
	open := filepath.Join(s.recovery.Current("recovery"), fmt.Sprintf("edits_inprogress_%019d", 1))
	if err := os.Link(f.segment, open); err != nil {
		return err
	}
	for _, n := range sc.manifests {
		from := filepath.Join(f.dir, manifestJournal(n))
		names, err := os.ReadDir(from)
		if err != nil {
			return err
		}
		for _, name := range names {
			to := filepath.Join(s.main.Current(manifestJournal(n)), name.Name())
			if err := os.Link(filepath.Join(from, name.Name()), to); err != nil {
				return err
			}
		}
	}
	return nil
}

// warmPageCache brings a file into the page cache.
func warmPageCache(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, bufio.NewReaderSize(file, 1<<20))
	return errors.Join(err, file.Close())
}
