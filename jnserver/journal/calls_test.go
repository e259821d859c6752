package journal_test

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestHeartbeatReloadsStateAfterDiskFailure: if the disk fails completely during an upgrade, a rollback or a discard, the first call after
// the disk recovers reloads the journal's state from it.
func TestHeartbeatReloadsStateAfterDiskFailure(t *testing.T) {
	upgraded := jt.Info
	upgraded.CTime++
	upgrade := func(j *journal.Journal) error { return j.DoUpgrade(upgraded) }
	preUpgrade := (*journal.Journal).DoPreUpgrade
	for _, c := range []struct {
		name   string
		before []func(j *journal.Journal) error
		call   func(j *journal.Journal) error
		last   string // the disk fails after a rename to a path with this suffix
		ctime  int64
		logs   string
	}{
		{"doUpgrade", []func(*journal.Journal) error{preUpgrade}, upgrade, "/previous", upgraded.CTime, "[[1,3] [4,8]]"},
		{"doRollback", []func(*journal.Journal) error{preUpgrade, upgrade}, (*journal.Journal).DoRollback, "/current", jt.Info.CTime,
			"[[1,3] [4,8]]"},
		{"discardSegments", nil, func(j *journal.Journal) error { return j.DiscardSegments(4) }, storage.SuffixTrash, jt.Info.CTime,
			"[[1,3]]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			armed, broken := false, false
			j, w := jt.Written(t, jt.NewEnv(memfs.Inject(memfs.New(), func(op memfs.Op) error {
				if broken {
					return jt.ErrDisk
				}
				broken = armed && op.Kind == "rename" && strings.HasSuffix(op.To, c.last)
				return nil
			}), jt.NoFetch))
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
			for _, before := range c.before {
				jt.Must(t, before(j))
			}
			armed = true
			if err := c.call(j); !errors.Is(err, jt.ErrDisk) {
				t.Fatalf("on the failing disk: %v", err)
			}
			if c.name != "discardSegments" {
				if err := j.Heartbeat(w.Info()); !errors.Is(err, jt.ErrDisk) || j.Snapshot().Formatted() {
					t.Errorf("while the disk cannot be read: %v, shown as %v", err, j.Snapshot().State)
				}
			}
			armed, broken = false, false
			jt.Must(t, j.Heartbeat(w.Info()))
			m, err := j.EditLogManifest(1, true)
			if s := j.Snapshot(); err != nil || fmt.Sprint(m.Logs) != c.logs || s.Info.CTime != c.ctime || s.Problem != nil {
				t.Errorf("manifest %v, %v; %v, problem %v", m, err, s.Info, s.Problem)
			}
		})
	}
}

// TestHeartbeatRelistsSegmentsAfterDiskFailure: a segment that was renamed to its finalized name just before the disk failed appears in the
// manifest after the next heartbeat.
func TestHeartbeatRelistsSegmentsAfterDiskFailure(t *testing.T) {
	mem := memfs.New()
	f := &jt.Fault{Armed: true, Match: func(memfs.Op) bool { return jt.Exists(t, mem, jt.FinalizedPath) }}
	j, w := jt.Written(t, jt.NewEnv(memfs.Inject(mem, f.Hook), jt.NoFetch))
	wantCause(t, j.FinalizeLogSegment(w.Info(), 4, 8), syscall.EIO)
	f.Armed = false
	jt.Must(t, j.Heartbeat(w.Info()))
	m, err := j.EditLogManifest(1, false)
	jt.Must(t, wantValue(m.Logs, "[[1,3] [4,8]]", err))
}

// TestCallRecreatesRemovedLockFile: a call that finds in_use.lock removed locks the directory again and succeeds.
func TestCallRecreatesRemovedLockFile(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, mem.Remove(jt.Root+"/in_use.lock"))
	jt.NewWriter(t, j, 2)
	wantPromised(t, j, 2)
}

// TestUnreadableDirectoryAbortsOpenSegment: a journal that can no longer read its directory aborts its open segment, and reports the reason
// in an event and to the writer.
func TestUnreadableDirectoryAbortsOpenSegment(t *testing.T) {
	mem := memfs.New()
	f := &jt.Fault{Armed: true, Match: func(memfs.Op) bool { return jt.Exists(t, mem, jt.Root+"/previous.tmp") }}
	env := jt.NewEnv(memfs.Inject(mem, f.Hook), jt.NoFetch)
	aborted := jt.RecordEvents[journal.SegmentAborted](&env.Events)
	j, w := jt.Written(t, env)
	wantCause(t, j.DoPreUpgrade(), syscall.EIO)
	wantEvents(t, aborted, journal.SegmentAborted{First: 4, Last: 8, Reason: "the journal directory is not formatted or cannot be read"})
	jt.WantError(t, j.Heartbeat(w.Info()), javaerr.JournalNotFormatted, fmt.Sprintf("not formatted ; journal id: ns1 (%v)", j.Snapshot().Problem))
	_, err := j.OpenSegment(1, true)
	jt.WantError(t, err, javaerr.IOException, "Invalid directory or I/O error")
}

// TestRefusedCallsLeaveTheWriterAlone: a call that is fenced, malformed or meant for another namespace is refused and reported. It changes
// no file, and the current writer can continue its segment.
func TestRefusedCallsLeaveTheWriterAlone(t *testing.T) {
	env := jt.NewEnv(memfs.New(), jt.NoFetch)
	refused := jt.RecordEvents[journal.RequestRefused](&env.Events)
	j, w := jt.Written(t, env)
	before, fenced := describe(j), &jt.Writer{}
	want := func(op string, err error, class javaerr.Class, part string) {
		t.Helper()
		jt.WantError(t, err, class, part)
		wantEvents(t, refused, journal.RequestRefused{Op: op, Err: err})
		*refused = nil
	}
	_, _, err := j.NewEpoch(storage.StorageInfo{NamespaceID: 7}, 2, "")
	want("newEpoch", err, javaerr.IOException, "Incompatible namespaceID")
	want("purgeLogs", j.PurgeLogsOlderThan(fenced.Info(), 4), javaerr.IOException, "less than the last promised epoch")
	want("acceptRecovery", accept(t, j, fenced, 4, 8), javaerr.IOException, "less than the last promised epoch")
	want("startLogSegment", j.StartLogSegment(w.Info(), -1, jt.Layout), javaerr.IllegalArgument, "Bad txid -1")
	want("finalizeLogSegment", j.FinalizeLogSegment(w.Info(), 9, 9), javaerr.JournalOutOfSync, "No log file to finalize")
	want("format", j.Format(jt.FormatRequest()), javaerr.InconsistentFSState, "not empty")
	want("format", j.Format(journal.FormatRequest{BlockPoolID: "BP-1", Force: new(true)}), javaerr.IllegalState, ";bpid=BP-1")
	want("format", j.FormatLikePeer(storage.StorageInfo{}), javaerr.IllegalState, "namespace ID 0")
	want("format", j.FormatLikePeer(jt.Info), javaerr.IllegalState, "is already formatted")
	jt.Must(t, wantValue(describe(j), before, nil))
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 9, 9)))
}

// TestCallFailsIfRequiredFileIsUnreadable: a call that cannot stat, open or read a file that it needs returns the I/O error and changes
// nothing.
func TestCallFailsIfRequiredFileIsUnreadable(t *testing.T) {
	f := &jt.Fault{}
	j, _ := jt.Written(t, jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.FetchBytes(jt.SegmentFile(4, 9))))
	w := jt.NewWriter(t, j, 2)
	before, download := describe(j), func() error { return accept(t, j, w, 4, 9) }
	for _, c := range []struct {
		kind, file string
		call       func() error
	}{
		{"stat", storage.FinalizedName(1, 3), func() error { return j.StartLogSegment(w.Info(), 1, jt.Layout) }},
		{"open", jt.InProgressPath, func() error { return j.FinalizeLogSegment(w.Info(), 4, 8) }},
		{"open", jt.InProgressPath, download}, {"open", "/paxos/4", download}, {"open", ".part", download}, {"readat", ".part", download},
	} {
		f.Armed, f.Match = true, failingOn(c.kind, c.file).Match
		if err := c.call(); !errors.Is(err, syscall.EIO) || describe(j) != before {
			t.Fatalf("%s %s: %v, and the journal is %s", c.kind, c.file, err, describe(j))
		}
	}
	f.Armed = false
	jt.Must(t, download())
}
