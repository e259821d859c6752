package power

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
)

// program is the JournalNode under test.
type program struct {
	java   *hadoop.Installation // nil for gojn
	binary string
	under  []string
}

// A cluster holds the nodes of a scenario. They keep their addresses and mount points across power cuts.
type cluster struct {
	program
	t      *testing.T
	nodes  []*hadoop.JournalNode
	all    []int
	serial int64
}

func newCluster(t *testing.T, p program, nodes int) *cluster {
	site, err := hadoop.NewSite(t.TempDir(), p.java)
	nodetest.Must(t, err)
	t.Cleanup(site.Close)
	c, kind := &cluster{program: p, t: t}, hadoop.Ours
	if p.java != nil {
		kind = hadoop.Java
	}
	for i := range nodes {
		n, err := site.JournalNode(fmt.Sprint("jn", i), kind, p.binary, nil)
		nodetest.Must(t, err)
		n.Edits, n.Under = filepath.Join(t.TempDir(), "edits"), p.under
		c.nodes, c.all = append(c.nodes, n), append(c.all, i)
	}
	for _, n := range c.nodes {
		nodetest.Must(t, n.Configure(hadoop.Properties{"dfs.journalnode.sync.interval": "200", "dfs.image.transfer.bandwidthPerSec": "0",
			"dfs.namenode.shared.edits.dir": "qjournal://" + strings.Join(c.writer(0).Nodes, ";") + "/" + hadoop.JournalID}))
	}
	return c
}

func (c *cluster) mountPoint(node int) string { return filepath.Dir(c.nodes[node].Edits) }

func namespace(cTime int64) wire.Namespace {
	return wire.Namespace{LayoutVersion: -66, NamespaceID: 4711, ClusterID: "CID-power", CTime: cTime}
}

func (c *cluster) writer(cTime int64) *wire.Writer {
	w := &wire.Writer{Journal: hadoop.JournalID, Namespace: namespace(cTime), Reach: c.all}
	for _, n := range c.nodes {
		w.Nodes = append(w.Nodes, n.RPC)
	}
	return w
}

func (c *cluster) start(nodes ...int) (err error) {
	for _, i := range nodes {
		err = cmp.Or(err, c.nodes[i].Launch())
	}
	for _, i := range nodes {
		err = cmp.Or(err, c.nodes[i].WaitListening(c.t.Context()))
	}
	return err
}

func (c *cluster) kill(nodes ...int) {
	for _, i := range nodes {
		if c.nodes[i].Process != nil {
			c.nodes[i].Kill()
		}
	}
}

// command runs journalnode with a node's configuration.
func (c *cluster) command(node int, words ...string) (string, error) {
	return run(slices.Concat(c.under, []string{c.binary}, words, []string{"--config", c.nodes[node].ConfDir()})...)
}

func run(words ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), nodetest.Timeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, words[0], words[1:]...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", words, err, out)
	}
	return string(out), err
}

func id() wire.Message { return wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)) }

func (c *cluster) info(epoch, committed int64) wire.Message {
	c.serial++
	return wire.Message{}.Bytes(1, wire.RequestInfo(hadoop.JournalID, epoch, c.serial, committed))
}

func (c *cluster) call(node int, method string, request wire.Message) (wire.Fields, error) {
	conn, err := wire.Dial(c.t.Context(), c.nodes[node].RPC, wire.QJournalProtocol, "hdfs")
	if err != nil {
		return wire.Fields{}, err
	}
	defer conn.Close()
	answer, err := conn.Call(method, request)
	if err != nil {
		return wire.Fields{}, fmt.Errorf("%s: %w", method, err)
	}
	return wire.Parse(answer)
}

// field returns the value of an integer field, or 0 if it is absent.
func field(f wire.Fields, number int) int64 {
	value, _ := f.Int(number)
	return value
}

func segmentPath(first int64) string {
	return fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d&inProgressOk=true", hadoop.JournalID, first)
}

func (c *cluster) get(node int, page string) ([]byte, error) {
	client := http.Client{Timeout: nodetest.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Get("http://" + c.nodes[node].HTTP + page)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %.600s", page, resp.Status, body)
	}
	return body, err
}

// checkSegment downloads the segment that starts at first from a node, and checks that it begins with edits.
func (c *cluster) checkSegment(node int, first int64, edits [][]byte) error {
	const header = 8
	body, err := c.get(node, segmentPath(first))
	if err == nil && !bytes.HasPrefix(body[min(header, len(body)):], slices.Concat(edits...)) {
		err = fmt.Errorf("the segment does not have the acknowledged txids %d-%d", first, first+int64(len(edits))-1)
	}
	return err
}

func eventually(try func() error) error {
	return poll.UntilNil(context.Background(), nodetest.Timeout, 50*time.Millisecond, try)
}
