package docker_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/workload"
)

const (
	// clients is the number of concurrent HDFS clients.
	clients = 4
	// clientPause is the delay after each operation. It keeps the namespace small enough to verify in full.
	clientPause = 20 * time.Millisecond
	// journalID is the journal's name in docker/conf/hdfs-site.xml.
	journalID = "ns1"
)

// A cluster is a running Compose project and the record of its clients' operations.
type cluster struct {
	t       *testing.T
	ctx     context.Context
	site    *hadoop.Site          // for Hadoop's edits viewer
	service map[string]*container // keyed by service name, without the release
	http    http.Client

	history *oracle.History
	roots   []string
	load    *workload.Load
}

// startCluster fetches the Hadoop release and starts the Compose project, which is removed when the test ends.
func startCluster(t *testing.T) *cluster {
	t.Helper()
	project, release := requireEnv(t, "COMPOSE_PROJECT"), requireEnv(t, "RELEASE")
	requireEnv(t, "JOURNALNODE_IMAGE")
	requireEnv(t, "JVM_IMAGE")
	ctx := testContext(t)
	c := &cluster{t: t, ctx: ctx, service: make(map[string]*container), history: new(oracle.History)}
	c.http = http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	install, err := provision(ctx, release)
	if errors.Is(err, hadoop.ErrNoRuntime) && !hadoop.Required() {
		t.Skip(err)
	}
	check(t, err)
	c.site = must(hadoop.NewSite(t.TempDir(), install))(t)
	t.Cleanup(c.site.Close)

	t.Cleanup(func() {
		if t.Failed() {
			logs := filepath.Join(c.site.Dir, "logs")
			for name, s := range c.service {
				t.Log(s.logs(30))
				if err := errors.Join(os.MkdirAll(logs, 0o755), os.WriteFile(filepath.Join(logs, name+".log"), []byte(s.logs(-1)), 0o644)); err != nil {
					t.Log(err)
				}
			}
			t.Log(hadoop.KeepLogs(t.Name(), c.site.Dir))
		}
		must(runManualBlock(context.WithoutCancel(ctx), "down", "COMPOSE_PROJECT_NAME="+project))(t)
	})
	must(runManualBlock(ctx, "up", "COMPOSE_PROJECT_NAME="+project, "RELEASE="+release))(t)
	for _, name := range []string{"jn1", "jn2", "jn3", "nn1", "nn2", "zk", "zkfc1", "zkfc2", "dn"} {
		service := name
		if !strings.HasPrefix(name, "jn") { // the JournalNodes serve any release
			service += "-" + release
		}
		id := must(docker(ctx, "ps", "-aq", "--filter", "label=com.docker.compose.project="+project,
			"--filter", "label=com.docker.compose.service="+service))(t)
		c.service[name] = &container{t: t, ctx: ctx, name: name, id: id}
	}
	return c
}

func provision(ctx context.Context, version string) (*hadoop.Installation, error) {
	for _, release := range hadoop.Releases() {
		if release.Version == version {
			return hadoop.Provision(ctx, release)
		}
	}
	return nil, fmt.Errorf("RELEASE=%s: no such release", version)
}

// step runs one part of the scenario. A failure stops the test, because later steps depend on earlier ones.
func (c *cluster) step(name string, do func()) {
	c.t.Helper()
	began := time.Now()
	do()
	if c.t.Failed() {
		c.t.Fatalf("%s failed", name)
	}
	c.t.Logf("%s: %.1f s", name, time.Since(began).Seconds())
}

// bean reads one bean from a NameNode's /jmx.
func (c *cluster) bean(nameNode, name string, bean any) error {
	_, address, err := c.service[nameNode].network()
	if err != nil {
		return err
	}
	resp, err := c.http.Get("http://" + address + ":9870/jmx?qry=" + url.QueryEscape("Hadoop:service=NameNode,name="+name))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	var answer struct{ Beans []json.RawMessage }
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil {
		return fmt.Errorf("jmx %s: %s: %w", name, resp.Status, err)
	}
	if len(answer.Beans) != 1 {
		return fmt.Errorf("jmx %s: %d beans", name, len(answer.Beans))
	}
	return json.Unmarshal(answer.Beans[0], bean)
}

// state returns a NameNode's HA state, such as "active". It returns an error if the NameNode is in safe mode.
func (c *cluster) state(nameNode string) (string, error) {
	var status struct{ State string }
	var info struct{ Safemode string }
	if err := errors.Join(c.bean(nameNode, "NameNodeStatus", &status), c.bean(nameNode, "NameNodeInfo", &info)); err != nil {
		return "", err
	}
	if info.Safemode != "" {
		return "", errors.New(info.Safemode)
	}
	return status.State, nil
}

// waitState waits until the NameNode is in the wanted state, has left safe mode, and has a live DataNode.
func (c *cluster) waitState(nameNode, want string) {
	c.t.Helper()
	eventually(c.t, c.ctx, nameNode+" becomes "+want, func() error {
		now, err := c.state(nameNode)
		if err != nil {
			return err
		}
		var bean struct{ NumLiveDataNodes int }
		if err := c.bean(nameNode, "FSNamesystemState", &bean); err != nil {
			return err
		}
		if now != want || bean.NumLiveDataNodes != 1 {
			return fmt.Errorf("is %s with %d DataNodes", now, bean.NumLiveDataNodes)
		}
		return nil
	})
}

// waitPair waits until one NameNode is active and the other is standby, and returns their names.
func (c *cluster) waitPair() (active, standby string) {
	c.t.Helper()
	eventually(c.t, c.ctx, "a NameNode becomes active", func() error {
		var all error
		for _, name := range []string{"nn1", "nn2"} {
			state, err := c.state(name)
			if state == "active" {
				active = name
				return nil
			}
			all = errors.Join(all, fmt.Errorf("%s is %q: %w", name, state, err))
		}
		return all
	})
	standby = otherNameNode(active)
	c.waitState(active, "active")
	c.waitState(standby, "standby")
	return active, standby
}

func otherNameNode(nameNode string) string {
	return map[string]string{"nn1": "nn2", "nn2": "nn1"}[nameNode]
}

// lastTxID returns the last transaction that the NameNode has written or applied.
func (c *cluster) lastTxID(nameNode string) (int64, error) {
	var bean struct{ JournalTransactionInfo string }
	if err := c.bean(nameNode, "NameNodeInfo", &bean); err != nil {
		return 0, err
	}
	var info struct{ LastAppliedOrWrittenTxID string }
	if err := json.Unmarshal([]byte(bean.JournalTransactionInfo), &info); err != nil {
		return 0, fmt.Errorf("JournalTransactionInfo: %w", err)
	}
	return strconv.ParseInt(info.LastAppliedOrWrittenTxID, 10, 64)
}

// addresses returns the RPC addresses at which the host can reach the NameNodes.
func (c *cluster) addresses() []string {
	c.t.Helper()
	var all []string
	for _, name := range []string{"nn1", "nn2"} {
		_, address, err := c.service[name].network()
		check(c.t, err)
		all = append(all, address+":8020")
	}
	return all
}

// startLoad starts clients that work in a new HDFS directory.
func (c *cluster) startLoad() {
	c.t.Helper()
	root := fmt.Sprintf("/load%d", len(c.roots))
	c.roots = append(c.roots, root)
	load, err := workload.Start(c.ctx, c.history, workload.Options{
		Root: root, Clients: clients, Pause: clientPause, Addresses: c.addresses(),
	})
	check(c.t, err)
	c.load = load
	c.t.Cleanup(func() { _ = load.Stop() }) // already checked by stopLoad, unless the test failed before
}

func (c *cluster) stopLoad() {
	c.t.Helper()
	check(c.t, c.load.Stop())
}

// waitOperations waits until the clients have completed n more operations.
func (c *cluster) waitOperations(n int64) {
	c.t.Helper()
	target := c.load.Done() + n
	eventually(c.t, c.ctx, "the clients go on", func() error {
		if done := c.load.Done(); done < target {
			return fmt.Errorf("%d operations of %d", done, target)
		}
		return nil
	})
}

// edits reads a JournalNode's segments directly from its volume, whether or not the node is running. It avoids "docker
// cp", which silently skips a file that is renamed during the copy.
func (c *cluster) edits(node string) (oracle.Copy, error) {
	for _, m := range c.service[node].inspect().Mounts {
		if m.Destination == "/data" {
			return oracle.ReadCopy(node, filepath.Join(m.Source, journalID, "current"))
		}
	}
	return oracle.Copy{}, fmt.Errorf("%s has no volume", node)
}

// lastSegment returns the first txid of the node's last segment and the number of transactions in that segment.
func (c *cluster) lastSegment(node string) (first int64, transactions int, err error) {
	// An error usually means that a segment was finalized between listing and reading.
	found, err := c.edits(node)
	if err != nil {
		return 0, 0, err
	}
	if len(found.Segments) == 0 {
		return 0, 0, fmt.Errorf("%s has no segment", node)
	}
	last := found.Segments[len(found.Segments)-1]
	return last.First, len(last.Frames), nil
}

// waitSegment waits until the node has written edits to a segment that begins after the given txid.
func (c *cluster) waitSegment(node string, after int64) {
	c.t.Helper()
	eventually(c.t, c.ctx, fmt.Sprintf("%s takes part in a segment after %d", node, after), func() error {
		first, transactions, err := c.lastSegment(node)
		if err == nil && (first <= after || transactions < 2) {
			err = fmt.Errorf("its last one begins at %d with %d transactions", first, transactions)
		}
		return err
	})
}
