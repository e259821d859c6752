package journal_test

import (
	"testing"

	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestRunning: while a call hangs on the disk, Running returns the call's name and a number that stays the same until the call returns.
func TestRunning(t *testing.T) {
	hangs, healed := make(chan struct{}), make(chan struct{})
	hanging := false
	fsys := memfs.Inject(memfs.New(), func(op memfs.Op) error {
		if hanging && op.Kind == "syncdata" {
			hanging = false
			close(hangs)
			<-healed
		}
		return nil
	})
	j, w := jt.Written(t, jt.NewEnv(fsys, jt.NoFetch))
	if op, n := j.Running(); op != "" || n != 0 {
		t.Errorf("Running = %s, %d while no call is running", op, n)
	}
	hanging = true
	done := make(chan error, 1)
	go func() { done <- j.Write(w.Info(), jt.Writes(4, 9, 9)) }()
	<-hangs
	op, first := j.Running()
	if _, again := j.Running(); op != "journal" || first == 0 || again != first {
		t.Errorf("while a sync hangs, Running = %q, %d and then %d; want the same journal call", op, first, again)
	}
	close(healed)
	jt.Must(t, <-done)
	if op, n := j.Running(); op != "" || n != 0 {
		t.Errorf("Running = %s, %d after the call returned", op, n)
	}
}
