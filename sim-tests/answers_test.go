package simtests

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/remedy"
	"gojn/internal/admin/status"
	"gojn/internal/cluster/quorum"
	"gojn/internal/fault"
	"gojn/sim-tests/history"
)

// answerQuestion acts on the question that status asks, following the section of the manual that the question refers
// to. It returns errLossReported if the procedure needs a NameNode's directory, which the simulated NameNodes lack.
func (o *outage) answerQuestion(s status.Status) error {
	question := s.Question.Text
	o.trace(" the operator decides: %s", s.Question)
	o.count("outage: answers " + string(s.Question.Section))
	switch s.Question.Section {
	case remedy.StopNode:
		return o.controlNameNodes("stop")
	case remedy.RestartNameNode, remedy.HighPromise:
		if !s.HasWriter() {
			return errors.New("no NameNode is active, so the section does not apply")
		}
		return o.controlNameNodes("restart")
	case remedy.RefusedStart, remedy.StandbyAhead: // A restart makes the NameNode forget a dropped transaction.
		return o.restartAndActivate()
	case remedy.Bootstrap, remedy.AfterInitialize: // A simulated NameNode always starts from the newest fsimage.
		if strings.Contains(question, "active last") {
			return o.restartAndActivate()
		}
		return o.controlNameNodes("start")
	case remedy.Format:
		return o.undoOnOneNode(s)
	case remedy.LostDisks:
		if s.Has(diagnose.Purged) && o.firstLost() > 0 { // The NameNode reports a gap.
			return errLossReported
		}
		if !strings.Contains(question, "allowed to vote") {
			return o.restartAndActivate()
		}
		allLost := strings.Contains(question, "do you accept the loss")
		return errors.Join(o.controlNameNodes("stop"), o.acceptLossAndAllowVote(o.nodes[hostsIn(question)[0]], question, allLost))
	case remedy.LastEdits:
		if o.mayHaveLostEdits() {
			return errLossReported
		}
		return errors.Join(o.controlNameNodes("stop"), o.withNodesStopped(question, "journalnode fsck --repair"))
	case remedy.MissingSegments:
		if o.firstLost() > 0 || len(s.NameNodesIn(admin.NameNodeDown)) == 0 {
			return errLossReported
		}
		return o.controlNameNodes("start")
	case remedy.CopiedFiles:
		node := s.NodesAt(address(hostsIn(question)[0], rpcPort).String())[0]
		return o.withNodesStopped(question, node.WorstFault().Remedy(journalDir).Command)
	case remedy.NotFetched: // The gaps are harmless.
		return nil
	case remedy.Reinitialize, remedy.SaveNamespace:
		return errLossReported
	}
	return errors.New("the operator cannot answer that")
}

func (o *outage) controlNameNodes(verb string) error {
	return o.executeOn(operatorHost, remedy.Step{Command: "systemctl " + verb + " hadoop-hdfs-namenode"})
}

func (o *outage) restartAndActivate() error {
	activate := fmt.Sprint("hdfs haadmin -transitionToActive nn", 1+o.random.IntN(history.NameNodes))
	return errors.Join(o.controlNameNodes("restart"), o.executeOn(operatorHost, remedy.Step{Command: activate}))
}

// withNodesStopped stops each node that the text names, runs the command unless it is empty, and starts the node.
func (o *outage) withNodesStopped(text, command string) error {
	steps := []remedy.Step{{On: text, Command: "systemctl stop " + fault.Unit}}
	if command != "" {
		steps = append(steps, remedy.Step{On: text, Command: command})
	}
	return o.executeAll(append(steps, remedy.Step{On: text, Command: "systemctl start " + fault.Unit}))
}

// undoOnOneNode runs undo-format on one node that still needs it, preferring a node that can vote after the undo.
func (o *outage) undoOnOneNode(s status.Status) error {
	plan := s.Findings[0].Undo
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
	return errors.Join(o.controlNameNodes("stop"), o.withNodesStopped(s.Polls.Now.Nodes[chosen].Address, command))
}
