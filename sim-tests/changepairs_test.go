package simtests

import (
	"slices"
	"time"

	"gojn/sim-tests/history"
	"gojn/storage"
)

// This file has the operator's slips and the cluster's faults. Each change has one of each.

// A slip is a mistake that the operator makes before the change begins, unless it reverses the change.
type slip struct {
	name string
	// newNodes, if not nil, prepares the nodes that the change adds.
	newNodes func(*changeOperator)
	// early is set if all site files get the final list, and restartsAll if the operator then stops the NameNodes and starts the new nodes.
	early, restartsAll bool
	reverses           bool
}

var slips = []slip{
	{name: "no slip"},
	{name: "the files change first", early: true},
	{name: "old directories", newNodes: (*changeOperator).leaveOldDirectories},
	{name: "the files change first, with old directories", newNodes: (*changeOperator).leaveOldDirectories, early: true, restartsAll: true},
	{name: "the files change first, with copied directories", newNodes: (*changeOperator).copyDirectories, early: true, restartsAll: true},
	{name: "the files change first, and the new nodes vote", newNodes: (*changeOperator).joinNewNodes, early: true, restartsAll: true},
	{name: "a firewall keeps the NameNodes from the new nodes", newNodes: func(o *changeOperator) { o.setFirewall(refused) }},
	{name: "the change is reversed", reverses: true},
}

// A changeFault happens once, at the first opportunity after a random number of steps.
type changeFault struct {
	name string
	// strike reports whether the fault could happen now, to the given node if it concerns one.
	strike func(*changeOperator, *node) bool
	// fits, if not nil, selects the kinds of change that give the fault an opportunity.
	fits func(kindOfChange) bool
}

const deadZKFC = "the standbys' ZKFCs die"

var changeFaults = []changeFault{
	{"no fault", func(*changeOperator, *node) bool { return true }, nil},
	{"a disk is wiped", (*changeOperator).wipeDisk, kindOfChange.hasSpare},
	{"a host dies", (*changeOperator).killHost, kindOfChange.hasSpare},
	{"a host dies with the last edits, and the NameNodes stop", (*changeOperator).killHostWithLastEdits, kindOfChange.hasSpare},
	{"a host dies in a list of two", (*changeOperator).killOneOfTwo, kindOfChange.hasListOfTwo},
	{"a node is down for a while", (*changeOperator).stopNode, kindOfChange.hasSpare},
	{deadZKFC, (*changeOperator).killZKFCs, nil},
	{"a standby stays in safe mode", (*changeOperator).holdStandby, nil},
}

// changePairs is the number of consecutive seeds that combine each slip with each fault.
var changePairs = len(slips) * len(changeFaults)

func (k kindOfChange) hasSpare() bool { return len(k.from) > 2 && !k.lost }

func (k kindOfChange) hasListOfTwo() bool {
	return min(len(k.from), len(k.to)) < 3 || (k.lost && len(k.from) == 3)
}

func (k kindOfChange) added() []int { return except(k.to, k.from) }

func except(ids, others []int) []int {
	return slices.DeleteFunc(slices.Clone(ids), func(id int) bool { return slices.Contains(others, id) })
}

// A plannedChange is what a seed stands for.
type plannedChange struct {
	kindOfChange
	slip  slip
	fault changeFault
}

// planOfSeed enumerates the pairs diagonally, so that a few seeds have every slip and every fault. Each later round of all pairs gives a
// pair the next kind of change that fits it.
func planOfSeed(seed uint64) plannedChange {
	number := int(seed - firstChangeSeed)
	round, pair := number/changePairs, number%changePairs
	p := plannedChange{slip: slips[pair%len(slips)], fault: changeFaults[(pair+pair/len(slips))%len(changeFaults)]}
	kinds := slices.DeleteFunc(slices.Clone(kindsOfChange), func(k kindOfChange) bool {
		return (p.slip.newNodes != nil && len(k.added()) == 0) || (p.slip.reverses && k.lost) || (p.fault.fits != nil && !p.fault.fits(k))
	})
	p.kindOfChange = kinds[(round+pair)%len(kinds)]
	return p
}

func (p plannedChange) pairName() string { return p.slip.name + "; " + p.fault.name }

// copyDirectories gives the new nodes the files that the first node has now, with the writer's epoch.
func (o *changeOperator) copyDirectories() {
	names := []string{"VERSION", "last-promised-epoch", "last-writer-epoch"}
	for _, s := range o.nodes[0].disk.segments() {
		names = append(names, s.Name)
	}
	for _, id := range o.added() {
		_ = o.nodes[id].disk.content().MkdirAll(currentDir+"paxos", 0o700) // The disk is empty.
		for _, name := range names {
			o.nodes[id].put(name, o.nodes[0].disk.read(name))
		}
	}
}

// leaveOldDirectories makes it look as if the new nodes had left the cluster before the last failover.
func (o *changeOperator) leaveOldDirectories() {
	o.copyDirectories()
	o.activate(1)
}

// joinNewNodes lets all new nodes join and vote at once.
func (o *changeOperator) joinNewNodes() {
	for _, id := range o.added() {
		n := o.nodes[id]
		if n.start(); o.joinWith(n, append(slices.Clone(o.from), id)) == nil {
			_ = o.runAllowVote(n, false) // It refuses while a node is lost.
		}
	}
}

// setFirewall sets the state of the links from the NameNodes' hosts to the new nodes.
func (o *changeOperator) setFirewall(state linkState) {
	if o.firewall = state != open; !o.firewall {
		o.net.heal(nil)
		return
	}
	for _, n := range o.nameNodes {
		for _, id := range o.added() {
			if !slices.Contains(o.added(), n.host()) { // A link has no ports, and the new hosts must reach all NameNodes.
				o.net.setCut(n.host(), id, state)
			}
		}
	}
}

// strike lets the seed's fault happen, if it is due and can. It prefers a node that leaves.
func (o *changeOperator) strike() {
	if o.faultIn--; o.struck || o.faultIn > 0 {
		return
	}
	ids := o.random.Perm(o.size)
	if leaving := except(o.from, o.to); o.random.IntN(3) > 0 {
		ids = append(leaving, ids...)
	}
	for _, id := range ids {
		if o.struck = o.fault.strike(o, o.nodes[id]); o.struck {
			o.trace("the fault: %s (%s)", o.fault.name, history.Host(id))
			return
		}
	}
}

func (o *changeOperator) killHost(n *node) bool {
	if !o.canSpare(n) || slices.Equal(o.to, []int{n.id}) {
		return false
	}
	o.loseHost(n)
	return true
}

// killHostWithLastEdits lets only a bare majority with node n receive the last edits. The other nodes of that majority are slow from then
// on, so a takeover does without them if it can.
func (o *changeOperator) killHostWithLastEdits(n *node) bool {
	a := o.newestWriter()
	if a == nil || !o.canSpare(n) || slices.Equal(o.to, []int{n.id}) {
		return false
	}
	working := a.workingNodes()
	if !slices.Contains(working, n.id) || len(working) < history.Majority(len(a.channels)) {
		return false
	}
	others := except(working, []int{n.id})
	o.random.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	holders := others[:history.Majority(len(a.channels))-1]
	for range 1 + o.random.IntN(2) { // A second batch tells the nodes that the first is committed.
		o.writeWithout(a, except(others, holders))
	}
	for _, id := range holders {
		o.nodes[id].extraLatency.Store(int64(50 * time.Millisecond))
	}
	o.loseHost(n)
	o.controlNameNodes("stop")
	return true
}

// killOneOfTwo ends a host while all NameNodes and files have a list of two, which cannot spare it.
func (o *changeOperator) killOneOfTwo(n *node) bool {
	list := o.lastWritersList()
	isOther := func(other []int) bool { return len(other) > 0 && distance(other, list) > 0 }
	if len(list) != 2 || !slices.Contains(list, n.id) || slices.Equal(o.to, []int{n.id}) || slices.ContainsFunc(o.listsInUse(), isOther) ||
		slices.ContainsFunc(o.nameNodes[:], o.isGone) { // The simulated operator builds no standby.
		return false
	}
	if other := o.nodes[except(list, []int{n.id})[0]]; !other.hasWholeLog() { // The rest would be only in a NameNode's directory.
		return false
	}
	o.loseHost(n)
	return true
}

// hasWholeLog reports whether a node's segments lead from the first txid to its last segment.
func (n *node) hasWholeLog() bool {
	next := storage.TxID(1)
	for _, s := range n.disk.segments() {
		if s.First > next {
			return false
		}
		next = max(next, s.Last+1)
	}
	return next > 1
}

func (o *changeOperator) stopNode(n *node) bool {
	if !o.canSpare(n) {
		return false
	}
	o.down = n
	return n.crash(history.Stop)
}

func (o *changeOperator) killZKFCs(*node) bool {
	a := o.newestWriter()
	if a != nil {
		o.stopZKFCs()
		o.zkfc[a.nameNode.id] = true
	}
	return a != nil
}

const safeModeText = "Safe mode is ON. The reported blocks 5 needs additional 3 blocks to reach the threshold 0.9990 of total blocks 9."

// holdStandby keeps a standby in safe mode for missing blocks, until the operator ends that or the NameNode becomes active.
func (o *changeOperator) holdStandby(*node) bool {
	id := slices.Index(o.standby[:], true)
	if id >= 0 {
		o.inSafeMode, o.safeModeBegan = o.nameNodes[id], time.Now()
	}
	return id >= 0
}

// reportSafeMode lets the standby in safe mode read the edits, and sets what the NameNodes report about it.
func (o *changeOperator) reportSafeMode() {
	clear(o.attributes[:])
	n := o.inSafeMode
	if n == nil || n.active() != nil {
		o.inSafeMode = nil
		return
	}
	for id := range o.attributes {
		o.attributes[id] = map[string]any{"MissingBlocks": 4}
	}
	if o.standby[n.id] && o.newestWriter() != nil {
		o.finishOn(n.id, history.Tail)
	}
	o.attributes[n.id] = map[string]any{"FSState": "safeMode", "Safemode": safeModeText,
		"SafeModeElapsedTime": time.Since(o.safeModeBegan).Milliseconds()}
}
