package jnserver_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestWhichSegmentsAreScrubbed: a finalized segment is verified after it is served and by Scrub, unless it is already
// known to be damaged. An in-progress segment is skipped.
func TestWhichSegmentsAreScrubbed(t *testing.T) {
	n := jnservertest.NewWatched(t)
	serve := func(firsts ...storage.TxID) {
		for _, first := range firsts {
			r, err := n.J.OpenCopy(first)
			jt.Must(t, err)
			jt.Must(t, r.File.Close())
		}
	}
	want := func(files string, bad int, read func() error) {
		t.Helper()
		var opened []string
		n.Hook = func(op memfs.Op) error {
			if name, ok := strings.CutPrefix(op.Path, jt.CurrentDir+"edits"); ok && op.Kind == "open" {
				opened = append(opened, jnservertest.ShortNames(name))
			}
			return nil
		}
		jt.Must(t, read())
		if n.Hook = nil; fmt.Sprint(opened) != files || len(n.J.Snapshot().Bad) != bad {
			t.Errorf("it has read %v, want %s; bad are %v", opened, files, n.J.Snapshot().Bad)
		}
	}
	check := func() error { return n.J.CheckServed(t.Context()) }
	scrub := func() (err error) {
		for _, seg := range n.J.Snapshot().Segments {
			err = errors.Join(err, n.J.Scrub(seg, func(int) bool { return true }))
		}
		return err
	}
	jt.Flip(t, n.Mem, jnservertest.FinalPath(1, 3), 20)
	jt.Flip(t, n.Mem, jnservertest.FinalPath(4, 6), 20)
	n.Open(10, 12)
	serve(1, 10)
	n.Finalize(10, 12)
	n.Open(13, 13)
	want("[_1-3]", 1, check)
	serve(1, 7)
	want("[_7-9]", 1, check)
	want("[_4-6 _7-9 _10-12]", 2, scrub)
}

// TestRepairedEpochFileIsReloaded: a query rereads an epoch file that was unreadable before.
func TestRepairedEpochFileIsReloaded(t *testing.T) {
	n := jnservertest.NewWatched(t)
	jt.WriteFile(t, n.Mem, jt.CurrentDir+"last-promised-epoch", []byte("x"))
	n.Restart()
	if _, err := n.J.LastPromisedEpoch(); err == nil || n.J.Holder(7).Origin != nil {
		t.Fatalf("the epochs are not known: %v, %+v", err, n.J.Holder(7).Origin)
	}
	jt.WriteFile(t, n.Mem, jt.CurrentDir+"last-promised-epoch", []byte("5\n"))
	if epoch, err := n.J.LastPromisedEpoch(); err != nil || epoch != 5 {
		t.Errorf("%d, %v", epoch, err)
	}
}

// TestPurgeKeepsKnownDamage: a damaged segment that survives a purge is still marked as damaged.
func TestPurgeKeepsKnownDamage(t *testing.T) {
	n := jnservertest.NewWatched(t)
	jt.Flip(t, n.Mem, jnservertest.FinalPath(4, 6), 20)
	jt.Must(t, n.J.Scrub(n.J.Snapshot().Segments[1], func(int) bool { return true }))
	jt.Must(t, n.J.PurgeLogsOlderThan(n.W.Info(), 5))
	jt.WantBad(t, n.J, jnservertest.FinalPath(4, 6), journal.Damaged)
}

// TestServedIsBounded: the set of served segments stays bounded if CheckServed is not called.
func TestServedIsBounded(t *testing.T) {
	const most = 4096
	n := jnservertest.NewWatched(t)
	jt.Must(t, n.J.Close())
	for first := storage.TxID(10); first <= 10+most; first++ {
		n.Put(first, first)
	}
	n.Restart()
	for first := storage.TxID(10); first <= 10+most; first++ {
		r, err := n.J.OpenSegment(first, false)
		jt.Must(t, err)
		jt.Must(t, r.File.Close())
	}
	remembered := 0
	n.Hook = func(op memfs.Op) error {
		if op.Kind == "open" && strings.HasPrefix(op.Path, jt.CurrentDir+"edits") {
			remembered++
		}
		return nil
	}
	if jt.Must(t, n.J.CheckServed(t.Context())); remembered != most {
		t.Errorf("%d are remembered", remembered)
	}
}
