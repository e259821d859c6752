package check

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// files maps file names to contents.
type files map[string]string

func (f files) write(t *testing.T, dir string) {
	t.Helper()
	for name, text := range f {
		name = filepath.Join(dir, name)
		st.Must(t, os.MkdirAll(filepath.Dir(name), 0o755))
		st.Must(t, os.WriteFile(name, []byte(text), 0o644))
	}
}

// vary returns the given states, plus a copy of each state for each of the possible contents of the named file.
func vary(states []files, name string, contents ...string) []files {
	all := slices.Clone(states)
	for _, state := range states {
		for _, text := range contents {
			with := maps.Clone(state)
			with[name] = text
			all = append(all, with)
		}
	}
	return all
}

const versionFile = "namespaceID=4711\nclusterID=CID-test\ncTime=0\nstorageType=JOURNAL_NODE\nlayoutVersion=-66\n"

func voteStates() []files {
	states := []files{{"current/VERSION": versionFile}}
	states = vary(states, "current/last-promised-epoch", "10\n")
	states = vary(states, "current/last-writer-epoch", "0\n", "9\n", "+10\r\n")
	states = vary(states, "gojn.vote", "withheld\n", "withheld by fsck, at epoch 3\n", "granted lost disks\n", "granted\n", "")
	states = vary(states, "current/gojn.refused", "0\n", "9\n", "10\n", "x")
	states = vary(states, st.Finalized(1, 3)+".rejected", "")
	for _, dir := range []string{"previous.tmp", "removed.tmp"} { // an interrupted upgrade, and an interrupted rollback
		state := files{dir + "/VERSION": versionFile}
		if dir == "removed.tmp" {
			state["previous/VERSION"] = versionFile
		}
		states = append(states, vary(vary([]files{state}, dir+"/last-promised-epoch", "10\n"), "gojn.vote", "withheld\n")...)
	}
	return append(states, files{"gojn.vote": "withheld\n"}, // not formatted
		files{"current/VERSION": versionFile, "current/last-promised-epoch": "1\n", "current/last-writer-epoch": "", "gojn.vote": "withheld\n"})
}

// nodeWithholds reports whether a node started on these files would refuse to take part in a failover.
func nodeWithholds(t *testing.T, state files) bool {
	t.Helper()
	disk := st.DiskOn(t, memfs.New())
	for name, text := range state {
		disk.Mkdir(filepath.Dir(name)).Put(name, text)
	}
	d, err := jnserver.OpenDir(st.Options(disk.Mem), fulldisk.ReserveSize{}, nil)
	if err != nil {
		t.Fatalf("%q: %v", state, err)
	}
	defer d.Close()
	return d.Vote().Withheld || d.PutIn() != nil
}

const editsDirKey = "dfs.journalnode.edits.dir"

// failedVotes runs Votes with the given site file, and returns the texts of the failures.
func failedVotes(t *testing.T, site map[string]string) (texts []string) {
	t.Helper()
	for _, f := range Votes(hadoopconf.Options{ConfDir: nodetest.ConfDir(t, site)}) {
		if f.Verdict != OK {
			texts = append(texts, f.Text)
		}
	}
	return texts
}

// TestVotes: the check fails for exactly those journals that a restarted node would keep out of failovers, in all edits
// directories, and although the node would reject another setting.
func TestVotes(t *testing.T) {
	top, states := t.TempDir(), voteStates()
	dirs := []string{filepath.Join(top, "edits"), filepath.Join(top, "other edits")}
	journal := func(i int) string { return filepath.Join(dirs[i%2], fmt.Sprint("ns", i)) }
	for i, state := range states {
		state.write(t, journal(i))
	}
	files{"a file": "", "name/current/VERSION": strings.Replace(versionFile, "JOURNAL_NODE", "NAME_NODE", 1)}.write(t, dirs[0])
	failed := failedVotes(t, map[string]string{"top": top, "dfs.nameservices": "a,b", "dfs.journalnode.rpc-address": "host:eight",
		editsDirKey: dirs[0], editsDirKey + ".a": "${top}/other edits/", editsDirKey + ".b": top + "/missing"})
	withheld := 0
	for i, state := range states {
		want := nodeWithholds(t, state)
		if got := slices.Contains(failed, journal(i)+" does not vote"); got != want {
			t.Errorf("the check objects: %t; the node withholds its vote: %t; the files: %q", got, want, state)
		}
		if want {
			withheld++
		}
	}
	if len(failed) != withheld || withheld == 0 || withheld == len(states) {
		t.Errorf("the check has %d failures, and %d of %d journals do not vote", len(failed), withheld, len(states))
	}
}

// TestVotes_Unknown: the check fails if it cannot determine an edits directory, or cannot read the directory or one of its
// journals.
func TestVotes_Unknown(t *testing.T) {
	dir, inconsistent := t.TempDir(), t.TempDir()
	loop := filepath.Join(dir, "loop") // not even root can read it
	st.Must(t, os.Symlink(loop, loop))
	files{"ns1/previous.tmp/VERSION": versionFile, "ns1/removed.tmp/VERSION": versionFile}.write(t, inconsistent)
	for _, edits := range []string{"relative", "/${undefined}/edits", "${" + editsDirKey + "}/x", loop, dir, inconsistent} {
		failed := failedVotes(t, map[string]string{editsDirKey: edits})
		if len(failed) != 1 || !strings.HasPrefix(failed[0], "cannot tell whether the journal votes") {
			t.Errorf("%s: %q", edits, failed)
		}
	}
}
