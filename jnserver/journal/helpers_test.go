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
	"gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// Short names for what most tests use.
const (
	currentDir     = journaltest.CurrentDir
	editsDir       = journaltest.EditsDir
	finalizedPath  = journaltest.FinalizedPath
	frameLen       = journaltest.FrameLen
	inProgressPath = journaltest.InProgressPath
	journalRoot    = journaltest.Root
	layout         = journaltest.Layout
	raceEnabled    = journaltest.Race
)

type (
	failing   = journaltest.Fault
	fakePeers = journaltest.Peers
	fetchFunc = journaltest.FetchFunc
	writer    = journaltest.Writer
)

var (
	change          = journaltest.ModifyFile
	checkReadable   = journaltest.CheckReadable
	truncate        = journaltest.Truncate
	errDisk         = journaltest.ErrDisk
	diskAfterKill   = journaltest.Everything
	fetchBytes      = journaltest.FetchBytes
	fixtureInfo     = journaltest.Info
	flip            = journaltest.Flip
	formatRequest   = journaltest.FormatRequest
	frameWith       = journaltest.FrameWith
	frames          = journaltest.Frames
	exists          = journaltest.Exists
	must            = journaltest.Must
	names           = journaltest.Names
	newEnv          = journaltest.NewEnv
	newGate         = journaltest.NewGate
	newWriter       = journaltest.NewWriter
	noFetch         = journaltest.NoFetch
	openJournal     = journaltest.Open
	readFrom        = journaltest.ReadFile
	readSegment     = journaltest.ReadSegment
	segmentFile     = journaltest.SegmentFile
	diskAfterAccept = journaltest.DiskAfterAccept
	upgradedInfo    = journaltest.UpgradedInfo
	wantAbstains    = journaltest.WantAbstains
	wantBad         = journaltest.WantBad
	wantEdits       = journaltest.WantEdits
	wantError       = journaltest.WantError
	wantNoEdits     = journaltest.WantNoEdits
	wantPrepared    = journaltest.WantPrepared
	wantWithheld    = journaltest.WantWithheld
	wipedJournal    = journaltest.Wiped
	writeTo         = journaltest.WriteFile
	writes          = journaltest.Writes
	written         = journaltest.Written
)

var errFull = &fs.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}

func withEdits(env journaltest.Env, capacity int64) journaltest.Env {
	env.Edits = editscache.New(capacity)
	return env
}

// failingOn returns a fault that, once armed, fails operations of the given kind on paths with the suffix end.
func failingOn(kind, end string) *failing {
	return &failing{Match: func(op memfs.Op) bool { return op.Kind == kind && strings.HasSuffix(op.Path, end) }}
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

func prepareError(j *journal.Journal, w *writer, first storage.TxID) error {
	_, err := j.PrepareRecovery(w.Info(), first)
	return err
}
