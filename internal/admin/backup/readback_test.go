package backup

import (
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
)

// A watchedStore calls a function before it reads a data file, and fails if that does.
type watchedStore struct {
	filestore.Store
	onRead func(name string) error
}

func (s watchedStore) Read(name string, use func(io.Reader) error) error {
	if path.Ext(name) == ".zst" {
		if err := s.onRead(path.Base(name)); err != nil {
			return filestore.WrapAccessError(err)
		}
	}
	return s.Store.Read(name, use)
}

// runContinuously makes the fixture's backups the rounds of one continuous backup. Reads in the background go through onRead.
func (w *fixture) runContinuously(onRead func(name string) error) {
	w.session = &Session{ImageWait: time.Minute, OpenTarget: func(context.Context) (*Target, error) {
		return &Target{store: watchedStore{w.store, onRead}, root: w.root}, nil
	}}
	w.Cleanup(w.session.Close)
}

// round runs a backup, and waits for the reading that it has started.
func (w *fixture) round(want string) {
	w.Helper()
	w.wantSave(want)
	if running := w.session.readBack.running; running != nil {
		running <- <-running
	}
}

func (w *fixture) letTimePass(d time.Duration) {
	r := &w.session.readBack
	r.collect()
	r.finished = r.finished.Add(-d)
	for hash, check := range r.checked {
		r.checked[hash] = fileCheck{check.at.Add(-d), check.corruption}
	}
}

// TestServiceReadsBack: a continuous backup reads the needed files after its start and then daily, and no others. It repairs them in place.
func TestServiceReadsBack(t *testing.T) {
	const image = "/saved/ns1/0000000005/fsimage_0000000000000000006.zst"
	w := newFixture(t)
	w.setCluster(0, ".1. .2.").wantSave("ok")
	w.setCluster(6, ".1. .2. .3.").wantSave("ok")
	var read []string
	w.runContinuously(func(name string) error {
		read = append(read, name)
		return nil
	})
	for day := range 2 {
		w.damage(image, "changed")
		for range 3 {
			w.round("ok")
		}
		if c := verify(t, w.Target); len(c.Problems) > 0 || c.Entries != 5 {
			t.Errorf("day %d: %+v", day, c)
		}
		if want := []string{path.Base(image), "edits_0000000000000000007-0000000000000000009.zst"}; !slices.Equal(read, want) {
			t.Errorf("day %d: %q were read", day, read)
		}
		if w.wantSave("ok"); w.session.readBack.running != nil {
			t.Errorf("day %d: the reading goes on", day)
		}
		w.session.readBack.err = syscall.EACCES // as if of a file that is no longer needed
		w.round("the backup cannot be read back")
		w.round("ok")
		read = nil
		w.letTimePass(readBackInterval)
	}
}

// TestServiceReportsWhatItCannotRepair: a purged segment that cannot be read makes the backup unsafe, until it can be read again.
func TestServiceReportsWhatItCannotRepair(t *testing.T) {
	for failure, want := range map[error]string{
		filestore.ErrNoReplica: "txid 9 cannot be restored",
		syscall.EIO:            "txid 9 cannot be restored",
		syscall.EACCES:         "the backup cannot be read back",
	} {
		w := newFixture(t)
		w.setCluster(0, ".1. .2. .3.").wantSave("ok")
		failing := true
		w.setCluster(0, "___ .2. .3.").runContinuously(func(name string) error {
			if failing && strings.HasPrefix(name, "edits_0000000000000000001-") {
				return failure
			}
			return nil
		})
		w.round("ok")
		w.round(want)
		if !w.saved.UpTo.IsZero() {
			t.Errorf("%v: saved up to %v", failure, w.saved.UpTo)
		}
		failing = false
		w.letTimePass(recheckInterval)
		w.round(want)
		w.round("ok")
	}
}

// TestReadingBackDelaysNoEdits: the rounds continue while a file is being read.
func TestReadingBackDelaysNoEdits(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1.")
	w.wantSave("ok")
	var stalled sync.Mutex
	stalled.Lock()
	defer stalled.Unlock()
	w.runContinuously(func(string) error {
		stalled.Lock()
		defer stalled.Unlock()
		return nil
	})
	w.wantSave("ok")
	if w.setCluster(0, ".1. .2.").wantSave("ok"); w.saved.Last != 6 || w.session.readBack.running == nil {
		t.Errorf("%+v", w.saved)
	}
}

// TestSingleRunOnFailingDisk: a one-time backup fails if a file is corrupt each time that it is saved.
func TestSingleRunOnFailingDisk(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1. .2.")
	w.wantSave("ok")
	w.store = watchedStore{w.store, func(string) error { return syscall.EIO }}
	if w.wantSave("files of the backup are still corrupt"); !w.saved.Unsafe || !w.saved.UpTo.IsZero() {
		t.Errorf("%+v", w.saved)
	}
}

// A failedStore can neither read nor list.
type failedStore struct{ watchedStore }

func (failedStore) List(string) ([]string, error) { return nil, syscall.EIO }

// TestFailedDiskIsNoCorruption: a read error is blamed on a file only while the rest of the target works.
func TestFailedDiskIsNoCorruption(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1.")
	w.wantSave("ok")
	c := mustOpenChain(t, w.Target)
	c.store = failedStore{watchedStore{w.store, func(string) error { return syscall.EIO }}}
	if result := readFiles(t.Context(), c, []*Entry{errtest.Value(c.readEntry(1))(t)}, io.Discard, noProgress); result.err == nil {
		t.Errorf("%+v", result)
	}
}

func TestThrottle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := throttle{t.Context(), rate.NewLimiter(100, 10)}.Write(make([]byte, 510))
		nodetest.Must(t, err)
		if took := fmt.Sprint(time.Since(began).Round(time.Millisecond)); took != "5s" {
			t.Error(took)
		}
	})
}

// TestNeededEntries: a restore of the latest transaction needs no segment that ends at the image.
func TestNeededEntries(t *testing.T) {
	s := saver{lastImage: &Entry{Range: txids(6, 6)}, segments: []*Entry{{Range: txids(7, 7)}, {Range: txids(4, 6)}}}
	if needed := s.neededEntries(); !slices.Equal(needed, []*Entry{s.lastImage, s.segments[0]}) {
		t.Errorf("%+v", needed)
	}
}

// TestReadBackIsDue: the needed files are read again after a day, and a corrupt one after ten minutes.
func TestReadBackIsDue(t *testing.T) {
	began, e := time.Unix(1e9, 0), &Entry{hash: "a"}
	due := func(needed, damaged []*Entry, after time.Duration) (isDue, completesPass bool) {
		r := readBack{finished: began, checked: map[string]fileCheck{e.hash: {began, syscall.EIO}}}
		return len(r.due(needed, damaged, began.Add(after))) > 0, r.completesPass
	}
	for _, c := range []struct {
		needed, damaged []*Entry
		after           time.Duration
	}{{needed: []*Entry{e}, after: 24 * time.Hour}, {damaged: []*Entry{e}, after: 10 * time.Minute}} {
		early, _ := due(c.needed, c.damaged, c.after-1)
		if isDue, _ := due(c.needed, c.damaged, c.after); early || !isDue {
			t.Errorf("after %v: due %t, and just before %t", c.after, isDue, early)
		}
	}
	if _, completesPass := due(nil, []*Entry{e}, 25*time.Hour); completesPass {
		t.Error("a pass is complete although no needed file was read")
	}
}
