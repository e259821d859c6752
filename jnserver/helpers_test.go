package jnserver_test

import (
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	"gojn/storage/vfs"
)

// These are short names for the commonly used parts of journaltest.
const (
	editsDir    = jnservertest.EditsDir
	journalRoot = jnservertest.Root
	layout      = jnservertest.Layout
	frameLen    = jnservertest.FrameLen
)

type (
	fakePeers = jnservertest.Peers
	writer    = jnservertest.Writer
	fetchFunc = jnservertest.FetchFunc
	opLog     = jnservertest.OpLog
	clock     = jnservertest.Clock
)

var (
	wantWithheld     = jnservertest.WantWithheld
	wipedJournal     = jnservertest.Wiped
	newGate          = jnservertest.NewGate
	checkReadable    = jnservertest.CheckReadable
	truncateFile     = jnservertest.Truncate
	diffContext      = jnservertest.Around
	shortNames       = jnservertest.ShortNames
	fixtureInfo      = jnservertest.Info
	noFetch          = jnservertest.NoFetch
	fetchBytes       = jnservertest.FetchBytes
	newEnv           = jnservertest.NewEnv
	formatRequest    = jnservertest.FormatRequest
	newBatch         = jnservertest.Writes
	writtenJournal   = jnservertest.Written
	newWriter        = jnservertest.NewWriter
	must             = jnservertest.Must
	wantError        = jnservertest.WantError
	frames           = jnservertest.Frames
	segmentFile      = jnservertest.SegmentFile
	cloneWithoutLoss = jnservertest.Everything
	writeTo          = jnservertest.WriteFile
	readFrom         = jnservertest.ReadFile
	flip             = jnservertest.Flip
	dirNames         = jnservertest.Names
	copyFixture      = jnservertest.CopyFixture
	readSegment      = jnservertest.ReadSegment
)

func newConfig(fsys vfs.FS, fetcher journal.SegmentFetcher) jnserver.Config {
	return jnserver.Config{Env: newEnv(fsys, fetcher), EditsDir: editsDir, HTTPURL: "http://localhost:21111", HTTPPort: 21111}
}

// newNode returns a node that is closed when the test ends.
func newNode(t testing.TB, cfg jnserver.Config) *jnserver.Node {
	t.Helper()
	n := jnserver.NewNode(cfg)
	t.Cleanup(func() { _ = n.Close() })
	return n
}
