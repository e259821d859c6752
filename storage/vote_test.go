package storage_test

import (
	"errors"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestVoteSurvivesPowerCut: a withheld, restored or granted vote is the same after a power cut.
func TestVoteSurvivesPowerCut(t *testing.T) {
	withheld, votes := storage.Vote{Withheld: true}, storage.Vote{}
	want := map[string]storage.Vote{
		"promise on a wiped node": withheld, "new writer on a wiped node": votes,
		"GrantVote": votes, "GrantVote after a promise": votes, "GrantVote by hand": {Granted: "root: a new cluster"},
		"GrantVote by hand after a promise": {Granted: "root"}, "Format of a wiped node": votes, "Upgrade of a wiped node": withheld,
	}
	for _, s := range st.VoteScenarios() {
		t.Run(s.Name, func(t *testing.T) {
			expected, listed := want[s.Name]
			if !listed {
				t.Fatal("this scenario has no expected vote")
			}
			mem, d, run := st.CoreRig.SetUp(t, s, false, nil)
			st.Must(t, run())
			st.WantVote(t, "before a power cut", d, expected)
			st.WantVote(t, "after a power cut", st.MustOpen(t, mem.CrashClone(nil)), expected)
		})
	}
}

// TestVoteRequiresPromisedEpoch: a directory without gojn.vote, such as a Java node leaves, votes only if it has last-promised-epoch. It
// does not need last-writer-epoch.
func TestVoteRequiresPromisedEpoch(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	st.Must(t, mem.Remove(st.CurrentDir+"/last-writer-epoch"))
	st.WantVote(t, "promised", st.MustOpen(t, st.DurableCopy(mem)), storage.Vote{})
	st.Must(t, mem.Remove(st.CurrentDir+"/last-promised-epoch"))
	st.WantVote(t, "not promised", st.MustOpen(t, st.DurableCopy(mem)), storage.Vote{Withheld: true})
}

// TestVoteAfterJavaServed: a withheld vote is restored if a Java node has served a writer meanwhile.
func TestVoteAfterJavaServed(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	st.WipeAndPromise(t, mem, d)
	st.Must(t, d.Close())
	st.WriteTo(t, mem, st.CurrentDir+"/last-writer-epoch", []byte("8\n"))
	st.WriteTo(t, mem, st.CurrentDir+"/last-promised-epoch", []byte("8\n"))
	st.WantVote(t, "after Java's writer", st.MustOpen(t, mem), storage.Vote{})
	if _, err := mem.Stat(st.RootDir + "/gojn.vote"); err == nil {
		t.Error("gojn.vote was not removed")
	}
}

// TestInvalidVoteFileWithholdsVote: a gojn.vote with unknown content withholds the vote.
func TestInvalidVoteFileWithholdsVote(t *testing.T) {
	for _, text := range []string{"", "granted", "yes\n", "\x00"} {
		mem := st.Formatted(t).DurableCopy()
		st.Must(t, mem.Remove(st.CurrentDir+"/last-writer-epoch"))
		st.WriteTo(t, mem, st.RootDir+"/gojn.vote", []byte(text))
		st.WantVote(t, text, st.MustOpen(t, mem), storage.Vote{Withheld: true})
	}
}

// TestGrantIsOneLine: GrantVote stores a multi-line note as a single line.
func TestGrantIsOneLine(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	st.Wiped(t, mem, d)
	st.Must(t, d.GrantVote("by root\nwithheld\t"))
	st.WantVote(t, "granted", st.MustOpen(t, mem.CrashClone(nil)), storage.Vote{Granted: "by root withheld"})
}

// TestPromisesWithoutAVote: repeated promises on a wiped node write gojn.vote only once. Granting the vote preserves the promised epoch,
// and a second grant changes nothing.
func TestPromisesWithoutAVote(t *testing.T) {
	mem, marked := st.Formatted(t).Remove("current/last-promised-epoch").Remove("current/last-writer-epoch").DurableCopy(), 0
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if op.To == st.RootDir+"/gojn.vote" {
			marked++
		}
		return nil
	}))
	st.Must(t, errors.Join(d.SetPromisedEpoch(7), d.SetPromisedEpoch(7), d.GrantVote(""), d.GrantVote("again"), d.Close()))
	if marked != 1 {
		t.Errorf("gojn.vote was written %d times", marked)
	}
	d = st.MustOpen(t, mem)
	st.WantVote(t, "after a restart", d, storage.Vote{})
	st.WantPromised(t, d, 7)
}

// TestFormatRemovesVoteFile: a format by a NameNode restores the vote even if there is no retained copy of the old journal to move
// gojn.vote into.
func TestFormatRemovesVoteFile(t *testing.T) {
	d := st.MustOpen(t, st.NewDisk(t).Put("gojn.vote", "withheld\n").DurableCopy())
	st.Must(t, d.Format(st.FixtureInfo, false))
	st.WantVote(t, "after the format", d, storage.Vote{})
}

// TestNoticeVote: a gojn.vote that appears while the node is running takes effect only if it withholds the vote, and only if the journal is
// formatted and not between doPreUpgrade and doUpgrade.
func TestNoticeVote(t *testing.T) {
	const file = st.RootDir + "/gojn.vote"
	for name, c := range map[string]struct {
		text    string
		prepare func(*memfs.Mem, *storage.Dir)
		want    storage.Vote
	}{
		"withheld":        {"withheld\n", func(*memfs.Mem, *storage.Dir) {}, storage.Vote{Withheld: true}},
		"granted":         {"granted by ann\n", func(*memfs.Mem, *storage.Dir) {}, storage.Vote{}},
		"half an upgrade": {"granted by ann\n", func(_ *memfs.Mem, d *storage.Dir) { st.Must(t, d.PreUpgrade()) }, storage.Vote{}},
		"emptied":         {"withheld\n", func(mem *memfs.Mem, d *storage.Dir) { st.Must(t, mem.RemoveAll(st.CurrentDir)); d.NoticeEmptied() }, storage.Vote{}},
	} {
		mem := st.Formatted(t).DurableCopy()
		d := st.MustOpen(t, mem)
		st.Must(t, d.FormatBy(st.FixtureInfo, true, storage.Origin{}, 0))
		c.prepare(mem, d)
		st.WriteTo(t, mem, file, []byte(c.text))
		d.NoticeVote()
		st.WantVote(t, name, d, c.want)
	}
}

// TestRestoringPromisedEpochRestoresVote: a journal that has lost only last-promised-epoch votes again once an operator restores that file.
func TestRestoringPromisedEpochRestoresVote(t *testing.T) {
	const file = st.CurrentDir + "/last-promised-epoch"
	mem := st.Formatted(t).DurableCopy()
	promise := st.ReadFrom(t, mem, file)
	st.Must(t, mem.Remove(file))
	d := st.MustOpen(t, mem)
	st.WantVote(t, "without the file", d, storage.Vote{Withheld: true})
	st.WriteTo(t, mem, file, []byte(promise))
	_, err := d.PromisedEpoch()
	st.Must(t, err)
	st.WantVote(t, "with the file", d, storage.Vote{})
}

// TestWhichWriterRestoresTheVote: SetWriterEpoch restores the vote only for an epoch above 0, and only once the committed txid is durable.
func TestWhichWriterRestoresTheVote(t *testing.T) {
	mem := st.Formatted(t).Remove("current/last-promised-epoch").Remove("current/last-writer-epoch").DurableCopy()
	var broken error
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if op.Path == st.CurrentDir+"/committed-txid" {
			return broken
		}
		return nil
	}))
	st.Must(t, errors.Join(d.SetPromisedEpoch(7), d.SetCommitted(9), d.SetWriterEpoch(0)))
	st.WantVote(t, "after epoch 0", d, storage.Vote{Withheld: true})
	broken = errors.New("the disk fails")
	if err := d.SetWriterEpoch(7); !errors.Is(err, broken) {
		t.Errorf("the committed txid cannot be written: %v", err)
	}
	st.WantVote(t, "after the failure", d, storage.Vote{Withheld: true})
}

func diskWithoutEpochs(t *testing.T) *st.Disk {
	return st.Formatted(t).Remove("current/last-promised-epoch").Remove("current/last-writer-epoch")
}

// TestVoteNeedsTheLock: a node that has lost its lock neither grants nor withholds the vote of the directory.
func TestVoteNeedsTheLock(t *testing.T) {
	for _, call := range []func(*spiedDir) error{
		func(d *spiedDir) error { return d.GrantVote("by ann") },
		func(d *spiedDir) error { return d.SetPromisedEpoch(7) },
	} {
		d := spyOnDisk(t, diskWithoutEpochs(t))
		d.disk.Remove("in_use.lock")
		d.wantErr(call(d), storage.ErrLostLock)
		st.WantRootEntries(t, d.disk.Mem, "current")
	}
}

// TestOldGrantDoesNotCount: a promise does not revive a grant from before current/ was wiped. A writer removes gojn.vote, and the node
// then no longer looks for that file.
func TestOldGrantDoesNotCount(t *testing.T) {
	d := spyOnDisk(t, diskWithoutEpochs(t).Put("gojn.vote", "granted by ann\n"))
	st.Must(t, errors.Join(d.SetPromisedEpoch(7), d.Close(), d.start()))
	st.WantVote(t, "after a restart", d.Dir, storage.Vote{Withheld: true})
	st.Must(t, d.SetWriterEpoch(7))
	st.WantRootEntries(t, d.disk.Mem, "current", "in_use.lock")
	d.ops = nil
	if d.NoticeVote(); len(d.ops) > 0 {
		t.Errorf("NoticeVote performed %q, want no operations", d.ops)
	}
}

// TestGrantOnAStoppedNode: a vote that was granted on a stopped node counts at the next start, and outlasts an upgrade.
func TestGrantOnAStoppedNode(t *testing.T) {
	disk := diskWithoutEpochs(t)
	st.Must(t, storage.FilesOf(disk.Mem, st.RootDir).WriteVote("by\nann"))
	d := spyOnDisk(t, disk)
	st.Must(t, d.upgrade())
	st.WantVote(t, "after the upgrade", d.Dir, storage.Vote{Granted: "by ann"})
}

// TestVoteFileRemainsUntilFormatIsDurable: a format removes gojn.vote only when no power cut can bring the wiped journal back.
func TestVoteFileRemainsUntilFormatIsDurable(t *testing.T) {
	d := spyOnDisk(t, diskWithoutEpochs(t))
	st.Must(t, d.SetPromisedEpoch(7))
	d.hook = func(op memfs.Op) error {
		if opText(op) == "remove gojn.vote" {
			st.WantEmptyJournal(t, st.MustOpen(t, d.disk.Mem.CrashClone(nil)), st.UpgradedInfo)
		}
		return nil
	}
	st.Must(t, d.Format(st.UpgradedInfo, true))
}
