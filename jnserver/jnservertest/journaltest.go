// Package journaltest provides helpers for testing journals and nodes, including a fake NameNode, sample segments, and
// utilities for in-memory files.
package jnservertest

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// EditsDir is the edits directory used in tests, Layout is the layout version of Hadoop 3.4, and Root is the directory
// of the test journal, ns1.
const (
	EditsDir = journaltest.EditsDir
	Layout   = journaltest.Layout
	Root     = journaltest.Root
)

// FrameLen is the length in bytes of each transaction that Frames encodes.
const FrameLen = journaltest.FrameLen

var (
	// Info is the storage info of the Java JournalNodes that were recorded in testdata.
	Info = journaltest.Info
	// NoFetch is a fetcher that fails every download.
	NoFetch = journaltest.NoFetch
)

type (
	// A Clock is a fake clock that moves only when the test advances it.
	Clock = journaltest.Clock
	// FetchFunc adapts a function to a journal.SegmentFetcher that accepts every URL.
	FetchFunc = journaltest.FetchFunc
	// A Writer simulates an active NameNode by generating RequestInfos with increasing serial numbers.
	Writer = journaltest.Writer
	// A Gate lets a test pause one operation. The operation closes Arrived and then blocks until Open is closed.
	Gate = journaltest.Gate
	// A Fault makes matching file operations fail with EIO while it is armed.
	Fault = journaltest.Fault
	// Peers is a fake journal.Peers with preset responses.
	Peers = journaltest.Peers
)

// NewEnv returns a journal.Env that uses fsys, fetcher, and a fake clock.
func NewEnv(fsys vfs.FS, fetcher journal.SegmentFetcher) jnserver.Env {
	return jnserver.Env{FS: fsys, Clock: NewClock(), Fetcher: fetcher, CurrentPerm: journaltest.CurrentPerm, LockOwner: journaltest.LockOwner}
}

// Open opens the journal ns1 and closes it when the test ends.
func Open(t testing.TB, env jnserver.Env) *jnserver.Journal {
	t.Helper()
	return journaltest.OpenWith(t, jnserver.OpenJournal, env)
}

// Written returns a formatted journal and its writer, whose epoch is 1. Segment 1-3 is finalized, and the open segment
// contains txids 4-8.
func Written(t testing.TB, env jnserver.Env) (*jnserver.Journal, *Writer) {
	t.Helper()
	j := Open(t, env)
	return j, journaltest.Fill(t, j)
}

// Wiped returns a journal that looks as if its directory had been emptied and only the VERSION file restored manually.
func Wiped(t testing.TB, peers journal.Peers) (*jnserver.Journal, *memfs.Mem, jnserver.Env) {
	t.Helper()
	mem := memfs.NewMem()
	env := NewEnv(mem, NoFetch)
	journaltest.Wipe(t, Open(t, env), mem)
	env.Peers = peers
	return Open(t, env), mem, env
}

// NewGate returns a gate that lets everything pass until it is armed.
func NewGate() *Gate { return journaltest.NewGate() }

// NewClock returns a Clock that is set to a fixed time.
func NewClock() *Clock { return journaltest.NewClock() }

// FetchBytes returns a fetcher that serves data for every URL.
func FetchBytes(data []byte) FetchFunc { return journaltest.FetchBytes(data) }

// FormatRequest returns a format request like that of a Hadoop 3.4.2 NameNode.
func FormatRequest() journal.FormatRequest { return journaltest.FormatRequest() }

// Writes returns a batch of the valid transactions first through last for the given segment.
func Writes(segment, first, last storage.TxID) journal.Batch {
	return journaltest.Writes(segment, first, last)
}

// NewWriter calls NewEpoch on j and returns a Writer for that epoch.
func NewWriter(t testing.TB, j *jnserver.Journal, epoch storage.Epoch) *Writer {
	t.Helper()
	return journaltest.NewWriter(t, j, epoch)
}

// Must fails the test immediately if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	journaltest.Must(t, err)
}

// WantError fails the test unless err has the given Java class and its message contains part.
func WantError(t testing.TB, err error, class javaerr.Class, part string) {
	t.Helper()
	journaltest.WantError(t, err, class, part)
}

// Frames returns the encoded transactions first through last, each FrameLen bytes long.
func Frames(first, last storage.TxID) []byte { return journaltest.Frames(first, last) }

// FrameWith returns an encoded transaction with the given txid and body.
func FrameWith(tx storage.TxID, body string) []byte { return journaltest.FrameWith(tx, body) }

// SegmentFile returns the contents of an unpadded segment file with the transactions first through last.
func SegmentFile(first, last storage.TxID) []byte { return journaltest.SegmentFile(first, last) }

// Everything returns a copy of m as it would be after a crash that lost no data, not even unsynced writes.
func Everything(m *memfs.Mem) *memfs.Mem { return journaltest.Everything(m) }

// WriteFile writes data to the named file, creating its directory if necessary.
func WriteFile(t testing.TB, fsys vfs.FS, name string, data []byte) {
	t.Helper()
	journaltest.WriteFile(t, fsys, name, data)
}

// ReadFile returns the contents of the named file.
func ReadFile(t testing.TB, fsys vfs.FS, name string) []byte {
	t.Helper()
	return journaltest.ReadFile(t, fsys, name)
}

// Flip corrupts the byte at the given offset of the named file.
func Flip(t testing.TB, fsys vfs.FS, name string, offset int64) {
	t.Helper()
	journaltest.Flip(t, fsys, name, offset)
}

// Exists reports whether the named file exists.
func Exists(t testing.TB, fsys vfs.FS, name string) bool {
	t.Helper()
	return journaltest.Exists(t, fsys, name)
}

// Names returns the names of the entries in dir, or nil if dir does not exist.
func Names(t testing.TB, fsys vfs.FS, dir string) []string {
	t.Helper()
	return journaltest.Names(t, fsys, dir)
}

// ReadSegment scans the bytes that /getJournal would serve for the segment that starts at txid first.
func ReadSegment(t testing.TB, j *jnserver.Journal, first storage.TxID) (editlog.Scan, error) {
	t.Helper()
	return journaltest.ReadSegment(t, j, first)
}

// CheckReadable checks that the in-progress segment contains every transaction that the manifest lists for it.
func CheckReadable(t *testing.T, what string, j *jnserver.Journal) {
	t.Helper()
	journaltest.CheckReadable(t, what, j)
}

// Truncate shortens the named file, to simulate a disk that has lost acknowledged writes.
func Truncate(t testing.TB, fsys vfs.FS, name string, size int64) {
	t.Helper()
	journaltest.Truncate(t, fsys, name, size)
}

// WantWithheld checks that the journal's Vote.Withheld flag equals want. If want is true, it also checks that the
// journal refuses newEpoch.
func WantWithheld(t testing.TB, j *jnserver.Journal, want bool) {
	t.Helper()
	journaltest.WantWithheld(t, j, want)
}

// CopyFixture copies into dir the current/ directory that was recorded from a JournalNode of the given Hadoop release.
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

// An OpLog records the operations that modify or sync a file system.
type OpLog struct {
	mu  sync.Mutex
	ops []string
}

// Hook records op if it modifies or syncs the file system, other than by creating a file. Pass Hook to vfs.Inject.
func (l *OpLog) Hook(op memfs.Op) error {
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

// Take returns the recorded operations and clears the log.
func (l *OpLog) Take() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	ops := l.ops
	l.ops = nil
	return ops
}

// Around formats the lines of want and got around index i, to show a difference in context.
func Around(want, got []string, i int) string {
	clip := func(lines []string) string {
		start := min(max(i-6, 0), len(lines))
		end := min(i+8, len(lines))
		return strings.Join(lines[start:end], "\n")
	}
	return "--- want\n" + clip(want) + "\n--- got\n" + clip(got)
}

// ShortNames removes the leading zeros from the txids of segment file names in text.
func ShortNames(text string) string {
	for strings.Contains(text, "_00") || strings.Contains(text, "-00") {
		text = strings.NewReplacer("_00", "_0", "-00", "-0").Replace(text)
	}
	return strings.NewReplacer("_0", "_", "-0", "-").Replace(text)
}
