package jnserver_test

import (
	"testing"

	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs"
)

// TestFaultsWithExtensions: the rules of the core's TestFaults also hold with a disk reserve and with formats that
// retain a copy.
func TestFaultsWithExtensions(t *testing.T) { jt.FailEachOperation(t, openWithReserve) }

func openWithReserve(t *testing.T, fsys vfs.FS, fetcher journal.SegmentFetcher) jt.Journal {
	env := jnservertest.NewEnv(fsys, fetcher)
	env.Reserve = fulldisk.ReserveSize{Promises: 64 << 10}
	return jnservertest.Open(t, env)
}
