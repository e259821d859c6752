package storage_test

import (
	"errors"
	"testing"
	"time"

	"gojn/storage"
	"gojn/storage/vfs"
)

// wiped makes of the journal one that was emptied and formatted after a peer.
func wiped(t *testing.T, mem *vfs.Mem, d *storage.Dir) {
	t.Helper()
	must(t, mem.RemoveAll(currentDir))
	must(t, mem.SyncDir(rootDir))
	must(t, d.FormatLikePeer(fixtureInfo))
	wantVote(t, "after FormatLikePeer", d, storage.Vote{Withheld: true})
}

// promised is wiped, and then a writer's request came that was no start of a segment.
func promised(t *testing.T, mem *vfs.Mem, d *storage.Dir) {
	t.Helper()
	wiped(t, mem, d)
	must(t, d.SetPromisedEpoch(7))
	wantVote(t, "after a promise", d, storage.Vote{Withheld: true})
}

// voteScenarios are the changes that give a vote back, and those that must not.
func voteScenarios() []crashScenario {
	setPromise := func(d *storage.Dir) error { return d.SetPromisedEpoch(7) }
	setWriter := func(d *storage.Dir) error { return d.SetWriterEpoch(7) }
	grant := func(note string) func(d *storage.Dir) error {
		return func(d *storage.Dir) error { return d.GrantVote(note) }
	}
	return []crashScenario{
		{name: "a promise of the wiped", before: wiped, run: setPromise, retried: true, midway: true},
		{name: "a writer comes to the wiped", before: promised, run: setWriter, retried: true, midway: true},
		{name: "GrantVote", before: wiped, run: grant(""), retried: true, midway: true},
		{name: "GrantVote after a promise", before: promised, run: grant(""), retried: true, midway: true},
		{name: "GrantVote by hand", before: wiped, run: grant("root: a new cluster"), retried: true, midway: true,
			between: func(old, new, v view) bool { return v.Vote == old.Vote && v.Promised == new.Promised }},
		{name: "GrantVote by hand after a promise", before: promised, run: grant("root"), retried: true, midway: true},
		{name: "Format of the wiped", before: promised, run: func(d *storage.Dir) error { return d.Format(upgradedInfo, true) },
			withCommitted: true, retried: true, midway: true, between: func(_, new, v view) bool {
				v.Vote.Withheld = false // the mark goes last
				return v == new
			}},
		{name: "Upgrade of the wiped", before: func(t *testing.T, mem *vfs.Mem, d *storage.Dir) {
			wiped(t, mem, d)
			must(t, d.PreUpgrade())
		}, run: func(d *storage.Dir) error { return d.Upgrade(upgradedInfo) }, withCommitted: true, midway: true},
	}
}

// TestVoteLasts: a withheld, restored or granted vote is the same after a power cut.
func TestVoteLasts(t *testing.T) {
	withheld, votes := storage.Vote{Withheld: true}, storage.Vote{}
	want := map[string]storage.Vote{
		"a promise of the wiped": withheld, "a writer comes to the wiped": votes,
		"GrantVote": votes, "GrantVote after a promise": votes, "GrantVote by hand": {Granted: "root: a new cluster"},
		"GrantVote by hand after a promise": {Granted: "root"}, "Format of the wiped": votes, "Upgrade of the wiped": withheld,
	}
	for _, s := range voteScenarios() {
		t.Run(s.name, func(t *testing.T) {
			expected, listed := want[s.name]
			if !listed {
				t.Fatal("nothing is expected of this scenario")
			}
			mem, d, run := arena(t, s, noReserve, none)
			must(t, run())
			wantVote(t, "at once", d, expected)
			wantVote(t, "after a power cut", mustOpen(t, mem.CrashClone(nil)), expected)
		})
	}
}

// TestVoteOfJavasDirectory: a directory with a promise votes, also without a writer's epoch; one without a promise does not.
func TestVoteOfJavasDirectory(t *testing.T) {
	mem := formatted(t).settled()
	must(t, mem.Remove(currentDir+"/last-writer-epoch"))
	wantVote(t, "promised", mustOpen(t, everything(mem)), storage.Vote{})
	must(t, mem.Remove(currentDir+"/last-promised-epoch"))
	wantVote(t, "not promised", mustOpen(t, everything(mem)), storage.Vote{Withheld: true})
}

// TestVoteAfterJavaServed: a withheld vote is restored if a Java node has served a writer meanwhile.
func TestVoteAfterJavaServed(t *testing.T) {
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	promised(t, mem, d)
	must(t, d.Close())
	writeTo(t, mem, currentDir+"/last-writer-epoch", []byte("8\n"))
	writeTo(t, mem, currentDir+"/last-promised-epoch", []byte("8\n"))
	wantVote(t, "after Java's writer", mustOpen(t, mem), storage.Vote{})
	if _, err := mem.Stat(rootDir + "/gojn.vote"); err == nil {
		t.Error("the mark stayed")
	}
}

// TestVoteMarkCannotBeRead: a gojn.vote with unknown content withholds the vote.
func TestVoteMarkCannotBeRead(t *testing.T) {
	for _, text := range []string{"", "granted", "yes\n", "\x00"} {
		mem := formatted(t).settled()
		must(t, mem.Remove(currentDir+"/last-writer-epoch"))
		writeTo(t, mem, rootDir+"/gojn.vote", []byte(text))
		wantVote(t, text, mustOpen(t, mem), storage.Vote{Withheld: true})
	}
}

// TestGrantIsOneLine: a note of several lines is stored as one.
func TestGrantIsOneLine(t *testing.T) {
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	wiped(t, mem, d)
	must(t, d.GrantVote("by root\nwithheld\t"))
	wantVote(t, "granted", mustOpen(t, mem.CrashClone(nil)), storage.Vote{Granted: "by root withheld"})
}

// TestPromisesWithoutAVote: the vote is marked as withheld once, a promise may be repeated, and it stays when the vote is granted. A
// second grant changes nothing.
func TestPromisesWithoutAVote(t *testing.T) {
	mem, marked := formatted(t).remove("current/last-promised-epoch").remove("current/last-writer-epoch").settled(), 0
	d := mustOpen(t, vfs.Inject(mem, func(op vfs.Op) error {
		if op.To == rootDir+"/gojn.vote" {
			marked++
		}
		return nil
	}))
	must(t, errors.Join(d.SetPromisedEpoch(7), d.SetPromisedEpoch(7), d.GrantVote(""), d.GrantVote("again"), d.Close()))
	if marked != 1 {
		t.Errorf("gojn.vote was written %d times", marked)
	}
	d = mustOpen(t, mem)
	wantVote(t, "after a restart", d, storage.Vote{})
	wantPromised(t, d, 7)
}

// TestPromiseKeepsTheMarkOfARepair: a node that is started between the steps of a repair leaves the note that the repair has taken its vote.
func TestPromiseKeepsTheMarkOfARepair(t *testing.T) {
	mem := formatted(t).remove("current/last-promised-epoch").settled()
	r, err := storage.NewRepairer(mem, rootDir, "a test", time.Time{})
	must(t, err)
	must(t, errors.Join(r.Wipe(true, 3), r.Close()))
	d := mustOpen(t, mem)
	must(t, errors.Join(d.SetPromisedEpoch(2), d.Close()))
	if c, err := storage.ReadContents(mem, rootDir); err != nil || !c.Withheld || !c.Forgot || c.ForgotAt != 3 {
		t.Errorf("%+v, %v", c, err)
	}
}

// TestFormatRemovesTheMark: a NameNode's format gives the vote back also where it keeps no copy, which would take the mark along.
func TestFormatRemovesTheMark(t *testing.T) {
	d := mustOpen(t, newDisk(t).put("gojn.vote", "withheld\n").settled())
	must(t, d.Format(fixtureInfo, false))
	wantVote(t, "after the format", d, storage.Vote{})
}

// TestNoticeVote: only a gojn.vote that withholds changes the vote, and only that of a formatted journal which is not between the halves of
// an upgrade.
func TestNoticeVote(t *testing.T) {
	const file = rootDir + "/gojn.vote"
	for name, c := range map[string]struct {
		text    string
		prepare func(*vfs.Mem, *storage.Dir)
		want    storage.Vote
	}{
		"withheld":        {"withheld\n", func(*vfs.Mem, *storage.Dir) {}, storage.Vote{Withheld: true}},
		"granted":         {"granted by ann\n", func(*vfs.Mem, *storage.Dir) {}, storage.Vote{}},
		"half an upgrade": {"granted by ann\n", func(_ *vfs.Mem, d *storage.Dir) { must(t, d.PreUpgrade()) }, storage.Vote{}},
		"emptied":         {"withheld\n", func(mem *vfs.Mem, d *storage.Dir) { must(t, mem.RemoveAll(currentDir)); d.NoticeEmptied() }, storage.Vote{}},
	} {
		mem := formatted(t).settled()
		d := mustOpen(t, mem)
		must(t, d.FormatBy(fixtureInfo, true, storage.Origin{}, 0))
		c.prepare(mem, d)
		writeTo(t, mem, file, []byte(c.text))
		d.NoticeVote()
		wantVote(t, name, d, c.want)
	}
}
