package simtests

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"gojn/internal/admin"
	"gojn/internal/config/hadoopconf"
	"gojn/sim-tests/history"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

const zkfcPort = 8019

// daemons is the state of the NameNodes' hosts during an outage.
type daemons struct {
	// automatic is set if the site uses ZKFCs, and hidden if a firewall hides their port from the commands.
	automatic, hidden bool
	// rejected is set if a firewall rejects connections to that port, and undeclared if only the NameNodes' files mention the ZKFCs.
	rejected, undeclared bool
	// restarts is set if systemd restarts a NameNode that has aborted.
	restarts bool

	zkfc    [history.NameNodes]bool // the ZKFCs that run
	standby [history.NameNodes]bool // the NameNodes that run, but are not active
	stopped [history.NameNodes]bool // the NameNodes that were stopped on purpose
	aborted *nameNode               // the NameNode that has last failed to become active

	// attributes are added to what each NameNode reports in /jmx.
	attributes [history.NameNodes]map[string]any

	gone      [history.MaxNodes]bool // the JournalNodes' machines that do not even refuse a command's connection
	firewall  firewall
	defines   []hadoopconf.KV // the -D options of the command that is being run
	published []func()        // each closes the ports of one host
}

// chooseDaemons decides how the site runs its NameNodes. All ZKFCs run at first.
func (o *outage) chooseDaemons() {
	o.automatic = o.random.IntN(2) == 0
	o.hidden = o.automatic && o.random.IntN(4) == 0
	o.restarts = o.random.IntN(2) == 0
	o.startZKFCs()
	o.trace("automatic failover: %t, ZKFCs hidden: %t, systemd restarts NameNodes: %t", o.automatic, o.hidden, o.restarts)
}

func (o *outage) startZKFCs() {
	for id := range o.zkfc {
		o.zkfc[id] = o.automatic
	}
}

func (o *outage) stopZKFCs() { clear(o.zkfc[:]) }

// canConfirm reports whether the operator, who does not lie, may pass --zkfcs-stopped.
func (o *outage) canConfirm() bool { return !slices.Contains(o.zkfc[:], true) }

// letDaemonsAct lets systemd restart the NameNodes, and the ZKFCs elect one. The NameNode that was active last is elected last.
func (o *outage) letDaemonsAct() {
	for _, n := range o.byLastOwnTxID() {
		if o.restarts && !o.stopped[n.id] {
			o.controlNameNode(n.id, "start")
		}
		holdsLock := func(other *nameNode) bool { return other.active() != nil && o.zkfc[other.id] }
		if o.zkfc[n.id] && o.standby[n.id] && !slices.ContainsFunc(o.nameNodes[:], holdsLock) && !o.failed() {
			o.trace(" the ZKFC of %s wins the election", n.name())
			o.activate(n.id)
		}
	}
}

// controlNameNode runs systemctl start, stop or restart for a NameNode.
func (o *outage) controlNameNode(id int, verb string) {
	n := o.nameNodes[id]
	o.stopped[id] = verb == "stop"
	if verb == "start" && (n.active() != nil || o.standby[id]) {
		return
	}
	n.die()
	n.applied = 0
	n.list = o.siteFiles[n.host()]
	o.standby[id] = verb != "stop"
}

func (o *outage) controlNameNodes(verb string) {
	for id := range o.nameNodes {
		o.controlNameNode(id, verb)
	}
}

// activate makes the active NameNode a standby, and the given one active. If that fails, the NameNode aborts.
func (o *outage) activate(id int) {
	if a := o.newestWriter(); a != nil {
		o.standby[a.nameNode.id] = o.finishOn(a.nameNode.id, history.Shutdown) == done
	}
	o.standby[id] = false
	s := plainStep(history.Activate)
	s.NameNode = id
	s.Order = [history.MaxNodes]int(o.random.Perm(history.MaxNodes))
	o.restarting = true // The NameNode read the finalized segments when it started.
	if o.finish(s) != done {
		o.aborted = o.nameNodes[id]
	}
}

// activateOnly follows "Make a NameNode active".
func (o *outage) activateOnly(id int) {
	o.trace(" the operator makes %s active", o.nameNodes[id].name())
	o.stopZKFCs()
	o.zkfc[id] = o.automatic
	o.controlNameNode(id, "start")
	o.activate(id)
}

// startAnyNameNode is what the operator does when a text says to start a NameNode, and does not say which.
func (o *outage) startAnyNameNode() {
	if o.newestWriter() == nil {
		o.activateOnly(o.byLastOwnTxID()[0].id)
	}
}

// lastActive finds the NameNode that was active last, as the manual says: by the highest txid in its directory.
func (w *world) lastActive() *nameNode { return w.byLastOwnTxID()[history.NameNodes-1] }

func (w *world) byLastOwnTxID() []*nameNode {
	return slices.SortedStableFunc(slices.Values(w.nameNodes[:]), func(a, b *nameNode) int { return cmp.Compare(a.lastOwnTxID(), b.lastOwnTxID()) })
}

// openCluster is like world.openCluster, but the configuration lists the NameNodes, whose ports show their present state.
func (o *outage) openCluster(n *node) (*admin.Cluster, error) {
	options := admin.Options{Conf: o.conf(operatorHost), Timeout: 3 * time.Second}
	from := o.operator
	if n != nil {
		options.Conf = o.conf(n.id)
		options.FS = n.disk.content()
		from = &process{net: o.net, host: n.id}
	}
	options.Dial = func(ctx context.Context, network, to string) (net.Conn, error) {
		host := hostsIn(to)[0]
		blocked := host != from.host && slices.Contains(o.firewall.hosts, host)
		if blocked && o.firewall.kind == rejects {
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
		}
		if blocked || (o.hidden && strings.HasSuffix(to, fmt.Sprint(":", zkfcPort))) || (host < history.MaxNodes && o.gone[host]) {
			select { // net/http does not cancel a dial together with its request.
			case <-ctx.Done():
			case <-o.ctx.Done():
			}
			return nil, os.ErrDeadlineExceeded
		}
		return from.dial(ctx, network, to)
	}
	define := func(key string, value any) {
		options.Conf.Defines = append(options.Conf.Defines, hadoopconf.KV{Key: key, Value: fmt.Sprint(value)})
	}
	o.unpublish()
	var names []string
	for _, nameNode := range o.nameNodes {
		names = append(names, nameNode.name())
		define("dfs.namenode.rpc-address.ns."+nameNode.name(), address(nameNode.host(), 8020))
		define("dfs.namenode.http-address.ns."+nameNode.name(), address(nameNode.host(), imagePort))
		o.publish(nameNode)
	}
	define("dfs.nameservices", jid)
	define("dfs.ha.namenodes.ns", strings.Join(names, ","))
	define("dfs.ha.automatic-failover.enabled", o.automatic && !o.undeclared)
	options.Conf.Defines = append(options.Conf.Defines, o.defines...)
	return admin.Open(o.ctx, options)
}

// publish opens the ports of the daemons that run on a NameNode's host, and serves the parts of /jmx that the commands query.
func (o *outage) publish(n *nameNode) {
	p := &process{net: o.net, host: n.host()}
	o.published = append(o.published, p.kill)
	if o.zkfc[n.id] && !o.rejected {
		_, _ = p.listen("tcp", address(p.host, zkfcPort).String()) // The addresses are valid.
	}
	image := o.ledger.imageTxID()
	bean := map[string]any{"State": "standby", "FSState": "Operational", "ClusterId": "CID", "LastCheckpointTime": 0,
		"JournalTransactionInfo": fmt.Sprintf(`{"LastAppliedOrWrittenTxId":"%d","MostRecentCheckpointTxId":"%d"}`, max(n.applied, image), image)}
	var listed []string
	for _, id := range n.list {
		listed = append(listed, address(id, rpcPort).String())
	}
	manager := "QJM to [" + strings.Join(listed, ", ") + "]"
	bean["NameJournalStatus"] = manager
	maps.Copy(bean, o.attributes[n.id])
	if a := n.active(); a != nil {
		bean["State"] = "active"
		bean["NameJournalStatus"] = fmt.Sprintf("%s Writing segment beginning at txid %d.", manager, a.segment)
	} else if !o.standby[n.id] {
		return
	}
	_, _ = p.listen("tcp", address(p.host, 8020).String())
	l, _ := p.listen("tcp", address(p.host, imagePort).String())
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(out).Encode(map[string][]any{"beans": {bean}})
	})}
	o.published = append(o.published, func() { _ = server.Close() })
	o.tasks.Go(func() { _ = server.Serve(l) })
}

func (o *outage) unpublish() {
	for _, closePorts := range o.published {
		closePorts()
	}
	o.published = nil
}

// An ownEdit is a transaction in a NameNode's own directory.
type ownEdit struct {
	segment int64
	bytes   []byte
}

// writeOwnEdits records a batch that the NameNode is about to send. A new batch replaces whatever the directory has from its
// txids on.
func (n *nameNode) writeOwnEdits(segment int64, frames []history.Frame) {
	maps.DeleteFunc(n.directory, func(txid int64, _ ownEdit) bool { return txid >= frames[0].TxID })
	for _, f := range frames {
		n.directory[f.TxID] = ownEdit{segment, f.Bytes}
	}
}

// readOwnEdits applies the acknowledged edits that follow in the NameNode's directory, as a takeover does. It reports whether
// there were any.
func (n *nameNode) readOwnEdits() bool {
	before := n.applied
	for n.applied < n.world.disaster.acknowledged && n.directory[n.applied+1].bytes != nil {
		n.applied++
	}
	return n.applied > before
}

// checkOwnEditsRead returns the error of a takeover that cannot reach the acknowledged edits in the NameNode's directory.
func (n *nameNode) checkOwnEditsRead() error {
	for txid := range n.directory {
		if d := n.world.disaster; d != nil && n.applied < txid && txid <= d.acknowledged {
			return fmt.Errorf("the edit log has a gap: expected txid %d", n.applied+1)
		}
	}
	return nil
}

func (n *nameNode) lastOwnTxID() int64 {
	return slices.Max(append(slices.Collect(maps.Keys(n.directory)), 0))
}

// A nameDirectory is a NameNode's directory as a source for fsck --repair --from.
type nameDirectory struct {
	*nameNode
	info storage.StorageInfo
}

func (d nameDirectory) String() string            { return d.name() }
func (d nameDirectory) Info() storage.StorageInfo { return d.info }

func (d nameDirectory) Segments() (segments []storage.Segment) {
	for _, txid := range slices.Sorted(maps.Keys(d.directory)) {
		switch e := d.directory[txid]; {
		case e.segment == txid:
			first := storage.TxID(txid)
			segments = append(segments, storage.Segment{Name: storage.InProgressName(first), First: first, Last: storage.InvalidTxID, InProgress: true})
		case e.bytes[0] == opEnd && len(segments) > 0:
			segments[len(segments)-1] = storage.Range{First: storage.TxID(e.segment), Last: storage.TxID(txid)}.Segment()
		}
	}
	return segments
}

func (d nameDirectory) Open(_ context.Context, s storage.Segment) (vfs.File, int64, error) {
	if !slices.Contains(d.Segments(), s) {
		return nil, 0, fs.ErrNotExist
	}
	content := editlog.AppendHeader(nil, layoutVersion)
	for txid := int64(s.First); d.directory[txid].segment == int64(s.First); txid++ {
		content = append(content, d.directory[txid].bytes...)
	}
	mem := newDisk(0).content()
	copyFile(mem, "/segment", content)
	f, err := mem.OpenFile("/segment", os.O_RDONLY, 0)
	return f, int64(len(content)), err
}
