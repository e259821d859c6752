package jnserver_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver/extension/inspect"
	"gojn/storage/vfs/memfs"
)

// TestAwaitChanges: AwaitChanges waits for a call that has already arrived, even if that call is blocked by an
// inspection of a hung disk. It waits neither for the inspection alone nor for a call that arrives later.
func TestAwaitChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := map[string]chan struct{}{}
		j, w := written(t, newEnvJournal(memfs.Inject(memfs.NewMem(), func(op memfs.Op) error {
			if gate := gates[op.Kind]; gate != nil {
				<-gate
			}
			return nil
		}), noFetchJournal))
		gates["access"], gates["syncdata"] = make(chan struct{}), make(chan struct{})
		go j.Inspect(inspect.Trial{}, func() {})
		synctest.Wait()
		mustJournal(t, j.AwaitChanges(t.Context()))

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
		go func() { _ = j.Write(w.Info(), writes(4, 9, 9)) }()
		synctest.Wait()
		close(gates["access"])
		mustJournal(t, <-answered)
		close(gates["syncdata"])
		synctest.Wait()
	})
}
