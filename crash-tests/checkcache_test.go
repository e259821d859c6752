package crashtests

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"io"
	"maps"
	"path"
	"slices"
	"sync"

	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// A checkCache caches the results of checking disks against models. The journal is deterministic, so the same disk
// contents and model always give the same result. It is safe for concurrent use.
type checkCache struct {
	wrap func(vfs.FS) vfs.FS // optional wrapper for the restarted node's file system
	seed maphash.Seed

	mu      sync.Mutex
	results map[uint64]error // keyed by a hash of disk and model; 64 bits suffice for millions of disks
}

func newCheckCache(wrap func(vfs.FS) vfs.FS) *checkCache {
	return &checkCache{wrap: wrap, seed: maphash.MakeSeed(), results: make(map[uint64]error)}
}

// distinct returns the number of distinct pairs of disk and model that have been checked.
func (s *checkCache) distinct() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.results)
}

// check is like model.check, but applies s.wrap to the disk and caches the result.
func (s *checkCache) check(l *model, disk *memfs.Mem) error {
	if l.violation != nil {
		return l.violation
	}
	after := l.afterRestart()
	d := digest{seed: s.seed}
	whole, err := d.disk(disk)
	if err != nil {
		return err
	}
	key := d.model(whole, after)
	s.mu.Lock()
	err, seen := s.results[key]
	s.mu.Unlock()
	if seen {
		return err
	}
	if s.wrap != nil { // Always try the second power cut: the node started after it is unwrapped and may behave differently.
		err = after.checkRestarted(disk, s.wrap(disk), nil)
	} else {
		err = after.checkRestarted(disk, disk, func() bool {
			now, err := d.disk(disk.CrashClone(nil))
			return err != nil || now != whole
		})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.results[key] = err
	return err
}

// digest hashes disks and models.
type digest struct {
	seed maphash.Seed
	buf  []byte
	ids  map[any]uint64
}

// disk hashes the names, modes, contents and hard links on a disk, which must have no unsynced changes.
func (d *digest) disk(m *memfs.Mem) (uint64, error) {
	var h maphash.Hash
	h.SetSeed(d.seed)
	d.ids = make(map[any]uint64)
	err := d.directory(&h, m, "/")
	return h.Sum64(), err
}

func (d *digest) directory(h *maphash.Hash, m *memfs.Mem, dir string) error {
	entries, err := m.ReadDir(dir)
	if err != nil {
		return err
	}
	writeInts(h, len(entries))
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return err
		}
		writeText(h, e.Name())
		writeInts(h, info.Mode())
		if e.IsDir() {
			err = d.directory(h, m, path.Join(dir, e.Name()))
		} else if id, seen := d.ids[info.Sys()]; seen { // In memfs.Mem, Sys identifies the underlying file.
			writeInts(h, id)
		} else {
			d.ids[info.Sys()] = uint64(len(d.ids))
			writeInts(h, info.Size())
			err = d.content(h, m, path.Join(dir, e.Name()))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *digest) content(h *maphash.Hash, m *memfs.Mem, name string) error {
	f, err := m.OpenFile(name, 0, 0)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	if d.buf == nil {
		d.buf = make([]byte, 64<<10)
	}
	for at := int64(0); ; {
		n, err := f.ReadAt(d.buf, at)
		_, _ = h.Write(d.buf[:n]) // never fails
		at += int64(n)
		switch {
		case err == io.EOF: //nolint:errorlint // ReadAt of a vfs.File gives it as it is
			return nil
		case err != nil:
			return fmt.Errorf("reading %s: %w", name, err)
		}
	}
}

// model combines the hash of a disk with the states of a model, which must have no pending call.
func (d *digest) model(disk uint64, l *model) uint64 {
	var h maphash.Hash
	h.SetSeed(d.seed)
	writeInts(&h, disk)
	writeInts(&h, len(l.states))
	for _, s := range l.states {
		writeState(&h, s)
	}
	return h.Sum64()
}

func writeState(h *maphash.Hash, s state) {
	writeBools(h, s.formatted, s.midUpgrade, s.previous != nil)
	writeInts(h, s.info.LayoutVersion, s.info.NamespaceID)
	writeInts(h, s.info.CTime)
	writeText(h, s.info.ClusterID)
	writeInts(h, s.promised, s.maxPromised, s.writer, s.maxWriter)
	writeInts(h, s.maxCommitted, s.opened, storage.TxID(len(s.segments)), storage.TxID(len(s.records)))
	for _, first := range s.segmentStarts() {
		seg := s.segments[first]
		writeInts(h, first, seg.first, seg.minEnd, seg.maxEnd)
		writeBools(h, seg.final, seg.optional, seg.startAcked)
		writeInts(h, seg.startEpoch)
		writeInts(h, len(seg.frames))
		_, _ = h.Write(seg.frames)
	}
	for _, first := range slices.Sorted(maps.Keys(s.records)) {
		r := s.records[first]
		writeInts(h, first, r.end)
		writeInts(h, r.epoch)
		writeBools(h, r.inProgress, r.gone, r.optional)
	}
	if s.previous != nil {
		writeState(h, *s.previous)
	}
}

func writeText(h *maphash.Hash, text string) {
	writeInts(h, len(text))
	_, _ = h.WriteString(text)
}

func writeBools(h *maphash.Hash, values ...bool) {
	for _, v := range values {
		if v {
			_ = h.WriteByte(1)
		} else {
			_ = h.WriteByte(0)
		}
	}
}

func writeInts[T ~int | ~int32 | ~uint32 | ~int64 | ~uint64](h *maphash.Hash, values ...T) {
	var b [8]byte
	for _, v := range values {
		binary.LittleEndian.PutUint64(b[:], uint64(v))
		_, _ = h.Write(b[:])
	}
}
