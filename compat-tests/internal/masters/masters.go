// Package masters runs HDFS on four hosts with their own addresses, with Hadoop's default timeouts, so that a host can go silent.
//
// The masters m1 and m2 each run a NameNode, its ZKFC and a JournalNode, and m3 runs a JournalNode. The worker w1 runs ZooKeeper, a
// DataNode and the clients. Fencing tries sshfence, which always fails because no host runs sshd, and then shell(/bin/true).
package masters

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/poll"
)

// patience limits each wait. It is longer than a failover with the defaults of Hadoop 3.4.
const patience = 5 * time.Minute

// Options configure a cluster.
type Options struct {
	Dir     string
	Install *hadoop.Installation
	Kind    hadoop.Kind
	Binary  string
	// Keys are added to the site files of all hosts.
	Keys hadoop.Properties
	// Disks, if set, are the mounted directories in which the JournalNodes keep their edits.
	Disks []string
}

// A Cluster is a running HDFS in which nn1 has become active.
type Cluster struct {
	// Masters are m1 to m3, and Journals their nodes.
	Masters   []*Host
	Journals  []*hadoop.JournalNode
	NameNodes [2]*hadoop.Process
	Worker    *Host

	network *network
	keys    hadoop.Properties
	conf    string
	binary  string
}

// Start creates the hosts and starts HDFS. The caller must close the cluster.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	n, err := newNetwork(o.Dir, o.Install, "m1", "m2", "m3", "w1")
	if err != nil {
		return nil, err
	}
	c := &Cluster{Masters: n.hosts[:3], Worker: n.hosts[3], network: n, binary: o.Binary}
	for _, step := range []func(context.Context, Options) error{c.configure, c.startJournals, c.startZooKeeper, c.startNameNodes} {
		if err := step(ctx, o); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// Close kills all processes, and removes the hosts.
func (c *Cluster) Close() { c.network.close() }

func (c *Cluster) configure(_ context.Context, o Options) error {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return err
	}
	keyFile := filepath.Join(o.Dir, "id_rsa")
	c.keys = hadoop.Properties{
		"fs.defaultFS": "hdfs://ns1", "dfs.nameservices": "ns1", "dfs.ha.namenodes.ns1": "nn1,nn2",
		"dfs.namenode.shared.edits.dir":          "qjournal://m1:8485;m2:8485;m3:8485/ns1",
		"dfs.client.failover.proxy.provider.ns1": "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider",
		"dfs.ha.automatic-failover.enabled":      "true", "ha.zookeeper.quorum": "w1:2181",
		"dfs.ha.fencing.methods": "sshfence\nshell(/bin/true)", "dfs.ha.fencing.ssh.private-key-files": keyFile,
		"dfs.replication": "1", "dfs.datanode.data.dir": filepath.Join(c.Worker.Dir, "data"), "hadoop.tmp.dir": filepath.Join(o.Dir, "tmp"),
	}.With(o.Keys)
	for i, h := range c.Masters[:2] {
		suffix := fmt.Sprint(".ns1.nn", i+1)
		c.keys["dfs.namenode.rpc-address"+suffix] = h.Name + ":8020"
		c.keys["dfs.namenode.http-address"+suffix] = h.Name + ":9870"
		c.keys["dfs.namenode.name.dir"+suffix] = filepath.Join(h.Dir, "name")
	}
	c.conf, err = c.Worker.WriteConf("conf", c.keys)
	block := &pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}
	return errors.Join(err, os.WriteFile(keyFile, pem.EncodeToMemory(block), 0o600))
}

func (c *Cluster) startJournals(ctx context.Context, o Options) error {
	for i, h := range c.Masters {
		j, err := h.JournalNode("jn", o.Kind, o.Binary, nil)
		if err != nil {
			return err
		}
		j.RPC, j.HTTP = "0.0.0.0:8485", "0.0.0.0:8480"
		if o.Disks != nil {
			j.Edits = filepath.Join(o.Disks[i], "edits")
		}
		c.Journals = append(c.Journals, j)
		if err := errors.Join(j.Configure(c.keys), j.Launch()); err != nil {
			return err
		}
	}
	for i, h := range c.Masters {
		if err := c.awaitPort(ctx, h, 8485, c.Journals[i].Process); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) startZooKeeper(ctx context.Context, _ Options) error {
	// The tick is that of ZooKeeper's sample configuration.
	file := filepath.Join(c.Worker.Dir, "zoo.cfg")
	text := "tickTime=2000\nclientPort=2181\nadmin.enableServer=false\ndataDir=" + filepath.Join(c.Worker.Dir, "zookeeper") + "\n"
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		return err
	}
	p, err := c.Worker.StartClass("zookeeper", c.conf, "org.apache.zookeeper.server.quorum.QuorumPeerMain", file)
	if err != nil {
		return err
	}
	return c.awaitPort(ctx, c.Worker, 2181, p)
}

const (
	nameNodeClass = "hdfs.server.namenode.NameNode"
	zkfcClass     = "hdfs.tools.DFSZKFailoverController"
	// TakesOver is what a NameNode logs when it has recovered the journal and becomes active.
	TakesOver = "Will take over writing edit logs"
)

func (c *Cluster) startNameNodes(ctx context.Context, _ Options) error {
	m1, m2 := c.Masters[0], c.Masters[1]
	_, formatErr := c.Hadoop(ctx, m1, nameNodeClass, "-format", "-nonInteractive")
	_, zkErr := c.Hadoop(ctx, m1, zkfcClass, "-formatZK", "-nonInteractive")
	if err := errors.Join(formatErr, zkErr); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(m2.Dir, "name"), os.DirFS(filepath.Join(m1.Dir, "name"))); err != nil {
		return err
	}
	if err := errors.Join(c.startNameNode(0), c.startNameNode(1)); err != nil {
		return err
	}
	if _, err := c.startClass(c.Worker, "datanode", "hdfs.server.datanode.DataNode"); err != nil {
		return err
	}
	for i, text := range []string{TakesOver, "Successfully transitioned NameNode"} {
		zkfc, err := c.startClass(c.Masters[i], "zkfc", zkfcClass)
		if err != nil {
			return err
		}
		ready := []*hadoop.Process{c.NameNodes[0], zkfc}[i]
		if err := errors.Join(AwaitLog(ctx, ready, text), AwaitLog(ctx, c.NameNodes[i], "BLOCK* processReport")); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) startNameNode(i int) (err error) {
	c.NameNodes[i], err = c.startClass(c.Masters[i], "namenode", nameNodeClass)
	return err
}

func (c *Cluster) startClass(h *Host, name, class string, args ...string) (*hadoop.Process, error) {
	return h.StartClass(name, c.conf, "org.apache.hadoop."+class, args...)
}

// Hadoop runs a class below org.apache.hadoop on a host, with the daemons' site files, and returns its output.
func (c *Cluster) Hadoop(ctx context.Context, h *Host, class string, args ...string) (string, error) {
	p, err := c.startClass(h, "command", class, args...)
	if err != nil {
		return "", err
	}
	return p.Result(ctx)
}

// JournalNode runs a command of gojn on the worker, and returns its output.
func (c *Cluster) JournalNode(ctx context.Context, command string, args ...string) (string, error) {
	return c.Worker.Run(ctx, c.binary, append([]string{command, "--config", c.conf}, args...)...)
}

// RestartJournal restarts node i. It calls whileDown, if that is not nil, in between.
func (c *Cluster) RestartJournal(ctx context.Context, i int, whileDown func() error) error {
	j := c.Journals[i]
	err := j.Stop()
	if whileDown != nil {
		err = errors.Join(err, whileDown())
	}
	if err := errors.Join(err, j.Launch()); err != nil {
		return err
	}
	return c.awaitPort(ctx, c.Masters[i], 8485, j.Process)
}

func (c *Cluster) awaitPort(ctx context.Context, h *Host, port int, p *hadoop.Process) error {
	return await(ctx, p, "open its port", func() bool {
		_, err := h.Run(ctx, "bash", "-c", fmt.Sprint(": </dev/tcp/127.0.0.1/", port))
		return err == nil
	})
}

// AwaitLog waits until a process has logged the text.
func AwaitLog(ctx context.Context, p *hadoop.Process, text string) error {
	return await(ctx, p, "log "+text, func() bool { return strings.Contains(p.FullLog(), text) })
}

func await(ctx context.Context, p *hadoop.Process, what string, done func() bool) error {
	if poll.Until(ctx, patience, 100*time.Millisecond, func() bool { return done() || !p.Running() }) && p.Running() {
		return nil
	}
	return fmt.Errorf("%s does not %s\n%s", p.Name, what, p.Tail(30))
}

// AwaitSettledStandby waits until the standby is past the state in which Hadoop 2.7 delays its takeover for a silent JournalNode. That
// state ends when the standby has asked for its first roll.
func (c *Cluster) AwaitSettledStandby(ctx context.Context) error {
	if c.Worker.Install.Release.Version != hadoop.Hadoop277.Version {
		return nil
	}
	standby := c.NameNodes[1]
	return await(ctx, standby, "ask for a roll", func() bool {
		_, later, _ := strings.Cut(standby.FullLog(), "Triggering log roll")
		return strings.Contains(later, "EditLogTailer: Loaded")
	})
}

// An Outage is what the death of the active NameNode's machine has cost.
type Outage struct {
	// Takeover is the time until the standby has become active, and Wait the time until a running client has written again.
	Takeover, Wait time.Duration
	// Transition is the end of Takeover, which follows the fencing. The JournalNodes have a part only in that.
	Transition time.Duration
}

// KillActiveMaster cuts the power of m1, and waits until the client writes again. It fails if an acknowledged operation is lost.
func (c *Cluster) KillActiveMaster(ctx context.Context, w *Writer) (o Outage, err error) {
	began := time.Now()
	standby := c.NameNodes[1]
	if err := errors.Join(c.Masters[0].PowerOff(), AwaitLog(ctx, standby, TakesOver)); err != nil {
		return o, err
	}
	o.Takeover = time.Since(began)
	if o.Transition, err = hadoop.TimeBetween(standby.FullLog(), "Stopping services started for standby", TakesOver); err != nil {
		return o, err
	}
	if o.Wait, err = w.Await(ctx, began); err != nil {
		return o, err
	}
	missing, err := c.Missing(ctx, w)
	if err == nil && len(missing) > 0 {
		err = fmt.Errorf("acknowledged paths are missing: %s", missing)
	}
	return o, err
}

var (
	keysBlock = regexp.MustCompile("(?ms)^<!-- keys: (\\w+) -->\n```xml\n(.*?)^```$")
	property  = regexp.MustCompile(`(?s)<name>(.*?)</name>\s*<value>(.*?)</value>`)
)

// ManualKeys returns the keys that the manual gives all hosts, and those that it gives only to clients.
func ManualKeys() (all, clients hadoop.Properties, err error) {
	root, err := hadoop.RepositoryRoot()
	if err != nil {
		return nil, nil, err
	}
	page, err := os.ReadFile(filepath.Join(root, "docs", "operations.md"))
	keys := map[string]hadoop.Properties{}
	for _, block := range keysBlock.FindAllStringSubmatch(string(page), -1) {
		for _, found := range property.FindAllStringSubmatch(block[2], -1) {
			keys[block[1]] = keys[block[1]].With(hadoop.Properties{found[1]: found[2]})
		}
	}
	if err == nil && (keys["all"] == nil || keys["clients"] == nil) {
		err = errors.New("docs/operations.md lacks a block of keys")
	}
	return keys["all"], keys["clients"], err
}
