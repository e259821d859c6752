package jnserver_test

import (
	"bytes"
	"errors"
	"path"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

// fullJournal returns a journal like journaltest.Written, but with a reserve and on a file system that has just filled
// up.
func fullJournal(t *testing.T, short error) (*memfs.Mem, *jnserver.Journal, *jt.Writer, *[]journal.Event) {
	t.Helper()
	mem := memfs.New()
	jt.Must(t, mem.MkdirAll(jt.EditsDir, 0o755))
	mem = jt.Everything(mem)
	copied := append(jt.SegmentFile(4, 9), bytes.Repeat([]byte{editlog.OpInvalid}, 1<<20)...)
	env := jnservertest.NewEnv(mem, jt.FetchBytes(copied))
	env.Reserve = fulldisk.DefaultReserve
	var events []journal.Event
	env.Events = func(_ string, e journal.Event) {
		switch e.(type) {
		case journal.SpaceShort, journal.SpaceBack:
			events = append(events, e)
		}
	}
	j, w := jnservertest.Written(t, env)
	if s := j.Snapshot().Space; s.Problem != nil || s.AsOf.IsZero() || len(events) > 0 {
		t.Fatalf("before: %+v, %v", s, events)
	}
	used, inodes := mem.Used()
	mem.SetSpace(used, inodes+10, short)
	return mem, j, w, &events
}

// wantSpace checks that the journal's disk space problem contains all of parts or, if parts is empty, that there is no
// problem.
func wantSpace(t *testing.T, j *jnserver.Journal, parts ...string) {
	t.Helper()
	problem := j.Snapshot().Space.Problem
	if len(parts) == 0 && problem != nil {
		t.Errorf("there is space, and health says %v", problem)
	}
	for _, part := range parts {
		if problem == nil || !strings.Contains(problem.Error(), part) {
			t.Errorf("health says %v, not %s", problem, part)
		}
	}
}

// TestFullDisk: on a full disk, edits are refused, and the journal reports the cause and the remedy. The problem clears
// with the first segment after space is freed.
func TestFullDisk(t *testing.T) {
	for _, short := range []error{syscall.ENOSPC, syscall.EDQUOT} {
		mem, j, w, events := fullJournal(t, short)
		jt.Must(t, j.Write(w.Info(), jt.Writes(4, 9, 10))) // into what the segment has
		wantSpace(t, j)

		big := jt.Writes(4, 11, 11)
		big.Records = make([]byte, 1<<20)
		err := j.Write(w.Info(), big)
		jt.WantError(t, err, javaerr.IOException, short.Error())
		wantSpace(t, j, "the disk is full: the journal call was refused: ", "edits_inprogress_0000000000000000004: "+short.Error(),
			"free up space on the file system of "+path.Dir(jt.Root))
		if s := j.Snapshot(); s.Highest != 10 || len(s.Bad) > 0 || s.Space.Free.FreeBytes != 0 {
			t.Errorf("%+v", s)
		}
		if scan, err := jt.ReadSegment(t, j, 4); err != nil || scan.End != 10 {
			t.Errorf("the segment ends at %d, %v", scan.End, err)
		}
		jt.WantError(t, j.Write(w.Info(), jt.Writes(4, 11, 11)), javaerr.JournalOutOfSync, "Can't write, no segment open")
		wantSpace(t, j, "the journal call was refused: ", short.Error()) // the first reason stays

		mem.SetSpace(1<<30, 100, short)
		jt.Must(t, j.Heartbeat(w.Info()))
		wantSpace(t, j, "the disk is full")
		jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 10))
		jt.Must(t, j.StartLogSegment(w.Info(), 11, jt.Layout))
		wantSpace(t, j)
		jt.Must(t, j.Write(w.Info(), jt.Writes(11, 11, 11)))
		if n := len(*events); n != 2 {
			t.Errorf("%d events: %v", n, *events)
		}
	}
}

// TestFailoverOnAFullDisk: on a full disk, a new NameNode can obtain a promise, run a recovery that needs no download,
// and start its first segment, all durably.
func TestFailoverOnAFullDisk(t *testing.T) {
	mem, j, _, events := fullJournal(t, syscall.ENOSPC)
	w := jt.NewWriter(t, j, 2)
	answer, err := j.PrepareRecovery(w.Info(), 4)
	jt.Must(t, err)
	if answer.Segment == nil || answer.Segment.End != 8 {
		t.Fatalf("%+v", answer)
	}
	jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 8, InProgress: true}, "none"))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	used, inodes := mem.Used() // another program takes the padding's blocks
	mem.SetSpace(used, inodes+10, syscall.ENOSPC)
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 20)))
	wantSpace(t, j, "the disk is full", "gojn.reserve has ")

	after := jnservertest.Open(t, jnservertest.NewEnv(mem.CrashClone(nil), jt.NoFetch)).Snapshot()
	if after.Promised != 2 || after.Writer != 2 || after.Highest != 20 {
		t.Errorf("after a power cut: %+v", after)
	}
	for e := storage.Epoch(3); e < 10; e++ { // NameNodes that try in turn
		jt.NewWriter(t, j, e)
	}
	if s := jnservertest.Open(t, jnservertest.NewEnv(mem.CrashClone(nil), jt.NoFetch)).Snapshot(); s.Promised != 9 {
		t.Errorf("promised %d", s.Promised)
	}
	if _, ok := (*events)[0].(journal.SpaceShort); !ok {
		t.Errorf("%v", *events)
	}
}

// TestReserveFails: if the reserve cannot be written for a reason other than lack of space, the journal reports the
// problem but still accepts edits.
func TestReserveFails(t *testing.T) {
	mem := memfs.New()
	jt.Must(t, mem.MkdirAll(jt.EditsDir, 0o755))
	broken := true
	env := jnservertest.NewEnv(memfs.Inject(mem, func(op memfs.Op) error {
		if broken && op.Kind == "writeat" && strings.HasSuffix(op.Path, "gojn.reserve") {
			return jt.ErrDisk
		}
		return nil
	}), jt.NoFetch)
	env.Reserve = fulldisk.DefaultReserve
	j, w := jnservertest.Written(t, env)
	wantSpace(t, j, "no space is kept in reserve for a full disk: ", "gojn.reserve", jt.ErrDisk.Error())
	broken = false
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	wantSpace(t, j)
}

// TestIncompleteReserveIsNotAFullDisk: an incomplete reserve is not reported as a full disk while there is free space.
// This applies to a directory taken over from a Java JournalNode, and to a restart after space was freed.
func TestIncompleteReserveIsNotAFullDisk(t *testing.T) {
	for name, call := range map[string]func(j *jnserver.Journal, w *jt.Writer) error{
		"acceptRecovery": func(j *jnserver.Journal, w *jt.Writer) error {
			return j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 9, InProgress: true}, "copy")
		},
		"upgrade": func(j *jnserver.Journal, _ *jt.Writer) error {
			return errors.Join(j.DoPreUpgrade(), j.DoUpgrade(jt.UpgradedInfo))
		},
	} {
		mem := memfs.New()
		env := jnservertest.NewEnv(mem, jt.FetchBytes(append(jt.SegmentFile(4, 9), bytes.Repeat([]byte{editlog.OpInvalid}, 1<<20)...)))
		j, _ := jnservertest.Written(t, env)
		jt.Must(t, j.Close())
		env.Reserve = fulldisk.DefaultReserve
		env.Events = func(_ string, e journal.Event) {
			if s, ok := e.(journal.SpaceShort); ok {
				t.Errorf("%s: %v", name, s.Problem)
			}
		}
		j = jnservertest.Open(t, env)
		jt.Must(t, call(j, jt.NewWriter(t, j, 2)))
		wantSpace(t, j)
	}
	mem, j, _, _ := fullJournal(t, syscall.ENOSPC)
	jt.NewWriter(t, j, 2) // takes a part of the reserve
	jt.Must(t, j.Close())
	mem.SetSpace(1<<40, 1<<20, syscall.ENOSPC)
	env := jnservertest.NewEnv(mem, jt.NoFetch)
	env.Reserve = fulldisk.DefaultReserve
	wantSpace(t, jnservertest.Open(t, env))
}

// TestLockOnAFullDisk: in_use.lock is recreated on a full disk, whether an exiting Java JournalNode removed it or it
// was removed while this node was running.
func TestLockOnAFullDisk(t *testing.T) {
	for _, restart := range []bool{false, true} {
		mem, j, _, _ := fullJournal(t, syscall.ENOSPC)
		if restart {
			jt.Must(t, j.Close())
		}
		jt.Must(t, mem.Remove(jt.Root+"/in_use.lock"))
		used, inodes := mem.Used()
		mem.SetSpace(used, inodes+10, syscall.ENOSPC)
		if restart {
			env := jnservertest.NewEnv(mem, jt.NoFetch)
			env.Reserve = fulldisk.DefaultReserve
			j = jnservertest.Open(t, env)
		}
		jt.NewWriter(t, j, 2)
	}
}

// TestUnreadableWhileFinalized: on a full disk a recovered segment is read once more, to cut off its padding. If that
// fails, the segment is neither finalized nor trusted until it can be read again.
func TestUnreadableWhileFinalized(t *testing.T) {
	c := newSyncCounter(t)
	used, inodes := c.mem.Used()
	c.mem.SetSpace(used, inodes+10, syscall.ENOSPC)
	jt.Must(t, c.newEpoch())
	checked := false
	c.refuse = func(op memfs.Op) error {
		checked = checked || path.Base(op.Path) == storage.FinalizedName(1, 1)
		if checked && op.Kind == "readat" {
			return syscall.EIO
		}
		return nil
	}
	if err := c.FinalizeLogSegment(c.w.Info(), 1, 1); !errors.Is(err, syscall.EIO) || len(c.Snapshot().Bad) != 1 {
		t.Errorf("%v, bad are %v", err, c.Snapshot().Bad)
	}
	c.refuse = func(memfs.Op) error { return nil }
	jt.Must(t, c.FinalizeLogSegment(c.w.Info(), 1, 1))
}
