package daemon

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// healthResponse holds the fields of the /health response that these tests check.
type healthResponse struct {
	Status   string
	Journals []journalResponse
	Asked    []string
}

type journalResponse struct {
	JID, Status    string
	Formatted      bool
	OpenError      string
	Writing        bool
	WritingSegment *int64
	WritingSince   *time.Time
	NotWriting     string
	WriterError    string
	Refused        []struct {
		Call, Reason, Client string
		Count                int64
	}
}

// getHealth fetches /health and checks that the HTTP status code agrees with the status in the body.
func getHealth(t *testing.T, web string) healthResponse {
	t.Helper()
	resp, body := nodetest.Get(t, web+"/health")
	var h healthResponse
	nodetest.Must(t, json.Unmarshal([]byte(body), &h))
	if (resp.StatusCode == 200) != (h.Status == "ok") {
		t.Errorf("%s: %s", resp.Status, body)
	}
	return h
}

// getJournalHealth fetches /health, which must list exactly one journal, and returns that journal.
func getJournalHealth(t *testing.T, web string) journalResponse {
	t.Helper()
	h := getHealth(t, web)
	if len(h.Journals) != 1 {
		t.Fatalf("%+v", h)
	}
	return h.Journals[0]
}

func wantHealth(t *testing.T, web, when, status, reason string) {
	t.Helper()
	j := getJournalHealth(t, web)
	if j.Status != status || !strings.Contains(j.WriterError+j.OpenError, reason) {
		t.Errorf("%s: %+v, want %s with %q", when, j, status, reason)
	}
	if resp, _ := nodetest.Get(t, web+"/readyz"); resp.StatusCode != 200 {
		t.Errorf("%s: /readyz %s", when, resp.Status)
	}
}

func getInQuorum(t *testing.T, web string) (yes bool, reason string) {
	t.Helper()
	resp, body := nodetest.Get(t, web+"/in-quorum")
	var q struct {
		InQuorum bool
		Reason   string
		Journals []struct {
			JID, Reason string
			InQuorum    bool
		}
	}
	nodetest.Must(t, json.Unmarshal([]byte(body), &q))
	if q.InQuorum != (resp.StatusCode == 200) || !q.InQuorum && resp.StatusCode != 503 || q.Reason == "" || strings.Contains(q.Reason, "\n") {
		t.Errorf("%s: %s", resp.Status, body)
	}
	return q.InQuorum, q.Reason
}

// TestHealthReportsNotWritingAfterRestart: a restarted node is healthy, but reports that it is not writing until a new
// segment starts.
func TestHealthReportsNotWritingAfterRestart(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	before := startNodeOn(t, vfs.OS(), keys)
	c := nodetest.Dial(t, before.addr(), "ns1")
	c.Write(3, 10)
	if j := getJournalHealth(t, before.webURL); !j.Writing || *j.WritingSegment != 1 || j.WritingSince == nil || j.NotWriting != "" {
		t.Errorf("while it writes: %+v", j)
	}
	if yes, reason := getInQuorum(t, before.webURL); !yes {
		t.Error(reason)
	}
	before.shutdown()
	if len(before.log.Matching("the journal receives edits", "jid=ns1", "first=1")) != 1 || len(before.log.Matching("the journal receives no edits until", "the node is stopping")) != 1 {
		t.Errorf("log:\n%s", before.log.Text())
	}

	n := startNodeOn(t, vfs.OS(), keys)
	<-n.opener.done
	j := getJournalHealth(t, n.webURL)
	if j.Status != "ok" || j.Writing || j.WritingSegment != nil || !strings.Contains(j.NotWriting, "waiting for the next roll") {
		t.Errorf("after the restart: %+v", j)
	}
	nodetest.Poll(t, "the reason why it is not in the quorum", func() bool {
		yes, reason := getInQuorum(t, n.webURL)
		if yes {
			t.Fatal("in the quorum: ", reason)
		}
		return strings.Contains(reason, "dfs.namenode.shared.edits.dir is not set")
	})
	if b := nodetest.Bean(t, n.webURL, "Hadoop:service=JournalNode,name=JournalNodeWriter-ns1"); b["Writing"] != false || b["NotWriting"] != j.NotWriting {
		t.Errorf("%v", b)
	}
	if len(n.log.Matching("the journal receives no edits yet", "jid=ns1")) != 1 {
		t.Errorf("log:\n%s", n.log.Text())
	}
	c = nodetest.Dial(t, n.addr(), "ns1")
	c.NewEpoch()
	nodetest.Must(t, c.StartSegment(4))
	if j := getJournalHealth(t, n.webURL); !j.Writing || *j.WritingSegment != 4 {
		t.Errorf("after the roll: %+v", j)
	}
	if yes, reason := getInQuorum(t, n.webURL); !yes {
		t.Error(reason)
	}
	for first := uint64(4); first < 10; first++ { // later rolls must not repeat the log message
		nodetest.Must(t, c.Journal(first, first, 1, 10))
		nodetest.Must(t, c.Finalize(first, first))
		nodetest.Must(t, c.StartSegment(first+1))
	}
	if got := n.log.Matching("the journal receives edits", "jid=ns1"); len(got) != 1 {
		t.Errorf("%q", got)
	}
	if b := nodetest.Bean(t, n.webURL, "Hadoop:service=JournalNode,name=JournalNodeWriter-ns1"); b["Writing"] != true || b["WritingSegment"] != 10.0 {
		t.Errorf("%v", b)
	}
}

// TestHealthReportsNotWritingWhenOutOfSync: after an out-of-sequence batch, or a heartbeat in place of edits, a node
// reports that it is not writing until a new segment starts. Calls from a fenced writer have no such effect.
func TestHealthReportsNotWritingWhenOutOfSync(t *testing.T) {
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(3, 10)
	if err := c.Journal(1, 7, 1, 10); err == nil {
		t.Fatal("a gap was written")
	}
	if j := getJournalHealth(t, n.webURL); j.Status != "ok" || j.Writing || !strings.Contains(j.NotWriting, "expecting nextTxId=4") || len(j.Refused) != 1 {
		t.Errorf("%+v", j)
	}
	if yes, _ := getInQuorum(t, n.webURL); yes {
		t.Error("in the quorum")
	}
	nodetest.Must(t, c.StartSegment(10))
	nodetest.Must(t, c.Journal(10, 10, 1, 10))
	nodetest.Must(t, c.Call("heartbeat", &pb.HeartbeatRequestProto{ReqInfo: c.NextRequestInfo()}, &pb.HeartbeatResponseProto{}))
	if j := getJournalHealth(t, n.webURL); j.Writing || !strings.Contains(j.NotWriting, "heartbeats") {
		t.Errorf("with heartbeats: %+v", j)
	}
	nodetest.Must(t, c.StartSegment(20))
	fenced := nodetest.Dial(t, n.addr(), "ns1") // uses epoch 0
	_ = fenced.Journal(20, 20, 1, 10)
	_ = fenced.StartSegment(30)
	if j := getJournalHealth(t, n.webURL); j.Status != "ok" || !j.Writing || *j.WritingSegment != 20 {
		t.Errorf("after a fenced writer's calls: %+v", j)
	}
}

// TestHealthReportsFailedSegmentCreation: a journal is degraded while a new segment cannot be created.
func TestHealthReportsFailedSegmentCreation(t *testing.T) {
	var denied atomic.Bool
	fsys := memfs.Inject(vfs.OS(), func(op memfs.Op) error {
		if denied.Load() && op.Kind == "open" && strings.Contains(op.Path, "edits_inprogress") {
			return syscall.EACCES
		}
		return nil
	})
	n := startNodeOn(t, fsys, nodetest.Loopback(t.TempDir()))
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(3, 10)
	denied.Store(true)
	nodetest.Must(t, c.Finalize(1, 3))
	for range 2 {
		if err := c.StartSegment(4); err == nil {
			t.Fatal("a segment that cannot be made was started")
		}
	}
	wantHealth(t, n.webURL, "refused", "degraded", "startLogSegment call from 127.0.0.1 was refused")
	if yes, reason := getInQuorum(t, n.webURL); yes || !strings.Contains(reason, "permission denied") {
		t.Error(reason)
	}
	nodetest.Must(t, c.Call("heartbeat", &pb.HeartbeatRequestProto{ReqInfo: c.NextRequestInfo()}, &pb.HeartbeatResponseProto{}))
	wantHealth(t, n.webURL, "a heartbeat mends nothing", "degraded", "permission denied")
	denied.Store(false)
	nodetest.Must(t, c.StartSegment(4))
	wantHealth(t, n.webURL, "mended", "ok", "")
}

// TestHealthReportsMovedEditsDir: a journal is degraded while its directory is moved away.
func TestHealthReportsMovedEditsDir(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	n := startNodeOn(t, vfs.OS(), keys)
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(3, 10)
	dir := keys["dfs.journalnode.edits.dir"]
	nodetest.Must(t, os.Rename(dir, dir+".old"))
	if err := c.Finalize(1, 3); err == nil {
		t.Fatal("a segment that is gone was finalized")
	}
	wantHealth(t, n.webURL, "not finalized", "degraded", "finalizeLogSegment call from 127.0.0.1 was refused")
	if err := c.StartSegment(4); err == nil {
		t.Fatal("a segment was started in a directory that is gone")
	}
	wantHealth(t, n.webURL, "moved away", "degraded", "")
	nodetest.Must(t, os.Rename(dir+".old", dir))
	nodetest.Must(t, c.StartSegment(4))
	wantHealth(t, n.webURL, "back", "ok", "")
}

// TestHealthReportsUseOfUnformattedJournal: the journal of a new cluster is healthy until a NameNode tries to use it
// without formatting it.
func TestHealthReportsUseOfUnformattedJournal(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	keys["dfs.namenode.shared.edits.dir"] = "qjournal://127.0.0.1:1/ns1"
	n := startNodeOn(t, vfs.OS(), keys)
	if j := getJournalHealth(t, n.webURL); j.JID != "ns1" || j.Status != "ok" || j.Formatted || j.NotWriting == "" {
		t.Errorf("before the format: %+v", j)
	}
	c := nodetest.Dial(t, n.addr(), "ns1")
	for range 3 {
		if _, err := c.State(); err == nil { // a NameNode's first call
			t.Fatal("a journal that is not formatted has a state")
		}
	}
	wantHealth(t, n.webURL, "refused", "degraded", "not formatted")
	if j := getJournalHealth(t, n.webURL); len(j.Refused) != 1 || j.Refused[0].Count != 3 || j.Refused[0].Client != "127.0.0.1" || j.Refused[0].Call != "getJournalState" {
		t.Errorf("%+v", j.Refused)
	}
	if got := n.log.Matching("request refused", "op=getJournalState", "client=127.0.0.1"); len(got) != 1 {
		t.Errorf("%q", got)
	}
	c.Write(1, 10)
	wantHealth(t, n.webURL, "formatted", "ok", "")
}

// TestHealthReportsWriterFromOtherCluster: after rejecting a writer from another cluster, a journal is degraded until
// its own NameNode writes again.
func TestHealthReportsWriterFromOtherCluster(t *testing.T) {
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(3, 10)
	other := nodetest.Namespace()
	other.StorageInfo.ClusterID = new("CID-other")
	err := c.Call("newEpoch", &pb.NewEpochRequestProto{Jid: c.ID(), NsInfo: other, Epoch: proto.Uint64(7)}, &pb.NewEpochResponseProto{})
	if err == nil {
		t.Fatal("promised to another cluster")
	}
	wantHealth(t, n.webURL, "refused", "degraded", "Incompatible clusterID")
	nodetest.Must(t, c.Journal(1, 4, 1, 10))
	wantHealth(t, n.webURL, "after the right one's edits", "ok", "")
}

// TestHealthReportsUnreadableJournal: a journal whose directory the process may not read is reported as degraded, not
// as missing.
func TestHealthReportsUnreadableJournal(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	before := startNodeOn(t, vfs.OS(), keys)
	nodetest.Must(t, nodetest.Dial(t, before.addr(), "ns1").Format())
	before.shutdown()
	root := filepath.Join(keys["dfs.journalnode.edits.dir"], "ns1")
	nodetest.Must(t, os.Mkdir(filepath.Join(filepath.Dir(root), "lost+found"), 0o700)) // only root may read it, and it is not a journal
	fsys := memfs.Inject(vfs.OS(), func(op memfs.Op) error {
		if strings.HasPrefix(op.Path, root+"/") || strings.Contains(op.Path, "lost+found/") || op.Path == root && op.Kind == "access" {
			return syscall.EACCES
		}
		return nil
	})
	n := startNodeOn(t, fsys, keys)
	<-n.opener.done
	wantHealth(t, n.webURL, "after the start", "degraded", "permission denied")
	if yes, _ := getInQuorum(t, n.webURL); yes {
		t.Error("in the quorum")
	}
}

// TestHealthReportsUnwritableEditsDir: a configured journal is degraded if its edits directory is not writable, even
// before the journal is formatted.
func TestHealthReportsUnwritableEditsDir(t *testing.T) {
	dir := t.TempDir()
	place := filepath.Join(dir, "one")
	nodetest.Must(t, os.Mkdir(place, 0o755))
	var mended atomic.Bool
	fsys := memfs.Inject(vfs.OS(), func(op memfs.Op) error {
		if op.Path == place && op.Kind == "access" && !mended.Load() {
			return syscall.EROFS
		}
		return nil
	})
	n := startNodeOn(t, fsys, nodetest.With(nodetest.Loopback(dir), "dfs.nameservices", "ns1,ns2", "dfs.journalnode.edits.dir.ns1", place,
		"dfs.namenode.shared.edits.dir.ns1", "qjournal://127.0.0.1:1/ns1"))
	<-n.opener.done
	wantHealth(t, n.webURL, "after the start", "degraded", "read-only file system")
	mended.Store(true)
	nodetest.Must(t, nodetest.Dial(t, n.addr(), "ns1").FormatWithNameservice("ns1"))
	wantHealth(t, n.webURL, "formatted", "ok", "")
}

// TestHealthListsRequestsForUnknownJournals: /health lists up to 16 unknown journals that clients have requested. Such
// requests do not degrade the node.
func TestHealthListsRequestsForUnknownJournals(t *testing.T) {
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	if yes, reason := getInQuorum(t, n.webURL); !yes {
		nodetest.Poll(t, "in the quorum, as there is none: "+reason, func() bool { yes, _ := getInQuorum(t, n.webURL); return yes })
	}
	for i := range 40 {
		c := nodetest.Dial(t, n.addr(), fmt.Sprintf("unknown%d", i))
		if _, err := c.State(); err == nil {
			t.Fatal("it has a state")
		}
		c.Close()
	}
	if h := getHealth(t, n.webURL); h.Status != "ok" || len(h.Journals) != 0 || len(h.Asked) != 16 {
		t.Errorf("%+v", h)
	}
	if yes, reason := getInQuorum(t, n.webURL); yes || !strings.Contains(reason, "127.0.0.1 tried to write to journal unknown39") {
		t.Error(reason)
	}
}
