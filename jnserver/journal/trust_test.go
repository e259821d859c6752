package journal_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestLostTransactions: a node that has lost acknowledged transactions of the last segment takes no part in its recovery, and sends it
// to no reader, until it has another node's copy.
func TestLostTransactions(t *testing.T) {
	cutTo := func(size int64) func(vfs.FS, string) {
		return func(mem vfs.FS, file string) { jt.Truncate(t, mem, file, size) }
	}
	remove := func(mem vfs.FS, file string) { jt.Must(t, mem.Remove(file)) }
	for _, c := range []struct {
		name      string
		finalized bool
		lose      func(mem vfs.FS, file string)
		trust     journal.Trust
	}{
		{"truncated in the header", false, cutTo(3), journal.Damaged},
		{"truncated after the header", false, cutTo(8), journal.Damaged},
		{"truncated after the first transaction", false, cutTo(8 + jt.FrameLen), journal.Damaged},
		{"without the last transactions", false, cutTo(8 + 3*jt.FrameLen), journal.Damaged},
		{"with flags in the header", false, func(mem vfs.FS, file string) { jt.Flip(t, mem, file, 7) }, journal.Damaged},
		{"removed", false, remove, journal.Missing},
		{"finalized, removed", true, remove, journal.Missing},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := memfs.New()
			env := jt.NewEnv(mem, jt.FetchBytes(jt.SegmentFile(4, 8)))
			j, w := jt.Written(t, env)
			file := jt.InProgressPath
			if c.finalized {
				jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
				file = jt.FinalizedPath
			}
			c.lose(mem, file)
			w = jt.WantAbstains(t, j, c.trust)
			accept := journal.SegmentState{Start: 4, End: 8, InProgress: !c.finalized}
			jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), accept, "x"))
			jt.WantPrepared(t, j, w, accept)
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
		})
	}
}

// withFailingSyncs wraps mem so that syncs of segment files fail while *refuse is set. As on ext4, the data never reaches the disk but can
// still be read from the page cache.
func withFailingSyncs(mem *memfs.Mem, refuse *bool) vfs.FS {
	return memfs.Inject(mem, func(op memfs.Op) error {
		if *refuse && (op.Kind == "sync" || op.Kind == "syncdata") && hasEdits(op.Path) {
			return &memfs.Lost{Err: jt.ErrDisk}
		}
		return nil
	})
}

// TestFailedSync: after a failed sync a node takes no part in the segment's recovery until its disk accepts writes again. It then reports
// only edits that are durable, whether or not it was restarted.
func TestFailedSync(t *testing.T) {
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprintf("restart %t", restart), func(t *testing.T) {
			mem, refuse := memfs.New(), false
			j, w := jt.Written(t, jt.NewEnv(withFailingSyncs(mem, &refuse), jt.NoFetch))
			refuse = true
			if err := j.Write(w.Info(), jt.Writes(4, 9, 10)); err == nil {
				t.Fatal("a batch was acknowledged although the disk refused the write")
			}
			if restart {
				jt.Must(t, j.Close())
				j = jt.Open(t, jt.NewEnv(withFailingSyncs(mem, &refuse), jt.NoFetch))
			}
			w = jt.WantAbstains(t, j, journal.Unverified)
			refuse = false
			answer, err := j.PrepareRecovery(w.Info(), 4)
			jt.Must(t, err)
			if answer.Segment == nil || answer.Segment.End < 8 {
				t.Fatalf("prepareRecovery returned %v, but txid 8 was acknowledged", answer.Segment)
			}
			jt.WantPrepared(t, j, w, *answer.Segment)
			jt.WantPrepared(t, jt.Open(t, jt.NewEnv(mem.CrashClone(nil), jt.NoFetch)), w, *answer.Segment)
		})
	}
}

// TestWriterContinuesAfterFailedSync: a node whose sync has failed accepts the writer's next segment.
func TestWriterContinuesAfterFailedSync(t *testing.T) {
	refuse := false
	j, w := jt.Written(t, jt.NewEnv(withFailingSyncs(memfs.New(), &refuse), jt.NoFetch))
	refuse = true
	if err := j.Write(w.Info(), jt.Writes(4, 9, 10)); err == nil {
		t.Fatal("a batch was acknowledged although the disk refused the write")
	}
	refuse = false
	jt.Must(t, j.StartLogSegment(w.Info(), 11, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(11, 11, 12)))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 11, 12))
}

// TestLostUnsyncedBatch: if a failed sync loses a batch that was acknowledged unsynced because it was already committed, prepareRecovery
// fails until the node has downloaded a copy of the segment.
func TestLostUnsyncedBatch(t *testing.T) {
	mem, refuse := memfs.New(), false
	mem.SetEviction(func() bool { return true })
	j, w := jt.Written(t, jt.NewEnv(withFailingSyncs(mem, &refuse), jt.FetchBytes(jt.SegmentFile(4, 10))))
	w.Committed = 10
	jt.Must(t, j.Write(w.Info(), jt.Writes(4, 9, 10)))
	refuse = true
	w = jt.NewWriter(t, j, 2)
	refuse = false
	_, err := j.PrepareRecovery(w.Info(), 4)
	jt.WantError(t, err, javaerr.IOException, "acknowledged txid 10; before that: ")
	accept := journal.SegmentState{Start: 4, End: 10, InProgress: true}
	jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), accept, "x"))
	jt.WantPrepared(t, j, w, accept)
}

// TestUnreadableFinalizedSegment: a finalized segment that cannot be read at startup is still offered to readers and recoveries. It is
// reported as bad until it can be read or the writer finalizes the next segment.
func TestUnreadableFinalizedSegment(t *testing.T) {
	for _, recovery := range []bool{true, false} {
		t.Run(fmt.Sprintf("recovery %t", recovery), func(t *testing.T) {
			mem, failing := memfs.New(), true
			j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
			jt.Must(t, j.Close())
			j = jt.Open(t, jt.NewEnv(memfs.Inject(mem, func(op memfs.Op) error {
				if failing && op.Kind == "readat" && hasEdits(op.Path) {
					return jt.ErrDisk
				}
				return nil
			}), jt.NoFetch))
			if m, err := j.EditLogManifest(1, true); err != nil || len(m.Logs) != 2 || len(j.Snapshot().Bad) != 1 {
				t.Errorf("manifest %v, %v, bad segments %v", m, err, j.Snapshot().Bad)
			}
			if recovery {
				w = jt.NewWriter(t, j, 2)
				if answer, err := j.PrepareRecovery(w.Info(), 4); err != nil || answer.Segment.End != 8 {
					t.Errorf("prepareRecovery: %v, %v", answer.Segment, err)
				}
				failing = false
				jt.WantPrepared(t, j, w, journal.SegmentState{Start: 4, End: 8})
			}
			failing = false
			jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
			jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 10)))
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 9, 10))
			if m, err := j.EditLogManifest(1, true); err != nil || len(m.Logs) != 3 || len(j.Snapshot().Bad) > 0 {
				t.Errorf("manifest %v, %v, bad segments %v", m, err, j.Snapshot().Bad)
			}
		})
	}
}

// TestUnreadableOpenSegment: a segment that this process has written and cannot read is replaced by another node's copy.
func TestUnreadableOpenSegment(t *testing.T) {
	unreadable := false
	j, _ := jt.Written(t, jt.NewEnv(memfs.Inject(memfs.New(), func(op memfs.Op) error {
		if unreadable && op.Path == jt.InProgressPath && strings.HasPrefix(op.Kind, "read") {
			return jt.ErrDisk
		}
		return nil
	}), jt.FetchBytes(jt.SegmentFile(4, 8))))
	unreadable = true
	w := jt.WantAbstains(t, j, journal.Unverified)
	accept := journal.SegmentState{Start: 4, End: 8, InProgress: true}
	jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), accept, "x"))
	unreadable = false // the downloaded copy is stored in other sectors
	jt.WantPrepared(t, j, w, accept)
}

// TestSegmentThatCannotBeOpened: a lack of file descriptors fails the call and leaves the segment trusted.
func TestSegmentThatCannotBeOpened(t *testing.T) {
	full := false
	j, _ := jt.Written(t, jt.NewEnv(memfs.Inject(memfs.New(), func(op memfs.Op) error {
		if full && op.Path == jt.InProgressPath && op.Kind == "open" {
			return syscall.EMFILE
		}
		return nil
	}), nil))
	full = true
	if _, _, err := j.NewEpoch(jt.Info, 2, "10.0.0.1"); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("newEpoch = %v, want EMFILE", err)
	}
	full = false
	jt.WantPrepared(t, j, jt.NewWriter(t, j, 3), journal.SegmentState{Start: 4, End: 8, InProgress: true})
}

// TestSegmentsOfAnotherProcess: a segment that another process left unsynced, as Java does when it finalizes, is made durable before
// prepareRecovery reports it. An in-progress segment is not served to readers until then.
func TestSegmentsOfAnotherProcess(t *testing.T) {
	for name, other := range map[string]string{
		"finalized": storage.FinalizedName(4, 8), "in progress": storage.InProgressName(4),
	} {
		t.Run(name, func(t *testing.T) {
			mem := memfs.New()
			j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
			jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout)) // newEpoch looks at this one alone
			jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 10)))
			jt.Must(t, j.Close())
			jt.Must(t, mem.Remove(jt.InProgressPath))
			jt.WriteFile(t, mem, jt.Root+"/current/"+other, jt.SegmentFile(4, 8))

			j = jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
			if _, err := jt.ReadSegment(t, j, 4); (err == nil) != (name == "finalized") {
				t.Errorf("unexpected result of a read before the recovery: %v", err)
			}
			jt.WantPrepared(t, j, jt.NewWriter(t, j, 2), journal.SegmentState{Start: 4, End: 8, InProgress: name != "finalized"})
			if got := string(jt.ReadFile(t, mem.CrashClone(nil), jt.Root+"/current/"+other)); got != string(jt.SegmentFile(4, 8)) {
				t.Errorf("a power cut leaves %d bytes", len(got))
			}
		})
	}
}

// TestMissingIsNotForgotten: whichever call finds that the file of the last finalized segment was removed, the node takes no part in
// the segment's recovery until it has a copy.
func TestMissingIsNotForgotten(t *testing.T) {
	upgraded := jt.Info
	upgraded.CTime++
	for name, find := range map[string]func(t *testing.T, j *journal.Journal, w *jt.Writer, full *bool){
		"newEpoch": func(*testing.T, *journal.Journal, *jt.Writer, *bool) {},
		"finalizeLogSegment": func(t *testing.T, j *journal.Journal, w *jt.Writer, _ *bool) {
			if err := j.FinalizeLogSegment(w.Info(), 4, 8); err == nil {
				t.Error("a segment without a file was finalized")
			}
		},
		"startLogSegment without space, then a purge": func(t *testing.T, j *journal.Journal, w *jt.Writer, full *bool) {
			*full = true
			jt.WantError(t, j.StartLogSegment(w.Info(), 9, jt.Layout), javaerr.IOException, "no space")
			*full = false
			jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 6))
		},
		"doUpgrade": func(t *testing.T, j *journal.Journal, _ *jt.Writer, _ *bool) {
			jt.Must(t, j.DoPreUpgrade())
			jt.Must(t, j.DoUpgrade(upgraded))
		},
		"the end of an abandoned upgrade": func(t *testing.T, j *journal.Journal, _ *jt.Writer, _ *bool) { jt.Must(t, j.DoPreUpgrade()) },
		"DropMissing, then a purge and a discard": func(t *testing.T, j *journal.Journal, w *jt.Writer, _ *bool) {
			jt.Must(t, j.DropMissing())
			jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 6))
			jt.Must(t, j.DiscardSegments(9))
		},
	} {
		t.Run(name, func(t *testing.T) {
			mem, full := memfs.New(), false
			j, w := jt.Written(t, jt.NewEnv(memfs.Inject(mem, func(op memfs.Op) error {
				if full && op.Kind == "writeat" && strings.Contains(op.Path, "edits_inprogress") {
					return errFull
				}
				return nil
			}), jt.FetchBytes(jt.SegmentFile(4, 8))))
			jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
			w.Committed = 8
			jt.Must(t, mem.Remove(jt.FinalizedPath))
			find(t, j, w, &full)
			jt.Must(t, j.DropMissing())
			w = jt.NewWriter(t, j, 2)
			_, err := j.PrepareRecovery(w.Info(), 4)
			jt.WantError(t, err, javaerr.IOException, "acknowledged txid 8")
			accept := journal.SegmentState{Start: 4, End: 8}
			jt.Must(t, j.AcceptRecovery(t.Context(), w.Info(), accept, "x"))
			jt.WantPrepared(t, j, w, accept)
		})
	}
}

// TestMissingFoundByListing: prepareRecovery also fails for a segment that is found missing when the directory is listed again after an I/O
// error.
func TestMissingFoundByListing(t *testing.T) {
	mem := memfs.New()
	f := &jt.Fault{Match: func(op memfs.Op) bool { return op.Kind == "syncdir" }}
	j, w := jt.Written(t, jt.NewEnv(memfs.Inject(mem, f.Hook), jt.NoFetch))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Must(t, j.Write(w.Info(), jt.Writes(9, 9, 9)))
	f.Armed = true
	jt.Must(t, j.PurgeLogsOlderThan(w.Info(), 4)) // the purge succeeds, but its background sync fails
	f.Armed = false
	jt.Must(t, mem.Remove(jt.FinalizedPath))
	_, err := j.PrepareRecovery(w.Info(), 4)
	jt.WantError(t, err, javaerr.IOException, "acknowledged txid 8")
}

// TestDamagedStaysDamaged: a corrupt finalized segment is recovered without a download. If its file is then deleted, prepareRecovery fails,
// and the segment is still reported as Damaged.
func TestDamagedStaysDamaged(t *testing.T) {
	mem := memfs.New()
	j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	w.Committed = 8
	jt.Must(t, errors.Join(j.FinalizeLogSegment(w.Info(), 4, 8), j.Heartbeat(w.Info()), j.Close()))
	jt.Flip(t, mem, jt.FinalizedPath, 8+jt.FrameLen+14)
	j = jt.Open(t, jt.NewEnv(mem, jt.NoFetch))
	w = jt.NewWriter(t, j, 2)
	jt.WantBad(t, j, jt.FinalizedPath, journal.Damaged)
	jt.Must(t, accept(t, j, w, 4, 8))
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 8))
	jt.Must(t, mem.Remove(jt.FinalizedPath))
	_, err := j.PrepareRecovery(w.Info(), 4)
	jt.WantError(t, err, javaerr.IOException, "takes no part")
	jt.WantBad(t, j, jt.FinalizedPath, journal.Damaged)
}

// TestOpenSegmentIsRemoved: if the file of the newest segment is deleted, newEpoch still reports that segment as the last one, not an
// earlier segment that exists.
func TestOpenSegmentIsRemoved(t *testing.T) {
	mem := memfs.New()
	j, _ := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, mem.Remove(jt.InProgressPath))
	jt.Must(t, j.DoPreUpgrade()) // which lists the directory
	jt.Must(t, j.DoUpgrade(jt.UpgradedInfo))
	if last, ok, err := j.NewEpoch(jt.Info, 2, ""); err != nil || !ok || last != 4 {
		t.Errorf("the last segment is %d, %t, %v", last, ok, err)
	}
	jt.WantBad(t, j, jt.InProgressPath, journal.Missing)
}

// TestFileIsGoneWhenItIsOpened: a finalized segment whose file disappears between listing and opening is marked Missing and left out of the
// manifest.
func TestFileIsGoneWhenItIsOpened(t *testing.T) {
	mem := memfs.New()
	j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	w.Committed = 8
	jt.Must(t, errors.Join(j.FinalizeLogSegment(w.Info(), 4, 8), j.Close()))
	j = jt.Open(t, jt.NewEnv(memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "open" && op.Path == jt.FinalizedPath {
			return fs.ErrNotExist
		}
		return nil
	}), jt.NoFetch))
	jt.WantBad(t, j, jt.FinalizedPath, journal.Missing)
	if m, err := j.EditLogManifest(0, true); err != nil || len(m.Logs) != 1 || m.Logs[0].First != 1 || m.Logs[0].Last != 3 {
		t.Errorf("the manifest is %s, %v", m, err)
	}
}

// TestBadChecksumInLastFrame: a bad checksum in the last frame makes a segment corrupt, unless an accepted recovery ends the segment just
// before that frame. The highest txid does not become negative if the only frame is corrupt.
func TestBadChecksumInLastFrame(t *testing.T) {
	for name, c := range map[string]struct {
		last, accepted storage.TxID
		damaged        bool
	}{
		"accepted without the bad frame": {5, 4, false},
		"accepted with the bad frame":    {5, 5, true},
		"not accepted":                   {5, 0, true},
		"the only frame":                 {1, 0, true},
	} {
		env := jt.NewEnv(memfs.New(), jt.NoFetch)
		j := jt.Open(t, env)
		jt.Must(t, j.Format(jt.FormatRequest()))
		w := jt.NewWriter(t, j, 1)
		jt.Must(t, errors.Join(j.StartLogSegment(w.Info(), 1, jt.Layout), j.Write(w.Info(), jt.Writes(1, 1, c.last))))
		if c.accepted > 0 {
			jt.NewWriter(t, j, 5)
		}
		jt.Must(t, j.Close())
		if c.accepted > 0 {
			dir, err := storage.Open(storage.Options{FS: env.FS, Root: jt.Root})
			jt.Must(t, err)
			jt.Must(t, errors.Join(dir.SetPaxos(storage.PaxosRecord{Start: 1, End: c.accepted, InProgress: true, AcceptedIn: 5}), dir.Close()))
		}
		jt.ModifyFile(t, env.FS, jt.CurrentDir+storage.InProgressName(1), func(b []byte) []byte {
			b[editlog.HeaderLen+int(c.last-1)*jt.FrameLen+12] ^= 0x40
			return b
		})
		if s := jt.Open(t, env).Snapshot(); (len(s.Bad) > 0) != c.damaged || s.Highest < 0 {
			t.Errorf("%s: %+v, the highest txid is %d", name, s.Bad, s.Highest)
		}
	}
}

// TestFinalizeVerifies: a segment whose sync has failed can be finalized once its file can be rewritten.
func TestFinalizeVerifies(t *testing.T) {
	f := &jt.Fault{Match: func(op memfs.Op) bool { return op.Kind == "syncdata" }}
	j, w := jt.Written(t, jt.NewEnv(memfs.Inject(memfs.New(), f.Hook), jt.NoFetch))
	f.Armed = true
	if j.Write(w.Info(), jt.Writes(4, 9, 9)) == nil {
		t.Fatal("the write has not failed")
	}
	f.Armed = false
	jt.WantBad(t, j, jt.InProgressPath, journal.Unverified)
	jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 9))
}

func TestBadSegmentWhy(t *testing.T) {
	b := journal.BadSegment{Reason: "a wrong bit"}
	first := b.Why()
	if b.NotRepaired = errors.New("jn2 is silent\njn3 too"); first != b.Reason || b.Why() != "a wrong bit; not repaired: jn2 is silent jn3 too" {
		t.Errorf("Why = %q before the failed repair and %q after it", first, b.Why())
	}
}

// TestCorruptLengthCausesNoLargeAllocation: a huge length field in a corrupt segment does not make startup or recovery allocate that much
// memory.
func TestCorruptLengthCausesNoLargeAllocation(t *testing.T) {
	mem := memfs.New()
	env := jt.NewEnv(mem, jt.NoFetch)
	earlier, _ := jt.Written(t, env)
	jt.Must(t, earlier.Close())
	jt.ModifyFile(t, mem, jt.InProgressPath, func(b []byte) []byte {
		binary.BigEndian.PutUint32(b[editlog.HeaderLen+jt.FrameLen+1:], editlog.MaxOpSize-5)
		return b
	})
	f, err := mem.OpenFile(jt.InProgressPath, os.O_RDWR, 0)
	jt.Must(t, err)
	jt.Must(t, errors.Join(f.Truncate(60<<20), f.Close())) // extend the file sparsely, so that the length fits within it
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	j := jt.Open(t, env)
	answer, err := j.PrepareRecovery(jt.NewWriter(t, j, 2).Info(), 4)
	runtime.ReadMemStats(&after)
	if err == nil {
		t.Errorf("prepareRecovery = %v, %v; want an error", answer.Segment, err)
	}
	if took := after.TotalAlloc - before.TotalAlloc; took > 16<<20 {
		t.Errorf("%d bytes were allocated", took)
	}
}

// hasEdits reports whether a file is a segment, or the copy that a rewrite makes of one.
func hasEdits(path string) bool { return strings.Contains(path, "edits_") || path == renewedPath }

// TestLastSegmentIsRemembered: prepareRecovery fails if the node loses the file of the finalized segment that was the last one at startup
// or after a discard.
func TestLastSegmentIsRemembered(t *testing.T) {
	env := jt.NewEnv(memfs.New(), jt.NoFetch)
	j, w := jt.Written(t, env)
	jt.Must(t, errors.Join(j.StartLogSegment(w.Info(), 9, jt.Layout), j.Write(w.Info(), jt.Writes(9, 9, 9))))
	jt.Must(t, errors.Join(j.FinalizeLogSegment(w.Info(), 4, 8), j.DiscardSegments(9), env.FS.Rename(jt.FinalizedPath, "/kept")))
	w.Committed = 8
	jt.WantError(t, prepareError(j, w, 4), javaerr.IOException, "acknowledged txid 8")
	jt.Must(t, errors.Join(j.Close(), env.FS.Rename("/kept", jt.FinalizedPath)))
	j = jt.Open(t, env)
	jt.Must(t, env.FS.Remove(jt.FinalizedPath))
	jt.WantError(t, prepareError(j, w, 4), javaerr.IOException, "acknowledged txid 8")
}

// TestMissingFileReturns: a missing finalized segment is trusted again when its file reappears, and an event reports that. This also holds
// if storage.Dir has already verified the file before prepareRecovery.
func TestMissingFileReturns(t *testing.T) {
	for _, verified := range []bool{false, true} {
		env := jt.NewEnv(memfs.New(), jt.NoFetch)
		trusted := jt.RecordEvents[journal.SegmentTrusted](&env.Events)
		j, w := jt.Written(t, env)
		finalizeSegment4(t, j, w)
		jt.Must(t, errors.Join(env.FS.Rename(jt.FinalizedPath, "/kept"), j.DoPreUpgrade())) // the next call lists the directory
		jt.WantError(t, prepareError(j, w, 4), javaerr.IOException, "is missing here")
		jt.Must(t, errors.Join(env.FS.Rename("/kept", jt.FinalizedPath), j.DoPreUpgrade()))
		if verified {
			_, err := journal.DirOf(j).AbandonUpgrade()
			_, _, _, scanErr := journal.DirOf(j).LatestSegment()
			jt.Must(t, errors.Join(err, scanErr))
		}
		jt.WantPrepared(t, j, w, journal.SegmentState{Start: 4, End: 8})
		wantEvents(t, trusted, journal.SegmentTrusted{First: 4, End: 8})
	}
}

// TestBadChecksumAfterAcknowledgedEdits: a bad checksum does not make a segment corrupt if it comes after the last frame that this process
// acknowledged, even if the writer has moved on to a later segment.
func TestBadChecksumAfterAcknowledgedEdits(t *testing.T) {
	mem := memfs.New()
	j, w := jt.Written(t, jt.NewEnv(mem, jt.NoFetch))
	jt.Must(t, j.StartLogSegment(w.Info(), 10, jt.Layout))
	jt.WriteFile(t, mem, jt.InProgressPath, jt.SegmentFile(4, 9))
	jt.Flip(t, mem, jt.InProgressPath, editlog.HeaderLen+5*jt.FrameLen+14)
	jt.WantPrepared(t, j, w, journal.SegmentState{Start: 4, End: 8, InProgress: true})
}
