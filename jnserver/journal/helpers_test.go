package journal_test

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver/editscache"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

var errFull = &fs.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}

func withEdits(env jt.Env, capacity int64) jt.Env {
	env.Edits = editscache.New(capacity)
	return env
}

// failingOn returns a fault that, once armed, fails operations of the given kind on paths with the suffix end.
func failingOn(kind, end string) *jt.Fault {
	return &jt.Fault{Match: func(op memfs.Op) bool { return op.Kind == kind && strings.HasSuffix(op.Path, end) }}
}

func wantCause(t *testing.T, err, cause error) {
	t.Helper()
	if !errors.Is(err, cause) {
		t.Errorf("got %v, want %v", err, cause)
	}
}

func wantEvents[E comparable](t *testing.T, got *[]E, want ...E) {
	t.Helper()
	if !slices.Equal(*got, want) {
		t.Errorf("events %+v, want %+v", *got, want)
	}
}

func prepareError(j *journal.Journal, w *jt.Writer, first storage.TxID) error {
	_, err := j.PrepareRecovery(w.Info(), first)
	return err
}
