package simtests

import (
	"fmt"
	"slices"
	"time"

	"gojn/sim-tests/history"
)

// incidents lists the incidents that an outage inflicts on a healthy cluster. They go beyond the faults of a history:
// some need an operator, and some lose edits.
var incidents = []incident{
	{"a node is killed", func(_ *outage, n *node) { n.crash(history.Kill) }},
	{"a node restarts", func(_ *outage, n *node) { n.crash(history.Stop); n.start() }},
	{"a disk is full", func(_ *outage, n *node) { n.disk.fill(1) }},
	{"a disk hangs", func(_ *outage, n *node) { n.disk.withLock(func() { n.disk.hangs = true }) }},
	{"a disk is lost", func(_ *outage, n *node) { n.loseDisk(); n.start() }},
	{"a directory is emptied", func(o *outage, n *node) { o.emptyJournalDir(n) }},
	{"a small file is damaged", func(o *outage, n *node) {
		n.crash(history.Stop)
		o.corruptMetadata(n, o.promiseIsRecoverable(n))
		n.start()
	}},
	{"a VERSION file is lost", func(_ *outage, n *node) {
		if n.crash(history.Stop); n.formatted() {
			n.put("VERSION", nil)
		}
		n.start()
	}},
	{"a promise is too high", func(_ *outage, n *node) {
		if n.crash(history.Stop); n.retainsState() {
			n.put("last-promised-epoch", fmt.Appendln(nil, n.promised()+1000))
		}
		n.start()
	}},
	{"a node is left behind", func(o *outage, n *node) { o.leaveBehind(n) }},
	{"all disks are replaced in turn", func(o *outage, _ *node) {
		for _, n := range o.nodes[:o.size] {
			version := n.disk.read("VERSION") // dfs.journalnode.enable.sync.format would fetch this from a peer.
			if n.loseDisk(); o.joinByCommand(n) != nil && version != nil && n.disk.content().MkdirAll(currentDir+"paxos", 0o700) == nil {
				n.put("VERSION", version)
			}
			n.start()
			time.Sleep(25 * time.Second)
		}
	}},
	{"a format by mistake", func(o *outage, _ *node) {
		wrong := o.namespace()
		wrong.StorageInfo.NamespceID = new(1000 + o.random.Uint32N(1<<30))
		o.formatSome(wrong, o.random)
		o.killNameNodes()
		o.cancelMishaps()
		time.Sleep(time.Minute) // Wait until every node has compared namespaces with its peers.
	}},
	{"a majority is reverted", func(o *outage, _ *node) {
		if o.disaster == nil {
			o.beginDisaster()
		}
		o.controlNameNodes("stop") // Reverted nodes accept any NameNode, so none may take over before the operator arrives.
		for _, id := range o.random.Perm(o.size)[:history.Majority(o.size)] {
			if n := o.nodes[id]; n.snapshot != nil {
				revertToSnapshot(o, n)
				n.snapshot = nil
				n.start()
			}
		}
	}},
}

// A firewall hides hosts from the commands, but not from the daemons.
type firewall struct {
	kind  firewallKind
	hosts []int
}

type firewallKind string

const (
	noFirewall firewallKind = "no firewall"
	rejects    firewallKind = "a firewall that rejects"
	drops      firewallKind = "a firewall that drops"
)

// openFirewall lets the commands reach all hosts, and reports whether that has changed anything.
func (o *outage) openFirewall() bool {
	if len(o.firewall.hosts) == 0 {
		return false
	}
	o.trace(" the operator opens the firewall")
	o.firewall = firewall{}
	return true
}

// A pair is two incidents, in their order, and the circumstances in which the operator has to repair them.
type pair struct {
	incidents [2]incident
	losesHost bool
	firewall  firewallKind
}

// circumstances is the number of ways in which a pair can have a lost host and a firewall.
const circumstances = 2 * 3

// The report has a counter with each of these prefixes for every pair that was inflicted in full.
const (
	pairCounter        = "pair: "
	combinationCounter = "combination: "
)

// pairOfSeed enumerates all pairs, one for every third seed. Each part changes from one pair to the next, so that a short run is varied.
func pairOfSeed(seed uint64) pair {
	number, count := int((seed-firstOutageSeed)/3), len(incidents)
	first, distance, round := number%count, number/count%count, number/count/count
	circumstance := (first + distance + round) % circumstances
	return pair{
		incidents: [2]incident{incidents[first], incidents[(2*first+distance+1)%count]},
		losesHost: circumstance%2 == 1,
		firewall:  []firewallKind{noFirewall, rejects, drops}[circumstance/2],
	}
}

// forPair removes the steps of a history that ends with a pair, so that the cluster is sure to be healthy. A lost host needs other nodes.
func forPair(h history.History) history.History {
	h.Steps, h.StaysDown = nil, -1
	if pairOfSeed(h.Seed).losesHost {
		h.Nodes = max(h.Nodes, 3)
	}
	return h
}

// inflict writes edits that a revert would lose, and then inflicts the pair.
func (o *outage) inflict(p pair) {
	nodes := o.nodes[:o.size]
	o.version = nodes[0].contents().Info
	o.work(history.Write, history.Roll, history.Write)
	for _, n := range nodes {
		o.takeSnapshot(n)
	}
	if o.work(history.Write) && o.workAtRandom() {
		o.work(history.Write, history.Write)
	}
	for _, h := range p.incidents {
		n := nodes[o.random.IntN(o.size)]
		o.trace("the outage: %s: %s", h.name, history.Host(n.id))
		o.count("outage: " + h.name)
		o.withWorkingDisks(func() { h.do(o, n) })
	}
	showsRevert := func(n *node) bool { // A power cut can lose the committed txid, which is not synced.
		isIntact := !o.reverted[n] && n.retainsState() && n.formatted()
		return isIntact && int64(n.contents().Committed) >= o.disaster.acknowledged-1
	}
	o.restored = len(o.reverted) > 0 && (p.losesHost || !slices.ContainsFunc(nodes, showsRevert))
	if p.losesHost {
		o.loseHost(nodes[o.random.IntN(o.size)])
		o.trace("the outage: %s never returns", history.Host(o.staysDown.id))
	}
	if p.firewall != noFirewall {
		hidden := [][]int{{o.random.IntN(o.size)}, {o.nameNodes[0].host(), o.nameNodes[1].host()}}
		o.firewall = firewall{p.firewall, hidden[o.random.IntN(2)]}
		o.trace("the outage: %s hides the hosts %v", p.firewall, o.firewall.hosts)
	}
	names := p.incidents[0].name + ", then " + p.incidents[1].name
	o.count(pairCounter + names)
	o.count(fmt.Sprint(combinationCounter, names, p.losesHost, p.firewall))
}

// withWorkingDisks suspends full and hung disks during an incident, which might have to write to them.
func (o *outage) withWorkingDisks(do func()) {
	for _, n := range o.nodes[:o.size] {
		faults := n.disk.faults()
		n.disk.fix()
		if faults.full {
			defer n.disk.fill(1)
		}
		if faults.hangs {
			defer n.disk.withLock(func() { n.disk.hangs = true })
		}
	}
	do()
}
