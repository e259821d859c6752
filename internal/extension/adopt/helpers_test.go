package adopt_test

import (
	"gojn/internal/core/journal/coretest"
	"gojn/jnserver/journaltest"
)

// Short names for the helpers with which journal_test.go and watcher_test.go run a whole journal.
const (
	currentDir  = coretest.CurrentDir
	frameLen    = journaltest.FrameLen
	journalRoot = journaltest.Root
	layout      = journaltest.Layout
)

type (
	failing = journaltest.Fault
	writer  = journaltest.Writer
)

var (
	errDisk       = coretest.ErrDisk
	everything    = journaltest.Everything
	fetchBytes    = journaltest.FetchBytes
	fixtureInfo   = journaltest.Info
	flip          = journaltest.Flip
	formatRequest = journaltest.FormatRequest
	frameWith     = journaltest.FrameWith
	frames        = journaltest.Frames
	has           = journaltest.Exists
	must          = journaltest.Must
	names         = journaltest.Names
	newEnv        = journaltest.NewEnv
	newGate       = journaltest.NewGate
	newWriter     = journaltest.NewWriter
	noFetch       = journaltest.NoFetch
	openJournal   = journaltest.Open
	readFrom      = journaltest.ReadFile
	readSegment   = journaltest.ReadSegment
	segmentFile   = journaltest.SegmentFile
	upgradedInfo  = coretest.UpgradedInfo
	wantError     = journaltest.WantError
	wantWithheld  = journaltest.WantWithheld
	wipedJournal  = journaltest.Wiped
	writeTo       = journaltest.WriteFile
	writes        = journaltest.Writes
	written       = journaltest.Written
)
