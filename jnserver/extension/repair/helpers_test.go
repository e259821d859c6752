package repair_test

import (
	"testing"

	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal/journaltest"
)

// Short names for the shared test helpers.
const (
	currentDir     = journaltest.CurrentDir
	inProgressPath = journaltest.InProgressPath
	journalRoot    = jnservertest.Root
	layout         = jnservertest.Layout
)

type (
	failing   = jnservertest.Fault
	fetchFunc = jnservertest.FetchFunc
	writer    = jnservertest.Writer
)

var (
	cut           = jnservertest.Truncate
	errDisk       = journaltest.ErrDisk
	everything    = jnservertest.Everything
	fixtureInfo   = jnservertest.Info
	flip          = jnservertest.Flip
	formatRequest = jnservertest.FormatRequest
	frameWith     = jnservertest.FrameWith
	must          = jnservertest.Must
	names         = jnservertest.Names
	newEnv        = jnservertest.NewEnv
	noFetch       = jnservertest.NoFetch
	openJournal   = jnservertest.Open
	readFrom      = jnservertest.ReadFile
	readSegment   = jnservertest.ReadSegment
	segmentFile   = jnservertest.SegmentFile
	wantBad       = journaltest.WantBad
	wantError     = jnservertest.WantError
	writeTo       = jnservertest.WriteFile
	writes        = jnservertest.Writes
	written       = jnservertest.Written
)

// skipUnderRace skips a slow, single-goroutine test if the race detector is enabled.
func skipUnderRace(t *testing.T) {
	t.Helper()
	if journaltest.Race {
		t.Skip("it has one goroutine: nothing for the race detector")
	}
}
