package daemon

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"gojn/internal/base/logging"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestStartsDespiteHungDisk: if one of two disks hangs during startup, the node serves the journals on the other
// disk.
func TestStartsDespiteHungDisk(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	dir := t.TempDir()
	bad, good := filepath.Join(dir, "bad"), filepath.Join(dir, "good")
	keys := nodetest.With(nodetest.Loopback(dir), "dfs.nameservices", "ns1,ns2",
		"dfs.journalnode.edits.dir.ns1", bad, "dfs.journalnode.edits.dir.ns2", good)
	for jid, at := range map[string]string{"ns1": bad, "ns2": good} {
		before := startNodeOn(t, vfs.OS(), nodetest.With(nodetest.Loopback(dir), "dfs.journalnode.edits.dir", at))
		c := nodetest.Dial(t, before.addr(), jid)
		nodetest.Must(t, c.Format())
		c.Close()
		before.shutdown()
	}
	g := newDiskGate(func(op memfs.Op) bool { return strings.HasPrefix(op.Path, bad) })
	m := nodetest.NewServiceManager(t)
	t.Setenv("NOTIFY_SOCKET", m.Path)
	settings, conf := configure(t, keys)
	log := nodetest.NewLog()
	notifier := newSystemd(logging.NewLogger(log))
	notifier.openTimeout, notifier.interval = time.Millisecond, time.Millisecond
	d, err := testOptions.start(settings, conf, g.wrap(vfs.OS()), logging.NewLogger(log))
	nodetest.Must(t, err)
	notifier.startReporting(d)
	if len(log.Matching("level=WARN", "a disk does not respond", bad)) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
	addresses := "; RPC " + d.rpcAddr.String() + ", HTTP " + strings.TrimPrefix(d.webURL, "http://")
	output := m.ReadUntil("STATUS=1 journal: ns2; not receiving edits: ns2; waiting for the disk of " + bad + addresses)
	if !strings.Contains(strings.Join(output, "\n"), "READY=1\n") {
		t.Errorf("%q", output)
	}
	c := nodetest.Dial(t, d.rpcAddr.String(), "ns2")
	if ok, err := c.IsFormatted(); !ok || err != nil {
		t.Errorf("the journal on the good disk: %t, %v", ok, err)
	}
	c.Close()
	g.release()
	m.ReadUntil("STATUS=2 journals: ns1, ns2; not receiving edits: ns1, ns2" + addresses)
	d.stop(logging.NewLogger(log), nil)
	m.ReadUntil("STOPPING=1")
}

// TestNewSegmentDuringStartupVerification: while startup is blocked on rewriting the last segment to make it durable,
// monitoring reports the journal as not open and omits its txids. The journal becomes healthy when the writer starts a
// new segment.
func TestNewSegmentDuringStartupVerification(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	before := startNodeOn(t, vfs.OS(), keys)
	epoch := writeSegments(t, before).Epoch
	before.shutdown()
	g := newDiskGate(func(op memfs.Op) bool { return op.Kind == "sync" && strings.HasSuffix(op.Path, "gojn.renewed") })
	n := startNodeOn(t, g.wrap(vfs.OS()), keys)
	defer g.release()
	<-g.waiting
	c := nodetest.Dial(t, n.addr(), "ns1")
	if ok, err := c.IsFormatted(); !ok || err != nil {
		t.Fatalf("isFormatted: %t, %v", ok, err)
	}
	n.awaitProblem(t, "not open yet")
	if _, beans := nodetest.Get(t, n.webURL+"/jmx"); strings.Contains(beans, "LastWrittenTxId") {
		t.Error("the journal has a bean before its end is known")
	}
	c.Epoch = epoch
	if err := c.Finalize(31, 31); err == nil || !strings.Contains(err.Error(), "still being verified") {
		t.Errorf("finalizeLogSegment: %v", err)
	}
	c.Must(c.StartSegment(32))
	n.awaitProblem(t)
}
