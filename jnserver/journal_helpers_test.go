package jnserver_test

import (
	"gojn/jnserver"
	"gojn/jnserver/editscache"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal/journaltest"
)

// Short names for the shared test helpers.
const (
	currentDir         = journaltest.CurrentDir
	editsDirJournal    = jnservertest.EditsDir
	finalizedPath      = journaltest.FinalizedPath
	frameLenJournal    = jnservertest.FrameLen
	inProgressPath     = journaltest.InProgressPath
	journalRootJournal = jnservertest.Root
	layoutJournal      = jnservertest.Layout
	raceEnabled        = journaltest.Race
)

type (
	fakePeersJournal = jnservertest.Peers
	fetchFuncJournal = jnservertest.FetchFunc
	writerJournal    = jnservertest.Writer
)

var (
	change               = journaltest.ModifyFile
	errDisk              = journaltest.ErrDisk
	everything           = jnservertest.Everything
	fetchBytesJournal    = jnservertest.FetchBytes
	fixtureInfoJournal   = jnservertest.Info
	flipJournal          = jnservertest.Flip
	formatRequestJournal = jnservertest.FormatRequest
	frameWith            = jnservertest.FrameWith
	framesJournal        = jnservertest.Frames
	has                  = jnservertest.Exists
	mustJournal          = jnservertest.Must
	names                = jnservertest.Names
	newEnvJournal        = jnservertest.NewEnv
	newGateJournal       = jnservertest.NewGate
	newWriterJournal     = jnservertest.NewWriter
	noFetchJournal       = jnservertest.NoFetch
	openJournal          = jnservertest.Open
	readFromJournal      = jnservertest.ReadFile
	readSegmentJournal   = jnservertest.ReadSegment
	segmentFileJournal   = jnservertest.SegmentFile
	smallFileDisk        = journaltest.DiskAfterAccept
	upgradedInfo         = journaltest.UpgradedInfo
	wantAbstains         = journaltest.WantAbstains
	wantBad              = journaltest.WantBad
	wantEdits            = journaltest.WantEdits
	wantErrorJournal     = jnservertest.WantError
	wantNoEdits          = journaltest.WantNoEdits
	wantPrepared         = journaltest.WantPrepared
	wantWithheldJournal  = jnservertest.WantWithheld
	writeToJournal       = jnservertest.WriteFile
	writes               = jnservertest.Writes
	written              = jnservertest.Written
)

func withEdits(env jnserver.Env, capacity int64) jnserver.Env {
	env.Edits = editscache.New(capacity)
	return env
}
