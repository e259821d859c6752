package jnserver_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver/extension/inspect"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestAwaitChanges: AwaitChanges waits for a call that has already arrived, even if that call is blocked by an
// inspection of a hung disk. It waits neither for the inspection alone nor for a call that arrives later.
func TestAwaitChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := map[string]chan struct{}{}
		j, w := jnservertest.Written(t, jnservertest.NewEnv(memfs.Inject(memfs.New(), func(op memfs.Op) error {
			if gate := gates[op.Kind]; gate != nil {
				<-gate
			}
			return nil
		}), jt.NoFetch))
		gates["access"], gates["syncdata"] = make(chan struct{}), make(chan struct{})
		go j.Inspect(inspect.Trial{}, func() {})
		synctest.Wait()
		jt.Must(t, j.AwaitChanges(t.Context()))

		go func() { _ = j.Heartbeat(w.Info()) }()
		synctest.Wait()
		patience, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := j.AwaitChanges(patience); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("beside a heartbeat that waits for the journal: %v", err)
		}

		answered := make(chan error)
		go func() { answered <- j.AwaitChanges(t.Context()) }()
		synctest.Wait()
		go func() { _ = j.Write(w.Info(), jt.Writes(4, 9, 9)) }()
		synctest.Wait()
		close(gates["access"])
		jt.Must(t, <-answered)
		close(gates["syncdata"])
		synctest.Wait()
	})
}
