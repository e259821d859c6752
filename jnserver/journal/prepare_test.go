package journal_test

import (
	"errors"
	"testing"

	"gojn/jnserver/journal"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

// TestPreparedLayout: the file for the next segment is prepared once per segment, with the layout version of the last segment, even after a
// rollback. After a format it gets the layout version of the format request.
func TestPreparedLayout(t *testing.T) {
	const older = layout + 1
	env, tasks := newEnv(memfs.NewMem(), noFetch), 0
	env.Background = func(task func()) { tasks++; task() }
	j, w := written(t, env)
	must(t, wantValue(tasks, 2, nil))
	want := func(version int32) {
		t.Helper()
		newWriter(t, j, 2)
		must(t, wantValue(readFrom(t, env.FS, journalRoot+"/gojn.next/segment")[:editlog.HeaderLen], editlog.AppendHeader(nil, version), nil))
	}
	must(t, errors.Join(j.StartLogSegment(w.Info(), 9, older), j.Write(w.Info(), writes(9, 9, 9))))
	must(t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(upgradedInfo), j.DoRollback()))
	want(older)
	must(t, j.Format(journal.FormatRequest{Info: fixtureInfo, Force: new(true)}))
	want(layout)
}
