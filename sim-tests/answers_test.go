package simtests

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/fsck"
	"gojn/internal/admin/remedy"
	"gojn/internal/admin/status"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	"gojn/sim-tests/history"
	"gojn/storage"
)

// answerQuestion acts on the question that status asks, following the section of the manual that the question refers
// to. Where that section leaves the choice of a NameNode open, the operator makes the worst one. It returns errLossReported if
// the procedure is a last resort, which the simulation does not model.
func (o *outage) answerQuestion(s status.Status) error {
	question, section := s.Question.Text, s.Question.Section
	o.trace(" the operator decides: %s", s.Question)
	o.count("outage: answers " + string(section))
	o.asked[section]++
	if givesUp := strings.Contains(question, "accept the loss") || section == remedy.LastEdits; givesUp && o.staysDown != nil {
		o.fail(ruleAsksForHost, "%s", s.Question)
	}
	switch section {
	case remedy.LostHost:
		o.answerLostHost(question)
	case remedy.StopNode:
		o.stopZKFCsAndNameNodes()
	case remedy.RestartNameNode, remedy.HighPromise:
		if !s.HasWriter() {
			return errors.New("no NameNode is active, so the section does not apply")
		}
		o.controlNameNodes("restart")
	case remedy.RefusedStart:
		return o.answerRefusal(question)
	case remedy.StandbyAhead, remedy.ActiveAhead:
		o.answerAhead()
	case remedy.Bootstrap, remedy.AfterInitialize: // A simulated NameNode always starts from the newest fsimage.
		if !strings.Contains(question, "active last") {
			o.controlNameNodes("start")
			return nil
		}
		o.activateLastActive()
	case remedy.Format:
		return o.undoOnOneNode(s)
	case remedy.Overlap:
		return o.answerOverlap(s)
	case remedy.LostDisks:
		if s.Has(diagnose.Purged, diagnose.Hole) && o.asked[section] > 2+o.size { // The NameNode still cannot become active.
			return errLossReported
		}
		if _, outranked, found := strings.Cut(question, "If it aborts in its recovery"); found && o.aborted != nil {
			o.stopZKFCsAndNameNodes()
			o.aborted = nil
			return o.withNodesStopped(outranked, "journalnode fsck --repair")
		}
		if !strings.Contains(question, "allowed to vote") {
			o.activateLastActive()
			return nil
		}
		o.stopZKFCsAndNameNodes()
		return o.runAllowVote(o.nodes[hostsIn(question)[0]], strings.Contains(question, "do you accept the loss"))
	case remedy.LastEdits:
		return o.answerLastEdits(question)
	case remedy.MissingSegments:
		inImage := o.firstLost() == 0 || o.disaster != nil && int64(findingOf(s, diagnose.Hole).Range.Last) <= o.ledger.imageTxID()
		if !inImage || len(s.NameNodesIn(admin.NameNodeDown)) == 0 {
			return errLossReported
		}
		o.startAnyNameNode() // Each of them has the later fsimage.
		o.controlNameNodes("start")
	case remedy.CopiedFiles:
		node := s.NodesAt(address(hostsIn(question)[0], rpcPort).String())[0]
		return o.withNodesStopped(question, commandForCopiedFiles(node.WorstFault()))
	case remedy.NotFetched: // The gaps are harmless.
	case remedy.OtherCluster:
		return o.answerOtherCluster()
	case remedy.LostEdits:
		o.repairWhileStopped(o.nodes[hostsIn(question)[0]], fsck.Repair{AcceptLoss: true})
	case remedy.Reinitialize, remedy.SaveNamespace:
		return errLossReported
	default:
		return errors.New("the operator cannot answer that")
	}
	return nil
}

// answerLostHost follows "A host does not come back". The operator looks for a firewall first, and replaces only a machine that is lost.
func (o *outage) answerLostHost(question string) {
	if n := o.staysDown; !o.openFirewall() && n != nil && slices.Contains(hostsIn(question), n.id) {
		o.trace(" the operator replaces the machine of %s", history.Host(n.id))
		o.staysDown, o.gone[n.id] = nil, false
		o.replacedHost = true
		n.loseDisk()
		n.start()
	}
}

// answerOtherCluster follows "Incompatible namespaceID": it repairs the nodes that differ from the NameNodes, if some node does not. When
// the question comes back, the operator lets the repair move the files aside.
func (o *outage) answerOtherCluster() error {
	isRight := func(n *node) bool { return n.contents().Info.NamespaceID == o.version.NamespaceID }
	if o.version.NamespaceID == 0 || !slices.ContainsFunc(o.nodes[:o.size], isRight) {
		return errLossReported
	}
	for _, n := range o.nodes[:o.size] {
		if n.formatted() && !isRight(n) {
			from := []fsck.Source{nameDirectory{o.lastActive(), o.version}}
			o.repairWhileStopped(n, fsck.Repair{From: from, AcceptLoss: o.asked[remedy.OtherCluster] > 1})
		}
	}
	return nil
}

// commandForCopiedFiles returns the manual's command for a node that does not vote because files were copied in, if there is one.
func commandForCopiedFiles(f fault.Fault) string {
	switch f.Kind {
	case fault.FileRejected:
		file := regexp.MustCompile(`(\S+)\.rejected`).FindStringSubmatch(f.Text)
		return "mv " + file[0] + " " + file[1]
	case fault.EpochAddedManually:
		return "cp " + journalDir + "/current/gojn.refused " + journalDir + "/current/last-writer-epoch"
	}
	return ""
}

// stopZKFCsAndNameNodes is the first step of several sections. If the last active NameNode's directory is lost, the standby
// saves its namespace first.
func (o *outage) stopZKFCsAndNameNodes() {
	o.stopZKFCs()
	for id, n := range o.nameNodes {
		if o.standby[id] && n.applied > o.lastActive().lastOwnTxID() {
			o.ledger.takeImage(n.applied)
		}
	}
	o.controlNameNodes("stop")
}

// activateLastActive follows "Most disks were lost". If the NameNode reports a gap, it gets the other one's files.
func (o *outage) activateLastActive() {
	o.stopZKFCsAndNameNodes()
	n := o.lastActive()
	if o.activateOnly(n.id); n.failure != nil && strings.Contains(n.failure.Error(), "gap") {
		for _, other := range o.nameNodes {
			maps.Copy(n.directory, other.directory)
		}
		o.activateOnly(n.id)
	}
}

// answerRefusal follows "Can't start a log segment at txid".
func (o *outage) answerRefusal(question string) error {
	switch {
	case strings.Contains(question, "active last") && o.aborted != o.lastActive():
		o.activateLastActive()
	case o.disaster != nil:
		return errNeedsSocket
	default: // A restart makes the NameNode forget a dropped transaction.
		o.stopZKFCs()
		o.controlNameNodes("restart")
		o.startAnyNameNode()
	}
	return nil
}

// answerAhead follows "A standby is ahead" and "The active NameNode is ahead". Outside a disaster, the NameNode is ahead only by
// a dropped transaction, which it must not save.
func (o *outage) answerAhead() {
	if o.disaster == nil {
		o.controlNameNodes("stop")
	}
	o.activateLastActive()
}

// answerLastEdits follows "No node has the last edits". Only in a disaster do the NameNodes' directories play a part.
func (o *outage) answerLastEdits(question string) error {
	o.stopZKFCsAndNameNodes()
	switch asked := o.asked[remedy.LastEdits]; {
	case strings.Contains(question, "VERSION") && asked < 3:
		for _, host := range hostsIn(question) {
			o.repairWhileStopped(o.nodes[host], fsck.Repair{From: []fsck.Source{nameDirectory{o.lastActive(), o.version}}})
		}
	case strings.Contains(question, "VERSION"):
		return errLossReported
	case o.disaster == nil && !o.mayHaveLostEdits():
		return o.withNodesStopped(question, "journalnode fsck --repair")
	case o.disaster == nil:
		return errLossReported
	default:
		for _, host := range hostsIn(question) {
			n := o.nodes[host]
			repair := fsck.Repair{AcceptLoss: asked > 1}
			if asked < 3 {
				repair.From = []fsck.Source{nameDirectory{o.lastActive(), n.contents().Info}}
			}
			o.repairWhileStopped(n, repair)
		}
	}
	return nil
}

// answerOverlap follows "Invalid log manifest". It cuts the older segment, which a working NameNode would not need either.
func (o *outage) answerOverlap(s status.Status) error {
	o.stopZKFCs()
	if a := o.newestWriter(); a != nil && o.saveNamespace(a.nameNode) != nil {
		return nil //nolint:nilerr // The NameNode has aborted, and the operator continues only after a step has succeeded.
	}
	writer := o.newestWriter()
	o.stopZKFCsAndNameNodes()
	overlap := findingOf(s, diagnose.Overlap).Overlap
	older, overwritten := overlap.Ranges()
	for _, host := range hostsIn(s.Question.Text) {
		n := o.nodes[host]
		n.crash(history.Stop)
		file := n.disk.read(overlap.Older)
		n.put(storage.FinalizedName(older.First, overwritten.First-1), file[:history.Frames(file)[overwritten.First-older.First].At])
		n.put(overlap.Older, nil)
		n.start()
	}
	time.Sleep(settleTime)
	if s, err := o.status(true); err == nil && (writer != nil || s.Dependable() >= s.Majority) {
		o.activateLastActive()
	}
	return nil
}

// findingOf returns the first finding with the given cause, or the zero value.
func findingOf(s status.Status, cause diagnose.Cause) diagnose.Finding {
	if i := slices.IndexFunc(s.Findings, func(f diagnose.Finding) bool { return f.Cause == cause }); i >= 0 {
		return s.Findings[i]
	}
	return diagnose.Finding{}
}

// withNodesStopped stops each node that the text names, runs the command unless it is empty, and starts the node.
func (o *outage) withNodesStopped(text, command string) error {
	steps := []remedy.Step{{On: text, Command: "systemctl stop " + fault.Unit}}
	if command != "" {
		steps = append(steps, remedy.Step{On: text, Command: command, Note: diagnose.ConfirmZKFCs})
	}
	return o.executeAll(append(steps, remedy.Step{On: text, Command: "systemctl start " + fault.Unit}))
}

// undoOnOneNode runs undo-format on one node that still needs it, preferring a node that can vote after the undo.
func (o *outage) undoOnOneNode(s status.Status) error {
	plan := findingOf(s, diagnose.Formatted).Undo
	command := "journalnode undo-format"
	if plan.DiscardsEdits {
		command += " --accept-loss"
	}
	if plan.Copy != "" {
		command += " --copy " + plan.Copy
	}
	chosen := slices.IndexFunc(plan.States, func(p quorum.UndoState) bool { return !p.Done() })
	for i, part := range plan.States {
		if !part.Done() && plan.Votes(i) {
			chosen = i
		}
	}
	if chosen < 0 {
		return errors.New("no node has anything to undo")
	}
	o.stopZKFCsAndNameNodes()
	return o.withNodesStopped(s.Polls.Now.Nodes[chosen].Address, command)
}
