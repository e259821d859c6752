package simtests

import (
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/change"
	"gojn/internal/admin/remedy"
	"gojn/jnserver/peers"
	"gojn/sim-tests/history"
)

const (
	ruleChangeEnds  = "an operator who follows change-nodes finishes the change"
	ruleChangeQuiet = "without faults, a change asks nothing and no NameNode aborts"
	ruleChangeKeeps = "change-nodes never suggests emptying a node that the new list has written to"
)

// firstChangeSeed is the lowest seed that changes the set of nodes, instead of running its history's steps.
const firstChangeSeed = 2_000_000_000

var changes = flag.Int("sim.changes", 27, "how many seeds TestChangesWithGuide runs")

// A kindOfChange lists the nodes before and after a change.
type kindOfChange struct {
	name     string
	from, to []int
	lost     bool // the leaving nodes' machines are gone
	oldDir   bool // the new nodes have directories from earlier
}

var kindsOfChange = []kindOfChange{
	{name: "one to three", from: []int{0}, to: []int{0, 1, 2}},
	{name: "two to three", from: []int{0, 1}, to: []int{0, 1, 2}},
	{name: "three to five", from: []int{0, 1, 2}, to: []int{0, 1, 2, 3, 4}},
	{name: "three to five with old directories", from: []int{0, 1, 2}, to: []int{0, 1, 2, 3, 4}, oldDir: true},
	{name: "five to three", from: []int{0, 1, 2, 3, 4}, to: []int{0, 2, 4}},
	{name: "five to three, of which two are lost", from: []int{0, 1, 2, 3, 4}, to: []int{0, 1, 2}, lost: true},
	{name: "three to one", from: []int{0, 1, 2}, to: []int{1}},
	{name: "a move", from: []int{0, 1, 2}, to: []int{0, 3, 2}},
	{name: "a move of a lost node", from: []int{0, 1, 2}, to: []int{0, 1, 3}, lost: true},
}

func kindOfSeed(seed uint64) kindOfChange { return kindsOfChange[seed%uint64(len(kindsOfChange))] }

// TestChangesWithGuide: an operator who follows change-nodes finishes each kind of change, and loses no acknowledged edit, although between
// any two steps daemons restart, the running ZKFCs fail over, and nodes miss edits.
func TestChangesWithGuide(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	began, total := time.Now(), newReport()
	runSeeds(t.Context(), self, firstChangeSeed+*firstSeed, *changes, func(f seedResult) bool {
		if total.add(f); f.Rule != "" {
			t.Errorf("-run TestHistories -sim.trace -sim.seed=%d: %s: %s: %s", f.Seed, kindOfSeed(f.Seed).name, f.Rule, f.Why)
		}
		return *keepGoing || f.Rule == ""
	})
	t.Log(total.text(time.Since(began)))
	for _, kind := range kindsOfChange {
		if total.counts["change: finishes "+kind.name] == 0 && !t.Failed() && *changes >= len(kindsOfChange) {
			t.Errorf("never finished: %s", kind.name)
		}
	}
}

// forChange returns a history without steps, on the site with which the seed's change begins.
func forChange(h history.History) history.History {
	h.Steps = nil
	h.Nodes = len(kindOfSeed(h.Seed).from)
	h.SyncEvery = max(h.SyncEvery, time.Second)
	h.FullSize = false
	return h
}

// A changeOperator follows change-nodes on a cluster that is disturbed between the steps.
type changeOperator struct {
	*outage
	kindOfChange
	request change.Request
	// disturbances is how many more times something may happen between two steps. quiet is set if that has been 0 from the start.
	disturbances int
	quiet        bool
	// leftOver marks the nodes that still have their old directory, untouched by the new list.
	leftOver [history.MaxNodes]bool
}

// runChange runs the seed's change, and then checks that any majority of the new list has all edits.
func (w *world) runChange(seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 4))
	o := &changeOperator{outage: &outage{repairOperator: &repairOperator{world: w, random: random}}, kindOfChange: kindOfSeed(seed)}
	defer o.unpublish()
	o.prepare()
	for round := 0; round < 150 && !o.failed(); round++ {
		advice, err := o.ask()
		if err != nil {
			o.fail(ruleChangeEnds, "change-nodes: %v", err)
			break
		}
		o.trace("  change-nodes: %s %q", advice.Reason, advice.Lines())
		if advice.Done && o.disturbances == 0 {
			return o.checkResult()
		}
		if advice.Done { // Nothing may happen after the last answer.
			o.disturbances = 0
		}
		o.follow(advice)
		if round == 149 {
			o.fail(ruleChangeEnds, "%s %q", advice.Reason, advice.Lines())
		}
	}
	return "not finished"
}

func addressesOf(hosts []int) (nodes []peers.Peer) {
	for _, host := range hosts {
		nodes = append(nodes, peers.Peer{Host: address(host, 0).Addr().String(), Port: rpcPort})
	}
	return nodes
}

// prepare gives the old cluster some history, and all hosts the old list.
func (o *changeOperator) prepare() {
	o.request = change.Request{From: addressesOf(o.from), To: addressesOf(o.to),
		Progress: func(string) admin.Progress { return func(int, int) {} }}
	o.siteFiles = map[int][]int{}
	for host := range operatorHost + 1 {
		o.setList(host, o.from)
	}
	o.size = slices.Max(slices.Concat(o.from, o.to)) + 1
	o.automatic = o.random.IntN(4) > 0
	o.restarts = o.random.IntN(2) == 0
	o.startZKFCs()
	o.controlNameNodes("start")
	o.activate(0)
	for i := range 4 {
		o.write(false)
		o.finishOn(0, history.Roll)
		if i == 1 && o.oldDir {
			o.leaveOldDirectories()
		}
	}
	for _, id := range o.from {
		if o.lost && !slices.Contains(o.to, id) {
			o.nodes[id].crash(history.Kill)
			o.gone[id] = true
		}
	}
	o.quiet = o.random.IntN(8) == 0
	if !o.quiet {
		o.disturbances = 1 + o.random.IntN(20)
	}
	o.trace("%s; automatic failover: %t, systemd restarts NameNodes: %t", o.name, o.automatic, o.restarts)
}

// leaveOldDirectories gives the new nodes the files that the first node has now, as if they had left the cluster at this point.
func (o *changeOperator) leaveOldDirectories() {
	names := []string{"VERSION", "last-promised-epoch", "last-writer-epoch"}
	for _, s := range o.nodes[0].disk.segments() {
		names = append(names, s.Name)
	}
	for _, n := range o.nodes[len(o.from):o.size] {
		_ = n.disk.content().MkdirAll(currentDir+"paxos", 0o700) // The disk is empty.
		for _, name := range names {
			n.put(name, o.nodes[0].disk.read(name))
		}
		o.leftOver[n.id] = true
	}
}

func (o *changeOperator) setList(host int, list []int) {
	o.siteFiles[host] = list
	if host < history.MaxNodes {
		o.nodes[host].outdatedList = list
	}
}

func (o *changeOperator) ask() (change.Advice, error) {
	c, err := o.openCluster(nil)
	if err != nil {
		return change.Advice{}, err
	}
	return change.NextStep(o.ctx, c, o.request)
}

// follow runs the steps until one fails, and answers the question.
func (o *changeOperator) follow(advice change.Advice) {
	writesAll := false
	for _, step := range advice.Next {
		o.passTime()
		o.trace(" the operator does on %s: %s%v", step.Host, step.Command, step.Set)
		if err := o.execute(hostsIn(step.Host)[0], step); err != nil {
			o.trace(" that fails: %v", err)
			o.failIfQuiet("%s: %v", step.Command, err)
			return
		}
		writesAll = writesAll || (step.Set != nil && step.Role == change.NameNodeRole)
	}
	o.passTime()
	if writesAll {
		o.setList(operatorHost, o.to)
	}
	if advice.Question != nil {
		o.answer(advice)
	}
	if len(advice.Next) == 0 {
		time.Sleep(max(o.SyncEvery/4, settleTime))
	}
}

func (o *changeOperator) failIfQuiet(format string, args ...any) {
	if o.quiet {
		o.fail(ruleChangeQuiet, format, args...)
	}
}

func (o *changeOperator) execute(host int, step change.Step) error {
	if step.Set != nil {
		o.setList(host, o.to)
		return nil
	}
	for command := range strings.SplitSeq(step.Command, " && ") {
		words := strings.Fields(command)
		o.count("change: types " + strings.Join(words[:2], " "))
		is := func(prefix string) bool { return strings.HasPrefix(command, prefix) }
		var err error
		switch last := words[len(words)-1]; {
		case is(`test "$(hdfs getconf`):
			if strings.Trim(last, "'") != peers.URI(addressesOf(o.siteFiles[host]), jid) {
				err = errors.New("the host has another list")
			}
		case is("journalnode safe-to-restart"): // Without this check, only a NameNode may abort.
		case is("systemctl") && host < history.MaxNodes:
			if words[1] != "enable" {
				o.nodes[host].crash(history.Stop)
			}
			if words[1] != "disable" {
				o.nodes[host].start()
			}
		case is("journalnode allow-vote"):
			err = o.runAllowVote(o.nodes[host], false)
		case is("hdfs haadmin"):
			err = o.runHAAdmin(int(last[2] - '1'))
		case is("hdfs dfsadmin") && o.newestWriter() == nil:
			err = errors.New("no NameNode is active")
		default:
			err = o.executeOn(host, remedy.Step{Command: command})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *changeOperator) runHAAdmin(target int) error {
	switch {
	case o.nameNodes[target].active() != nil:
	case !o.standby[target], o.automatic && !o.zkfc[target]:
		return errors.New("the NameNode or its ZKFC is not running")
	default:
		o.activate(target)
	}
	return nil
}

// answer answers a question truthfully. It does nothing about a fault that is left to status, because all faults here pass by themselves.
func (o *changeOperator) answer(advice change.Advice) {
	text := advice.Question.Text
	o.count("change: is asked: " + text[:strings.Index(text, "?")])
	switch n := o.nodes[hostsIn(advice.Reason)[0]%history.MaxNodes]; {
	case strings.Contains(text, "--lost") && o.lost:
		o.request.Lost = append(o.request.Lost, addressesOf([]int{n.id})...)
	case strings.Contains(text, "move the directory"):
		if !o.leftOver[n.id] {
			o.fail(ruleChangeKeeps, "%s", advice.Reason)
		}
		o.leftOver[n.id] = false
		n.crash(history.Stop)
		n.disk.wipe()
	case strings.Contains(text, "Keep the directory"), strings.Contains(text, "Were the site files changed only after"):
		o.failIfQuiet("%s %s", advice.Reason, text)
		if id := slices.IndexFunc(o.nameNodes[:], o.hasNewList); id >= 0 && o.newestWriter() == nil {
			o.activateOnly(id)
		}
	default:
		o.failIfQuiet("%s %s", advice.Reason, text)
	}
}

func (o *changeOperator) hasNewList(n *nameNode) bool { return slices.Equal(n.list, o.to) }

// passTime lets the clients write and the daemons act. It may disturb the cluster first.
func (o *changeOperator) passTime() {
	if o.disturbances > 0 && o.random.IntN(3) == 0 {
		o.disturbances--
		for range 1 + o.random.IntN(4) {
			o.write(true)
			o.disturb()
			o.letDaemonsAct()
		}
	}
	time.Sleep(time.Second)
	o.write(false)
	o.letDaemonsAct()
	o.checkFiles()
}

// write has the active NameNode write a batch. If lossy is set, as many nodes miss it as that NameNode can spare.
func (o *changeOperator) write(lossy bool) {
	a := o.newestWriter()
	if a == nil {
		return
	}
	s := plainStep(history.Write)
	s.NameNode = a.nameNode.id
	working := slices.DeleteFunc(slices.Clone(a.channels), func(c *channel) bool { return !c.ackedLastBatch() || c.node.running() == nil })
	o.random.Shuffle(len(working), func(i, j int) { working[i], working[j] = working[j], working[i] })
	for i := history.Majority(len(a.channels)); lossy && i < len(working); i++ {
		s.Mishaps = append(s.Mishaps, history.Mishap{Node: working[i].node.id, Call: history.Journal, Fate: history.Lost})
	}
	if outcome := o.finish(s); outcome != done {
		o.count("change: a NameNode aborts")
		o.failIfQuiet("a NameNode aborts: %s", outcome)
	}
}

// disturb restarts a daemon that runs, or has the ZKFCs fail over, or lets a standby roll and read the edits.
func (o *changeOperator) disturb() {
	id, n := o.random.IntN(history.NameNodes), o.nodes[o.random.IntN(o.size)]
	nameNode := o.nameNodes[id]
	event := ""
	switch kind := o.random.IntN(8); {
	case kind < 3 && (o.standby[id] || nameNode.active() != nil):
		event = "a NameNode restarts"
		o.controlNameNode(id, "restart")
	case kind < 6 && kind >= 3 && o.standby[id] && o.zkfc[id]: // The other ZKFC has restarted, or lost its session.
		event = "the ZKFCs fail over"
		o.activate(id)
	case kind == 6 && n.running() != nil:
		event = "a node restarts"
		n.crash(history.Kill)
		n.start()
	case kind == 7 && o.standby[id] && o.newestWriter() != nil:
		event = "a standby rolls and reads"
		o.finishOn(o.newestWriter().nameNode.id, history.Roll)
		o.finishOn(id, history.Tail)
	default:
		return
	}
	o.trace("the change is disturbed: %s (%s, %s)", event, nameNode.name(), history.Host(n.id))
	o.count("change: " + event)
}

// checkResult checks the state of the daemons. Then each NameNode takes over from the fsimage, without as many nodes as it can spare.
func (o *changeOperator) checkResult() string {
	for _, n := range o.nodes[:o.size] {
		stays := slices.Contains(o.to, n.id)
		if stays != (n.running() != nil) || (stays && len(o.to) > 1 && !slices.Equal(n.startedWithList, o.to)) {
			o.fail(ruleChangeEnds, "%s runs: %t, with the list %v", history.Host(n.id), n.running() != nil, n.startedWithList)
		}
	}
	for _, i := range o.random.Perm(len(o.to))[:len(o.to)/2] {
		o.nodes[o.to[i]].crash(history.Kill)
	}
	for id, n := range o.nameNodes {
		if !o.hasNewList(n) || o.zkfc[id] != o.automatic || (!o.standby[id] && n.active() == nil) {
			o.fail(ruleChangeEnds, "%s has the list %v, or it or its ZKFC does not run", n.name(), n.list)
		}
	}
	for id, n := range o.nameNodes {
		o.controlNameNode(id, "restart")
		if o.activate(id); n.active() == nil {
			o.fail(ruleChangeEnds, "%s cannot take over afterwards: %v", n.name(), n.failure)
		}
	}
	o.count("change: finishes " + o.name)
	return done
}
