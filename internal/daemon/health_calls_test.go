package daemon

import (
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/jnserver/health"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
)

func (n *node) journalHealth() health.Journal { return n.reporter.Health("").Journals[0] }

// writeSegments formats ns1, writes the finalized segments 1-10, 11-20, and 21-30, and writes txid 31 to an in-progress
// segment.
func writeSegments(t *testing.T, n *node) *nodetest.Client {
	t.Helper()
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(1, 10)
	for first := uint64(1); first < 30; first += 10 {
		c.Must(c.Journal(first, first+1, 9, 10))
		c.Must(c.Finalize(first, first+9))
		c.Must(c.StartSegment(first + 10))
		c.Must(c.Journal(first+10, first+10, 1, 10))
	}
	return c
}

func requestManifest(c *nodetest.Client, from uint64) {
	c.Must(c.Call("getEditLogManifest", &pb.GetEditLogManifestRequestProto{Jid: c.ID(), SinceTxId: new(from)},
		&pb.GetEditLogManifestResponseProto{}))
}

// TestHealthReportsLastCallAndPurge: /health reports the writer's last accepted call, the oldest txid, and the time of
// the last purge, even if that purge removed nothing.
func TestHealthReportsLastCallAndPurge(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	n := startNodeOn(t, vfs.OS(), keys)
	c := writeSegments(t, n)
	last := n.journalHealth().LastCall
	for i, call := range []func(){
		func() { c.Must(c.Journal(31, 32, 1, 10)) }, func() { c.Must(c.Purge(2)) }, func() { c.NewEpoch() },
	} {
		call()
		now := n.journalHealth().LastCall
		if now.Client != "127.0.0.1" || !now.At.After(last.At) {
			t.Errorf("call %d: %+v after %+v", i, now, last)
		}
		last = now
	}
	other := nodetest.Dial(t, n.addr(), "ns1")
	requestManifest(other, 1)
	_ = other.StartSegment(40) // fenced
	if j := n.journalHealth(); *j.LastCall != *last || j.OldestTxID != 1 || j.LastPurge.IsZero() {
		t.Errorf("%+v", j)
	}
	n.shutdown()
	n = startNodeOn(t, vfs.OS(), keys)
	<-n.opener.done
	if j := n.journalHealth(); j.LastCall != nil || j.OldestTxID != 1 || !j.LastPurge.IsZero() {
		t.Errorf("after a restart: %+v", j)
	}
}

// TestHealthReportsRequestsForPurgedEdits: a NameNode that needs purged edits is logged, and is reported until it
// requests edits that exist. The node stays healthy. A NameNode that only lists segments in order to purge them is not
// reported.
func TestHealthReportsRequestsForPurgedEdits(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	n := startNodeOn(t, vfs.OS(), keys)
	want := func(when string, from int64) {
		t.Helper()
		j := n.journalHealth()
		if got := j.AskedForPurged; !j.OK() || j.OldestTxID != 21 || len(got) != int(min(from, 1)) || from > 0 && int64(got[0].From) != from {
			t.Errorf("%s: %+v", when, j)
		}
	}
	writer, healthy, slow := writeSegments(t, n), nodetest.Dial(t, n.addr(), "ns1"), nodetest.Dial(t, n.addr(), "ns1")
	requestManifest(slow, 1)
	requestManifest(healthy, 31)
	writer.Must(writer.Purge(21))
	n.log.Await(t, nil, 1, "msg=purged") // stopping earlier would leave purged files behind
	requestManifest(writer, 5)
	requestManifest(healthy, 5)
	requestManifest(nodetest.Dial(t, n.addr(), "ns1"), 0)
	want("after a checkpoint", 0)
	requestManifest(slow, 11)
	requestManifest(slow, 11)
	want("a standby that has fallen behind", 11)
	if got := n.log.Matching("asks for edits that are purged", "journalnode status", "client=127.0.0.1", "from=11", "oldest=21"); len(got) != 1 {
		t.Errorf("log:\n%s", n.log.Text())
	}
	n.shutdown()

	n = startNodeOn(t, vfs.OS(), keys)
	requestManifest(nodetest.Dial(t, n.addr(), "ns1"), 11)
	requestManifest(nodetest.Dial(t, n.addr(), "ns1"), 11)
	want("it is started twice, and the node once", 11)
	requestManifest(nodetest.Dial(t, n.addr(), "ns1"), 21)
	want("with a new image", 0)
}
