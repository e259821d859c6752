package jnserver_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs/memfs"
)

// TestOpenedOnce: concurrent first calls for a journal open it only once.
func TestOpenedOnce(t *testing.T) {
	mem := memfs.New()
	jnservertest.CopyFixture(t, mem, "3.4.2", jt.Root+"/current")
	g := jt.NewGate()
	var locks atomic.Int64
	n := newNode(t, newConfig(memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "lock" {
			locks.Add(1)
			g.Pass()
		}
		return nil
	}), jt.NoFetch))
	g.Armed.Store(true)
	journals := make(chan *jnserver.Journal, 8)
	ask := func() {
		j, err := n.Journal("ns1", "")
		if err != nil {
			t.Error(err)
		}
		journals <- j
	}
	go ask()
	<-g.Arrived
	for range 7 {
		go ask()
	}
	// Another journal does not wait for this one's disk.
	if _, err := n.Journal("ns2", ""); err != nil {
		t.Error(err)
	}
	close(g.Open)
	first := <-journals
	for range 7 {
		if <-journals != first {
			t.Error("two Journals of one directory")
		}
	}
	if locks.Load() != 1 {
		t.Errorf("locked %d times", locks.Load())
	}
}

// TestUnknownJournals: calls for nonexistent journals create no files and register no journals or beans.
func TestUnknownJournals(t *testing.T) {
	mem := memfs.New()
	jt.Must(t, mem.MkdirAll(jt.EditsDir, 0o755))
	cfg := newConfig(mem, jt.NoFetch)
	cfg.EditsCache = 1 << 20
	n := newNode(t, cfg)
	c := nameNode(t, newClient(t, n), "")
	for i := range 200 {
		c.jid = fmt.Sprint("unknown", i)
		for _, w := range []struct{ got, want string }{
			{c.isFormatted(), "OK false"},
			{c.journalState(), notFormatted + ".."},
			{c.manifest(1, true), notFormatted + ".."},
			{c.journaledEdits(1, 5), "OK txnCount: 0"},
			{c.cTime(), "FAIL java.io.FileNotFoundException .."},
			{c.canRollBack(jt.Layout), "FAIL java.io.FileNotFoundException .."},
			{c.heartbeat(c.info(1, 5)), notFormatted + ".."},
			{c.newEpoch(1, nil), notFormatted + ".."},
			{c.edits(c.info(1, -1), 1, 1, 1), notFormatted + ".."},
			{c.start(1, 1), notFormatted + ".."},
			{c.finalize(1, 1, 1), notFormatted + ".."},
			{c.purge(1, 1), notFormatted + ".."},
			{c.prepare(1, 1), notFormatted + ".."},
			{c.accept(c.info(1, -1), 1, 1, true, "http://x/"), notFormatted + ".."},
			{c.format(false, func(s *storageInfoProto) { s.NamespceID = new(uint32) }), "FAIL java.lang.IllegalStateException .."},
			{c.discard(1), "FAIL java.io.IOException Invalid directory .."},
			{c.doPreUpgrade(), "FAIL java.lang.IllegalStateException .."},
			{c.doUpgrade(), "FAIL java.lang.IllegalStateException .."},
			{c.doFinalize(), "OK null"},
			{c.doRollback(), "OK null"},
		} {
			if !matches(w.got, w.want) && i == 0 {
				t.Errorf("got %s, want %s", w.got, w.want)
			}
		}
	}
	if got := jt.Names(t, mem, jt.EditsDir); len(got) != 0 {
		t.Errorf("created %v", got)
	}
	if len(n.Journals()) != 0 || len(n.Failed()) != 0 || len(n.Health()) != 0 || len(n.Beans(jnserver.NodeInfo{})) != 1 {
		t.Errorf("%d journals are remembered, %d failed, %d beans", len(n.Journals()), len(n.Failed()), len(n.Beans(jnserver.NodeInfo{})))
	}
	for _, jid := range []string{"", ".", "..", ".x", "a/b", "../x", "a\x00b"} {
		c.jid = jid
		for _, answer := range []string{c.isFormatted(), c.format(false, nil), c.heartbeat(c.info(1, -1))} {
			if !strings.HasPrefix(answer, "FAIL java.lang.IllegalArgumentException bad journal id:") {
				t.Errorf("%q: %s", jid, answer)
			}
		}
	}
}

// TestRefusedFormatDuringAnotherFormat: a refused format does not unregister its journal while another format of that
// journal is running, which would leak the directory lock.
func TestRefusedFormatDuringAnotherFormat(t *testing.T) {
	mem := memfs.New()
	refused, goOn := make(chan struct{}), make(chan struct{})       // the first format was refused; it may end
	inFormat, forgotten := make(chan struct{}), make(chan struct{}) // the second one is in the disk; it may go on
	block := false
	cfg := newConfig(memfs.Inject(mem, func(op memfs.Op) error {
		if block && (op.Kind == "mkdir" || op.Kind == "mkdirall") {
			block = false
			close(inFormat)
			<-forgotten
		}
		return nil
	}), jt.NoFetch)
	cfg.Audit = func(r jnserver.AuditRecord) {
		if r.Err != nil {
			close(refused)
			<-goOn
		}
	}
	n := newNode(t, cfg)
	client := newClient(t, n)
	call := func(nsID uint32) <-chan string {
		done := make(chan string, 1)
		go func() {
			c := nameNode(t, client, "ns1")
			info := c.namespace(nil)
			info.StorageInfo.NamespceID = &nsID
			done <- c.formatAs(info)
		}()
		return done
	}
	first := call(0)
	<-refused
	block = true
	second := call(5)
	<-inFormat
	close(goOn)
	if got := <-first; !strings.HasPrefix(got, "FAIL "+string(javaerr.IllegalState)) {
		t.Errorf("format of namespace 0: %s", got)
	}
	close(forgotten)
	if got := <-second; got != "OK null" {
		t.Errorf("format: %s", got)
	}
	j, err := n.Journal("ns1", "")
	jt.Must(t, err)
	if !j.Snapshot().Formatted() {
		t.Error("not formatted")
	}
}

// TestFailedJournals: if a journal cannot be opened, every call and Health report the reason until the journal is
// repaired or removed.
func TestFailedJournals(t *testing.T) {
	mem := memfs.New()
	n := newNode(t, newConfig(mem, jt.NoFetch))
	jnservertest.CopyFixture(t, mem, "3.4.2", jt.Root+"/current")
	version := jt.Root + "/current/VERSION"
	good := jt.ReadFile(t, mem, version)
	fail := func() {
		t.Helper()
		jt.WriteFile(t, mem, version, []byte("layoutVersion=-67\n"))
		for range 2 {
			_, err := n.Journal("ns1", "")
			jt.WantError(t, err, javaerr.InconsistentFSState, "file VERSION has namespaceID missing")
		}
		if h := n.Health(); len(h) != 1 || h[0].JournalID != "ns1" || h[0].OpenError == "" || len(n.Failed()) != 1 {
			t.Fatalf("health %v", h)
		}
	}
	fail()
	jt.Must(t, mem.Rename(jt.Root, jt.EditsDir+"/elsewhere"))
	if j, err := n.Journal("ns1", ""); err != nil || j.Snapshot().Formatted() || len(n.Health()) != 0 {
		t.Errorf("health of a journal that is gone: %v, %v", n.Health(), err)
	}
	jt.Must(t, mem.Rename(jt.EditsDir+"/elsewhere", jt.Root))
	fail()
	jt.WriteFile(t, mem, version, good)
	j, err := n.Journal("ns1", "")
	jt.Must(t, err)
	if epoch, err := j.LastPromisedEpoch(); err != nil || epoch != 2 {
		t.Errorf("state %d %v", epoch, err)
	}
	if h := n.Health(); len(h) != 1 || h[0].OpenError != "" || !h[0].Formatted {
		t.Errorf("health %v", h)
	}
}

// TestFailedJournalsBounded: the node tracks a limited number of journals that cannot be opened, each with its latest
// error.
func TestFailedJournalsBounded(t *testing.T) {
	mem := memfs.New()
	n := newNode(t, newConfig(mem, jt.NoFetch))
	for i := range 300 {
		jid := fmt.Sprint("bad", i)
		jt.WriteFile(t, mem, jt.EditsDir+"/"+jid+"/current/VERSION", nil)
		if _, err := n.Journal(jid, ""); err == nil {
			t.Fatal("opened")
		}
	}
	if failed := n.Failed(); len(failed) != 256 {
		t.Errorf("%d failed journals are remembered", len(failed))
	}
	lock, err := mem.OpenFile(jt.EditsDir+"/bad0/in_use.lock", os.O_RDWR|os.O_CREATE, 0o644)
	jt.Must(t, err)
	jt.Must(t, lock.Lock())
	defer func() { _ = lock.Close() }()
	_, err = n.Journal("bad0", "")
	if got := n.Failed()["bad0"]; !errors.Is(got, err) || !strings.Contains(got.Error(), "locked") {
		t.Errorf("the reason is %v, the last was %v", got, err)
	}
}

// TestLongNameservice: a nameservice of more than 255 bytes is not remembered, and so not sent to other nodes.
func TestLongNameservice(t *testing.T) {
	n := newNode(t, newConfig(memfs.New(), jt.NoFetch))
	c := newClient(t, n)
	jid, longest, long := "ns1", strings.Repeat("x", 255), strings.Repeat("x", 1<<20)
	nn := nameNode(t, c, jid)
	if got := nn.formatAs(nn.namespace(nil)); got != "OK null" {
		t.Fatal(got)
	}
	for _, name := range []struct{ named, want string }{{"east", "east"}, {long, "east"}, {longest + "x", "east"}, {longest, longest}} {
		req := &pb.IsFormattedRequestProto{Jid: &pb.JournalIdProto{Identifier: &jid}, NameServiceId: &name.named}
		jt.Must(t, c.Call(t.Context(), "isFormatted", req, &pb.IsFormattedResponseProto{}))
		if got := n.Nameservice(jid); got != name.want {
			t.Errorf("after one of %d bytes: %.300s", len(name.named), got)
		}
	}
}
