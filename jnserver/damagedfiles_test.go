package jnserver_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// smallFile describes the test cases for one metadata file in current/.
type smallFile struct {
	name string
	// read makes the calls of a NameNode, and returns the value that the journal read from the file or the error with
	// which it refused the file.
	read func(j *jnserver.Journal, w *jt.Writer) (value string, err error)
	// contents maps test contents to the value that read should return, or to "" if the file should be refused.
	contents map[string]string
}

const missing = "(no file)" // a key in smallFile.contents that removes the file

// smallFiles returns the metadata files of a journal whose segment 4-8 was written in epoch 1 and accepted in epoch 12,
// with txid 6 committed. Package storage tests the syntax of these files.
func smallFiles() []smallFile {
	epochs := func(j *jnserver.Journal, w *jt.Writer) (string, error) {
		_, _ = j.LastPromisedEpoch() // retries the files that could not be read
		s := j.Snapshot()
		if s.EpochErr != nil {
			w.Epoch = 100
			if _, _, err := j.NewEpoch(jt.Info, 100, "10.0.0.1"); err == nil || j.Heartbeat(w.Info()) == nil {
				return "promised without knowing the last promise", nil
			}
		}
		return fmt.Sprintf("promised %d, writer %d", s.Promised, s.Writer), s.EpochErr
	}
	return []smallFile{
		{"VERSION", func(j *jnserver.Journal, _ *jt.Writer) (string, error) {
			_, _, err := j.NewEpoch(jt.Info, 13, "10.0.0.1")
			return j.Snapshot().Info.String(), err
		}, map[string]string{missing: "", "": "", strings.Repeat("x", 1<<20): "", string(noise(4096)): ""}},
		{"last-promised-epoch", epochs, map[string]string{
			"13\n": "promised 13, writer 1", "11\n": "", "0\n": "", "012\n": "", missing: "", strings.Repeat("1", 1<<20): "",
		}},
		{"last-writer-epoch", epochs, map[string]string{
			"2\n": "promised 12, writer 2", "13\n": "", "-1\n": "", missing: "promised 12, writer 0",
		}},
		{"committed-txid", func(j *jnserver.Journal, w *jt.Writer) (string, error) {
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
		{"paxos/4", func(j *jnserver.Journal, w *jt.Writer) (string, error) {
			answer, err := j.PrepareRecovery(w.Info(), 4)
			return fmt.Sprintf("%v accepted in %d", answer.Segment, answer.AcceptedIn), err
		}, map[string]string{"": "", string(noise(4096)): "", "\xff\xff\xff\xff\x7f": ""}},
	}
}

// try starts a node with the given contents in the file, and returns the value read or "" if the file is refused. It
// checks that a refused file is left unchanged, is reported by Health, and can be restored without a restart.
func (f smallFile) try(t *testing.T, disk *memfs.Mem, content string) (value string) {
	t.Helper()
	mem, name := jt.Everything(disk), jt.Root+"/current/"+f.name
	good := jt.ReadFile(t, mem, name)
	if content == missing {
		jt.Must(t, mem.Remove(name))
	} else {
		jt.WriteFile(t, mem, name, []byte(content))
	}
	n := jnserver.NewNode(jnserver.Config{Env: jnservertest.NewEnv(mem, jt.NoFetch), EditsDir: jt.EditsDir})
	defer func() { jt.Must(t, n.Close()) }()
	w := &jt.Writer{Epoch: 12}
	j, err := n.Journal("ns1", "")
	if err == nil {
		value, err = f.read(j, w)
	}
	if err == nil || strings.Contains(err.Error(), "Incompatible") { // a valid VERSION file of another namespace
		return value
	}
	if content != missing && string(jt.ReadFile(t, mem, name)) != content {
		t.Errorf("%s was refused and overwritten: %v", f.name, err)
	}
	if h := n.Health(); f.name != "paxos/4" && (len(h) != 1 || h[0].OpenError == "") {
		t.Errorf("%s was refused, and health is %+v", f.name, h)
	}
	jt.WriteFile(t, mem, name, good)
	j, err = n.Journal("ns1", "")
	jt.Must(t, err)
	w.Epoch = 12
	_, err = f.read(j, w)
	if h := n.Health(); err != nil || len(h) != 1 || h[0].OpenError != "" {
		t.Errorf("%s was repaired: %v, health %+v", f.name, err, h)
	}
	return ""
}

// TestDamagedFiles: a metadata file that is malformed or contradicts the others is refused and never overwritten. The
// running node recovers once the file is repaired.
func TestDamagedFiles(t *testing.T) {
	disk := jt.DiskAfterAccept(t)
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

// TestEachDamagedByteOfAFile: flipping a bit in any byte of a metadata file, or truncating it at any length, never
// yields a false recovery record and can always be repaired.
func TestEachDamagedByteOfAFile(t *testing.T) {
	skipUnderRace(t)
	disk := jt.DiskAfterAccept(t)
	r := rand.New(rand.NewPCG(1, 2))
	for _, f := range smallFiles() {
		t.Run(f.name, func(t *testing.T) {
			good := string(jt.ReadFile(t, disk, jt.Root+"/current/"+f.name))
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
