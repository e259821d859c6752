package jnserver_test

import (
	"testing"
	"testing/synctest"

	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestBackgroundRewrite_FetchWaits: after a restart, no segment is fetched until the end of the local log has been
// verified.
func TestBackgroundRewrite_FetchWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := jnservertest.NewEnv(memfs.New(), jt.NoFetch)
		j, _ := jnservertest.Written(t, env)
		jt.Must(t, j.Close())
		var rewrite func()
		env.Background = func(task func()) { rewrite = task }
		j = jnservertest.Open(t, env)
		result := make(chan error, 1)
		go func() {
			_, err := j.SyncBase()
			result <- err
		}()
		if synctest.Wait(); len(result) > 0 {
			t.Error("the fetch has not waited")
		}
		rewrite()
		jt.Must(t, <-result)
	})
}
