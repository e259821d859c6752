package simtests

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gojn/internal/admin/allowvote"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/fsck"
	"gojn/internal/admin/join"
	"gojn/internal/admin/remedy"
	"gojn/internal/admin/restart"
	"gojn/internal/admin/status"
	"gojn/internal/admin/undo"
	"gojn/sim-tests/history"
	"gojn/storage"
)

const (
	ruleAdviceRuns     = "no command that status names refuses"
	ruleAdviceRecovers = "an operator who types what status says gets an active NameNode"
	ruleAdviceMovesOn  = "status does not repeat advice that has changed nothing"
	ruleAsksForHost    = "status asks whether a host is lost before it leads to --accept-loss"
	ruleNoFalseLoss    = "status speaks of lost edits only if some may be"
)

// errLossReported ends an outage when the remedy requires a NameNode's directory or the operator's decision to give up edits.
var errLossReported = errors.New("the operator is told of lost edits")

// errNeedsSocket ends an outage when the remedy is allow-gap, because simulated nodes have no local socket.
var errNeedsSocket = errors.New("the operator is told to allow a gap")

var errCostsQuorum = errors.New("it costs the active NameNode its quorum")

// errSkipsRest means that a step has told the operator to run status again.
var errSkipsRest = errors.New("the operator skips the rest")

// followAdvice runs the commands that status recommends and answers its questions until the active NameNode can rely on
// every node that can return. It then confirms the recovery with a write and a roll. Between two runs of status, the operator may follow
// other texts.
func (o *outage) followAdvice() string {
	var s status.Status
	o.beginListening()
	repeats := 0
	for round := 0; round < 16+4*o.size && !o.failed(); round++ {
		o.letDaemonsAct()
		o.followHearsay()
		previous := describeStatus(s)
		var err error
		if s, err = o.status(true); err != nil {
			o.fail(ruleAdviceRuns, "status: %v", err)
		}
		o.trace("  status: %q, next %v", s.Causes, s.Lines())
		for _, n := range s.Nodes {
			o.trace("    %s: %v", n.Address, n.Faults)
		}
		if repeats++; describeStatus(s) != previous {
			repeats = 0
		}
		if repeats > maxRepeats && (s.Question == nil || repeats > maxRepeats+o.size) {
			o.fail(ruleAdviceMovesOn, "%s", previous)
		}
		usable := o.size
		if o.staysDown != nil {
			usable--
		}
		if a := o.newestWriter(); len(s.Causes) == 0 && s.Dependable() == usable && usable >= s.Majority && a != nil {
			if o.finishOn(a.nameNode.id, history.Write) == done && o.finishOn(a.nameNode.id, history.Roll) == done {
				o.checkFiles()
				o.count("outage: ends with an active NameNode")
				return done
			}
		}
		o.follows(fmt.Sprintf("status: %q, next %v", s.Causes, s.Lines()))
		switch err = o.followStatus(s, repeats > 0); {
		case err != nil && !errors.Is(err, errCostsQuorum) && o.openFirewall(): // The error or the manual names the host that is hidden.
		case errors.Is(err, errNeedsSocket):
			o.count("outage: ends with allow-gap")
			return err.Error()
		case errors.Is(err, errLossReported):
			if o.count("outage: ends with a last resort"); !o.mayHaveLostEdits() {
				o.fail(ruleNoFalseLoss, "%q, next %v", s.Causes, s.Lines())
			}
			return err.Error()
		case err != nil:
			o.fail(ruleAdviceRuns, "%v: %q, next %v", err, s.Causes, s.Lines())
		}
		time.Sleep(settleTime)
	}
	if !o.failed() {
		o.fail(ruleAdviceRecovers, "%q, %q, next %v", s.Causes, s.Nodes[0].Problems, s.Lines())
	}
	return "not active"
}

// maxRepeats is how often status may repeat itself. A question may come back once more for each node, because its section has several answers.
const maxRepeats = 3

// describeStatus returns what status has found and advised.
func describeStatus(s status.Status) string {
	var problems []string
	for _, n := range s.Nodes {
		for _, f := range n.Faults { // The texts contain epochs, which each failed election raises.
			problems = append(problems, n.Address+" "+string(f.Kind))
		}
	}
	return fmt.Sprintf("%q, %q, next %v", s.Causes, problems, s.Lines())
}

// followStatus runs the steps of status and answers its question. If the same advice has come back, the operator notices a firewall.
func (o *outage) followStatus(s status.Status, repeated bool) error {
	if repeated && o.openFirewall() {
		return nil
	}
	if a := o.newestWriter(); a != nil && repeated && !s.EndangersEdits() { // Without a majority it aborts at a client's next edit.
		o.finishOn(a.nameNode.id, history.Write)
	}
	if repeated && s.Question == nil && s.Has(diagnose.NoActive) && o.aborted != nil && o.firstLost() > 0 {
		return errLossReported // The step says to look up the NameNode's error, which is a gap.
	}
	if s.Question != nil && s.Question.Section == remedy.NotFormatted { // Its steps refuse, because the NameNodes are formatted.
		return errLossReported
	}
	if o.mustChooseNameNode(s) {
		o.activateLastActive()
		return nil
	}
	if err := o.executeAll(s.Next); errors.Is(err, errSkipsRest) {
		return nil
	} else if err != nil || s.Question == nil {
		return err
	}
	return o.answerQuestion(s)
}

var startsNameNode = regexp.MustCompile(`start hadoop-hdfs-(namenode|zkfc)|-transitionToActive`)

// mustChooseNameNode reports whether the operator, who knows of a restored snapshot, activates the NameNode that was active last in
// place of the steps. The manual says so for when all nodes are up. Otherwise status has to say it.
func (o *outage) mustChooseNameNode(s status.Status) bool {
	text := strings.Join(s.Lines(), "\n")
	allRespond := s.Count(func(n diagnose.Node) bool { return !n.Reachable }) == 0
	isWarned := strings.Contains(text, "restored from a snapshot")
	return o.newestWriter() == nil && startsNameNode.MatchString(text) && (o.restored && allRespond || len(o.reverted) > 0 && isWarned)
}

// mayHaveLostEdits reports whether some transaction has no intact copy, or the nodes cannot rule that out.
func (o *outage) mayHaveLostEdits() bool {
	hasVote := func(n *node) bool { return n.retainsState() && n.contents().Info.NamespaceID == o.version.NamespaceID }
	if o.replacedHost && len(slices.DeleteFunc(slices.Clone(o.nodes[:o.size]), hasVote)) >= history.Majority(o.size) {
		return true
	}
	return o.disaster != nil || o.firstLost() > 0 || o.hasSegmentGap() || !o.undamaged() ||
		!slices.ContainsFunc(o.nodes[:o.size], func(n *node) bool { return n.contents().Writer > 0 })
}

// hasSegmentGap reports whether there is a gap between segments that no node has a finalized copy for. The status
// command cannot know that no NameNode needs the missing edits. An in-progress copy does not fill a gap, because its
// node missed the recovery, which may have chosen other edits.
func (o *outage) hasSegmentGap() bool {
	ends := map[storage.TxID]bool{}
	var firsts []storage.TxID
	for _, n := range o.nodes[:o.size] {
		for _, s := range n.disk.segments() {
			ends[s.Last], firsts = true, append(firsts, s.First)
		}
	}
	return slices.ContainsFunc(firsts, func(first storage.TxID) bool { return first > slices.Min(firsts) && !ends[first-1] })
}

// firstLost returns the first decided txid after the fsimage that has no intact copy on any node, or 0 if there is
// none.
func (o *outage) firstLost() int64 {
	log, good := o.ledger.before(math.MaxInt64), map[int64][][]byte{}
	for _, n := range o.nodes[:o.size] {
		for txid, frames := range n.goodFrames() {
			good[txid] = append(good[txid], frames...)
		}
	}
	for txid := log.image + 1; log.entries[txid].bytes != nil; txid++ {
		if !hasFrame(good, history.Frame{TxID: txid, Bytes: log.entries[txid].bytes}) {
			return txid
		}
	}
	return 0
}

var (
	hostInText = regexp.MustCompile(`10\.0\.0\.(\d+)`)
	asOwner    = regexp.MustCompile(`^\$\(.*runuser.*\) `)
)

// hostsIn returns the hosts whose addresses appear in text, or the operator's host if there are none.
func hostsIn(text string) []int {
	hosts := []int{operatorHost}
	for i, found := range hostInText.FindAllStringSubmatch(text, -1) {
		number, _ := strconv.Atoi(found[1])
		hosts = append(hosts[:i], number-1)
	}
	return hosts
}

// executeAll executes the steps. Consecutive steps for the same set of hosts run as a group, on one host at a time.
func (o *outage) executeAll(steps []remedy.Step) error {
	for len(steps) > 0 {
		count := 1
		for count < len(steps) && steps[count].On == steps[0].On {
			count++
		}
		wereDown := slices.DeleteFunc(hostsIn(steps[0].On), func(host int) bool { return host >= o.size || o.nodes[host].running() != nil })
		for _, host := range hostsIn(steps[0].On) {
			for _, step := range steps[:count] {
				o.trace(" the operator types on %s: %s", history.Host(host), step.Command)
				if err := o.executeOn(host, step); err != nil {
					return fmt.Errorf("%s, on %s: %w", step.Command, history.Host(host), err)
				}
				o.letDaemonsAct()
			}
		}
		hasStarted := func(host int) bool { return o.nodes[host].running() != nil && slices.Contains(wereDown, host) }
		if strings.Contains(steps[0].Note, "If it starts, skip the rest") && slices.ContainsFunc(hostsIn(steps[0].On), hasStarted) {
			return errSkipsRest
		}
		steps = steps[count:]
	}
	return nil
}

func (o *outage) executeOn(host int, step remedy.Step) error {
	if gate, rest, found := strings.Cut(step.Command, " && "); found && strings.HasPrefix(gate, "journalnode safe-to-restart") {
		if err := o.awaitSafe(o.nodes[host]); err != nil {
			return err
		}
		step.Command = rest
	}
	step.Command = asOwner.ReplaceAllString(step.Command, "") // Simulated disks have no owners.
	words := strings.Fields(step.Command)
	o.count("outage: types " + strings.Join(slices.DeleteFunc(slices.Clone(words), regexp.MustCompile(`\d|'`).MatchString), " "))
	is := func(prefix string) bool { return strings.HasPrefix(step.Command, prefix) }
	last := words[len(words)-1]
	switch {
	case is("ls "), is("df /"), is("test -e"), is("journalnode status"): // These commands change nothing, and all nodes run gojn.
	case strings.Contains(step.Command, "-saveNamespace"):
		return o.saveNamespace(o.nameNodes[hostsIn(step.Command)[0]-history.MaxNodes])
	case host < history.MaxNodes:
		return o.executeOnNode(o.nodes[host], step)
	case step == remedy.RestartBackup, is("cp -a OWN_DIR"), strings.Contains(step.Command, " -safemode "),
		is("hdfs namenode -bootstrapStandby"): // A simulated NameNode always starts from the newest fsimage.
	case is("systemctl") && last == "hadoop-hdfs-namenode":
		o.controlNameNode(host-history.MaxNodes, words[1])
	case is("systemctl") && last == "hadoop-hdfs-zkfc":
		o.zkfc[host-history.MaxNodes] = words[1] == "start"
	case is("hdfs haadmin"):
		o.startZKFCs() // The note of a failover says to start them.
		o.activate(int(last[2] - '1'))
	case is("hdfs dfsadmin") && o.newestWriter() != nil:
		if outcome := o.finishOn(o.newestWriter().nameNode.id, history.Roll); outcome != done {
			return errors.New(outcome)
		}
	case step.Command == "journalnode fsck --repair":
		c, err := o.openCluster(nil)
		if err == nil {
			_, err = fsck.Nodes(o.ctx, c, c.Journals[0], time.Minute, func(int, int) {})
		}
		return err
	default:
		return errors.New("the operator cannot do that")
	}
	return nil
}

// saveNamespace writes the fsimage, which all simulated NameNodes share.
func (o *outage) saveNamespace(n *nameNode) error {
	if n.active() == nil {
		o.ledger.takeImage(n.applied)
		return nil
	}
	if outcome := o.finishOn(n.id, history.Roll); outcome != done {
		return errors.New(outcome)
	}
	o.ledger.takeImage(n.active().segment - 1)
	return nil
}

// awaitSafe simulates safe-to-restart --wait --roll for n, rolling the log at most once.
func (o *outage) awaitSafe(n *node) error {
	for rolled := false; ; rolled = true {
		s, err := o.status(true)
		if err != nil {
			return err
		}
		answers, err := restart.CheckNamed([]diagnose.Diagnosis{s.Diagnosis}, address(n.host(), rpcPort).String())
		if err != nil || answers[0].Safe {
			return err
		}
		if rolled || s.CheckRoll() != nil {
			return errors.New(answers[0].Reason)
		}
		o.finishOn(o.newestWriter().nameNode.id, history.Roll)
	}
}

// isNeededForQuorum reports whether stopping n would cost the active NameNode its majority.
func (o *outage) isNeededForQuorum(n *node) bool {
	a, healthy := o.newestWriter(), o.healthyNodes(history.Step{})
	if a == nil || o.servingNodes(a, &healthy) != history.Majority(o.size) || healthy[n.id] == nil {
		return false
	}
	return !slices.ContainsFunc(a.channels, func(c *channel) bool {
		return healthy[c.node.id] == nil && c.ackedLastBatch() && c.node.running() != nil
	})
}

func (o *outage) executeOnNode(n *node, step remedy.Step) error {
	is := func(prefix string) bool { return strings.HasPrefix(step.Command, prefix) }
	mem, acceptLoss := n.disk.content(), strings.Contains(step.Command, "--accept-loss")
	switch words := strings.Fields(step.Command); {
	case is("systemctl status"), is("dmesg"), is("df -h"):
		n.disk.fix()
	case is("systemctl"):
		if words[1] != "start" && o.isNeededForQuorum(n) {
			return errCostsQuorum
		}
		if words[1] != "start" {
			n.crash(history.Stop)
		}
		if words[1] != "stop" && n != o.staysDown {
			n.start()
			time.Sleep(time.Second)
		}
	case is("journalnode join"):
		err := o.runJoin(n)
		if err != nil && strings.Contains(err.Error(), "the current directory is not empty") && len(n.disk.segments()) == 0 {
			n.loseDisk() // The manual says to move the directory away.
			n.start()
			return nil
		}
		if !errors.Is(err, syscall.ENOSPC) {
			return err
		}
		n.disk.fix() // Only join reports this full disk, since a node does not measure space for a journal it lacks.
	case is("journalnode fsck --repair"):
		report, err := o.runRepair(n, fsck.Repair{ZKFCsStopped: strings.Contains(step.Note, diagnose.ConfirmZKFCs) && o.canConfirm()})
		// If several nodes are broken, every repair but the last does what it can and then reports that it cannot query
		// the other nodes. That is not a failure.
		if refusal := refusals(report); err != nil && strings.Contains(err.Error(), "TMPDIR") {
			n.disk.fix() // A node does not measure space for a journal that it cannot open, and TMPDIR is on the same disk.
			return nil
		} else if o.disaster != nil && strings.Contains(refusal, "has diverged") {
			return errLossReported // Only a repair can compare the edits of a node that cannot open its journal.
		} else if refusal != "" && len(report.Plan) == 0 {
			return errors.New(refusal)
		}
		return err
	case is("journalnode undo-format"):
		c, err := o.openCluster(n)
		if err = errors.Join(err, mem.MkdirAll(editsDir, 0o700)); err != nil {
			return err
		}
		_, chosen, _ := strings.Cut(step.Command, "--copy ")
		results, err := undo.Run(o.ctx, c, undo.Options{AcceptLoss: acceptLoss, Copy: chosen})
		if err == nil && results[0].Refused != "" {
			err = errors.New(results[0].Refused)
		} else if err == nil {
			o.hear(n, results[0].Next...)
		}
		return err
	case is("journalnode edits dump"): // It changes nothing.
	case is("mv "):
		return mem.Rename(words[1], words[2])
	case is("cp "):
		copyFile(mem, words[2], readFile(mem, words[1]))
	default:
		return errors.New("the operator cannot do that")
	}
	return nil
}

// runJoin runs journalnode join --no-wait on n, and shows its output to the operator.
func (o *outage) runJoin(n *node) error {
	if err := o.world.runJoin(n); err != nil {
		o.hear(n, err.Error())
		return err
	}
	c, err := o.openCluster(n)
	if err != nil {
		return err
	}
	plans, err := join.Plans(o.ctx, c)
	for _, p := range plans {
		o.hear(n, p.Next)
	}
	return err
}

// runRepair runs fsck --repair with the given options on the stopped node n, and shows its output to the operator.
func (o *outage) runRepair(n *node, repair fsck.Repair) (report fsck.Report, err error) {
	n.disk.markSuspect()
	repair.Cluster, err = o.openCluster(n)
	if err = errors.Join(err, n.disk.content().MkdirAll(os.TempDir(), 0o700)); err != nil {
		return report, err
	}
	repair.Progress = func(int, int) {}
	repair.Show = func(fsck.Report) {}
	report, err = repair.Directory(o.ctx, journalDir)
	o.trace(" fsck --repair: %+v", report)
	o.hear(n, report.Next...)
	for _, f := range report.Findings {
		o.hearWithRetry(n, f.Reason+". "+f.Next, func() {
			repair.AcceptLoss = true
			o.repairWhileStopped(n, repair)
		})
	}
	return report, err
}

// repairWhileStopped stops n, repairs it and starts it, unless the active NameNode needs that node.
func (o *outage) repairWhileStopped(n *node, repair fsck.Repair) {
	if n == o.staysDown || o.awaitSafe(n) != nil && o.isNeededForQuorum(n) {
		return
	}
	n.crash(history.Stop)
	repair.ZKFCsStopped = o.canConfirm()
	_, _ = o.runRepair(n, repair) // The next run of status shows what is left.
	n.start()
	time.Sleep(time.Second)
	o.letDaemonsAct()
}

// runAllowVote runs allow-vote on n, and shows its output to the operator. It stops the node for the command, because simulated
// nodes have no local socket.
func (o *outage) runAllowVote(n *node, acceptLoss bool) error {
	n.crash(history.Stop)
	c, err := o.openCluster(n)
	if err != nil {
		return err
	}
	request := allowvote.Request{FS: n.disk.content(), Root: journalDir, Note: "it was advised", AcceptLoss: acceptLoss}
	request.Dial = (&process{net: o.net, host: n.id}).dial
	request.Cluster = c
	request.ZKFCsStopped = o.canConfirm()
	result, err := allowvote.Grant(c.Settings, request, slog.New(slog.DiscardHandler))
	if err != nil {
		result = err.Error()
	}
	o.trace(" allow-vote on %s, with --accept-loss: %t: %s", history.Host(n.id), acceptLoss, result)
	o.hearWithRetry(n, result, func() { _ = o.runAllowVote(n, true) })
	n.start()
	time.Sleep(time.Second)
	o.letDaemonsAct()
	return err
}

// status runs the status command. If nameNodes is set, the command's configuration lists the NameNodes, so that it
// queries them too.
func (o *outage) status(nameNodes bool) (status.Status, error) {
	open := o.world.openCluster
	if nameNodes {
		open = o.openCluster
	}
	c, err := open(nil)
	if err != nil {
		return status.Status{}, err
	}
	all, err := status.Report(o.ctx, c)
	if err != nil {
		return status.Status{}, err
	}
	return all[0], nil
}
