package crashtests

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs"
)

// A view is a journal's state as observed through read-only calls and, optionally, on its disk.
type view struct {
	*journal.Snapshot
	promised       storage.Epoch
	manifest       journal.Manifest
	cTime          int64
	canRollBack    bool
	canRollBackErr error
	files          []file
	records        []storage.TxID // the file names in paxos/, or nil if the disk was not inspected
	diskInspected  bool
}

// A file holds the observed contents of a segment.
type file struct {
	storage.Segment
	header  []byte // the header
	body    []byte // the bytes after the header, with at most four bytes of padding
	openErr error  // the error from OpenSegment, if the journal refuses to serve the segment
}

// observe returns a view of the journal. If fsys is not nil, it also lists the recovery records there, and directly
// reads the segments that the journal refuses to serve.
func observe(j *jnserver.Journal, fsys vfs.FS) (view, error) {
	v := view{Snapshot: j.Snapshot(), diskInspected: fsys != nil}
	if !v.Formatted() {
		return v, v.Problem
	}
	if err := errors.Join(v.EpochErr, v.CommittedErr); err != nil {
		return v, fmt.Errorf("the small files cannot be read: %w", err)
	}
	var err error
	if v.promised, err = j.LastPromisedEpoch(); err != nil {
		return v, fmt.Errorf("getLastPromisedEpoch: %w", err)
	}
	if v.manifest, err = j.EditLogManifest(0, true); err != nil {
		return v, fmt.Errorf("getEditLogManifest: %w", err)
	}
	if v.cTime, err = j.CTime(); err != nil {
		return v, fmt.Errorf("getJournalCTime: %w", err)
	}
	v.canRollBack, v.canRollBackErr = j.CanRollBack(layout)
	for _, s := range v.Segments {
		f, err := readSegment(j, fsys, s)
		if err != nil {
			return v, err
		}
		v.files = append(v.files, f)
	}
	if fsys != nil {
		v.records, err = listRecords(fsys)
	}
	return v, err
}

func readSegment(j *jnserver.Journal, fsys vfs.FS, s storage.Segment) (file, error) {
	f := file{Segment: s}
	r, err := j.OpenSegment(s.First, true)
	if err == nil {
		defer func() { _ = r.File.Close() }()
		err = f.read(r.File, r.Visible)
		return f, err
	}
	f.openErr = err
	if fsys == nil {
		return f, nil
	}
	h, err := fsys.OpenFile(journalRoot+"/current/"+s.Name, 0, 0)
	if err != nil {
		return f, err
	}
	defer func() { _ = h.Close() }()
	info, err := h.Stat()
	if err != nil {
		return f, err
	}
	return f, f.read(h, info.Size())
}

func (f *file) read(r io.ReaderAt, size int64) error {
	end, err := paddingOffset(r, size)
	if err != nil {
		return fmt.Errorf("reading %s: %w", f.Name, err)
	}
	// Read four extra bytes, because the last frame's checksum may look like padding.
	data := make([]byte, min(max(end, headerLen)+4, size))
	if n, err := r.ReadAt(data, 0); err != nil && n < len(data) {
		return fmt.Errorf("reading %s: %w", f.Name, err)
	}
	f.header = data[:min(headerLen, len(data))]
	f.body = data[len(f.header):]
	return nil
}

// paddingOffset returns the offset at which a file's trailing 0xFF and zero bytes begin.
func paddingOffset(r io.ReaderAt, size int64) (int64, error) {
	buf := make([]byte, min(size, 64<<10))
	for end := size; end > 0; {
		from := max(0, end-int64(len(buf)))
		part := buf[:end-from]
		if n, err := r.ReadAt(part, from); err != nil && n < len(part) {
			return 0, err
		}
		if part = unpadded(part); len(part) > 0 {
			return from + int64(len(part)), nil
		}
		end = from
	}
	return 0, nil
}

// unpadded returns data without its trailing 0xFF and zero bytes.
func unpadded(data []byte) []byte {
	for bytes.HasSuffix(data, preallocated[:]) || bytes.HasSuffix(data, zeros[:]) { // Skip whole blocks first, for speed.
		data = data[:len(data)-len(zeros)]
	}
	end := len(data)
	for end > 0 && (data[end-1] == 0xff || data[end-1] == 0) {
		end--
	}
	return data[:end]
}

var zeros, preallocated = [4096]byte{}, [4096]byte(bytes.Repeat([]byte{0xff}, 4096))

func listRecords(fsys vfs.FS) ([]storage.TxID, error) {
	entries, err := fsys.ReadDir(journalRoot + "/current/paxos")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var list []storage.TxID
	for _, e := range entries {
		var first storage.TxID
		if n, err := fmt.Sscanf(e.Name(), "%d", &first); n == 1 && err == nil && fmt.Sprint(first) == e.Name() {
			list = append(list, first)
		}
	}
	return list, err
}

// checkView returns an error describing how v contradicts s, or nil if they are consistent.
func (s state) checkView(v view, tolerant bool) error {
	if s.formatted != v.Formatted() {
		return fmt.Errorf("format: formatted is %t, not %t", v.Formatted(), s.formatted)
	}
	if !s.formatted {
		return nil
	}
	switch {
	case v.Info != s.info:
		return fmt.Errorf("the namespace: it is %s, not %s", v.Info, s.info)
	case v.cTime != s.info.CTime:
		return fmt.Errorf("cTime: it is %d, not %d", v.cTime, s.info.CTime)
	case v.Promised < s.promised || v.promised < s.promised:
		return fmt.Errorf("the promise of epoch %d: only %d is promised", s.promised, min(v.Promised, v.promised))
	case v.Promised > s.maxPromised:
		return fmt.Errorf("promises: epoch %d is promised, the highest that was asked for is %d", v.Promised, s.maxPromised)
	case v.Writer < s.writer:
		return fmt.Errorf("the writer's epoch %d: it is %d", s.writer, v.Writer)
	case v.Writer > s.maxWriter:
		return fmt.Errorf("the writer's epoch is %d, the highest that wrote is %d", v.Writer, s.maxWriter)
	case v.CommittedKnown && v.Committed > s.maxCommitted:
		return fmt.Errorf("the committed txid is %d, the highest that was sent is %d", v.Committed, s.maxCommitted)
	}
	if err := s.checkRollback(v); err != nil {
		return err
	}
	if err := s.checkSegments(v, tolerant); err != nil {
		return err
	}
	return s.checkRecords(v)
}

func (s state) checkRollback(v view) error {
	switch {
	case s.previous == nil && v.canRollBackErr != nil:
		return fmt.Errorf("canRollBack: %w", v.canRollBackErr)
	case s.previous == nil && v.canRollBack:
		return errors.New("the upgrade was finalized, or none was made, and there is a state to go back to")
	case s.previous != nil && s.previous.info.LayoutVersion == layout && !v.canRollBack:
		return fmt.Errorf("the state before the upgrade is gone: %w", v.canRollBackErr)
	}
	return nil
}

func (s state) checkSegments(v view, tolerant bool) error {
	seen := make(map[storage.TxID]bool)
	for _, f := range v.files {
		seg, known := s.segments[f.First]
		switch {
		case seen[f.First]:
			return fmt.Errorf("segment %d is there twice", f.First)
		case !known && (!f.InProgress || len(unpadded(f.body)) > 0):
			return fmt.Errorf("segment %s is there, and was taken away or never written", f.Name)
		case !known:
			continue
		}
		seen[f.First] = true
		if err := seg.checkFile(f, v, tolerant); err != nil {
			return err
		}
	}
	for first, seg := range s.segments {
		if !seen[first] && !seg.optional && (seg.minEnd >= first || seg.final) {
			return fmt.Errorf("%s: it is not there", seg)
		}
	}
	return nil
}

func (seg segment) checkFile(f file, v view, tolerant bool) error {
	if seg.final == f.InProgress {
		return fmt.Errorf("%s: it is %s", seg, f.Name)
	}
	if seg.final && f.Last != seg.maxEnd {
		return fmt.Errorf("%s: it is %s", seg, f.Name)
	}
	last := seg.lastIntactTxID(f)
	listed := slices.IndexFunc(v.manifest.Logs, func(l journal.ManifestLog) bool { return l.First == f.First })
	switch {
	case f.openErr != nil && !v.diskInspected && f.InProgress && f.First < v.HighestIn:
		// An older in-progress segment left by a previous process is served only during a recovery.
		return nil
	case last < seg.minEnd:
		return fmt.Errorf("%s: only the transactions up to %d are there as they were written", seg, last)
	case f.openErr != nil && seg.final && !tolerant:
		return fmt.Errorf("%s: it is not given to readers: %w", seg, f.openErr)
	case seg.final && f.openErr == nil && listed < 0:
		return fmt.Errorf("%s: it is not in the manifest %s", seg, v.manifest)
	case listed < 0:
		return nil
	}
	if l := v.manifest.Logs[listed]; l.Last > last || l.Last < seg.minEnd {
		return fmt.Errorf("%s: the manifest has %s, the file ends at %d", seg, l, last)
	}
	return nil
}

// lastIntactTxID returns the last txid up to which f matches what was written. If the header is wrong, no transaction
// matches.
func (seg segment) lastIntactTxID(f file) storage.TxID {
	if !bytes.Equal(f.header, header(layout)) {
		return seg.first - 1
	}
	return seg.lastMatchingTxID(f.body)
}

func (s state) checkRecords(v view) error {
	if !v.diskInspected {
		return nil
	}
	for first, r := range s.records {
		here := slices.Contains(v.records, first)
		switch {
		case r.gone && here:
			return fmt.Errorf("the recovery record of segment %d is back", first)
		case !r.gone && !r.optional && !here && !s.segments[first].final:
			return fmt.Errorf("the recovery record of segment %d, accepted in epoch %d, is gone", first, r.epoch)
		}
	}
	for _, first := range v.records {
		if _, known := s.records[first]; !known {
			return fmt.Errorf("there is a recovery record of segment %d, which was never accepted", first)
		}
	}
	return nil
}
