// Package journaltest provides helpers for testing journals: a simulated writer, segment data, file utilities and
// assertions. It imports no extension, but its assertions accept any [Journal], so they also work on journals with
// extensions.
package journaltest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// The test node's edits directory, the layout version of Hadoop 3.4, and the directory of the journal ns1.
const (
	EditsDir = "/data/jn"
	Layout   = -67
	Root     = EditsDir + "/ns1"
)

// Info identifies the namespace of the Hadoop data captured in testdata.
var Info = storage.StorageInfo{
	LayoutVersion: Layout,
	NamespaceID:   1073741825,
	ClusterID:     "CID-11111111-2222-3333-4444-555555555555",
	CTime:         1500000000000,
}

// A Clock is a fake clock that moves only when Advance is called.
type Clock struct {
	mu  sync.Mutex
	now time.Time
}

// NewClock returns a Clock set to a fixed time.
func NewClock() *Clock { return &Clock{now: time.UnixMilli(1795300000000)} }

// Now returns the clock's current time.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

// Advance moves the clock forward by d.
func (c *Clock) Advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

// FetchFunc adapts a function to the journal.SegmentFetcher interface.
type FetchFunc func(ctx context.Context, url string, dst io.Writer) (int64, error)

// CheckURL accepts every URL.
func (FetchFunc) CheckURL(string) error { return nil }

// Fetch calls f.
func (f FetchFunc) Fetch(ctx context.Context, url string, dst io.Writer) (int64, error) {
	return f(ctx, url, dst)
}

// NoFetch is a fetcher that fails every download.
var NoFetch = FetchFunc(func(_ context.Context, url string, _ io.Writer) (int64, error) {
	return 0, fmt.Errorf("unexpected download of %s", url)
})

// FetchBytes returns a fetcher that serves data for every URL.
func FetchBytes(data []byte) FetchFunc {
	return func(_ context.Context, _ string, dst io.Writer) (int64, error) {
		n, err := dst.Write(data)
		return int64(n), err
	}
}

// FormatRequest returns a format request like that of a Hadoop 3.4.2 NameNode.
func FormatRequest() journal.FormatRequest {
	return journal.FormatRequest{Info: Info, BlockPoolID: "BP-1", SoftwareVersion: "3.4.2"}
}

// A Writer holds the state that a NameNode sends with each request.
type Writer struct {
	Epoch     storage.Epoch
	Serial    int64
	Committed storage.TxID // 0 omits the committed txid from requests
}

// Info increments the serial number and returns the RequestInfo for the next request.
func (w *Writer) Info() journal.RequestInfo {
	w.Serial++
	return journal.RequestInfo{
		JournalID: "ns1", Epoch: w.Epoch, Serial: w.Serial, Client: "10.0.0.1",
		Committed: w.Committed, HasCommitted: w.Committed != 0,
	}
}

// Writes returns a valid batch of the transactions first to last for the given segment.
func Writes(segment, first, last storage.TxID) journal.Batch {
	return journal.Batch{Segment: segment, First: first, Count: int64(last - first + 1), Records: Frames(first, last)}
}

// NewWriter calls NewEpoch on j and returns a Writer for that epoch.
func NewWriter(t testing.TB, j Journal, epoch storage.Epoch) *Writer {
	t.Helper()
	if _, _, err := j.NewEpoch(Info, epoch, "10.0.0.1"); err != nil {
		t.Fatalf("NewEpoch(%d): %v", epoch, err)
	}
	return &Writer{Epoch: epoch}
}

// Must fails the test immediately if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v (%s)", err, javaerr.ClassOf(err))
	}
}

// WantError checks that err has the given Java exception class and that its message contains part.
func WantError(t testing.TB, err error, class javaerr.Class, part string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %s: %s", class, part)
	}
	if got := javaerr.ClassOf(err); got != class || !strings.Contains(err.Error(), part) {
		t.Fatalf("got  %s: %v\nwant %s: ..%s..", got, err, class, part)
	}
}

// SegmentFile returns the contents of a segment file with the transactions first to last and no padding.
func SegmentFile(first, last storage.TxID) []byte {
	return append(editlog.AppendHeader(nil, Layout), Frames(first, last)...)
}

// Everything returns a copy of m as it would be after a crash that lost no unsynced changes.
func Everything(m *memfs.Mem) *memfs.Mem { return m.CrashClone(func() bool { return true }) }

// WriteFile writes data to the named file, creating its directory if necessary. It does not sync.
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

// ReadFile returns the contents of the named file.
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

// Flip corrupts the byte at offset in the named file.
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

// Exists reports whether the named file or directory exists.
func Exists(t testing.TB, fsys vfs.FS, name string) bool {
	t.Helper()
	_, err := fsys.Stat(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return err == nil
}

// Names returns the names of the entries in dir, or nil if dir does not exist. It does not descend into subdirectories.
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

// ReadSegment scans the bytes that /getJournal would serve for the segment starting at first.
func ReadSegment(t testing.TB, j Journal, first storage.TxID) (editlog.Scan, error) {
	t.Helper()
	r, err := j.OpenSegment(first, true)
	if err != nil {
		return editlog.Scan{}, err
	}
	defer func() { _ = r.File.Close() }()
	return editlog.ScanSegment(r.File, r.Visible)
}

// Truncate shortens the named file to size bytes, imitating a disk that has lost acknowledged writes.
func Truncate(t testing.TB, fsys vfs.FS, name string, size int64) {
	t.Helper()
	data := ReadFile(t, fsys, name)
	WriteFile(t, fsys, name, data[:size])
}

// Frames returns valid encoded transactions from first to last, each FrameLen bytes long.
func Frames(first, last storage.TxID) []byte { return frame.Range(first, last) }

// FrameWith returns a valid encoded transaction with the given txid and body.
func FrameWith(tx storage.TxID, body string) []byte { return frame.Encode(3, tx, []byte(body)) }

// FrameLen is the length of each transaction that Frames returns.
const FrameLen = frame.Len

// ModifyFile replaces the contents of the named file with the result of damage. It writes in place, so open handles see the
// change.
func ModifyFile(t testing.TB, fsys vfs.FS, name string, damage func(b []byte) []byte) {
	t.Helper()
	b := damage(ReadFile(t, fsys, name))
	f, err := fsys.OpenFile(name, os.O_RDWR, 0)
	Must(t, err)
	Must(t, f.Truncate(int64(len(b))))
	if len(b) > 0 {
		_, err = f.WriteAt(b, 0)
	}
	Must(t, errors.Join(err, f.Close()))
}
