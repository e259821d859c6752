package jnserver_test

import (
	"testing"

	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/journal"
	"gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs"
)

// TestFaultsWithExtensions: the rules of the core's TestFaults also hold with a disk reserve and with formats that
// retain a copy.
func TestFaultsWithExtensions(t *testing.T) { journaltest.FailEachOperation(t, openWithReserve) }

func openWithReserve(t *testing.T, fsys vfs.FS, fetcher journal.SegmentFetcher) journaltest.Journal {
	env := newEnvJournal(fsys, fetcher)
	env.Reserve = fulldisk.ReserveSize{Promises: 64 << 10}
	return openJournal(t, env)
}
