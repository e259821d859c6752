package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/jnserver/peers"
	"gojn/storage/vfs"
)

const sharedEdits = "dfs.namenode.shared.edits.dir"

func (q *cluster) dir(i int, jid string) string {
	return filepath.Join(q.keys[i]["dfs.journalnode.edits.dir"], jid)
}

// listTree returns the name, size, and modification time of every file under dir.
func listTree(t *testing.T, dir string) string {
	t.Helper()
	var b strings.Builder
	nodetest.Must(t, filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err == nil {
			fmt.Fprintln(&b, name, info.Size(), info.ModTime())
		}
		return err
	}))
	return b.String()
}

func wantHealthCode(t *testing.T, n *node, want int) (body string) {
	t.Helper()
	<-n.opener.done
	answer, body := nodetest.Get(t, n.webURL+"/health")
	if answer.StatusCode != want {
		t.Errorf("/health: %s, want %d:\n%s", answer.Status, want, body)
	}
	return body
}

// TestNameNodeDirectoryIsNotModified: a NameNode's storage directory inside the edits directory is never modified, even
// by calls that use its name as a journal ID. The node is degraded only if the directory is configured as a journal.
func TestNameNodeDirectoryIsNotModified(t *testing.T) {
	for named, want := range map[string]int{"": http.StatusOK, "ns1": http.StatusOK, "name": http.StatusServiceUnavailable} {
		t.Run("named "+named, func(t *testing.T) {
			keys := nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.rpc-address", nodetest.FreePort(t))
			if named != "" {
				keys[sharedEdits] = "qjournal://" + keys["dfs.journalnode.rpc-address"] + "/" + named
			}
			root := filepath.Join(keys["dfs.journalnode.edits.dir"], "name")
			for _, dir := range []string{"current", "previous.tmp"} {
				nodetest.Must(t, os.MkdirAll(filepath.Join(root, dir), 0o755))
				nodetest.WriteFile(t, filepath.Join(root, dir, "VERSION"), "storageType=NAME_NODE\n")
			}
			before := listTree(t, root)
			n := startNodeOn(t, vfs.OS(), keys)
			wantHealthCode(t, n, want)
			c := nodetest.Dial(t, n.addr(), "name")
			_, stateErr := c.State()
			for _, err := range []error{stateErr, c.ForceFormat()} {
				if !strings.Contains(fmt.Sprint(err), "StorageDirectory type=NAME_NODE") {
					t.Errorf("a call that names it: %v", err)
				}
			}
			wantHealthCode(t, n, want)
			if after := listTree(t, root); after != before {
				t.Errorf("%s\nhas become\n%s", before, after)
			}
		})
	}
}

// startClusterWithCopies starts three nodes with an active writer for ns1 and a copy of that journal named ns1_bak. It
// calls change for each copy while the copy's node is stopped.
func startClusterWithCopies(t *testing.T, change func(i int, root string)) *cluster {
	q := newThreeNodeCluster(t)
	for _, c := range q.clients {
		nodetest.Must(t, c.ForceFormat())
	}
	q.newEpoch()
	q.startSegment(1)
	for i, n := range q.nodes {
		n.shutdown()
		root := q.dir(i, "ns1_bak")
		nodetest.Must(t, os.CopyFS(root, os.DirFS(q.dir(i, "ns1"))))
		nodetest.Must(t, os.Remove(root+"/in_use.lock"))
		change(i, root)
	}
	for i := range q.nodes {
		q.restart(i)
	}
	q.startSegment(2)
	return q
}

// TestUnconfiguredJournal_IsNotModified: a journal that is not in the configuration is neither locked nor modified,
// even though the nodes query each other about its writer. A call from a NameNode opens the journal.
func TestUnconfiguredJournal_IsNotModified(t *testing.T) {
	var before [3]string
	q := startClusterWithCopies(t, func(i int, root string) {
		if i == 0 { // simulate an interrupted rollback, which opening the journal would complete
			nodetest.Must(t, os.Mkdir(root+"/removed.tmp", 0o755))
		}
		before[i] = listTree(t, root)
	})
	for i, n := range q.nodes {
		q.awaitInQuorum(i, "ns1_bak: ")
		wantHealthCode(t, n, http.StatusOK)
	}
	for i := range q.nodes {
		if after := listTree(t, q.dir(i, "ns1_bak")); after != before[i] {
			t.Errorf("%s\nhas become\n%s", before[i], after)
		}
	}
	// The calls come last, because a node that has the journal open asks the other nodes for its namespace, which opens
	// it there too.
	for _, n := range q.nodes {
		c := nodetest.Dial(t, n.addr(), "ns1_bak")
		if c.NewEpoch(); c.Epoch < 2 { // may exceed 2 if the node has learned of the previous node's promise
			t.Errorf("epoch %d", c.Epoch)
		}
	}
}

// TestUnconfiguredJournal_FaultsOnlyWarn: a fault in a journal that is not in the configuration degrades the node only
// after a NameNode has requested the journal. A request from an admin command does not have that effect.
func TestUnconfiguredJournal_FaultsOnlyWarn(t *testing.T) {
	for _, file := range []string{"VERSION", "last-promised-epoch"} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			q := startClusterWithCopies(t, func(i int, root string) {
				if i == 0 {
					nodetest.WriteFile(t, root+"/current/"+file, "damaged")
				}
			})
			n := q.nodes[0]
			wantHealthCode(t, n, http.StatusOK)
			if len(n.log.Matching("level=WARN", "has a fault", "jid=ns1_bak", file)) != 1 {
				t.Errorf("log:\n%s", n.log.Text())
			}

			nodetest.Get(t, n.webURL+"/segments?jid=ns1_bak")
			if body := wantHealthCode(t, n, http.StatusOK); !strings.Contains(body, "openError") {
				t.Errorf("the fault is not shown: %s", body)
			}
			q.awaitInQuorum(0, "ns1_bak: ")
			if len(n.log.Matching("level=ERROR", "ns1_bak")) > 0 {
				t.Errorf("log:\n%s", n.log.Text())
			}

			if _, err := nodetest.Dial(t, n.addr(), "ns1_bak").State(); err == nil {
				t.Error("it has a state")
			}
			wantHealthCode(t, n, http.StatusServiceUnavailable)
		})
	}
}

// TestUnconfiguredJournal_AffectsQuorumIfWritten: if a journal that is not in the configuration has a writer, a
// restarted node is out of the quorum until the writer starts a segment on it, whether or not the node can query its
// peers about the journal.
func TestUnconfiguredJournal_AffectsQuorumIfWritten(t *testing.T) {
	reasons := map[string]string{sharedEdits: "may have the active NameNode's segment open", sharedEdits + ".ns1": "cannot ask the other JournalNodes"}
	for key, reason := range reasons {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			q := newThreeNodeCluster(t)
			var writers []*nodetest.Client
			for i, keys := range q.keys {
				list := keys[sharedEdits]
				delete(keys, sharedEdits)
				keys[key] = list
				q.restart(i)
				writers = append(writers, nodetest.Dial(t, q.nodes[i].addr(), "ns2"))
			}
			for _, c := range append(writers, q.clients...) {
				c.Must(c.ForceFormat())
			}
			for _, c := range writers {
				c.NewEpoch()
				c.Must(c.StartSegment(1))
				c.Must(c.Journal(1, 1, 1, 10))
			}
			q.nodes[0].shutdown()
			nodetest.Must(t, os.Remove(q.dir(0, "ns2/in_use.lock")))
			q.restart(0)
			q.newEpoch()
			q.startSegment(1)
			nodetest.Poll(t, "that the node is out of ns2", func() bool {
				yes, why := getInQuorum(t, q.nodes[0].webURL)
				return !yes && strings.HasPrefix(why, "ns2: ") && strings.Contains(why, reason)
			})

			state, err := q.nodes[1].peers.JournalState(t.Context(), peerAt(t, q.nodes[0]), peers.Journal{ID: "ns2"})
			if err != nil || state.LastPromisedEpoch != 1 {
				t.Errorf("its answer to another node: %+v, %v", state, err)
			}
			// If the key has no nameservice suffix, the peers may have opened the journal here by requesting its
			// segments.
			if _, err := os.Stat(q.dir(0, "ns2/in_use.lock")); key != sharedEdits && !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("it was locked: %v", err)
			}

			c := nodetest.Dial(t, q.nodes[0].addr(), "ns2")
			c.Epoch = 1
			c.Must(c.StartSegment(2))
			q.awaitInQuorum(0, "ns2: the active NameNode's segment 2 is open here")
		})
	}
}

func peerAt(t *testing.T, n *node) peers.Peer {
	at, err := netip.ParseAddrPort(n.addr())
	nodetest.Must(t, err)
	return peers.Peer{Host: at.Addr().String(), Port: int(at.Port())}
}
