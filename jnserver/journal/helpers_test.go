package journal_test

import (
	"gojn/internal/core/journal/coretest"
	"gojn/jnserver/editscache"
	"gojn/jnserver/journal"
	"gojn/jnserver/journaltest"
)

// Short names for the shared test helpers.
const (
	currentDir     = coretest.CurrentDir
	editsDir       = journaltest.EditsDir
	finalizedPath  = coretest.FinalizedPath
	frameLen       = journaltest.FrameLen
	inProgressPath = coretest.InProgressPath
	journalRoot    = journaltest.Root
	layout         = journaltest.Layout
	raceEnabled    = coretest.Race
)

type (
	fakePeers = journaltest.Peers
	fetchFunc = journaltest.FetchFunc
	writer    = journaltest.Writer
)

var (
	change        = coretest.ModifyFile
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
	smallFileDisk = coretest.DiskAfterAccept
	upgradedInfo  = coretest.UpgradedInfo
	wantAbstains  = coretest.WantAbstains
	wantBad       = coretest.WantBad
	wantEdits     = coretest.WantEdits
	wantError     = journaltest.WantError
	wantNoEdits   = coretest.WantNoEdits
	wantPrepared  = coretest.WantPrepared
	wantWithheld  = journaltest.WantWithheld
	writeTo       = journaltest.WriteFile
	writes        = journaltest.Writes
	written       = journaltest.Written
)

func withEdits(env journal.Env, capacity int64) journal.Env {
	env.Edits = editscache.New(capacity)
	return env
}
