// Package journaltest has what the tests of journals and of nodes need: a writer, segments, files in memory.
package journaltest

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// The node of the tests: its edits directory, the layout version of 3.4, and the directory of the journal ns1.
const (
	EditsDir = "/data/jn"
	Layout   = -67
	Root     = EditsDir + "/ns1"
)

// Info is the namespace of the captures in testdata.
var Info = storage.StorageInfo{
	LayoutVersion: Layout,
	NamespaceID:   1073741825,
	ClusterID:     "CID-11111111-2222-3333-4444-555555555555",
	CTime:         1500000000000,
}

// Clock goes on by hand only.
type Clock struct {
	mu  sync.Mutex
	now time.Time
}

// NewClock starts at a fixed time.
func NewClock() *Clock { return &Clock{now: time.UnixMilli(1795300000000)} }

// Now is the time that the test has set.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

// Advance moves the clock on.
func (c *Clock) Advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

// FetchFunc is a journal.SegmentFetcher that takes every address.
type FetchFunc func(ctx context.Context, url string, dst io.Writer) (int64, error)

// CheckURL takes every address.
func (FetchFunc) CheckURL(string) error { return nil }

// Fetch calls f.
func (f FetchFunc) Fetch(ctx context.Context, url string, dst io.Writer) (int64, error) {
	return f(ctx, url, dst)
}

// NoFetch is for tests in which nothing may be downloaded.
var NoFetch = FetchFunc(func(_ context.Context, url string, _ io.Writer) (int64, error) {
	return 0, fmt.Errorf("unexpected download of %s", url)
})

// FetchBytes answers every download with the same file.
func FetchBytes(data []byte) FetchFunc {
	return func(_ context.Context, _ string, dst io.Writer) (int64, error) {
		n, err := dst.Write(data)
		return int64(n), err
	}
}

// NewEnv is what a journal needs, with files in fsys.
func NewEnv(fsys vfs.FS, fetcher journal.SegmentFetcher) journal.Env {
	return journal.Env{FS: fsys, Clock: NewClock(), Fetcher: fetcher, CurrentPerm: 0o700, LockOwner: "4711@jn1.example.com"}
}

// Open opens the journal ns1 that is closed when the test ends.
func Open(t testing.TB, env journal.Env) *journal.Journal {
	t.Helper()
	j, err := journal.OpenJournal(env, "ns1", Root)
	if err != nil {
		t.Fatalf("OpenJournal: %v", err)
	}
	t.Cleanup(func() { _ = j.Close() })
	return j
}

// FormatRequest is what a NameNode of 3.4.2 sends.
func FormatRequest() journal.FormatRequest {
	return journal.FormatRequest{Info: Info, BlockPoolID: "BP-1", SoftwareVersion: "3.4.2"}
}

// Writer is one NameNode's client: its serials rise.
type Writer struct {
	Epoch     storage.Epoch
	Serial    int64
	Committed storage.TxID // 0: not given
}

// Info is the next request of this writer.
func (w *Writer) Info() journal.RequestInfo {
	w.Serial++
	return journal.RequestInfo{
		JournalID: "ns1", Epoch: w.Epoch, Serial: w.Serial, Client: "10.0.0.1",
		Committed: w.Committed, HasCommitted: w.Committed != 0,
	}
}

// Writes makes a batch of good frames.
func Writes(segment, first, last storage.TxID) journal.Batch {
	return journal.Batch{Segment: segment, First: first, Count: int64(last - first + 1), Records: Frames(first, last)}
}

// Written is a formatted journal with segment 1-3 finalized and segment 4 open with 4-8, all by epoch 1, and its writer.
func Written(t testing.TB, env journal.Env) (*journal.Journal, *Writer) {
	t.Helper()
	j := Open(t, env)
	Must(t, j.Format(FormatRequest()))
	w := NewWriter(t, j, 1)
	Must(t, j.StartLogSegment(w.Info(), 1, Layout))
	Must(t, j.Write(w.Info(), Writes(1, 1, 3)))
	Must(t, j.FinalizeLogSegment(w.Info(), 1, 3))
	Must(t, j.StartLogSegment(w.Info(), 4, Layout))
	Must(t, j.Write(w.Info(), Writes(4, 4, 6)))
	w.Committed = 6
	Must(t, j.Write(w.Info(), Writes(4, 7, 8)))
	return j, w
}

// NewWriter takes over with epoch.
func NewWriter(t testing.TB, j *journal.Journal, epoch storage.Epoch) *Writer {
	t.Helper()
	if _, _, err := j.NewEpoch(Info, epoch, "10.0.0.1"); err != nil {
		t.Fatalf("NewEpoch(%d): %v", epoch, err)
	}
	return &Writer{Epoch: epoch}
}

// Must ends the test at an error.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v (%s)", err, javaerr.ClassOf(err))
	}
}

// WantError checks class and a part of the message.
func WantError(t testing.TB, err error, class javaerr.Class, part string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %s: %s", class, part)
	}
	if got := javaerr.ClassOf(err); got != class || !strings.Contains(err.Error(), part) {
		t.Fatalf("got  %s: %v\nwant %s: ..%s..", got, err, class, part)
	}
}

// Frames are good frames of the transactions first to last, of 21 bytes each.
func Frames(first, last storage.TxID) []byte {
	var out []byte
	for tx := first; tx <= last; tx++ {
		out = append(out, FrameWith(tx, "body")...)
	}
	return out
}

// FrameWith is a good frame with that body.
func FrameWith(tx storage.TxID, body string) []byte {
	b := []byte{3}
	b = binary.BigEndian.AppendUint32(b, uint32(8+len(body)+4))
	b = binary.BigEndian.AppendUint64(b, uint64(tx))
	b = append(b, body...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// FrameLen is the length of one of Frames.
const FrameLen = 21

// SegmentFile is a whole segment without padding.
func SegmentFile(first, last storage.TxID) []byte {
	return append(editlog.AppendHeader(nil, Layout), Frames(first, last)...)
}

// Everything is the disk after a power cut that lost nothing.
func Everything(m *vfs.Mem) *vfs.Mem { return m.CrashClone(func() bool { return true }) }

// WriteFile writes a whole file and makes its directory.
func WriteFile(t testing.TB, fsys vfs.FS, name string, data []byte) {
	t.Helper()
	Must(t, fsys.MkdirAll(path.Dir(name), 0o755))
	f, err := fsys.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	Must(t, err)
	if len(data) > 0 {
		_, err = f.WriteAt(data, 0)
		Must(t, err)
	}
	Must(t, f.Close())
}

// ReadFile reads a whole file.
func ReadFile(t testing.TB, fsys vfs.FS, name string) []byte {
	t.Helper()
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	Must(t, err)
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	Must(t, err)
	data, err := io.ReadAll(io.NewSectionReader(f, 0, info.Size()))
	Must(t, err)
	return data
}

// Flip changes one byte of a file.
func Flip(t testing.TB, fsys vfs.FS, name string, offset int64) {
	t.Helper()
	f, err := fsys.OpenFile(name, os.O_RDWR, 0)
	Must(t, err)
	defer func() { _ = f.Close() }()
	b := make([]byte, 1)
	_, err = f.ReadAt(b, offset)
	Must(t, err)
	b[0] ^= 0x55
	_, err = f.WriteAt(b, offset)
	Must(t, err)
}

// Exists reports whether there is a file.
func Exists(t testing.TB, fsys vfs.FS, name string) bool {
	t.Helper()
	_, err := fsys.Stat(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return err == nil
}

// Names lists a directory, those of paxos/ included if it is current/.
func Names(t testing.TB, fsys vfs.FS, dir string) []string {
	t.Helper()
	entries, err := fsys.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	Must(t, err)
	var out []string
	for _, e := range entries {
		out = append(out, e.Name())
	}
	return out
}

// CopyFixture copies a captured current/ of release to dir.
func CopyFixture(t testing.TB, fsys vfs.FS, release, dir string) {
	t.Helper()
	top := filepath.Join("..", "storage", "testdata", "hadoop-"+release, "current")
	if _, err := os.Stat(top); err != nil { // the test is one directory below jnserver
		top = filepath.Join("..", top)
	}
	Must(t, fsys.MkdirAll(dir+"/paxos", 0o755))
	Must(t, filepath.WalkDir(top, func(p string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(p)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(top, p)
		if err != nil {
			return err
		}
		if strings.HasSuffix(name, ".gz") {
			name = strings.TrimSuffix(name, ".gz")
			r, err := gzip.NewReader(bytes.NewReader(data))
			if err != nil {
				return err
			}
			if data, err = io.ReadAll(r); err != nil {
				return err
			}
		}
		WriteFile(t, fsys, dir+"/"+filepath.ToSlash(name), data)
		return nil
	}))
}

// ReadSegment reads what /getJournal would send of a segment and returns where its transactions end.
func ReadSegment(t testing.TB, j *journal.Journal, first storage.TxID) (editlog.Scan, error) {
	t.Helper()
	r, err := j.OpenSegment(first, true)
	if err != nil {
		return editlog.Scan{}, err
	}
	defer func() { _ = r.File.Close() }()
	return editlog.ScanSegment(r.File, r.Visible)
}

// OpLog records the operations of a file system that change something.
type OpLog struct {
	mu  sync.Mutex
	ops []string
}

// Hook is for vfs.Inject.
func (l *OpLog) Hook(op vfs.Op) error {
	switch op.Kind {
	case "writeat", "syncdata", "sync", "syncdir", "rename", "remove", "removeall", "link", "mkdir", "mkdirall", "chmod", "truncate":
		text := op.Kind + " " + path.Base(op.Path)
		if op.To != "" {
			text += " -> " + path.Base(op.To)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.ops = append(l.ops, text)
	}
	return nil
}

// Take returns what was recorded since the last take.
func (l *OpLog) Take() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	ops := l.ops
	l.ops = nil
	return ops
}

// CheckReadable reads what the manifest promises of the segment in progress.
func CheckReadable(t *testing.T, what string, j *journal.Journal) {
	t.Helper()
	m, err := j.EditLogManifest(0, true)
	if err != nil {
		return
	}
	for _, log := range m.Logs {
		if !log.InProgress {
			continue
		}
		scan, err := ReadSegment(t, j, log.First)
		if err != nil || !scan.HasTxns() || scan.End < log.Last {
			t.Errorf("%sthe manifest promises %s, the file has %d-%d, %v", what, log, scan.First, scan.End, err)
		}
	}
}

// Truncate shortens a file, as a disk that lost what it had reported as written.
func Truncate(t testing.TB, fsys vfs.FS, name string, size int64) {
	t.Helper()
	data := ReadFile(t, fsys, name)
	WriteFile(t, fsys, name, data[:size])
}

// Around shows where two outputs differ, with the lines before and after.
func Around(want, got []string, i int) string {
	clip := func(lines []string) string {
		return strings.Join(lines[min(max(i-6, 0), len(lines)):min(i+8, len(lines))], "\n")
	}
	return "--- want\n" + clip(want) + "\n--- got\n" + clip(got)
}

// ShortNames takes the padding out of file names.
func ShortNames(text string) string {
	for strings.Contains(text, "_00") || strings.Contains(text, "-00") {
		text = strings.NewReplacer("_00", "_0", "-00", "-0").Replace(text)
	}
	return strings.NewReplacer("_0", "_", "-0", "-").Replace(text)
}

// WantWithheld looks at what a journal says of its vote, and what it does.
func WantWithheld(t testing.TB, j *journal.Journal, want bool) {
	t.Helper()
	s := j.Snapshot()
	if s.Vote.Withheld != want {
		t.Fatalf("vote %+v, want withheld: %t", s.Vote, want)
	}
	if !want {
		return
	}
	before := s.Promised
	if _, _, err := j.NewEpoch(s.Info, before+1, "10.0.0.1"); err == nil || !strings.Contains(err.Error(), "does not know what it has promised") {
		t.Fatalf("newEpoch: %v", err)
	}
	if after := j.Snapshot().Promised; after != before {
		t.Fatalf("the refused newEpoch left the promise %d", after)
	}
}

// Wiped is a journal whose directory was emptied, with VERSION brought back by hand.
func Wiped(t testing.TB, peers journal.Peers) (*journal.Journal, *vfs.Mem, journal.Env) {
	t.Helper()
	mem := vfs.NewMem()
	env := NewEnv(mem, NoFetch)
	j := Open(t, env)
	Must(t, j.Format(FormatRequest()))
	Must(t, j.Close())
	Must(t, mem.Remove(Root+"/current/last-promised-epoch"))
	Must(t, mem.SyncDir(Root+"/current"))
	env.Peers = peers
	return Open(t, env), mem, env
}
