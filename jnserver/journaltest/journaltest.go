// Package journaltest has what the tests of journals and of nodes need: a writer, segments, files in memory.
package journaltest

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
	"gojn/internal/core/journal/coretest"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// The node of the tests: its edits directory, the layout version of 3.4, and the directory of the journal ns1.
const (
	EditsDir = coretest.EditsDir
	Layout   = coretest.Layout
	Root     = coretest.Root
)

// FrameLen is the length of one of Frames.
const FrameLen = coretest.FrameLen

var (
	// Info is the namespace of the captures in testdata.
	Info = coretest.Info
	// NoFetch is for tests in which nothing may be downloaded.
	NoFetch = coretest.NoFetch
)

type (
	// Clock goes on by hand only.
	Clock = coretest.Clock
	// FetchFunc is a journal.SegmentFetcher that takes every address.
	FetchFunc = coretest.FetchFunc
	// Writer is one NameNode's client: its serials rise.
	Writer = coretest.Writer
	// Gate lets a test hold one operation: the operation closes Arrived and waits until Open is closed.
	Gate = coretest.Gate
	// Fault fails the operations that match once armed.
	Fault = coretest.Fault
	// Peers are the other nodes.
	Peers = coretest.Peers
)

// NewEnv is what a journal needs, with files in fsys.
func NewEnv(fsys vfs.FS, fetcher journal.SegmentFetcher) journal.Env {
	return journal.Env{FS: fsys, Clock: NewClock(), Fetcher: fetcher, CurrentPerm: coretest.CurrentPerm, LockOwner: coretest.LockOwner}
}

// Open opens the journal ns1 that is closed when the test ends.
func Open(t testing.TB, env journal.Env) *journal.Journal {
	t.Helper()
	return coretest.OpenWith(t, journal.OpenJournal, env)
}

// Written is a formatted journal with segment 1-3 finalized and segment 4 open with 4-8, all by epoch 1, and its writer.
func Written(t testing.TB, env journal.Env) (*journal.Journal, *Writer) {
	t.Helper()
	j := Open(t, env)
	return j, coretest.Fill(t, j)
}

// Wiped is a journal whose directory was emptied, with VERSION brought back by hand.
func Wiped(t testing.TB, peers journal.Peers) (*journal.Journal, *vfs.Mem, journal.Env) {
	t.Helper()
	mem := vfs.NewMem()
	env := NewEnv(mem, NoFetch)
	coretest.Wipe(t, Open(t, env), mem)
	env.Peers = peers
	return Open(t, env), mem, env
}

// NewGate returns a gate that lets everything pass until it is armed.
func NewGate() *Gate { return coretest.NewGate() }

// NewClock starts at a fixed time.
func NewClock() *Clock { return coretest.NewClock() }

// FetchBytes answers every download with the same file.
func FetchBytes(data []byte) FetchFunc { return coretest.FetchBytes(data) }

// FormatRequest is what a NameNode of 3.4.2 sends.
func FormatRequest() journal.FormatRequest { return coretest.FormatRequest() }

// Writes makes a batch of good frames.
func Writes(segment, first, last storage.TxID) journal.Batch {
	return coretest.Writes(segment, first, last)
}

// NewWriter takes over with epoch.
func NewWriter(t testing.TB, j *journal.Journal, epoch storage.Epoch) *Writer {
	t.Helper()
	return coretest.NewWriter(t, j, epoch)
}

// Must ends the test at an error.
func Must(t testing.TB, err error) {
	t.Helper()
	coretest.Must(t, err)
}

// WantError checks class and a part of the message.
func WantError(t testing.TB, err error, class javaerr.Class, part string) {
	t.Helper()
	coretest.WantError(t, err, class, part)
}

// Frames are good frames of the transactions first to last, of 21 bytes each.
func Frames(first, last storage.TxID) []byte { return coretest.Frames(first, last) }

// FrameWith is a good frame with that body.
func FrameWith(tx storage.TxID, body string) []byte { return coretest.FrameWith(tx, body) }

// SegmentFile is a whole segment without padding.
func SegmentFile(first, last storage.TxID) []byte { return coretest.SegmentFile(first, last) }

// Everything is the disk after a power cut that lost nothing.
func Everything(m *vfs.Mem) *vfs.Mem { return coretest.Everything(m) }

// WriteFile writes a whole file and makes its directory.
func WriteFile(t testing.TB, fsys vfs.FS, name string, data []byte) {
	t.Helper()
	coretest.WriteFile(t, fsys, name, data)
}

// ReadFile reads a whole file.
func ReadFile(t testing.TB, fsys vfs.FS, name string) []byte {
	t.Helper()
	return coretest.ReadFile(t, fsys, name)
}

// Flip changes one byte of a file.
func Flip(t testing.TB, fsys vfs.FS, name string, offset int64) {
	t.Helper()
	coretest.Flip(t, fsys, name, offset)
}

// Exists reports whether there is a file.
func Exists(t testing.TB, fsys vfs.FS, name string) bool {
	t.Helper()
	return coretest.Exists(t, fsys, name)
}

// Names lists a directory, those of paxos/ included if it is current/.
func Names(t testing.TB, fsys vfs.FS, dir string) []string {
	t.Helper()
	return coretest.Names(t, fsys, dir)
}

// ReadSegment reads what /getJournal would send of a segment and returns where its transactions end.
func ReadSegment(t testing.TB, j *journal.Journal, first storage.TxID) (editlog.Scan, error) {
	t.Helper()
	return coretest.ReadSegment(t, j, first)
}

// CheckReadable reads what the manifest promises of the segment in progress.
func CheckReadable(t *testing.T, what string, j *journal.Journal) {
	t.Helper()
	coretest.CheckReadable(t, what, j)
}

// Truncate shortens a file, as a disk that lost what it had reported as written.
func Truncate(t testing.TB, fsys vfs.FS, name string, size int64) {
	t.Helper()
	coretest.Truncate(t, fsys, name, size)
}

// WantWithheld looks at what a journal says of its vote, and what it does.
func WantWithheld(t testing.TB, j *journal.Journal, want bool) {
	t.Helper()
	coretest.WantWithheld(t, j, want)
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
