package storage_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
)

// TestContentsOfFiles: Contents reports the committed txid, each recovery record or its error, and the voting state. A corrupt
// last-promised-epoch still counts as a promise, and gojn.vote is ignored once there is a writer epoch.
func TestContentsOfFiles(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, d.SetPaxos(st.AcceptedRecord))
	d.disk.Put("current/paxos/4", "").Put("current/last-promised-epoch", "x").Put(storage.VoteName, "withheld\n")
	c, err := d.Contents()
	if err != nil || c.Committed != 8 || !c.HasPromise || c.Marked || c.Withheld {
		t.Errorf("%+v, %v", c, err)
	}
	if r := c.Records; len(r) != 2 || r[0].Start != 4 || r[0].Err == nil || r[1].PaxosRecord != st.AcceptedRecord || r[1].Err != nil {
		t.Errorf("records: %+v", r)
	}
}

// TestContentsAside: only files that end in .empty, .stale or .trash count as segments that were set aside.
func TestContentsAside(t *testing.T) {
	for suffix, want := range map[string]bool{".empty": true, ".stale": true, ".trash": true, ".torn": false} {
		disk := st.Formatted(t).Put(st.InProgress(10)+suffix, "")
		if c, err := storage.ViewOf(disk.Mem, st.RootDir).Contents(); err != nil || c.Aside != want {
			t.Errorf("%s: %t, %v", suffix, c.Aside, err)
		}
	}
}

// TestViewDetectsDirectoryProblems: Contents rejects a directory in the middle of a format or upgrade, Examine lists the problems, and
// Summarize reports that the journal votes only if its VERSION and epochs are valid.
func TestViewDetectsDirectoryProblems(t *testing.T) {
	says := func(err error, words string) bool {
		return (err == nil) == (words == "") && strings.Contains(fmt.Sprint(err), words)
	}
	for name, c := range map[string]struct {
		disk             *st.Disk
		refusal, problem string // expected in the errors from Contents and Examine, respectively
		votes            bool
	}{
		"healthy":             {st.Formatted(t), "", "", true},
		"empty":               {st.NewDisk(t), "", "", false},
		"a format began":      {st.Formatted(t).Mkdir("formatted.tmp"), "", "", true},
		"interrupted format":  {st.Formatted(t).Rename("current", "formatted.tmp"), "in the middle", "", false},
		"interrupted upgrade": {st.Formatted(t).Mkdir("previous.tmp"), "in the middle", "in the middle", true},
		"inconsistent":        {st.Formatted(t).Mkdir("previous.tmp").Mkdir("removed.tmp"), "too many", "too many", true},
		"no VERSION":          {st.Formatted(t).Remove("current/VERSION"), "", "there is no VERSION", false},
		"promise too low":     {st.Formatted(t).Put("current/last-promised-epoch", "3\n"), "", "one of them is damaged", false},
		"an empty record":     {st.Formatted(t).Put("current/paxos/7", ""), "", "Bad persisted data", true},
	} {
		v := storage.ViewOf(c.disk.Mem, st.RootDir)
		if _, err := v.Contents(); !says(err, c.refusal) {
			t.Errorf("%s: Contents: %v", name, err)
		}
		if got := v.Examine().Problems; (got == nil) != (c.problem == "") || !says(errors.Join(got...), c.problem) {
			t.Errorf("%s: Examine: %#v", name, got)
		}
		if s, err := v.Summarize(); err != nil || s.Votes != c.votes {
			t.Errorf("%s: Summarize: %+v, %v", name, s, err)
		}
	}
}

// TestSummaryOfAFailingDisk: Summarize returns a disk error instead of reporting that the journal has no promised epoch.
func TestSummaryOfAFailingDisk(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	d.fail("readat", "current/last-promised-epoch")
	d.wantEIO(errorOfPair(d.Summarize()))
}

// TestReadNameNodeVersion: a namespace is taken from the VERSION of a NameNode or a JournalNode, but not from that of a DataNode.
func TestReadNameNodeVersion(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	text := d.disk.Read("current/VERSION")
	for kind, want := range map[string]bool{"JOURNAL_NODE": true, "NAME_NODE": true, "DATA_NODE": false} {
		d.disk.Put("current/VERSION", strings.ReplaceAll(text, "JOURNAL_NODE", kind))
		if info, err := storage.ReadNameNodeVersion(d.FS(), st.CurrentDir); (err == nil) != want || want && info != st.FixtureInfo {
			t.Errorf("%s: %v, %v", kind, info, err)
		}
	}
	d.fail("readat", "current/VERSION")
	d.wantEIO(errorOfPair(storage.ReadNameNodeVersion(d.FS(), st.CurrentDir)))
}
