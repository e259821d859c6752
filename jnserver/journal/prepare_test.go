package journal_test

import (
	"errors"
	"testing"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

// TestPreparedLayout: the file for the next segment is prepared once per segment, with the layout version of the last segment, even after a
// rollback. After a format it gets the layout version of the format request.
func TestPreparedLayout(t *testing.T) {
	const older = jt.Layout + 1
	env, tasks := jt.NewEnv(memfs.New(), jt.NoFetch), 0
	env.Background = func(task func()) { tasks++; task() }
	j, w := jt.Written(t, env)
	jt.Must(t, wantValue(tasks, 2, nil))
	want := func(version int32) {
		t.Helper()
		jt.NewWriter(t, j, 2)
		jt.Must(t, wantValue(jt.ReadFile(t, env.FS, jt.Root+"/gojn.next/segment")[:editlog.HeaderLen], editlog.AppendHeader(nil, version), nil))
	}
	jt.Must(t, errors.Join(j.StartLogSegment(w.Info(), 9, older), j.Write(w.Info(), jt.Writes(9, 9, 9))))
	jt.Must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.UpgradedInfo), j.DoRollback()))
	want(older)
	jt.Must(t, j.Format(journal.FormatRequest{Info: jt.Info, Force: new(true)}))
	want(jt.Layout)
}
