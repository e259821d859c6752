package crashtests

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// intakeFiles is the path prefix of the source files whose syncs TestManuallyAddedSegments covers. The model cannot
// represent manually added files, because it treats a segment that the journal does not list as a violation.
const intakeFiles = "adopt/intake"

// An addedSegment is a finalized segment that an operator copies into the journal without syncing it. At that point the
// journal has the in-progress segments 4-6 and 20-21.
type addedSegment struct {
	first, last storage.TxID
	adopted     bool
}

// run adds the file and has the journal adopt or reject it, with the file system wrapped by wrap. It returns an error
// if the journal does neither, or if a power cut would undo the decision.
func (p addedSegment) run(t *testing.T, wrap func(vfs.FS) vfs.FS) error {
	t.Helper()
	mem := memfs.New()
	w, err := newWorld(mem)
	must(t, err)
	must(t, w.run(steps(oneFinal(), []step{setCommitted(19), start(20), write(20, 20, 21, small)})))
	must(t, w.j.Close())
	env, told := w.env(), false
	env.WatchFiles = true
	env.Events = func(_ string, e journal.Event) {
		_, adopted := e.(journal.FileAdopted)
		_, rejected := e.(journal.FileRejected)
		if told = told || adopted || rejected; adopted && !p.adopted {
			t.Errorf("%+v is adopted", p)
		}
	}
	disk := &struct{ vfs.FS }{mem}
	env.FS = disk
	j, err := jnserver.OpenJournal(env, "ns1", journalRoot)
	must(t, err)
	defer func() { _ = j.Close() }()

	name, data := journalRoot+"/current/"+storage.FinalizedName(p.first, p.last), append(header(layout), peerFrames(p.first, p.last, 30)...)
	f, err := mem.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o644)
	must(t, err)
	_, err = f.WriteAt(data, 0)
	must(t, errors.Join(err, f.Close()))
	if !p.adopted { // For a file that must be rejected, a durable name is the worst case.
		must(t, mem.SyncDir(journalRoot+"/current"))
	}

	var unmarked error
	disk.FS = wrap(memfs.Inject(mem, func(op memfs.Op) error {
		if strings.HasSuffix(op.To, storage.SuffixRejected) {
			if epoch, _ := smallfile.Read(mem.CrashClone(nil), journalRoot+"/current/gojn.refused"); string(epoch) != "1\n" {
				unmarked = fmt.Errorf("%s is rejected before the writer's epoch is durable in gojn.refused", name)
			}
		}
		return nil
	}))
	failed := j.CheckFiles(t.Context())
	disk.FS = mem
	if failed != nil { // The next scan or the next call must complete the work.
		must(t, j.CheckFiles(t.Context()))
		must(t, j.Heartbeat(w.info()))
	}
	shown := slices.ContainsFunc(j.Snapshot().Segments, func(s storage.Segment) bool { return s.First == p.first && s.Last == p.last })
	left := mem.CrashClone(nil)
	kept, err := left.OpenFile(name, os.O_RDONLY, 0)
	got := make([]byte, len(data))
	if err == nil {
		_, _ = kept.ReadAt(got, 0)
	}
	switch {
	case unmarked != nil:
		return unmarked
	case shown && !slices.Equal(got, data):
		return fmt.Errorf("%s was shown, and a power cut has taken it", name)
	case !p.adopted && (shown || err == nil):
		return fmt.Errorf("%s is there after a power cut", name)
	case !shown && !told:
		return errUndecided
	}
	return nil
}

var errUndecided = errors.New("the file is neither adopted nor rejected")

// TestManuallyAddedSegments: whichever disk operation fails, a manually added segment survives a power cut once it is
// adopted, and does not reappear once it is rejected. The test also checks that the syncs involved are needed.
func TestManuallyAddedSegments(t *testing.T) {
	lines := map[string]bool{}
	for _, p := range []addedSegment{{13, 19, true}, {4, 19, true}, {20, 20, false}} {
		all := newSyncSkipper(site{})
		must(t, p.run(t, all.wrap))
		for line := range all.lines {
			lines[line] = true
		}
		for s := range all.sites {
			if p.first == 4 && strings.HasPrefix(s.String(), "syncdir") {
				continue // in the place of one in progress there are two, and the second is for fetched segments
			}
			if err := p.run(t, newSyncSkipper(s).wrap); err == nil {
				t.Errorf("%+v: no power cut shows that %s is needed", p, s)
			} else {
				t.Logf("%s\n    without it: %v", s, err)
			}
		}
		for n, reached := 1, true; reached; n++ {
			var failed memfs.Op
			err := p.run(t, func(fsys vfs.FS) vfs.FS {
				return memfs.Inject(fsys, func(op memfs.Op) error {
					if op.N != n {
						return nil
					}
					failed = op
					return &memfs.Lost{Err: syscall.EIO}
				})
			})
			reached = failed.Kind != ""
			unfit := errors.Is(err, errUndecided) && strings.Contains(failed.Path, "/edits_0") // it is read again, or waits
			if err != nil && !unfit {
				t.Errorf("%+v, %s fails: %v", p, describe(failed), err)
			}
		}
	}
	for _, line := range syncCalls() {
		if strings.HasPrefix(line, intakeFiles) && !lines[line] {
			t.Errorf("nothing runs the sync at %s", line)
		}
	}
}
