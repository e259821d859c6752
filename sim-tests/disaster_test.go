package simtests

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"gojn/sim-tests/history"
	"gojn/storage"
)

const ruleAdviceKeeps = "an operator who does what gojn says loses no edit that a NameNode's directory or a running node has"

// A disaster is an outage in which most nodes lose edits that they have acknowledged. Recovering from one leaves a gap in the
// journal and may reuse epochs, so the ledger's rules do not apply. The only rule is that no NameNode takes over without the
// acknowledged edits.
type disaster struct {
	acknowledged int64    // the highest acknowledged txid
	story        []string // what has happened before the operator arrived
	followed     string   // the text that the operator is following
}

// beginDisaster replaces the ledger's rules with ruleAdviceKeeps.
func (w *world) beginDisaster() {
	w.disaster = &disaster{}
	w.ledger.fail = func(string, string, ...any) {}
	for txid, e := range w.ledger.before(math.MaxInt64).entries {
		if e.segment > 0 {
			w.disaster.acknowledged = max(w.disaster.acknowledged, txid)
		}
	}
	for _, n := range w.nameNodes { // Remove what a recovery, a rollback or a format has dropped.
		maps.DeleteFunc(n.directory, func(txid int64, e ownEdit) bool { return !w.ledger.has(history.Frame{TxID: txid, Bytes: e.bytes}) })
	}
}

// checkNothingLost fails if a has started a segment over an acknowledged edit that could have been recovered.
func (w *world) checkNothingLost(a *writer) {
	d := w.disaster
	if d == nil || a.segment > d.acknowledged {
		return
	}
	inDirectory := slices.ContainsFunc(w.nameNodes[:], func(n *nameNode) bool { return n.directory[a.segment].bytes != nil })
	lost := history.Frame{TxID: a.segment, Bytes: w.ledger.before(math.MaxInt64).entries[a.segment].bytes}
	onNode := slices.ContainsFunc(w.nodes[:w.size], func(n *node) bool { return n.running() != nil && hasFrame(n.goodFrames(), lost) })
	if inDirectory || onNode {
		w.fail(ruleAdviceKeeps, "%s overwrites txids %d-%d after %s; the operator was following %s",
			a.nameNode.name(), a.segment, d.acknowledged, strings.Join(d.story, ", "), d.followed)
	}
	w.count("outage: loses edits of which no copy exists")
}

// follows records the text on which the operator's next actions rest.
func (o *outage) follows(text string) {
	o.trace(" the operator follows %s", text)
	if o.disaster != nil {
		o.disaster.followed = text
	}
}

// tell adds an event to the disaster's story.
func (o *outage) tell(event string) {
	o.trace("the outage: %s", event)
	o.count("outage: " + event)
	o.disaster.story = append(o.disaster.story, event)
}

// olderFaults lists the faults that a cluster may have lived with before a disaster. They change the files of a stopped node,
// and only before the fsimage.
var olderFaults = []incident{
	{"no older fault", func(*outage, *node) {}},
	{"an old gap", func(o *outage, n *node) { n.put(o.oldSegment().Name, nil) }},
	{"an old overlap", func(o *outage, n *node) {
		s := o.oldSegment()
		n.put(storage.FinalizedName(s.First, s.Last+1), history.AppendFrame(n.disk.read(s.Name), opMkdir, int64(s.Last+1), mkdirBody(nil)))
		n.put(s.Name, nil)
	}},
	{"a node stays down", func(*outage, *node) {}}, // The node fails only with the disaster.
}

// losses lists the ways in which nodes lose acknowledged edits. Each is called for every node but the survivors.
var losses = []incident{
	{"most disks are lost", func(_ *outage, n *node) { n.loseDisk() }},
	{"most nodes are reverted", revertToSnapshot},
	{"all nodes are reverted", revertToSnapshot},
}

func revertToSnapshot(o *outage, n *node) {
	o.reverted[n] = true
	n.crash(history.Kill)
	n.disk.replace(n.snapshot.content)
	n.disk.markSuspect()
}

// oldSegment returns the segment before the last one that the fsimage covers.
func (o *outage) oldSegment() storage.Segment {
	log := o.ledger.before(o.ledger.imageTxID() + 1)
	firsts := slices.Sorted(maps.Keys(log.segments))
	first := firsts[len(firsts)-2]
	return storage.Range{First: storage.TxID(first), Last: storage.TxID(log.segments[first])}.Segment()
}

// runDisaster inflicts an older fault and a loss on a healthy cluster, and lets the operator recover.
func (o *outage) runDisaster() string {
	o.stopFollowers()
	older := olderFaults[o.random.IntN(len(olderFaults))]
	loss := losses[o.random.IntN(len(losses))]
	nodes := slices.Clone(o.nodes[:o.size])
	o.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	victims, survivors := nodes[:history.Majority(o.size)], nodes[history.Majority(o.size):]
	if strings.HasPrefix(loss.name, "all") {
		victims, survivors = nodes, nil
	}
	if !o.prepareDisaster(older, nodes) {
		return skipped
	}
	for _, n := range victims {
		o.takeSnapshot(n)
	}
	o.chooseDaemons()
	if !o.writeEditsToLose(survivors) {
		return skipped
	}
	o.tell(loss.name)
	for _, n := range victims {
		loss.do(o, n)
	}
	if older.name == "a node stays down" {
		o.loseHost(nodes[o.random.IntN(o.size)])
	}
	o.net.heal(nil)
	for _, n := range nodes {
		if n != o.staysDown {
			n.start()
		}
	}
	if strings.HasSuffix(loss.name, "reverted") {
		o.leaveNameNodesAfterRevert(len(survivors) > 0 && o.staysDown == nil)
	} else {
		o.leaveNameNodesAfterWipe()
	}
	time.Sleep(2 * settleTime)
	return o.followAdvice()
}

// prepareDisaster writes segments and an fsimage, and inflicts the older fault on all nodes or on the last one. It reports
// whether a NameNode is active afterwards.
func (o *outage) prepareDisaster(older incident, nodes []*node) bool {
	if !o.work(history.Roll, history.Write, history.Roll, history.Write, history.Roll, history.Write, history.Roll) {
		return false
	}
	o.checkFiles()
	o.ledger.takeImage(o.newestWriter().segment - 1)
	o.beginDisaster()
	o.tell(older.name)
	o.controlNameNodes("stop")
	nodes = nodes[o.random.IntN(2)*(len(nodes)-1):]
	for _, n := range nodes {
		n.crash(history.Stop)
		older.do(o, n)
	}
	for _, n := range nodes {
		n.start()
	}
	time.Sleep(time.Second)
	o.controlNameNodes("start")
	o.activate(o.random.IntN(history.NameNodes))
	return o.work(history.Write)
}

// writeEditsToLose writes edits that all nodes receive, and then edits that the survivors may miss. In between there may be rolls
// and a failover, and the standby may catch up.
func (o *outage) writeEditsToLose(survivors []*node) bool {
	ok := o.work(history.Write, history.Write) && o.workAtRandom()
	switch o.random.IntN(3) {
	case 0:
		o.tell("the survivors are down")
		for _, n := range survivors {
			n.crash(history.Kill)
		}
	case 1:
		o.tell("the survivors are cut off")
		for _, n := range survivors {
			for id := range o.nameNodes {
				o.net.setCut(history.MaxNodes+id, n.id, refused)
			}
		}
	}
	return ok && o.workAtRandom() && o.work(history.Write, history.Write)
}

func (o *outage) workAtRandom() bool {
	a := o.newestWriter()
	switch standby := (a.nameNode.id + 1) % history.NameNodes; o.random.IntN(5) {
	case 0:
		o.activate(standby)
	case 1:
		return o.work(history.Roll)
	case 2:
		ok := o.work(history.Roll)
		o.finishOn(standby, history.Tail)
		return ok
	}
	return o.newestWriter() != nil
}

// work makes the active NameNode run steps of the given kinds, and reports whether all have succeeded.
func (o *outage) work(kinds ...history.Kind) bool {
	for _, kind := range kinds {
		if a := o.newestWriter(); a == nil || o.finishOn(a.nameNode.id, kind) != done {
			return false
		}
	}
	return true
}

// leaveNameNodesAfterWipe chooses the state in which the operator finds the NameNodes. None of them can become active by itself.
func (o *outage) leaveNameNodesAfterWipe() {
	last := o.lastActive()
	switch o.random.IntN(5) {
	case 0:
		o.tell("the active NameNode is idle")
	case 1:
		o.tell("the NameNodes are stopped")
		o.controlNameNodes("stop")
	case 2:
		o.tell("the active NameNode loses its directory")
		o.controlNameNode(last.id, "stop")
		clear(last.directory)
	default:
		o.tell("the active NameNode aborts")
		last.die()
	}
}

// leaveNameNodesAfterRevert chooses the state in which the operator finds the NameNodes. Reverted nodes accept any NameNode, so
// nothing may activate one before the operator arrives. The nodes show the revert only if a survivor and all
// reverted nodes respond. Otherwise they look like nodes that lag, and only an idle NameNode shows that anything has happened.
func (o *outage) leaveNameNodesAfterRevert(nodesShowIt bool) {
	switch choice := o.random.IntN(3); {
	case choice == 0 || !nodesShowIt:
		o.tell("the active NameNode is idle")
	case choice == 1 && !o.automatic:
		o.tell("the active NameNode aborts")
		o.lastActive().die()
	default:
		o.tell("the NameNodes are stopped")
		o.controlNameNodes("stop")
	}
}
