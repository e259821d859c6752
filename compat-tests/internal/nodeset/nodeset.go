package nodeset

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
)

// These are the indexes of the three JournalNodes, which the tests call A, B, and C.
const (
	NodeA = iota
	NodeB
	NodeC
)

const (
	// PageSize is the unit in which a power failure keeps or loses data.
	PageSize = 4096
	// RepairTimeout limits the wait for a node's background work. It is shorter than the default sync interval.
	RepairTimeout = 30 * time.Second
)

// MaxIdle is how long the NameNode keeps an unused connection, instead of 10 seconds. A call on a connection from
// before a node's restart fails without reaching the node.
const MaxIdle = 500 * time.Millisecond

// WipedMessage is part of the message that gojn logs for a journal that has lost its promised epoch.
const WipedMessage = "does not know what it has promised"

// EagerSync makes a node check for missing segments every second.
var EagerSync = hadoop.Properties{"dfs.journalnode.enable.sync": "true", "dfs.journalnode.sync.interval": "1000"}

// A Set is the set of nodes that store one journal. Several fixtures embed it.
type Set struct {
	T     *testing.T
	Ctx   context.Context
	Nodes []*hadoop.JournalNode
}

// New configures one node for each of kinds, without starting it. The nodes' names start with prefix.
func New(t *testing.T, ctx context.Context, site *hadoop.Site, prefix string, kinds ...hadoop.Kind) Set {
	t.Helper()
	s := Set{T: t, Ctx: ctx}
	for i, kind := range kinds {
		s.Nodes = append(s.Nodes, must(site.JournalNode(prefix+string(rune('A'+i)), kind, harness.Binary(t), nil))(t))
	}
	return s
}

// StartWith configures all nodes, and starts them.
func (s Set) StartWith(keys hadoop.Properties) {
	s.T.Helper()
	for _, j := range s.Nodes {
		check(s.T, j.Configure(keys))
	}
	s.Start(s.All()...)
}

// Start starts the nodes, and waits until they serve.
func (s Set) Start(nodes ...int) {
	s.T.Helper()
	for _, n := range nodes {
		check(s.T, s.Nodes[n].Launch())
	}
	for _, n := range nodes {
		check(s.T, s.Nodes[n].WaitServing(s.Ctx))
	}
}

// Kill kills the nodes with SIGKILL.
func (s Set) Kill(nodes ...int) {
	for _, n := range nodes {
		s.Nodes[n].Kill()
	}
}

// All returns the indexes of all nodes.
func (s Set) All() []int { return []int{NodeA, NodeB, NodeC}[:len(s.Nodes)] }

// Addresses returns the RPC addresses of all nodes.
func (s Set) Addresses() []string {
	var all []string
	for _, j := range s.Nodes {
		all = append(all, j.RPC)
	}
	return all
}

// File returns the path of the named file in a node's current/ directory.
func (s Set) File(node int, name string) string {
	return filepath.Join(s.Nodes[node].Current(hadoop.JournalID), name)
}

// InProgressPath returns the path of a node's in-progress segment.
func (s Set) InProgressPath(node int, first int64) string {
	return s.File(node, fmt.Sprintf("edits_inprogress_%019d", first))
}

// FinalizedPath returns the path of a node's finalized segment.
func (s Set) FinalizedPath(node int, first, last int64) string {
	return s.File(node, fmt.Sprintf("edits_%019d-%019d", first, last))
}

// Get sends an HTTP GET request to a node.
func (s Set) Get(node int, path string) (code int, body []byte, err error) {
	req, err := http.NewRequestWithContext(s.Ctx, http.MethodGet, "http://"+s.Nodes[node].HTTP+path, nil)
	if err != nil {
		return 0, nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	return resp.StatusCode, body, err
}

// Health returns an error unless /health responds with the status want.
func (s Set) Health(node, want int) error {
	code, body, err := s.Get(node, "/health")
	if err == nil && code != want {
		return fmt.Errorf("/health of %s is %d, want %d: %s", s.Nodes[node].Name, code, want, bytes.Join(bytes.Fields(body), []byte(" ")))
	}
	return err
}

// AwaitWritten waits until the given nodes have txid on disk. A NameNode waits only for a majority.
func (s Set) AwaitWritten(txid int64, nodes ...int) {
	s.T.Helper()
	for _, n := range nodes {
		s.Await(func() error {
			segments, err := oracle.ReadJournal(s.Nodes[n].Current(hadoop.JournalID))
			if err == nil && (len(segments) == 0 || segments[len(segments)-1].Last < txid) {
				return fmt.Errorf("%s lacks txid %d", s.Nodes[n].Name, txid)
			}
			return err
		})
	}
}

// Await waits until done returns nil.
func (s Set) Await(done func() error) {
	s.T.Helper()
	if err := poll.UntilNil(s.Ctx, RepairTimeout, 50*time.Millisecond, done); err != nil {
		s.T.Fatalf("after %v: %v", RepairTimeout, err)
	}
}

// SharedEditsAt returns the dfs.namenode.shared.edits.dir property for the nodes at the given addresses.
func SharedEditsAt(addresses ...string) hadoop.Properties {
	return hadoop.Properties{"dfs.namenode.shared.edits.dir": journalURI(addresses)}
}

// SharedEdits returns the qjournal URI that lists the given nodes.
func SharedEdits(nodes []*hadoop.JournalNode) string {
	var addresses []string
	for _, node := range nodes {
		addresses = append(addresses, node.RPC)
	}
	return "qjournal://" + strings.Join(addresses, ";") + "/" + hadoop.JournalID
}

func journalURI(addresses []string) string {
	return "qjournal://" + strings.Join(addresses, ";") + "/" + hadoop.JournalID
}

//go:embed java/QuorumLoad.java
var loadSources embed.FS

// StartQuorumLoad starts a JVM that runs Hadoop's own writers, and formats the journal through it. The writers record
// their calls in the file named history.
func (s Set) StartQuorumLoad(site *hadoop.Site, history string) *hadoop.Interactive {
	s.T.Helper()
	quick := hadoop.Properties{"ipc.client.connect.max.retries": "1", "ipc.client.connect.retry.interval": "20"}
	load := must(site.Driver(s.Ctx, "load", "org.apache.hadoop.hdfs.server.namenode.QuorumLoad", must(fs.Sub(loadSources, "java"))(s.T),
		site.Install.QuickJVM("192m"), quick, journalURI(s.Addresses()), history))(s.T)
	must(load.Do(s.Ctx, "format"))(s.T)
	return load
}

// WaitWritten waits until the node's last segment ends at txid and is in progress or finalized, as specified.
func WaitWritten(t *testing.T, ctx context.Context, node *hadoop.JournalNode, txid int64, inProgress bool) {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		segments, err := oracle.ReadJournal(node.Current(hadoop.JournalID))
		if n := len(segments); err == nil && n > 0 {
			if last := segments[n-1]; last.Last == txid && last.InProgress == inProgress {
				return
			}
		}
		if time.Now().After(end) || ctx.Err() != nil {
			t.Fatalf("%s did not reach txid %d: %v %v", node.Name, txid, segments, err)
		}
	}
}

// AwaitDeletions waits until a Java JournalNode has deleted the temporary directories of an operation that it completed
// or undid at startup. It deletes them in the background and does not retry after a kill.
func AwaitDeletions(t *testing.T, ctx context.Context, node *hadoop.JournalNode, jid string) {
	t.Helper()
	for _, name := range []string{"current.tmp", "finalized.tmp.tmp"} {
		path := filepath.Join(node.Edits, jid, name)
		for end := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
			if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
				break
			} else if time.Now().After(end) || ctx.Err() != nil {
				t.Fatalf("%s: %s is not deleted (%v)", node.Name, path, err)
			}
		}
	}
}
