package daemon

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// corruptAndDownload corrupts the first transaction of a finalized segment and downloads the segment, so that the node
// notices. It returns the original contents.
func corruptAndDownload(t *testing.T, n *node, path, first string) (good []byte) {
	t.Helper()
	good, err := os.ReadFile(path)
	nodetest.Must(t, err)
	bad := bytes.Clone(good)
	bad[8+13] ^= 1
	nodetest.Must(t, os.WriteFile(path, bad, 0o644))
	if answer, body := nodetest.Get(t, n.webURL+"/getJournal?jid=j1&segmentTxId="+first); answer.StatusCode != http.StatusOK || body != string(bad) {
		t.Fatalf("%d, %d bytes", answer.StatusCode, len(body))
	}
	return good
}

// TestCorruptSegmentIsRepairedFromPeer: a finalized segment that is corrupted while the node runs is repaired from a
// peer's copy. If the repair fails, the log and /health report why.
func TestCorruptSegmentIsRepairedFromPeer(t *testing.T) {
	t.Run("replaced", func(t *testing.T) {
		n, current := startLaggingNode(t, startNodeWithSegment(t, 10).addr())
		path := filepath.Join(current, firstSegment)
		n.log.Await(t, nil, 1, "gaps are filled")
		good := corruptAndDownload(t, n, path, "1")
		n.log.Await(t, nil, 1, "log segment is damaged", "checksum does not match")
		n.log.Await(t, nil, 1, "a damaged segment was repaired", firstSegment, "filled=1")
		if now, err := os.ReadFile(path); err != nil || !bytes.Equal(now, good) {
			t.Errorf("the file is not the copy: %v", err)
		}
		nodetest.Poll(t, "the node is healthy", func() bool { // the repair is logged before /health reflects it
			answer, _ := nodetest.Get(t, n.webURL+"/health")
			return answer.StatusCode == http.StatusOK
		})
	})
	t.Run("no other node answers", func(t *testing.T) {
		n, current := startLaggingNode(t, "127.0.0.1:1", "dfs.journalnode.enable.sync", "false")
		path := filepath.Join(current, "edits_0000000000000000005-0000000000000000008")
		corruptAndDownload(t, n, path, "5")
		n.log.Await(t, nil, 1, "a damaged segment cannot be repaired", filepath.Base(path), "127.0.0.1:1")
		answer, health := nodetest.Get(t, n.webURL+"/health")
		saysSo := strings.Contains(health, `"repairFailed": true`) && strings.Contains(health, "not repaired: no copy")
		if answer.StatusCode != http.StatusServiceUnavailable || !saysSo {
			t.Errorf("%d %s", answer.StatusCode, health)
		}
	})
}

// TestHealthReportsFailedWrite: after a failed write, /health reports the journal as degraded and includes the error,
// but the node stays ready.
func TestHealthReportsFailedWrite(t *testing.T) {
	var full atomic.Bool
	fsys := memfs.Inject(vfs.OS(), func(op memfs.Op) error {
		if full.Load() && op.Kind == "syncdata" && strings.Contains(op.Path, "edits_inprogress") {
			return syscall.ENOSPC
		}
		return nil
	})
	n := startNodeOn(t, fsys, nodetest.Loopback(t.TempDir()))
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(3, 10)
	if resp, body := nodetest.Get(t, n.webURL+"/health"); resp.StatusCode != 200 {
		t.Errorf("before: %s %s", resp.Status, body)
	}
	full.Store(true)
	if err := c.Journal(1, 4, 3, 10); err == nil {
		t.Fatal("a batch that could not be synced was acknowledged")
	}
	resp, body := nodetest.Get(t, n.webURL+"/health")
	var health struct {
		Status   string
		Ready    bool
		Journals []struct {
			JID, Status     string
			DamagedSegments []struct{ Name, Reason string }
		}
	}
	nodetest.Must(t, json.Unmarshal([]byte(body), &health))
	if resp.StatusCode != 503 || health.Status != "degraded" || !health.Ready || len(health.Journals) != 1 {
		t.Fatalf("%s %s", resp.Status, body)
	}
	j := health.Journals[0]
	if j.JID != "ns1" || j.Status != "degraded" || len(j.DamagedSegments) != 1 ||
		j.DamagedSegments[0].Name != "edits_inprogress_0000000000000000001" ||
		!strings.Contains(j.DamagedSegments[0].Reason, "no space left on device") {
		t.Errorf("%+v", j)
	}
	if resp, _ := nodetest.Get(t, n.webURL+"/readyz"); resp.StatusCode != 200 {
		t.Errorf("readyz: %s", resp.Status)
	}
}
