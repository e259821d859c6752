package storage_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"path"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestUnreadableRecordStopsOnlyItsRecovery: a recovery record that cannot be read fails the recovery of its segment, not promises.
func TestUnreadableRecordStopsOnlyItsRecovery(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d0 := st.MustOpen(t, mem)
	st.Must(t, d0.SetPaxos(st.AcceptedRecord))
	st.Must(t, d0.Close())
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "readat" && path.Base(path.Dir(op.Path)) == "paxos" {
			return syscall.EIO
		}
		return nil
	}))
	if _, err := d.PromisedEpoch(); err != nil {
		t.Errorf("PromisedEpoch: %v", err)
	}
}

// TestOpenCopiesEpochsAfterInterruptedJavaUpgrade: Java's Journal.doUpgrade copies the epochs last. If it crashed before finishing, Open
// copies them, so that no promise is lost.
func TestOpenCopiesEpochsAfterInterruptedJavaUpgrade(t *testing.T) {
	hint := func(n int64) string { return string(binary.BigEndian.AppendUint64(nil, uint64(n))) }
	for _, before := range []string{"previous", "previous.tmp"} {
		tests := []struct {
			name             string
			disk             func(d *st.Disk)
			promised, writer storage.Epoch
			committed        storage.TxID
		}{
			{"nothing copied", func(d *st.Disk) {
				d.Remove("current/last-promised-epoch").Remove("current/last-writer-epoch").Remove("current/committed-txid")
			}, 3, 3, 18},
			{"promise copied", func(d *st.Disk) {
				d.Remove("current/last-writer-epoch").Put("current/committed-txid", "")
			}, 3, 3, 18},
			{"both epochs copied", func(d *st.Disk) { d.Remove("current/committed-txid") }, 3, 3, 18},
			{"all copied, then updated", func(d *st.Disk) {
				d.Put("current/last-promised-epoch", "8\n").Put("current/last-writer-epoch", "8\n").
					Put("current/committed-txid", hint(25))
			}, 8, 8, 25},
			{"served by Java without the promise", func(d *st.Disk) {
				d.Put("current/last-promised-epoch", "1\n").Remove("current/last-writer-epoch")
			}, 1, 0, 18},
			{"formatted since, for another namespace", func(d *st.Disk) {
				d.Remove("current/last-promised-epoch").Remove("current/last-writer-epoch").Remove("current/committed-txid").
					Put("current/VERSION", strings.Replace(version(d), "1073741825", "77", 1))
			}, 0, 0, storage.InvalidTxID},
			{"formatted since, for another cluster", func(d *st.Disk) {
				d.Remove("current/last-promised-epoch").Remove("current/last-writer-epoch").Remove("current/committed-txid").
					Put("current/VERSION", strings.Replace(version(d), "CID-", "DIC-", 1))
			}, 0, 0, storage.InvalidTxID},
		}
		for _, tt := range tests {
			t.Run(before+"/"+tt.name, func(t *testing.T) {
				d := st.NewDisk(t).RecoveredFixture("3.4.2").CopyDir("current", before)
				tt.disk(d)
				dir := st.MustOpen(t, d.DurableCopy())
				st.WantPromised(t, dir, tt.promised)
				st.WantCommitted(t, dir, tt.committed)
				if e, err := dir.WriterEpoch(); err != nil || e != tt.writer {
					t.Errorf("WriterEpoch = %v, %v; want %v", e, err, tt.writer)
				}
			})
		}
	}
}

// TestPromiseAfterFailedSync: if the sync of a promised epoch fails, a successful retry makes the epoch durable, even after an abandoned
// upgrade or a failed rollback.
func TestPromiseAfterFailedSync(t *testing.T) {
	upgrade := func(d *storage.Dir) error { return errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo)) }
	for _, c := range []struct {
		name          string
		before, after func(d *storage.Dir) error
		fail          string // the operation that fails in after
	}{
		{"no later operation", nil, nil, ""},
		{"abandoned upgrade", nil, (*storage.Dir).PreUpgrade, ""},
		{"failed rollback", upgrade, st.Rollback, "rename previous"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem, fail := st.Formatted(t).DurableCopy(), ""
			d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
				if op.Kind+" "+path.Base(op.Path) == fail {
					return syscall.EIO
				}
				return nil
			}))
			if c.before != nil {
				st.Must(t, c.before(d))
			}
			fail = "syncdir current"
			if err := d.SetPromisedEpoch(12); !errors.Is(err, syscall.EIO) {
				t.Fatalf("SetPromisedEpoch = %v, want EIO", err)
			}
			if fail = c.fail; c.after != nil {
				if err := c.after(d); (err != nil) != (c.fail != "") {
					t.Fatalf("after the promise: %v", err)
				}
			}
			fail = ""
			st.Must(t, d.SetPromisedEpoch(12))
			st.WantPromised(t, st.MustOpen(t, mem.CrashClone(nil)), 12)
		})
	}
}

// epochsAfterOpen opens the journal and returns its promised epoch, writer epoch, committed txid and voting state as text, or "fails".
func epochsAfterOpen(fsys vfs.FS) string {
	d, err := storage.Open(st.Options(fsys))
	if err != nil {
		return "fails"
	}
	defer d.Close()
	promised, promisedErr := d.PromisedEpoch()
	writer, writerErr := d.WriterEpoch()
	committed, _, committedErr := d.Committed()
	if errors.Join(promisedErr, writerErr, committedErr) != nil || d.State() != storage.Normal {
		return "fails"
	}
	return fmt.Sprintf("%d %d %d, votes: %t", promised, writer, committed, !d.Vote().Withheld)
}

// TestOnlyMissingEpochsAreCopied: after an upgrade, Open copies from previous/ only the epoch and committed-txid files that current/ lacks.
// It never invents a promised epoch, and does not otherwise depend on previous/.
func TestOnlyMissingEpochsAreCopied(t *testing.T) {
	const promise, writer, committed = "/last-promised-epoch", "/last-writer-epoch", "/committed-txid"
	for name, c := range map[string]struct {
		change func(*st.Disk)
		want   string
	}{
		"writer epoch missing": {func(d *st.Disk) { d.Remove("current" + writer) }, "5 4 8, votes: true"},
		"committed txid missing": {func(d *st.Disk) { d.Remove("current"+committed).Put("current"+writer, "5\n") },
			"5 5 8, votes: true"},
		"promised epoch empty":            {func(d *st.Disk) { d.Put("current"+promise, "") }, "fails"},
		"writer epoch empty":              {func(d *st.Disk) { d.Put("current"+writer, "") }, "fails"},
		"none missing, previous/ corrupt": {func(d *st.Disk) { d.Put("previous"+writer, "x") }, "5 4 8, votes: true"},
		"promised epoch corrupt in previous/": {func(d *st.Disk) {
			d.Put("previous"+promise, "x").Put("current"+promise, "0\n").Remove("current" + writer)
		}, "0 0 8, votes: true"},
		"epochs missing in both directories": {func(d *st.Disk) {
			d.Remove("current" + promise).Remove("previous" + promise).Remove("current" + writer).Remove("previous" + writer)
		}, "0 0 8, votes: false"},
	} {
		d := st.Formatted(t).CopyDir("current", "previous")
		c.change(d)
		if got := epochsAfterOpen(d.DurableCopy()); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}

	d := st.Formatted(t).CopyDir("current", "previous").Remove("current" + promise).Remove("current" + writer)
	refusing := memfs.Inject(d.DurableCopy(), func(op memfs.Op) error {
		if op.Kind == "rename" && strings.HasSuffix(op.To, writer) {
			return syscall.EIO
		}
		return nil
	})
	if got := epochsAfterOpen(refusing); got != "fails" {
		t.Errorf("the writer's epoch cannot be written: %s", got)
	}

	mem := st.Formatted(t).Remove("current"+promise).Remove("current"+writer).CopyDir("current", "previous").Remove(st.Finalized(1, 3)).DurableCopy()
	if got := epochsAfterOpen(mem); st.Exists(t, mem, st.RootDir+"/current"+promise) {
		t.Errorf("Open invented a promised epoch that neither directory had: %s", got)
	}
}

// TestUnreadableEpochsAreNotGuessed: PromisedEpoch fails if it cannot read the writer epoch or list the recovery records for comparison,
// and a rollback fails if it cannot read the promised epoch.
func TestUnreadableEpochsAreNotGuessed(t *testing.T) {
	d := openSpied(t, st.Formatted(t).CopyDir("current", "previous"))
	d.fail("readat", "current/last-writer-epoch")
	d.wantEIO(errorOfPair(d.PromisedEpoch()))
	d.fail("readdir", "current/paxos")
	d.wantEIO(errorOfPair(d.PromisedEpoch()))
	d.fail("readat", "current/last-promised-epoch")
	d.wantEIO(st.Rollback(d.Dir))
}

// TestCopyOfEpochsFails: Open fails if it cannot copy the epochs of an interrupted upgrade, and the next Open copies them.
func TestCopyOfEpochsFails(t *testing.T) {
	disk := st.Formatted(t).CopyDir("current", "previous")
	failEachOp(t, func() *spiedDir {
		d := openSpied(t, disk)
		st.Must(t, d.Close())
		d.disk.Remove("current/last-promised-epoch").Remove("current/last-writer-epoch")
		return d
	}, func(d *spiedDir) error {
		opened, err := storage.Open(d.options)
		if err == nil {
			d.Dir = opened
		}
		return err
	}, func(d *spiedDir, op memfs.Op, err error) {
		if err != nil || d.State() == storage.NonExistent {
			d.Dir = st.MustOpen(t, d.disk.Mem)
		} else if op.Kind == "readdir" && op.Path == d.Path("previous") {
			t.Error("the epochs were copied although the segments could not be compared")
		}
		st.WantPromised(t, d.Dir, 5)
		if e, err := d.WriterEpoch(); err != nil || e != 4 {
			t.Errorf("%v has failed: the writer's epoch is %d, %v", op, e, err)
		}
	})
}

// TestNoVoteWithAnUnreadPromise: copying last-promised-epoch into a wiped journal does not restore the vote while the node is still using
// its cached epoch.
func TestNoVoteWithAnUnreadPromise(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Wiped(t, d.disk.Mem, d.Dir)
	st.WantPromised(t, d.Dir, 0)
	d.disk.Put("current/last-promised-epoch", "5\n")
	st.WantPromised(t, d.Dir, 0)
	st.WantVote(t, "beside the file", d.Dir, storage.Vote{Withheld: true})
}

// TestWriteBack: WriteBack restores the cached epoch if the file contains a lower one, but never overwrites a higher one.
func TestWriteBack(t *testing.T) {
	for name, own := range map[string]string{storage.PromisedName: "5\n", storage.WriterName: "4\n"} {
		d := openSpied(t, st.Formatted(t))
		if e, known := d.access.Remembered(name); known {
			t.Errorf("%s is remembered as %d before it was read", name, e)
		}
		st.WantPromised(t, d.Dir, 5)
		for put, want := range map[string]string{"1\n": own, "9\n": "9\n"} {
			d.disk.Put("current/"+name, put)
			st.Must(t, d.access.WriteBack(name))
			if got := d.disk.Read("current/" + name); got != want {
				t.Errorf("%s: %q has become %q, want %q", name, put, got, want)
			}
		}
	}
}
