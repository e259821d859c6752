package jnserver_test

import (
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/editscache"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs"
)

func newConfig(fsys vfs.FS, fetcher journal.SegmentFetcher) jnserver.Config {
	return jnserver.Config{Env: jnservertest.NewEnv(fsys, fetcher), EditsDir: jt.EditsDir, HTTPURL: "http://localhost:21111", HTTPPort: 21111}
}

// newNode returns a node that is closed when the test ends.
func newNode(t testing.TB, cfg jnserver.Config) *jnserver.Node {
	t.Helper()
	n := jnserver.NewNode(cfg)
	t.Cleanup(func() { _ = n.Close() })
	return n
}

func withEdits(env jnserver.Env, capacity int64) jnserver.Env {
	env.Edits = editscache.New(capacity)
	return env
}
