package adopt_test

import (
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal/journaltest"
)

// Short names for the helpers with which journal_test.go and watcher_test.go run a whole journal.
const (
	currentDir  = journaltest.CurrentDir
	frameLen    = jnservertest.FrameLen
	journalRoot = jnservertest.Root
	layout      = jnservertest.Layout
)

type (
	failing = jnservertest.Fault
	writer  = jnservertest.Writer
)

var (
	errDisk       = journaltest.ErrDisk
	everything    = jnservertest.Everything
	fetchBytes    = jnservertest.FetchBytes
	fixtureInfo   = jnservertest.Info
	flip          = jnservertest.Flip
	formatRequest = jnservertest.FormatRequest
	frameWith     = jnservertest.FrameWith
	frames        = jnservertest.Frames
	has           = jnservertest.Exists
	must          = jnservertest.Must
	names         = jnservertest.Names
	newEnv        = jnservertest.NewEnv
	newGate       = jnservertest.NewGate
	newWriter     = jnservertest.NewWriter
	noFetch       = jnservertest.NoFetch
	openJournal   = jnservertest.Open
	readFrom      = jnservertest.ReadFile
	readSegment   = jnservertest.ReadSegment
	segmentFile   = jnservertest.SegmentFile
	upgradedInfo  = journaltest.UpgradedInfo
	wantError     = jnservertest.WantError
	wantWithheld  = jnservertest.WantWithheld
	wipedJournal  = jnservertest.Wiped
	writeTo       = jnservertest.WriteFile
	writes        = jnservertest.Writes
	written       = jnservertest.Written
)
