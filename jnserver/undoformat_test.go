package jnserver_test

import (
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestSync_AfterUndo: after the undo of a format that reused the namespace, the journal fetches nothing from other
// nodes until a NameNode writes to it.
func TestSync_AfterUndo(t *testing.T) {
	env := jnservertest.NewEnv(memfs.New(), jt.NoFetch)
	j, _ := jnservertest.Written(t, env)
	format := jt.FormatRequest()
	format.Force = new(true)
	jt.Must(t, j.Format(format))
	k, root := j.Kept()[0], j.Snapshot().Root
	jt.Must(t, j.Close())
	d, err := jnserver.OpenDir(storage.Options{FS: env.FS, Root: root, Now: env.Clock.Now}, fulldisk.ReserveSize{}, nil)
	jt.Must(t, err)
	jt.Must(t, d.Copies.UndoFormat(storage.FormatUndo{Of: k.Holds, Reused: true, Promised: 8}, storage.Origin{}))
	jt.Must(t, d.Close())

	j = jnservertest.Open(t, env)
	want := func(segments int) {
		t.Helper()
		plan, err := j.PlanSync([]fetch.SyncOffer{{Segments: []storage.Range{{First: 1, Last: 3}}, Committed: 3}})
		if err != nil || len(plan.Fetch) != segments {
			t.Errorf("%+v, %v; want %d to fetch", plan, err, segments)
		}
	}
	want(0)
	jt.Must(t, j.StartLogSegment(journal.RequestInfo{Epoch: 9, Committed: 9, HasCommitted: true}, 10, -67))
	want(1)
}
