package journal_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage/vfs"
)

// smallFile is a file of current/ beside the segments.
type smallFile struct {
	name string
	// read lets a writer come, and returns what the journal has from the file, or why it refuses it.
	read func(j *journal.Journal, w *writer) (value string, err error)
	// contents are other contents, and what is read from them; "": refused.
	contents map[string]string
}

const missing = "(no file)" // for smallFile.contents

// smallFiles are the files of a journal whose segment 4-8 was written by epoch 1 and accepted in epoch 12, with up to 6 committed. How
// numbers and VERSION may be spelt is in the tests of storage.
func smallFiles() []smallFile {
	epochs := func(j *journal.Journal, w *writer) (string, error) {
		_, _ = j.LastPromisedEpoch() // reads again what could not be read
		s := j.Snapshot()
		if s.EpochErr != nil {
			w.Epoch = 100
			if _, _, err := j.NewEpoch(fixtureInfo, 100, "10.0.0.1"); err == nil || j.Heartbeat(w.Info()) == nil {
				return "promised without knowing the last promise", nil
			}
		}
		return fmt.Sprintf("promised %d, writer %d", s.Promised, s.Writer), s.EpochErr
	}
	return []smallFile{
		{"VERSION", func(j *journal.Journal, _ *writer) (string, error) {
			_, _, err := j.NewEpoch(fixtureInfo, 13, "10.0.0.1")
			return j.Snapshot().Info.String(), err
		}, map[string]string{missing: "", "": "", strings.Repeat("x", 1<<20): "", string(noise(4096)): ""}},
		{"last-promised-epoch", epochs, map[string]string{
			"13\n": "promised 13, writer 1", "11\n": "", "0\n": "", "012\n": "", missing: "", strings.Repeat("1", 1<<20): "",
		}},
		{"last-writer-epoch", epochs, map[string]string{
			"2\n": "promised 12, writer 2", "13\n": "", "-1\n": "", missing: "promised 12, writer 0",
		}},
		{"committed-txid", func(j *journal.Journal, w *writer) (string, error) {
			_, _ = j.LastPromisedEpoch()
			committed := j.Snapshot().CommittedTxID()
			_, err := j.PrepareRecovery(w.Info(), 4)
			if _, manifestErr := j.EditLogManifest(1, true); err != nil && manifestErr == nil {
				return "listed without the committed txid", nil
			}
			return committed.String(), err
		}, map[string]string{
			"\x00\x00\x00\x00\x00\x00\x00\x05": "5", "\x00\x01\x00\x00\x00\x00\x00\x00": "281474976710656", "\x00\x01\x00\x00\x00\x00\x00\x01": "",
			"\xff\xff\xff\xff\xff\xff\xff\xfe": "", "\x00\x00\x06": "", string(make([]byte, 1<<20)): "", "": "none", missing: "none",
		}},
		{"paxos/4", func(j *journal.Journal, w *writer) (string, error) {
			answer, err := j.PrepareRecovery(w.Info(), 4)
			return fmt.Sprintf("%v accepted in %d", answer.Segment, answer.AcceptedIn), err
		}, map[string]string{"": "", string(noise(4096)): "", "\xff\xff\xff\xff\x7f": ""}},
	}
}

// try starts a node where the file has another content. A refusal leaves the file as it is, shows in health, and ends in the running
// node when the good content is back.
func (f smallFile) try(t *testing.T, disk *vfs.Mem, content string) (value string) {
	t.Helper()
	mem, name := everything(disk), journalRoot+"/current/"+f.name
	good := readFrom(t, mem, name)
	if content == missing {
		must(t, mem.Remove(name))
	} else {
		writeTo(t, mem, name, []byte(content))
	}
	n := jnserver.NewNode(jnserver.Config{Env: newEnv(mem, noFetch), EditsDir: editsDir})
	defer func() { must(t, n.Close()) }()
	w := &writer{Epoch: 12}
	j, err := n.Journal("ns1", "")
	if err == nil {
		value, err = f.read(j, w)
	}
	if err == nil || strings.Contains(err.Error(), "Incompatible") { // the other namespace of a good VERSION
		return value
	}
	if content != missing && string(readFrom(t, mem, name)) != content {
		t.Errorf("%s was refused and overwritten: %v", f.name, err)
	}
	if h := n.Health(); f.name != "paxos/4" && (len(h) != 1 || h[0].OpenError == nil) {
		t.Errorf("%s was refused, and health is %+v", f.name, h)
	}
	writeTo(t, mem, name, good)
	j, err = n.Journal("ns1", "")
	must(t, err)
	w.Epoch = 12
	_, err = f.read(j, w)
	if h := n.Health(); err != nil || len(h) != 1 || h[0].OpenError != nil {
		t.Errorf("%s was repaired: %v, health %+v", f.name, err, h)
	}
	return ""
}

// TestDamagedFiles: a small file that contradicts the others, or that no JournalNode writes, is refused and never overwritten; the running
// node serves again when it is repaired.
func TestDamagedFiles(t *testing.T) {
	disk := smallFileDisk(t)
	for _, f := range smallFiles() {
		t.Run(f.name, func(t *testing.T) {
			for content, want := range f.contents {
				if got := f.try(t, disk, content); got != want {
					t.Errorf("%.40q is read as %q, want %q", content, got, want)
				}
			}
		})
	}
}

// TestEachDamagedByteOfAFile: a changed bit in any byte of a small file, or a cut at any length, never makes up a recovery record, and
// can always be repaired.
func TestEachDamagedByteOfAFile(t *testing.T) {
	notForRaces(t)
	disk := smallFileDisk(t)
	r := rand.New(rand.NewPCG(1, 2))
	for _, f := range smallFiles() {
		t.Run(f.name, func(t *testing.T) {
			good := string(readFrom(t, disk, journalRoot+"/current/"+f.name))
			value := f.try(t, disk, good)
			for i := range good {
				b := []byte(good)
				b[i] ^= 1 << r.IntN(8)
				for _, content := range []string{string(b), good[:i]} {
					if got := f.try(t, disk, content); f.name == "paxos/4" && got != "" && got != value {
						t.Errorf("%q is read as %s", content, got)
					}
				}
			}
		})
	}
}
