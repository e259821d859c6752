package simtests

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/change"
	"gojn/internal/admin/remedy"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/peers"
	"gojn/sim-tests/history"
)

const (
	ruleChangeEnds  = "an operator who follows change-nodes finishes the change"
	ruleChangeQuiet = "without faults, a change asks nothing and no NameNode aborts"
	ruleChangeCalm  = "without faults, status reports no disaster during a change, and restarts nothing"
	ruleChangeLists = "the lists that NameNodes run with differ by one node at most"
	ruleChangeVote  = "a wiped member does not get its vote as a new node"
	ruleChangeStart = "change-nodes starts no NameNode while status says that edits are in danger"
	ruleChangeKeeps = "change-nodes asks before it shortens the list for a node that is merely down"
	ruleChangeZKFC  = "change-nodes does not restart the active NameNode for a dead ZKFC"
	ruleChangeHelps = "change-nodes does not repeat advice that has not helped"
)

// firstChangeSeed is the lowest seed that changes the set of nodes, instead of running its history's steps.
const firstChangeSeed = 2_000_000_000

var changes = flag.Int("sim.changes", 24, "how many seeds TestChangesWithGuide runs")

// A kindOfChange lists the nodes before and after a change.
type kindOfChange struct {
	name     string
	from, to []int
	lost     bool // the leaving nodes' hosts are gone
}

var kindsOfChange = []kindOfChange{
	{name: "one to three", from: []int{0}, to: []int{0, 1, 2}},
	{name: "two to three", from: []int{0, 1}, to: []int{0, 1, 2}},
	{name: "three to five", from: []int{0, 1, 2}, to: []int{0, 1, 2, 3, 4}},
	{name: "five to three", from: []int{0, 1, 2, 3, 4}, to: []int{0, 2, 4}},
	{name: "five to three, of which two are lost", from: []int{0, 1, 2, 3, 4}, to: []int{0, 1, 2}, lost: true},
	{name: "four to three", from: []int{0, 1, 2, 3}, to: []int{0, 1, 3}},
	{name: "three to one", from: []int{0, 1, 2}, to: []int{1}},
	{name: "a move", from: []int{0, 1, 2}, to: []int{0, 3, 2}},
	{name: "a move of two", from: []int{0, 1, 2}, to: []int{0, 3, 4}},
	{name: "a move of the only node", from: []int{0}, to: []int{1}},
	{name: "a move of a lost node", from: []int{0, 1, 2}, to: []int{0, 1, 3}, lost: true},
}

// TestChangesWithGuide: an operator who follows change-nodes finishes each kind of change, and loses no acknowledged edit, despite one slip
// and one fault, and although between any two steps daemons restart, the ZKFCs fail over, and batches are torn.
func TestChangesWithGuide(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	began, total := time.Now(), newReport()
	record := func(f seedResult) bool {
		if total.add(f); f.Rule != "" {
			p := planOfSeed(f.Seed)
			t.Errorf("-run TestHistories -sim.trace -sim.seed=%d: %s; %s: %s: %s", f.Seed, p.name, p.pairName(), f.Rule, f.Why)
		}
		return *keepGoing || f.Rule == ""
	}
	runSeeds(t.Context(), self, firstChangeSeed+*firstSeed, *changes, record)
	runSeeds(t.Context(), self, firstChangeSeed+181, 1, record) // The files of a move have the final list, and the leaving host dies.
	covered := total.take(changePairCounter)
	t.Log(total.text(time.Since(began)))
	t.Logf("%d of %d pairs of a slip and a fault have happened", covered, changePairs)
	for _, kind := range kindsOfChange {
		if total.counts["change: finishes "+kind.name] == 0 && !t.Failed() && *changes >= 2*changePairs {
			t.Errorf("never finished: %s", kind.name)
		}
	}
}

// changePairCounter begins the name under which the report counts the finished changes in which a slip and a fault have happened.
const changePairCounter = "change: pair: "

// forChange returns a history without steps, on the site with which the seed's change begins.
func forChange(h history.History) history.History {
	h.Steps = nil
	h.Nodes = len(planOfSeed(h.Seed).from)
	h.SyncEvery = max(h.SyncEvery, time.Second)
	h.FullSize = false
	return h
}

// A changeOperator follows change-nodes on a cluster that is disturbed between the steps.
type changeOperator struct {
	*outage
	plannedChange
	request change.Request
	// disturbances is how many more times something may happen between two steps. quiet is set if that has been 0 from the start.
	disturbances int
	quiet        bool
	// faultIn is the number of steps until the fault is due. struck is set once it has happened, and reversed once the change has been.
	faultIn          int
	struck, reversed bool
	// early is set while the files are more than one node ahead, and no NameNode has started with them.
	early bool
	// firewall is set while the NameNodes cannot reach the new nodes, and admitsRoot if a step on their hosts can.
	firewall, admitsRoot bool
	// wiped is the node that the operator has yet to join again, and down the one to start again.
	wiped, down   *node
	inSafeMode    *nameNode
	safeModeBegan time.Time
	// repeats counts the advice by its reason.
	repeats map[string]int
	// writing is the list that the steps in progress write into the site files, if they do.
	writing []int
}

// runChange runs the seed's change, and then checks that any majority of the new list has all edits.
func (w *world) runChange(seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 4))
	o := &changeOperator{outage: &outage{repairOperator: &repairOperator{world: w, random: random}}, plannedChange: planOfSeed(seed)}
	o.repeats = map[string]int{}
	defer o.unpublish()
	o.prepare()
	const rounds = 300
	for round := 1; !o.failed(); round++ {
		advice, err := o.ask()
		if err != nil {
			o.fail(ruleChangeEnds, "change-nodes: %v", err)
			break
		}
		o.trace("  change-nodes: %s %q", advice.Reason, advice.Lines())
		if o.slip.reverses && !o.reversed && (advice.Done || o.random.IntN(10) == 0) {
			o.reverse()
			continue
		}
		if advice.Done {
			return o.checkResult()
		}
		o.checkAdvice(advice)
		if o.follow(advice); o.quiet {
			o.checkStatus()
		}
		if round == rounds {
			o.fail(ruleChangeEnds, "%s %q", advice.Reason, advice.Lines())
		}
	}
	return "not finished"
}

// reverse swaps --from and --to. A host that is gone can be in neither.
func (o *changeOperator) reverse() {
	o.trace("the operator reverses the change")
	o.reversed = true
	o.from, o.to = o.to, o.from
	o.request.From, o.request.To = o.request.To, o.request.From
	if len(o.request.Lost) > 0 {
		o.declareLost()
	}
}

func addressesOf(hosts []int) (nodes []peers.Peer) {
	for _, host := range hosts {
		nodes = append(nodes, peers.Peer{Host: address(host, 0).Addr().String(), Port: rpcPort})
	}
	return nodes
}

// prepare gives the old cluster some history, and all hosts the old list. On most sites the NameNodes share their hosts and files with
// nodes, old or new.
func (o *changeOperator) prepare() {
	o.request = change.Request{From: addressesOf(o.from), To: addressesOf(o.to),
		Progress: func(string) admin.Progress { return func(int, int) {} }}
	o.siteFiles = map[int][]int{}
	o.setAllFiles(o.from)
	o.size = slices.Max(slices.Concat(o.from, o.to)) + 1
	hosts := o.random.Perm(o.size)
	if o.lost { // The simulated operator builds no standby, so two NameNodes must remain.
		hosts = slices.DeleteFunc(hosts, func(id int) bool { return id == 4 })
	}
	for i, id := range hosts[:min(len(hosts), o.random.IntN(2*history.NameNodes), history.NameNodes)] {
		o.nameNodes[i].sharesHostWith = o.nodes[id]
	}
	o.automatic = o.random.IntN(4) > 0 || o.fault.name == deadZKFC
	o.hidden = o.automatic && o.random.IntN(6) == 0
	o.restarts = o.random.IntN(2) == 0
	o.startZKFCs()
	o.controlNameNodes("start")
	o.activate(0)
	for i := range 4 {
		o.write(false)
		o.finishOn(o.newestWriter().nameNode.id, history.Roll)
		if i == 1 && o.slip.newNodes != nil {
			o.slip.newNodes(o)
		}
	}
	for _, id := range except(o.from, o.to) {
		if o.lost {
			o.loseHost(o.nodes[id])
		}
	}
	o.admitsRoot = o.random.IntN(2) == 0
	o.quiet = o.pairName() == "no slip; no fault" && !o.lost
	if !o.quiet {
		o.disturbances = o.random.IntN(20)
	}
	if o.random.IntN(2) == 0 && !o.slip.early {
		o.faultIn = o.random.IntN(15 * distance(o.from, o.to))
	}
	o.trace("%s; %s; automatic failover: %t, systemd restarts NameNodes: %t", o.name, o.pairName(), o.automatic, o.restarts)
	o.strike()
	if o.slip.early {
		o.changeFilesFirst()
	}
}

// changeFilesFirst gives all files the final list. The operator may also have begun to restart everything with them.
func (o *changeOperator) changeFilesFirst() {
	o.setAllFiles(o.to)
	o.early = distance(o.from, o.to) > 1
	if o.slip.restartsAll {
		o.write(true)
		o.controlNameNodes("stop")
		for _, id := range o.added() {
			if !o.gone[id] {
				o.nodes[id].start()
			}
		}
	}
}

func (o *changeOperator) setList(host int, list []int) {
	o.siteFiles[host] = list
	if host < history.MaxNodes {
		o.nodes[host].outdatedList = list
	}
}

func (o *changeOperator) setAllFiles(list []int) {
	for host := range operatorHost + 1 {
		o.setList(host, list)
	}
}

func (o *changeOperator) ask() (change.Advice, error) {
	o.reportSafeMode()
	c, err := o.openCluster(nil)
	if err != nil {
		return change.Advice{}, err
	}
	return change.NextStep(o.ctx, c, o.request)
}

// checkStatus checks that status does not alarm the operator, or work against the guide.
func (o *changeOperator) checkStatus() {
	s, err := o.status(true)
	steps := strings.Join(s.Lines(), "\n")
	if err != nil || s.EndangersEdits() || strings.Contains(steps, "systemctl") || strings.Contains(steps, "haadmin") {
		o.fail(ruleChangeCalm, "%q %s %v", s.Causes, steps, err)
	}
}

// maxChangeRepeats is how often the guide may give the same reason with steps or a question, once nothing disturbs the change.
const maxChangeRepeats = 12

// checkAdvice checks the advice before the operator follows it.
func (o *changeOperator) checkAdvice(advice change.Advice) {
	lines := strings.Join(advice.Lines(), "\n")
	starts := strings.Contains(lines, "systemctl start hadoop-hdfs-") || strings.Contains(lines, "-transitionToActive")
	if starts && o.newestWriter() == nil {
		if s, err := o.status(true); err != nil || s.EndangersEdits() {
			o.fail(ruleChangeStart, "%s: %q %v", advice.Reason, s.Causes, err)
		}
	}
	if strings.Contains(advice.Reason, "no graceful failover") && !strings.Contains(lines, remedy.ZKFCUnit) && !o.hidden &&
		slices.ContainsFunc(o.nameNodes[:], func(n *nameNode) bool { return !o.zkfc[n.id] && !o.isGone(n) }) {
		o.fail(ruleChangeZKFC, "%s", advice.Reason)
	}
	if files := o.siteFiles[operatorHost]; o.down != nil && slices.Contains(files, o.down.id) && len(except(o.to, files)) > 0 &&
		strings.HasPrefix(advice.Reason, "the next list is") && len(hostsIn(advice.Reason)) < len(files) &&
		!slices.ContainsFunc(o.nameNodes[:], func(n *nameNode) bool { return distance(n.list, files) > 0 }) {
		o.fail(ruleChangeKeeps, "%s", advice.Reason)
	}
	if o.disturbances == 0 && (len(advice.Next) > 0 || advice.Question != nil) {
		if o.repeats[advice.Reason]++; o.repeats[advice.Reason] > maxChangeRepeats {
			o.fail(ruleChangeHelps, "%s %s", advice.Reason, lines)
		}
	}
	if blamesFirewall := strings.Contains(advice.Reason+lines, "firewall probably"); o.firewall && blamesFirewall && o.repeats[advice.Reason] > 1 {
		o.setFirewall(open)
	}
}

// follow runs the steps until one fails or the operator is interrupted, and answers the question. The files change in any order.
func (o *changeOperator) follow(advice change.Advice) {
	steps := slices.Clone(advice.Next)
	if first := slices.IndexFunc(steps, func(s change.Step) bool { return s.Set != nil }); first > 0 {
		for _, uri := range steps[first].Set {
			o.writing = hostsIn(uri)
		}
		defer func() { o.writing = nil }()
		own := change.Step{Host: address(operatorHost, 0).Addr().String(), Set: steps[first].Set}
		steps = append(steps, own)
		if writes := steps[first:]; !o.quiet {
			o.random.Shuffle(len(writes), func(i, j int) { writes[i], writes[j] = writes[j], writes[i] })
		}
	}
	for _, step := range steps {
		o.passTime()
		if o.disturbances > 0 && o.random.IntN(25) == 0 {
			o.trace(" the operator is interrupted")
			return
		}
		o.trace(" the operator does on %s: %s%v", step.Host, step.Command, step.Set)
		if err := o.execute(hostsIn(step.Host)[0], step); err != nil {
			o.trace(" that fails: %v", err)
			o.failIfQuiet("%s: %v", step.Command, err)
			return
		}
	}
	o.passTime()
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

var (
	uriInText    = regexp.MustCompile(`qjournal://[^/]*/\w+`)
	defineInText = regexp.MustCompile(`-D '([^=]+)=([^']*)'`)
)

func (o *changeOperator) execute(host int, step change.Step) error {
	if host < history.MaxNodes && o.gone[host] {
		if slices.Contains(o.request.Lost, addressesOf([]int{host})[0]) {
			o.fail(ruleChangeEnds, "a step for the lost host %s", step.Host)
		}
		return errors.New("the host is gone")
	}
	for _, uri := range step.Set {
		o.setList(host, hostsIn(uri))
		return nil
	}
	for command := range strings.SplitSeq(step.Command, " && ") {
		words := strings.Fields(command)
		o.count("change: types " + strings.Join(words[:2], " "))
		run := o.executeOnNode
		if step.Role == change.NameNodeRole {
			run = o.executeOnNameNode
		}
		if err := run(host, command); err != nil {
			return err
		}
	}
	return nil
}

func (o *changeOperator) executeOnNode(host int, command string) error {
	n, words := o.nodes[host], strings.Fields(command)
	for _, define := range defineInText.FindAllStringSubmatch(command, -1) {
		o.defines = append(o.defines, hadoopconf.KV{Key: define[1], Value: define[2]})
	}
	defer func() { o.defines = nil }()
	switch words[1] {
	case "safe-to-restart", "disable": // Without that check, only a NameNode may abort.
	case "stop":
		n.crash(history.Stop)
	case "enable":
		n.start()
	case "restart":
		n.crash(history.Stop)
		n.start()
	case "join":
		return o.joinWith(n, hostsIn(o.defines[0].Value))
	case "allow-vote":
		return o.runAllowVote(n, false)
	default:
		return errors.New("the operator cannot do that")
	}
	return nil
}

// joinWith runs join on n, with the given list in place of that in its site files.
func (o *changeOperator) joinWith(n *node, list []int) error {
	defer func(own []int) { o.siteFiles[n.id] = own }(o.siteFiles[n.id])
	o.siteFiles[n.id] = list
	return o.joinByCommand(n)
}

func (o *changeOperator) executeOnNameNode(host int, command string) error {
	id := slices.IndexFunc(o.nameNodes[:], func(n *nameNode) bool { return n.host() == host })
	words := strings.Fields(command)
	last := words[len(words)-1]
	switch {
	case strings.Contains(command, " getconf "):
		uris := uriInText.FindAllString(command, -1)
		if !slices.Contains(uris, peers.URI(addressesOf(o.siteFiles[host]), jid)) {
			o.setList(host, hostsIn(uris[len(uris)-1])) // The message asks for that.
			return errors.New("the host had another list")
		}
	case strings.Contains(command, "/dev/tcp/"):
		return o.probePort(host, command)
	case last == remedy.NameNodeUnit:
		o.controlNameNode(id, words[1])
		o.early = false
	case last == remedy.ZKFCUnit:
		o.zkfc[id] = true
	case strings.Contains(command, "-transitionToStandby"):
		if o.nameNodes[id].active() != nil {
			o.standby[id] = o.finishOn(id, history.Shutdown) == done
		}
	case words[1] == "haadmin":
		return o.runHAAdmin(int(last[2] - '1'))
	case words[1] != "dfsadmin" || o.newestWriter() == nil:
		return errors.New("the operator cannot do that")
	case o.finishOn(o.newestWriter().nameNode.id, history.Roll) != done:
		return errors.New("the roll has failed")
	}
	return nil
}

// probePort runs the step that checks a connection. If a firewall makes it fail, the operator opens that firewall.
func (o *changeOperator) probePort(from int, command string) error {
	to := hostsIn(command)[0]
	switch {
	case !strings.Contains(command, fmt.Sprint("/", rpcPort)): // It waits for a ZKFC that has just been started.
	case o.nodes[to].running() == nil:
		return errors.New("the node is not running")
	case !o.admitsRoot && o.net.cuts[from][to] != open:
		o.setFirewall(open)
		return errors.New("a firewall rejects the connection")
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

// answer answers a question truthfully. Of the faults that are left to status, two do not pass by themselves: a wiped disk, and a new node
// that the NameNodes list before it has ever run.
func (o *changeOperator) answer(advice change.Advice) {
	text := advice.Question.Text
	o.count("change: is asked: " + text[:strings.Index(text, "?")])
	o.failIfQuiet("%s %s", advice.Reason, text)
	n := o.nodes[hostsIn(advice.Reason)[0]%history.MaxNodes]
	switch {
	case o.down != nil:
		o.down.start()
		o.down = nil
	case o.inSafeMode != nil && strings.Contains(advice.Reason, safeModeText):
		o.inSafeMode = nil
	case strings.Contains(text, "--lost") && o.declareLost():
	case o.wiped != nil && o.rejoin():
	case strings.Contains(advice.Reason, "stays, but is not running") && slices.Contains(o.added(), n.id) && !n.formatted():
		n.start()
		o.wiped = n
	case o.firewall && strings.Contains(text, "Why does its download fail"): // The node shares its host with a NameNode.
		o.setFirewall(open)
	case strings.Contains(text, "move the directory"):
		n.crash(history.Stop)
		n.disk.wipe()
	case strings.Contains(text, "Can HDFS pause?"):
		o.setList(n.id, o.siteFiles[operatorHost])
		n.crash(history.Stop)
		n.start()
	case strings.Contains(text, "Which list did the last active NameNode have?"):
		o.answerLastList(text)
	case strings.Contains(text, "the way back"):
		o.goBack(hostsIn(uriInText.FindString(text)))
	}
}

// answerLastList tells the truth about the last active NameNode's list, but trusts the guide's guess if that is close enough.
func (o *changeOperator) answerLastList(question string) {
	last, guess := o.lastWritersList(), hostsIn(uriInText.FindString(question))
	_, remove, mayRemove := strings.Cut(question, "exactly that list, first remove")
	differs := func(n *nameNode) bool { return o.runs(n) && distance(n.list, last) > 0 }
	isFar := func(n *nameNode) bool { return o.runs(n) && distance(n.list, last) > 1 }
	switch {
	case mayRemove && distance(o.siteFiles[operatorHost], last) == 0 && !slices.ContainsFunc(o.nameNodes[:], differs):
		o.goBack(except(last, hostsIn(remove)[:1]))
	case distance(o.siteFiles[operatorHost], last) <= 1 && !slices.ContainsFunc(o.nameNodes[:], isFar):
		id := slices.IndexFunc(o.nameNodes[:], func(n *nameNode) bool { return !o.isGone(n) })
		o.controlNameNode(id, "start")
		if o.newestWriter() == nil {
			o.activate(id)
		}
		if o.newestWriter() == nil && o.firewall { // The NameNode's log names the node that it cannot reach.
			o.setFirewall(open)
		}
	case distance(guess, last) <= 1:
		o.goBack(guess)
	default:
		o.goBack(last)
	}
}

// declareLost names the hosts that are gone in --lost, and replaces them in --to while there are other hosts. It reports whether that
// changes anything.
func (o *changeOperator) declareLost() bool {
	var gone []int
	for id := range o.size {
		if o.gone[id] {
			gone = append(gone, id)
		}
	}
	isNews := len(gone) > len(o.request.Lost)
	wanted := len(o.to)
	if o.to = except(o.to, gone); len(o.to) < wanted && o.size < history.MaxNodes {
		o.to = append(o.to, o.size)
		o.size++
	}
	o.request.To, o.request.Lost = addressesOf(o.to), addressesOf(gone)
	return isNews
}

// rejoin lets the wiped node join again, as status would advise. It reports whether it has done something.
func (o *changeOperator) rejoin() bool {
	n := o.wiped
	if n.formatted() || !slices.Contains(o.siteFiles[operatorHost], n.id) {
		o.wiped = nil
		return false
	}
	if !slices.Contains(o.siteFiles[n.id], n.id) { // The operator was interrupted before this file.
		o.setList(n.id, o.siteFiles[operatorHost])
	}
	err := o.joinByCommand(n)
	o.trace(" the operator joins %s: %v", history.Host(n.id), err)
	return err == nil
}

// goBack writes a list into all site files, and restarts the NameNodes that run with another.
func (o *changeOperator) goBack(list []int) {
	o.trace(" the operator goes back to %v", list)
	o.count("change: goes back")
	o.setAllFiles(list)
	o.early = false
	for id, n := range o.nameNodes {
		if !o.isGone(n) && distance(n.list, list) > 0 {
			o.controlNameNode(id, "restart")
		}
	}
}

func distance(a, b []int) (count int) {
	for id := range history.MaxNodes {
		if slices.Contains(a, id) != slices.Contains(b, id) {
			count++
		}
	}
	return count
}

func (o *changeOperator) isGone(n *nameNode) bool {
	return n.sharesHostWith != nil && o.gone[n.sharesHostWith.id]
}

func (o *changeOperator) runs(n *nameNode) bool { return o.standby[n.id] || n.active() != nil }

// checkResult checks the state of the daemons. Then each NameNode takes over from the fsimage, without as many nodes as it can spare.
func (o *changeOperator) checkResult() string {
	if o.admitsRoot { // Nothing shows such a firewall in front of a NameNode that has never had to write.
		o.setFirewall(open)
	}
	for _, n := range o.nodes[:o.size] {
		stays := slices.Contains(o.to, n.id)
		if stays != (n.running() != nil) || (stays && len(o.to) > 2 && distance(n.startedWithList, o.to) > 0) {
			o.fail(ruleChangeEnds, "%s runs: %t, with the list %v", history.Host(n.id), n.running() != nil, n.startedWithList)
		}
	}
	for _, i := range o.random.Perm(len(o.to))[:len(o.to)-history.Majority(len(o.to))] {
		o.nodes[o.to[i]].crash(history.Kill)
	}
	remaining := slices.DeleteFunc(slices.Clone(o.nameNodes[:]), o.isGone)
	for _, n := range remaining {
		lacksZKFC := o.zkfc[n.id] != o.automatic && o.fault.name != deadZKFC // They may have died after the last failover.
		if distance(n.list, o.to) > 0 || lacksZKFC || !o.runs(n) {
			o.fail(ruleChangeEnds, "%s has the list %v, or it or its ZKFC does not run", n.name(), n.list)
		}
	}
	for _, n := range remaining {
		o.controlNameNode(n.id, "restart")
		if o.activate(n.id); n.active() == nil {
			o.fail(ruleChangeEnds, "%s cannot take over afterwards: %v", n.name(), n.failure)
		}
	}
	o.count("change: finishes " + o.name)
	if o.struck {
		o.count(changePairCounter + o.pairName())
	}
	return done
}
