package journal_test

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/core/journal"
	"gojn/internal/core/journal/coretest"
	"gojn/internal/core/storage"
	"gojn/jnserver/editscache"
	"gojn/storage/vfs"
)

// Short names for what most tests use.
const (
	currentDir     = coretest.CurrentDir
	editsDir       = coretest.EditsDir
	finalizedPath  = coretest.FinalizedPath
	frameLen       = coretest.FrameLen
	inProgressPath = coretest.InProgressPath
	journalRoot    = coretest.Root
	layout         = coretest.Layout
	raceEnabled    = coretest.Race
)

type (
	failing   = coretest.Fault
	fakePeers = coretest.Peers
	fetchFunc = coretest.FetchFunc
	writer    = coretest.Writer
)

var (
	change          = coretest.ModifyFile
	checkReadable   = coretest.CheckReadable
	truncate        = coretest.Truncate
	errDisk         = coretest.ErrDisk
	diskAfterKill   = coretest.Everything
	fetchBytes      = coretest.FetchBytes
	fixtureInfo     = coretest.Info
	flip            = coretest.Flip
	formatRequest   = coretest.FormatRequest
	frameWith       = coretest.FrameWith
	frames          = coretest.Frames
	exists          = coretest.Exists
	must            = coretest.Must
	names           = coretest.Names
	newEnv          = coretest.NewEnv
	newGate         = coretest.NewGate
	newWriter       = coretest.NewWriter
	noFetch         = coretest.NoFetch
	openJournal     = coretest.Open
	readFrom        = coretest.ReadFile
	readSegment     = coretest.ReadSegment
	segmentFile     = coretest.SegmentFile
	diskAfterAccept = coretest.DiskAfterAccept
	upgradedInfo    = coretest.UpgradedInfo
	wantAbstains    = coretest.WantAbstains
	wantBad         = coretest.WantBad
	wantEdits       = coretest.WantEdits
	wantError       = coretest.WantError
	wantNoEdits     = coretest.WantNoEdits
	wantPrepared    = coretest.WantPrepared
	wantWithheld    = coretest.WantWithheld
	wipedJournal    = coretest.Wiped
	writeTo         = coretest.WriteFile
	writes          = coretest.Writes
	written         = coretest.Written
)

var errFull = &fs.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}

func withEdits(env coretest.Env, capacity int64) coretest.Env {
	env.Edits = editscache.New(capacity)
	return env
}

// failingOn returns a fault that, once armed, fails operations of the given kind on paths with the suffix end.
func failingOn(kind, end string) *failing {
	return &failing{Match: func(op vfs.Op) bool { return op.Kind == kind && strings.HasSuffix(op.Path, end) }}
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
