package hadoop

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

const (
	// NameService is the cluster's dfs.nameservices.
	NameService = "ns1"
	// JournalID is the journal's id on the JournalNodes.
	JournalID = "ns1"
	// ClusterID is the cluster ID with which the NameNodes are formatted.
	ClusterID = "CID-compat"
)

// GracefulFenceTimeout is the configuration key for how long a failover waits, in milliseconds, for the active NameNode
// to step down.
const GracefulFenceTimeout = "ha.failover-controller.graceful-fence.rpc-timeout.ms"

// proxyProviderClass makes a client try each NameNode in turn.
const proxyProviderClass = "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider"

// ClusterOptions configures a cluster.
type ClusterOptions struct {
	Journals          []Kind     // the kind of each JournalNode, normally three
	Binary            string     // path of the gojn binary, for nodes of kind Ours
	AutomaticFailover bool       // use ZooKeeper and failover controllers
	Observer          bool       // add a third NameNode, nn3, for use as an observer (3.x)
	NameNodes         Properties // properties in addition to those that HA requires
}

// A Cluster is an HA pair of NameNodes with their JournalNodes and one DataNode.
type Cluster struct {
	*Site
	Journals    []*JournalNode
	NameNodes   [2]*NameNode
	Observer    *NameNode // nil unless ClusterOptions.Observer is set
	DataNode    *Process
	ZooKeeper   *Process
	Controllers [3]*Process // in the order of AllNameNodes

	options    ClusterOptions
	service    string // nameservice and journal ID in a federation; otherwise empty
	clientConf string
	dataConf   string
	zkAddress  string
	base       Properties // non-HA properties shared by NameNodes and tools
	haConf     Properties // HA properties
}

// Cluster writes the configuration files for a new cluster. It starts no processes.
func (s *Site) Cluster(options ClusterOptions) (*Cluster, error) {
	journals, err := s.journalNodes(options)
	if err != nil {
		return nil, err
	}
	return s.newCluster(journals, "", options)
}

// Federation configures one cluster per nameservice, all sharing the same JournalNodes. The JournalNodes get a
// dfs.namenode.shared.edits.dir.<nameservice> key for each cluster, plus the properties in more.
func (s *Site) Federation(options ClusterOptions, more Properties, services ...string) ([]*Cluster, error) {
	journals, err := s.journalNodes(options)
	if err != nil {
		return nil, err
	}
	var clusters []*Cluster
	keys := more.With(Properties{"dfs.nameservices": strings.Join(services, ",")})
	for _, service := range services {
		own := *s
		own.Dir = filepath.Join(s.Dir, service)
		if err := os.MkdirAll(filepath.Join(own.Dir, "tmp"), 0o755); err != nil {
			return nil, err
		}
		c, err := own.newCluster(journals, service, options)
		if err != nil {
			return nil, err
		}
		clusters = append(clusters, c)
		keys = keys.With(c.sharedEdits(journals))
	}
	return clusters, runConcurrently(len(journals), func(i int) error { return journals[i].Configure(keys) })
}

// AutomaticFailover reports whether the cluster is configured for failover controllers.
func (c *Cluster) AutomaticFailover() bool { return c.options.AutomaticFailover }

// JournalID returns the ID of the cluster's journal.
func (c *Cluster) JournalID() string { return cmp.Or(c.service, JournalID) }

func (s *Site) journalNodes(options ClusterOptions) ([]*JournalNode, error) {
	var journals []*JournalNode
	for i, kind := range options.Journals {
		j, err := s.JournalNode(fmt.Sprintf("jn%d", i+1), kind, options.Binary, nil)
		if err != nil {
			return nil, err
		}
		journals = append(journals, j)
	}
	return journals, nil
}

func (s *Site) newCluster(journals []*JournalNode, service string, options ClusterOptions) (*Cluster, error) {
	c := &Cluster{
		Site: s, Journals: journals, options: options, service: service,
		clientConf: filepath.Join(s.Dir, "client-conf"), dataConf: filepath.Join(s.Dir, "dn", "conf"),
	}
	address, err := s.addresses(10)
	if err != nil {
		return nil, err
	}
	c.zkAddress = address[6]
	c.base = Properties{
		"hadoop.tmp.dir":                                       filepath.Join(s.Dir, "tmp"),
		"dfs.replication":                                      "1",
		"dfs.namenode.safemode.extension":                      "0",
		"dfs.blocksize":                                        "1048576",
		"dfs.datanode.address":                                 address[7],
		"dfs.datanode.http.address":                            address[8],
		"dfs.datanode.ipc.address":                             address[9],
		"dfs.datanode.data.dir":                                filepath.Join(s.Dir, "dn", "data"),
		"dfs.heartbeat.interval":                               "1",
		"hadoop.security.token.service.use_ip":                 "true",
		"dfs.namenode.datanode.registration.ip-hostname-check": "false",
	}
	c.base = c.base.With(s.Realm.nameNodeConf())
	for i := range c.NameNodes {
		c.NameNodes[i] = s.nameNode(fmt.Sprintf("nn%d", i+1), address[3*i:])
	}
	if options.Observer {
		if address, err = s.addresses(3); err != nil {
			return nil, err
		}
		c.Observer = s.nameNode("nn3", address)
	}
	c.haConf = c.haProperties()
	homes := []string{filepath.Join(s.Dir, "tmp"), filepath.Join(s.Dir, "dn"), filepath.Join(s.Dir, "zk", "data")}
	for _, n := range c.AllNameNodes() {
		homes = append(homes, filepath.Dir(n.nameDir))
	}
	if err := s.GiveToDaemons(homes...); err != nil {
		return nil, err
	}
	return c, c.ConfigureHA()
}

// haProperties returns the HA configuration of NameNodes and clients, with intervals suitable for tests.
//
// dfs.ha.log-roll.period must be short, because a restarted standby stays in safe mode until it has read which blocks
// were deleted. The fencing timeout must be long enough for the active NameNode to finalize its segment; otherwise it
// is fenced midway and exits. A dead NameNode causes no delay, since connections to it are refused immediately.
func (c *Cluster) haProperties() Properties {
	service := cmp.Or(c.service, NameService)
	suffix := "." + service
	p := Properties{
		"fs.defaultFS":     "hdfs://" + service,
		"dfs.nameservices": service,
		"dfs.client.failover.proxy.provider" + suffix: proxyProviderClass,
		"dfs.ha.fencing.methods":                      "shell(/bin/true)",
		"dfs.ha.tail-edits.period":                    "1",
		"dfs.ha.log-roll.period":                      "3",
		"dfs.ha.allow.stale.reads":                    "true",
		"dfs.client.failover.random.order":            "false", // or chance would decide whether the standby answers a read
		GracefulFenceTimeout:                          "20000",
	}.With(c.sharedEdits(c.Journals))
	var ids []string
	for _, n := range c.AllNameNodes() {
		ids = append(ids, n.ID)
		p["dfs.namenode.rpc-address"+suffix+"."+n.ID] = n.RPC
		p["dfs.namenode.http-address"+suffix+"."+n.ID] = n.HTTP
		p["dfs.namenode.name.dir"+suffix+"."+n.ID] = n.nameDir
	}
	p["dfs.ha.namenodes"+suffix] = strings.Join(ids, ",")
	if c.Observer != nil {
		p["dfs.namenode.state.context.enabled"] = "true"
	}
	if c.options.AutomaticFailover {
		p["dfs.ha.automatic-failover.enabled"] = "true"
		p["ha.zookeeper.quorum"] = c.zkAddress
		// Use the longest timeout that ZooKeeper allows for its tickTime, so that a slow controller keeps its lock. A
		// controller whose NameNode has died releases the lock voluntarily.
		p["ha.zookeeper.session-timeout.ms"] = "10000"
		for _, n := range c.AllNameNodes() {
			p["dfs.ha.zkfc.port"+suffix+"."+n.ID] = portOf(n.zkfc)
		}
	}
	return p
}

// sharedEdits returns the dfs.namenode.shared.edits.dir property for the given JournalNodes.
func (c *Cluster) sharedEdits(journals []*JournalNode) Properties {
	key := "dfs.namenode.shared.edits.dir"
	if c.service != "" {
		key += "." + c.service
	}
	return Properties{key: quorumURI(journals, c.JournalID())}
}

// quorumURI returns the qjournal:// URI of a journal.
func quorumURI(journals []*JournalNode, jid string) string {
	addresses := make([]string, len(journals))
	for i, j := range journals {
		addresses[i] = j.RPC
	}
	return "qjournal://" + strings.Join(addresses, ";") + "/" + jid
}

// ConfigureHA writes the cluster's HA configuration. [Site.Cluster] calls it; call it again to undo
// [Cluster.ConfigureSingle].
func (c *Cluster) ConfigureHA() error {
	all := c.Properties()
	for _, n := range c.AllNameNodes() {
		if err := n.configure(all); err != nil {
			return err
		}
	}
	if err := all.write(c.clientConf); err != nil {
		return err
	}
	return all.write(c.dataConf)
}

// ConfigureSingle configures nn1 as a non-HA NameNode that stores its edits locally and uses no JournalNodes.
func (c *Cluster) ConfigureSingle(more ...Properties) error {
	n := c.NameNodes[0]
	all := c.base.With(Properties{
		"fs.defaultFS":              "hdfs://" + n.RPC,
		"dfs.namenode.rpc-address":  n.RPC,
		"dfs.namenode.http-address": n.HTTP,
		"dfs.namenode.name.dir":     n.nameDir,
	}).With(more...)
	for _, dir := range []string{n.conf, c.clientConf, c.dataConf} {
		if err := all.write(dir); err != nil {
			return err
		}
	}
	return nil
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address) // Site.address returns valid addresses
	return port
}

// StartJournals starts all JournalNodes concurrently.
func (c *Cluster) StartJournals(ctx context.Context) error {
	return runConcurrently(len(c.Journals), func(i int) error { return c.Journals[i].Start(ctx) })
}

// StartZooKeeper starts ZooKeeper.
func (c *Cluster) StartZooKeeper(ctx context.Context) error {
	dir := filepath.Join(c.Dir, "zk")
	if err := os.MkdirAll(filepath.Join(dir, "data"), 0o755); err != nil {
		return err
	}
	conf := filepath.Join(dir, "zoo.cfg")
	text := fmt.Sprintf("tickTime=500\ndataDir=%s\nclientPort=%s\nclientPortAddress=127.0.0.1\n"+
		"admin.enableServer=false\n", filepath.Join(dir, "data"), portOf(c.zkAddress))
	if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
		return err
	}
	var err error
	c.ZooKeeper, err = c.startJava("zookeeper", javaCommand{
		heap: "64m", class: "org.apache.zookeeper.server.quorum.QuorumPeerMain", args: []string{conf},
	})
	if err != nil {
		return err
	}
	return waitFor(ctx, "start ZooKeeper", startTimeout, func() error { return dial(c.zkAddress) }, c.ZooKeeper)
}

// StartDataNode starts the DataNode and waits until it has registered with the given NameNodes.
func (c *Cluster) StartDataNode(ctx context.Context, nameNodes ...*NameNode) error {
	var err error
	c.DataNode, err = c.startJava("datanode", javaCommand{
		conf: c.dataConf, heap: "256m", class: "org.apache.hadoop.hdfs.server.datanode.DataNode",
	})
	if err != nil {
		return err
	}
	for _, n := range nameNodes {
		if err := n.WaitDataNodes(ctx, 1); err != nil {
			return fmt.Errorf("%w\n%s", err, c.DataNode.Tail(30))
		}
	}
	return nil
}

// StartController starts the failover controller of NameNode i of [Cluster.AllNameNodes].
func (c *Cluster) StartController(i int) error {
	n := c.AllNameNodes()[i]
	var err error
	c.Controllers[i], err = c.startJava("zkfc-"+n.ID, javaCommand{
		conf: n.conf, heap: "64m", class: "org.apache.hadoop.hdfs.tools.DFSZKFailoverController",
	})
	return err
}

// FormatZK runs "hdfs zkfc -formatZK".
func (c *Cluster) FormatZK(ctx context.Context) error {
	_, err := c.run(ctx, "formatZK", javaCommand{
		conf: c.NameNodes[0].conf, heap: "64m", class: "org.apache.hadoop.hdfs.tools.DFSZKFailoverController",
		args: []string{"-formatZK", "-nonInteractive"},
	})
	return err
}

// HAAdmin runs "hdfs haadmin".
func (c *Cluster) HAAdmin(ctx context.Context, args ...string) (string, error) {
	return c.run(ctx, "haadmin"+args[0], javaCommand{
		conf: c.clientConf, heap: "128m", class: "org.apache.hadoop.hdfs.tools.DFSHAAdmin", args: args,
	})
}

// DFSAdmin runs "hdfs dfsadmin".
func (c *Cluster) DFSAdmin(ctx context.Context, args ...string) (string, error) {
	return c.run(ctx, "dfsadmin"+args[0], javaCommand{
		conf: c.clientConf, heap: "128m", class: "org.apache.hadoop.hdfs.tools.DFSAdmin", args: args,
	})
}

// Addresses returns the RPC addresses of nn1 and nn2.
func (c *Cluster) Addresses() []string { return []string{c.NameNodes[0].RPC, c.NameNodes[1].RPC} }

// runConcurrently calls do concurrently for each index below n, and returns the first error in index order.
func runConcurrently(n int, do func(i int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = do(i) })
	}
	all.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
