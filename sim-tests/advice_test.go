package simtests

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/allowvote"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/fsck"
	"gojn/internal/admin/remedy"
	"gojn/internal/admin/status"
	"gojn/internal/admin/undo"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/core/storage"
	"gojn/sim-tests/history"
)

const (
	ruleAdviceRuns     = "no command that status names refuses"
	ruleAdviceRecovers = "an operator who types what status says gets an active NameNode"
	ruleNoFalseLoss    = "status speaks of lost edits only if some may be"
)

// errLossReported ends an outage when the remedy requires a NameNode's directory or the operator's decision to give up edits.
var errLossReported = errors.New("the operator is told of lost edits")

// followAdvice runs the commands that status recommends and answers its questions until the active NameNode can rely on
// every node. It then confirms the recovery with a write and a roll.
func (o *outage) followAdvice() string {
	var s status.Status
	for round := 0; round < 8+2*o.size && !o.failed(); round++ {
		var err error
		if s, err = o.status(true); err != nil {
			o.fail(ruleAdviceRuns, "status: %v", err)
		}
		o.trace("  status: %q, next %v", s.Causes, s.Lines())
		for _, n := range s.Nodes {
			o.trace("    %s: %v", n.Address, n.Faults)
		}
		if a := o.newestWriter(); len(s.Causes) == 0 && s.Dependable() == o.size && a != nil {
			if o.finishOn(a.nameNode.id, history.Write) == done && o.finishOn(a.nameNode.id, history.Roll) == done {
				o.checkFiles()
				o.count("outage: ends with an active NameNode")
				return done
			}
		}
		err = o.executeAll(s.Next)
		if err == nil && s.Question != nil {
			err = o.answerQuestion(s)
		}
		if errors.Is(err, errLossReported) {
			if o.count("outage: ends with lost edits"); !o.mayHaveLostEdits() {
				o.fail(ruleNoFalseLoss, "%q, next %v", s.Causes, s.Lines())
			}
			return err.Error()
		} else if err != nil {
			o.fail(ruleAdviceRuns, "%v: %q, next %v", err, s.Causes, s.Lines())
		}
		time.Sleep(settleTime)
	}
	if !o.failed() {
		o.fail(ruleAdviceRecovers, "%q, %q, next %v", s.Causes, s.Nodes[0].Problems, s.Lines())
	}
	return "not active"
}

// mayHaveLostEdits reports whether some transaction has no intact copy, or the nodes cannot rule that out.
func (o *outage) mayHaveLostEdits() bool {
	return o.firstLost() > 0 || o.hasSegmentGap() || !o.undamaged() ||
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

var hostInText = regexp.MustCompile(`10\.0\.0\.(\d+)`)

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
		for _, host := range hostsIn(steps[0].On) {
			for _, step := range steps[:count] {
				o.trace(" the operator types on %s: %s", history.Host(host), step.Command)
				if err := o.executeOn(host, step); err != nil {
					return fmt.Errorf("%s, on %s: %w", step.Command, history.Host(host), err)
				}
			}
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
	if _, command, asOwner := strings.Cut(step.Command, "'runuser -u %u --') "); asOwner { // Simulated disks have no owners.
		step.Command = command
	}
	words := strings.Fields(step.Command)
	o.count("outage: types " + strings.Join(slices.DeleteFunc(slices.Clone(words), regexp.MustCompile(`\d|'`).MatchString), " "))
	is := func(prefix string) bool { return strings.HasPrefix(step.Command, prefix) }
	last := words[len(words)-1]
	switch {
	case is("ls "), is("df /"), is("test -e"): // These commands change nothing, and all nodes run gojn.
	case strings.Contains(step.Command, "-saveNamespace"):
		return o.saveNamespace(o.nameNodes[hostsIn(step.Command)[0]-history.MaxNodes])
	case host < history.MaxNodes:
		return o.executeOnNode(o.nodes[host], step)
	case step == remedy.RestartBackup, is("cp -a OWN_DIR"), strings.Contains(step.Command, " -safemode "),
		is("hdfs namenode -bootstrapStandby"): // A simulated NameNode always starts from the newest fsimage.
	case is("systemctl") && last == "hadoop-hdfs-namenode":
		for id, n := range o.nameNodes {
			running := n.active() != nil || o.standby[id]
			if (host == operatorHost || host == history.MaxNodes+id) && (words[1] != "start" || !running) {
				n.die()
				n.applied, o.standby[id] = 0, words[1] != "stop"
			}
		}
	case is("hdfs haadmin") && !is("hdfs haadmin -getAll"):
		if a := o.newestWriter(); a != nil {
			o.finishOn(a.nameNode.id, history.Shutdown)
			o.standby[a.nameNode.id] = true
		}
		id := int(last[2] - '1')
		o.standby[id] = false
		s := plainStep(history.Activate)
		s.NameNode, s.Order = id, [history.MaxNodes]int(o.random.Perm(history.MaxNodes))
		o.restarting = true // The NameNode read the finalized segments when it started.
		o.finish(s)         // If this fails, the next status shows that the NameNode is down.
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
		answers, err := diagnose.SafeToRestart([]diagnose.Diagnosis{s.Diagnosis}, address(n.host(), rpcPort).String())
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
			return errors.New("it costs the active NameNode its quorum")
		}
		if words[1] != "start" {
			n.crash(history.Stop)
		}
		if words[1] != "stop" {
			n.start()
			time.Sleep(time.Second)
		}
	case is("journalnode join"):
		if err := o.runJoin(n); !errors.Is(err, syscall.ENOSPC) {
			return err
		}
		n.disk.fix() // Only join reports this full disk, since a node does not measure space for a journal it lacks.
	case is("journalnode fsck --repair"):
		n.disk.markSuspect()
		c, err := o.openCluster(n)
		if err = errors.Join(err, mem.MkdirAll(os.TempDir(), 0o700)); err != nil {
			return err
		}
		report, err := fsck.Repair{Cluster: c, Progress: func(int, int) {}, Show: func(fsck.Report) {}}.Directory(o.ctx, journalDir)
		o.trace(" fsck --repair: %+v", report)
		// If several nodes are broken, every repair but the last does what it can and then reports that it cannot query
		// the other nodes. That is not a failure.
		if refusal := refusals(report); refusal != "" && len(report.Plan) == 0 {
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
		}
		return err
	case is("mv "):
		return mem.Rename(words[1], words[2])
	case is("cp "):
		copyFile(mem, words[2], readFile(mem, words[1]))
	default:
		return errors.New("the operator cannot do that")
	}
	return nil
}

var reportedLoss = regexp.MustCompile(`end at txid (\d+), and later edits`)

// acceptLossAndAllowVote checks that the edits that the question describes as lost really are lost, removes them from
// the ledger, and runs allow-vote on n. It stops the node for the command because simulated nodes have no local socket.
func (o *outage) acceptLossAndAllowVote(n *node, question string, acceptLoss bool) error {
	found := reportedLoss.FindStringSubmatch(question)
	if found == nil {
		return errors.New("it does not say what is lost")
	}
	last, _ := strconv.ParseInt(found[1], 10, 64)
	log := o.ledger.before(math.MaxInt64)
	if lost := o.firstLost(); log.entries[last+1].bytes != nil {
		if lost > max(last, log.image)+1 || lost == 0 && last >= log.image {
			return fmt.Errorf("it gives up txid %d, which a node has", last+1)
		}
		if log.segments[log.entries[last+1].segment] > 0 && log.entries[last+1].segment <= last || last < log.image {
			return errLossReported // The ledger cannot represent a segment with two ends, or an fsimage beyond the log.
		}
		o.killNameNodes()
		o.ledger.replace(o.ledger.before(last + 1))
		o.standby = [history.NameNodes]bool{}
		o.count("outage: edits are given up")
	}
	if acceptLoss { // All nodes may have forgotten the earlier epochs.
		clear(o.ledger.writers)
		clear(o.ledger.begun)
		clear(o.ledger.expectedStarts)
	}
	n.crash(history.Stop)
	defer n.start()
	settings, _ := settingsOf(o.conf(n.id))
	_, err := allowvote.Grant(settings,
		allowvote.Request{FS: n.disk.content(), Root: journalDir, Note: "status says so", AcceptLoss: acceptLoss,
			Dial: (&process{net: o.net, host: n.id}).dial}, slog.New(slog.DiscardHandler))
	return err
}

// status runs the status command. If nameNodes is set, the command's configuration lists the NameNodes, so that it
// queries them too.
func (o *outage) status(nameNodes bool) (status.Status, error) {
	conf := o.conf(operatorHost)
	if o.stopWebServers(); nameNodes {
		define := func(key, value string) { conf.Defines = append(conf.Defines, hadoopconf.KV{Key: key, Value: value}) }
		var names []string
		for id, n := range o.nameNodes {
			names = append(names, n.name())
			define("dfs.namenode.rpc-address.ns."+n.name(), address(history.MaxNodes+id, 8020).String())
			define("dfs.namenode.http-address.ns."+n.name(), address(history.MaxNodes+id, imagePort).String())
			if n.active() != nil {
				o.serveState(n, "active")
			} else if o.standby[id] {
				o.serveState(n, "standby")
			}
		}
		define("dfs.nameservices", jid)
		define("dfs.ha.namenodes.ns", strings.Join(names, ","))
	}
	c, err := admin.Open(o.ctx, admin.Options{Conf: conf, Timeout: 3 * time.Second, Dial: o.operator.dial})
	if err != nil {
		return status.Status{}, err
	}
	all, err := status.Report(o.ctx, c)
	if err != nil {
		return status.Status{}, err
	}
	return all[0], nil
}

// serveState opens a NameNode's ports and serves the parts of /jmx that status queries.
func (o *outage) serveState(n *nameNode, state string) {
	p := &process{net: o.net, host: history.MaxNodes + n.id}
	o.webProcesses = append(o.webProcesses, p)
	_, _ = p.listen("tcp", address(p.host, 8020).String()) // the addresses are valid
	l, _ := p.listen("tcp", address(p.host, imagePort).String())
	bean := map[string]any{"State": state, "FSState": "Operational", "ClusterId": "CID", "LastCheckpointTime": 0,
		"JournalTransactionInfo": fmt.Sprintf(`{"LastAppliedOrWrittenTxId":"%d","MostRecentCheckpointTxId":"%d"}`,
			max(n.applied, o.ledger.imageTxID()), o.ledger.imageTxID())}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(out).Encode(map[string][]any{"beans": {bean}})
	})}
	o.servers = append(o.servers, server)
	o.tasks.Go(func() { _ = server.Serve(l) })
}

func (o *outage) stopWebServers() {
	for i, p := range o.webProcesses {
		p.kill()
		_ = o.servers[i].Close()
	}
	o.webProcesses, o.servers = nil, nil
}
