package jnserver_test

import (
	"bytes"
	"errors"
	"io/fs"
	"strings"
	"testing"

	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestBadTransactionCounts: a number of transactions that is negative in Java, or reaches beyond the last txid, is
// refused and changes nothing.
func TestBadTransactionCounts(t *testing.T) {
	n := newNode(t, newConfig(memfs.New(), jt.NoFetch))
	c := nameNode(t, newClient(t, n), "ns1")
	_, _, _ = c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1)
	const refused = "FAIL java.lang.IllegalArgumentException Bad number of transactions"
	if got := c.journal(c.info(1, -1), 1, 1, 0xffffffff, nil); !strings.HasPrefix(got, refused) {
		t.Error(got)
	}
	if got := c.journal(c.info(1, -1), 1, 1<<63-1, 2, nil); !strings.HasPrefix(got, refused) {
		t.Error(got)
	}
	if got := c.start(1, 1<<63); !strings.HasPrefix(got, "FAIL java.lang.IllegalArgumentException Bad txid") {
		t.Error(got)
	}
	if got := c.edits(c.info(1, -1), 1, 1, 2); got != "OK null" {
		t.Error(got)
	}
}

// writeSpyFS passes each buffer that is written to an in-progress segment to a callback, so that a test can check its
// address.
type writeSpyFS struct {
	vfs.FS
	written func(p []byte)
}

func (f writeSpyFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	file, err := f.FS.OpenFile(name, flag, perm)
	if err != nil || !strings.Contains(name, "edits_inprogress") {
		return file, err
	}
	return writeSpyFile{file, f.written}, nil
}

type writeSpyFile struct {
	vfs.File
	written func(p []byte)
}

func (f writeSpyFile) WriteAt(p []byte, off int64) (int, error) {
	f.written(p)
	return f.File.WriteAt(p, off)
}

// TestWriteDoesNotCopy: a batch goes to the file in one write from the memory in which it was received.
func TestWriteDoesNotCopy(t *testing.T) {
	var wrote [][]byte
	fsys := writeSpyFS{memfs.New(), func(p []byte) { wrote = append(wrote, p) }}
	j, w := jnservertest.Written(t, jnservertest.NewEnv(fsys, jt.NoFetch))
	b := jt.Writes(4, 9, 30000)
	if len(b.Records) >= 1<<20 {
		t.Fatal("the batch is for a file without more padding")
	}
	wrote = nil
	jt.Must(t, j.Write(w.Info(), b))
	if len(wrote) != 1 || len(wrote[0]) != len(b.Records) || &wrote[0][0] != &b.Records[0] {
		t.Errorf("%d writes; the batch was copied", len(wrote))
	}
	// What does not fit is preceded by padding, and still written at once.
	big := jt.Writes(4, 30001, 150000)
	wrote = nil
	jt.Must(t, j.Write(w.Info(), big))
	last := wrote[len(wrote)-1]
	if len(last) != len(big.Records) || &last[0] != &big.Records[0] {
		t.Error("a large batch was cut or copied")
	}
	for _, p := range wrote[:len(wrote)-1] {
		if len(p) > 1<<20 || len(bytes.Trim(p, "\xff")) > 0 {
			t.Errorf("%d bytes before the batch", len(p))
		}
	}
	if s := j.Snapshot(); s.Highest != 150000 {
		t.Errorf("highest %d", s.Highest)
	}
}

// TestFormatOfWipedNode: a node that has lost its disk accepts a format without force, but stays out of failovers if a
// peer has promised an epoch.
func TestFormatOfWipedNode(t *testing.T) {
	for _, c := range []struct {
		name          string
		peers         *jt.Peers
		force         bool
		wantsWithheld bool
	}{
		{"another has promised", &jt.Peers{Highest: 7, Promised: errors.New("jn2 has promised 7")}, false, true},
		{"none has", &jt.Peers{Promised: errors.New("jn2 is not formatted")}, false, false},
		{"all are to be formatted", &jt.Peers{Highest: 7, Promised: errors.New("jn2 has promised 7")}, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := newConfig(memfs.New(), jt.NoFetch)
			cfg.Peers = c.peers
			n := newNode(t, cfg)
			client := nameNode(t, newClient(t, n), "ns1")
			if got := client.format(c.force, nil); !strings.HasPrefix(got, "OK") {
				t.Fatal(got)
			}
			j, err := n.Journal("ns1", "")
			jt.Must(t, err)
			jt.WantWithheld(t, j, c.wantsWithheld)
		})
	}
}

// TestFormatDuringNewEpoch: newEpoch fails without promising the epoch if the journal is formatted while the call
// is querying the peers.
func TestFormatDuringNewEpoch(t *testing.T) {
	peers := &jt.Peers{Highest: 2, Promised: errors.New("jn3 has promised 2")}
	_, mem, env := jnservertest.Wiped(t, peers)
	cfg := newConfig(jt.Everything(mem), jt.NoFetch)
	cfg.Peers, cfg.LockOwner = peers, env.LockOwner
	n := newNode(t, cfg)
	j, err := n.Journal("ns1", "")
	jt.Must(t, err)
	jt.Must(t, j.LearnPromise(2))
	peers.Meantime = func() {
		request := jt.FormatRequest()
		request.Force = new(true)
		if err := j.Format(request); err != nil {
			t.Error(err)
		}
	}
	if got := nameNode(t, newClient(t, n), "ns1").newEpoch(3, nil); !strings.Contains(got, "was formatted while") || j.Snapshot().Promised != 0 {
		t.Errorf("%s; promised %d", got, j.Snapshot().Promised)
	}
}

// TestFencedWriterAtWipedNode: a node that has lost its disk learns its peers' promised epoch, and so rejects a
// NameNode that they have fenced.
func TestFencedWriterAtWipedNode(t *testing.T) {
	peers := &jt.Peers{Highest: 2, Promised: errors.New("jn3 has promised 2")}
	_, mem, env := jnservertest.Wiped(t, peers)
	cfg := newConfig(jt.Everything(mem), jt.NoFetch)
	cfg.Peers = peers
	cfg.LockOwner = env.LockOwner
	n := newNode(t, cfg)
	client := nameNode(t, newClient(t, n), "ns1")
	if got := client.start(1, 4); !strings.Contains(got, "less than the last promised epoch 2") {
		t.Errorf("the fenced writer: %s", got)
	}
	j, err := n.Journal("ns1", "")
	jt.Must(t, err)
	jt.WantWithheld(t, j, true)
	if got := client.start(2, 4); !strings.HasPrefix(got, "OK") {
		t.Errorf("the present writer: %s", got)
	}
	jt.WantWithheld(t, j, false)
}

// TestWriterAtWipedNode: on a node that has lost its disk, every startLogSegment and acceptRecovery queries the peers.
// The epoch learned from them survives a power failure, even if too few peers responded.
func TestWriterAtWipedNode(t *testing.T) {
	for name, call := range map[string]func(c *rpcClient, epoch uint64) string{
		"startLogSegment": func(c *rpcClient, epoch uint64) string { return c.start(epoch, 4) },
		"acceptRecovery":  func(c *rpcClient, epoch uint64) string { return c.accept(c.info(epoch, 0), 1, 4, true, "http://jn2/x") },
	} {
		peers := &jt.Peers{Highest: 3, Unheard: errors.New("jn3 is silent")}
		_, mem, env := jnservertest.Wiped(t, peers)
		var disk *memfs.Mem
		connect := func(on *memfs.Mem) *rpcClient {
			cfg := newConfig(on, jt.FetchBytes(jt.SegmentFile(1, 4)))
			disk, cfg.Peers, cfg.LockOwner = on, peers, env.LockOwner
			return nameNode(t, newClient(t, newNode(t, cfg)), "ns1")
		}
		client := connect(jt.Everything(mem))
		want := func(epoch uint64, part string) {
			t.Helper()
			if got := call(client, epoch); !strings.Contains(got, part) {
				t.Errorf("%s of epoch %d: %s, want %s", name, epoch, got, part)
			}
		}
		want(2, "less than the last promised epoch 3")
		client, peers.Highest = connect(disk.CrashClone(func() bool { return false })), 0
		want(2, "less than the last promised epoch 3")
		want(3, "jn3 is silent")
		peers.Highest, peers.Unheard = 1<<60, nil // which is not recorded
		want(3, "less than the last promised epoch")
		peers.Highest = 3
		want(3, "OK")
	}
}
