// Package jnservertest provides helpers for testing a journal or its directory together with all extensions. The helpers that
// need no extension are in journaltest and storagetest.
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

	"gojn/jnserver"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// NewEnv returns a journal.Env that uses fsys, fetcher, and a fake clock.
func NewEnv(fsys vfs.FS, fetcher journal.SegmentFetcher) jnserver.Env {
	return jnserver.Env{FS: fsys, Clock: jt.NewClock(), Fetcher: fetcher, CurrentPerm: jt.CurrentPerm, LockOwner: jt.LockOwner}
}

// Open opens the journal ns1 and closes it when the test ends.
func Open(t testing.TB, env jnserver.Env) *jnserver.Journal {
	t.Helper()
	return jt.OpenWith(t, jnserver.OpenJournal, env)
}

// Written returns a formatted journal and its writer, whose epoch is 1. Segment 1-3 is finalized, and the open segment
// contains txids 4-8.
func Written(t testing.TB, env jnserver.Env) (*jnserver.Journal, *jt.Writer) {
	t.Helper()
	j := Open(t, env)
	return j, jt.Fill(t, j)
}

// Wiped returns a journal that looks as if its directory had been emptied and only the VERSION file restored manually.
func Wiped(t testing.TB, peers journal.Peers) (*jnserver.Journal, *memfs.Mem, jnserver.Env) {
	t.Helper()
	mem := memfs.New()
	env := NewEnv(mem, jt.NoFetch)
	jt.Wipe(t, Open(t, env), mem)
	env.Peers = peers
	return Open(t, env), mem, env
}

// CopyFixture copies into dir the current/ directory that was recorded from a JournalNode of the given Hadoop release.
func CopyFixture(t testing.TB, fsys vfs.FS, release, dir string) {
	t.Helper()
	top := filepath.Join("..", "storage", "testdata", "hadoop-"+release, "current")
	if _, err := os.Stat(top); err != nil { // the test is one directory below jnserver
		top = filepath.Join("..", top)
	}
	jt.Must(t, fsys.MkdirAll(dir+"/paxos", 0o755))
	jt.Must(t, filepath.WalkDir(top, func(p string, e fs.DirEntry, err error) error {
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
		if unpacked, ok := strings.CutSuffix(name, ".gz"); ok {
			name = unpacked
			r, err := gzip.NewReader(bytes.NewReader(data))
			if err != nil {
				return err
			}
			if data, err = io.ReadAll(r); err != nil {
				return err
			}
		}
		jt.WriteFile(t, fsys, dir+"/"+filepath.ToSlash(name), data)
		return nil
	}))
}

// An OpLog records the operations that modify or sync a file system.
type OpLog struct {
	mu  sync.Mutex
	ops []string
}

// Hook records op if it modifies or syncs the file system, other than by creating a file. Pass Hook to memfs.Inject.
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
