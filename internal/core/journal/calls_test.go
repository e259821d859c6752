package journal_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"gojn/internal/core/journal"
	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// TestAnyCallEndsAFault: after a change failed on a disk that could not be read either, the first call on the repaired disk makes the
// journal serve what is there.
func TestAnyCallEndsAFault(t *testing.T) {
	upgraded := fixtureInfo
	upgraded.CTime++
	upgrade := func(j *journal.Journal) error { return j.DoUpgrade(upgraded) }
	preUpgrade := (*journal.Journal).DoPreUpgrade
	for _, c := range []struct {
		name   string
		before []func(j *journal.Journal) error
		call   func(j *journal.Journal) error
		last   string // the end of the rename after which the disk fails
		ctime  int64
		logs   string
	}{
		{"doUpgrade", []func(*journal.Journal) error{preUpgrade}, upgrade, "/previous", upgraded.CTime, "[[1,3] [4,8]]"},
		{"doRollback", []func(*journal.Journal) error{preUpgrade, upgrade}, (*journal.Journal).DoRollback, "/current", fixtureInfo.CTime,
			"[[1,3] [4,8]]"},
		{"discardSegments", nil, func(j *journal.Journal) error { return j.DiscardSegments(4) }, storage.SuffixTrash, fixtureInfo.CTime,
			"[[1,3]]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			armed, broken := false, false
			j, w := written(t, newEnv(vfs.Inject(vfs.NewMem(), func(op vfs.Op) error {
				if broken {
					return errDisk
				}
				broken = armed && op.Kind == "rename" && strings.HasSuffix(op.To, c.last)
				return nil
			}), noFetch))
			must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
			for _, before := range c.before {
				must(t, before(j))
			}
			armed = true
			if err := c.call(j); !errors.Is(err, errDisk) {
				t.Fatalf("on the failing disk: %v", err)
			}
			if c.name != "discardSegments" {
				if err := j.Heartbeat(w.Info()); !errors.Is(err, errDisk) || j.Snapshot().Formatted() {
					t.Errorf("while the disk cannot be read: %v, shown as %v", err, j.Snapshot().State)
				}
			}
			armed, broken = false, false
			must(t, j.Heartbeat(w.Info()))
			m, err := j.EditLogManifest(1, true)
			if s := j.Snapshot(); err != nil || fmt.Sprint(m.Logs) != c.logs || s.Info.CTime != c.ctime || s.Problem != nil {
				t.Errorf("manifest %v, %v; %v, problem %v", m, err, s.Info, s.Problem)
			}
		})
	}
}
