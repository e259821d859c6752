package journal_test

import (
	"errors"
	"io/fs"
	"syscall"

	"gojn/jnserver/journal"
	"gojn/jnserver/journaltest"
)

// The files of segment 4 of written.
const (
	inProgressPath = journalRoot + "/current/edits_inprogress_0000000000000000004"
	finalizedPath  = journalRoot + "/current/edits_0000000000000000004-0000000000000000008"
)

var (
	errDisk = errors.New("input/output error")
	errFull = &fs.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}
)

// Short names for what most tests use.
const (
	editsDir    = journaltest.EditsDir
	journalRoot = journaltest.Root
	layout      = journaltest.Layout
	frameLen    = journaltest.FrameLen
)

type (
	failing   = journaltest.Fault
	fakePeers = journaltest.Peers
	writer    = journaltest.Writer
	fetchFunc = journaltest.FetchFunc
)

var (
	wantWithheld  = journaltest.WantWithheld
	wipedJournal  = journaltest.Wiped
	newGate       = journaltest.NewGate
	checkReadable = journaltest.CheckReadable
	cut           = journaltest.Truncate
	fixtureInfo   = journaltest.Info
	noFetch       = journaltest.NoFetch
	fetchBytes    = journaltest.FetchBytes
	newEnv        = journaltest.NewEnv
	openJournal   = journaltest.Open
	formatRequest = journaltest.FormatRequest
	writes        = journaltest.Writes
	written       = journaltest.Written
	newWriter     = journaltest.NewWriter
	must          = journaltest.Must
	wantError     = journaltest.WantError
	frames        = journaltest.Frames
	frameWith     = journaltest.FrameWith
	segmentFile   = journaltest.SegmentFile
	everything    = journaltest.Everything
	writeTo       = journaltest.WriteFile
	readFrom      = journaltest.ReadFile
	flip          = journaltest.Flip
	has           = journaltest.Exists
	names         = journaltest.Names
	readSegment   = journaltest.ReadSegment
)

// recordEvents makes env collect the events of one type.
func recordEvents[E journal.Event](env *journal.Env) *[]E {
	var all []E
	next := env.Events
	env.Events = func(jid string, e journal.Event) {
		if e, ok := e.(E); ok {
			all = append(all, e)
		}
		if next != nil {
			next(jid, e)
		}
	}
	return &all
}
