package compat_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
)

// These are the indexes of the three JournalNodes, which the tests call A, B, and C.
const (
	nodeA = iota
	nodeB
	nodeC
)

// A journalSet is the set of nodes that store one journal. Several fixtures embed it.
type journalSet struct {
	t     *testing.T
	ctx   context.Context
	nodes []*hadoop.JournalNode
}

// newJournalSet configures one node for each of kinds, without starting it. The nodes' names start with prefix.
func newJournalSet(t *testing.T, ctx context.Context, site *hadoop.Site, prefix string, kinds ...hadoop.Kind) journalSet {
	t.Helper()
	s := journalSet{t: t, ctx: ctx}
	for i, kind := range kinds {
		s.nodes = append(s.nodes, must(site.JournalNode(prefix+string(rune('A'+i)), kind, journalnode(t), nil))(t))
	}
	return s
}

// startWith configures all nodes, and starts them.
func (s journalSet) startWith(keys hadoop.Properties) {
	s.t.Helper()
	for _, j := range s.nodes {
		check(s.t, j.Configure(keys))
	}
	s.start(s.all()...)
}

func (s journalSet) start(nodes ...int) {
	s.t.Helper()
	for _, n := range nodes {
		check(s.t, s.nodes[n].Launch())
	}
	for _, n := range nodes {
		check(s.t, s.nodes[n].WaitServing(s.ctx))
	}
}

func (s journalSet) kill(nodes ...int) {
	for _, n := range nodes {
		s.nodes[n].Kill()
	}
}

// all returns the indexes of all nodes.
func (s journalSet) all() []int { return []int{nodeA, nodeB, nodeC}[:len(s.nodes)] }

func (s journalSet) addresses() []string {
	var all []string
	for _, j := range s.nodes {
		all = append(all, j.RPC)
	}
	return all
}

// file returns the path of the named file in a node's current/ directory.
func (s journalSet) file(node int, name string) string {
	return filepath.Join(s.nodes[node].Current(hadoop.JournalID), name)
}

func (s journalSet) inProgressPath(node int, first int64) string {
	return s.file(node, fmt.Sprintf("edits_inprogress_%019d", first))
}

func (s journalSet) finalizedPath(node int, first, last int64) string {
	return s.file(node, fmt.Sprintf("edits_%019d-%019d", first, last))
}

// get sends an HTTP GET request to a node.
func (s journalSet) get(node int, path string) (code int, body []byte, err error) {
	req, err := http.NewRequestWithContext(s.ctx, http.MethodGet, "http://"+s.nodes[node].HTTP+path, nil)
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

// health returns an error unless /health responds with the status want.
func (s journalSet) health(node, want int) error {
	code, body, err := s.get(node, "/health")
	if err == nil && code != want {
		return fmt.Errorf("/health of %s is %d, want %d: %s", s.nodes[node].Name, code, want, bytes.Join(bytes.Fields(body), []byte(" ")))
	}
	return err
}

// awaitWritten waits until the given nodes have txid on disk. A NameNode waits only for a majority.
func (s journalSet) awaitWritten(txid int64, nodes ...int) {
	s.t.Helper()
	for _, n := range nodes {
		s.await(func() error {
			segments, err := oracle.ReadJournal(s.nodes[n].Current(hadoop.JournalID))
			if err == nil && (len(segments) == 0 || segments[len(segments)-1].Last < txid) {
				return fmt.Errorf("%s lacks txid %d", s.nodes[n].Name, txid)
			}
			return err
		})
	}
}

// await waits until done returns nil.
func (s journalSet) await(done func() error) {
	s.t.Helper()
	if err := poll.UntilNil(s.ctx, repairTimeout, 50*time.Millisecond, done); err != nil {
		s.t.Fatalf("after %v: %v", repairTimeout, err)
	}
}

// sharedEditsAt returns the dfs.namenode.shared.edits.dir property for the nodes at the given addresses.
func sharedEditsAt(addresses ...string) hadoop.Properties {
	return hadoop.Properties{"dfs.namenode.shared.edits.dir": journalURI(addresses)}
}

func journalURI(addresses []string) string {
	return "qjournal://" + strings.Join(addresses, ";") + "/" + hadoop.JournalID
}

// startQuorumLoad starts a JVM that runs Hadoop's own writers, and formats the journal through it. The writers record
// their calls in the file named history.
func (s journalSet) startQuorumLoad(site *hadoop.Site, history string) *hadoop.Interactive {
	s.t.Helper()
	quick := hadoop.Properties{"ipc.client.connect.max.retries": "1", "ipc.client.connect.retry.interval": "20"}
	load := must(site.Driver(s.ctx, "load", "org.apache.hadoop.hdfs.server.namenode.QuorumLoad", must(fs.Sub(loadSources, "java"))(s.t),
		site.Install.QuickJVM("192m"), quick, journalURI(s.addresses()), history))(s.t)
	must(load.Do(s.ctx, "format"))(s.t)
	return load
}
