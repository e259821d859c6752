package simtests

import (
	"time"

	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/status"
	"gojn/sim-tests/history"
)

// The rules of truth.
const (
	ruleInQuorum = "/in-quorum says yes only if the writer uses the node"
	ruleNoAlarm  = "/in-quorum says yes if the writer uses the node"
	ruleRestart  = "the writer lives after a yes of safe-to-restart"
)

// settleTime is how long /in-quorum may lag: a pause between two looks at the other nodes, and the second look.
const settleTime = 13 * time.Second

// probe checks what the nodes and safe-to-restart say against what the writer then finds. For half of the probes a NameNode stays
// cut off from the nodes that refuse it.
func (w *world) probe(s history.Step) string {
	w.stopFaults(func(from int, c cut) bool { return from >= history.MaxNodes && c == refused && s.Pick%2 == 1 })
	a := w.newestWriter()
	if a == nil || s.Node >= w.size {
		return skipped
	}
	step := func(kind history.Kind) string {
		s := plain(kind)
		s.NameNode, s.Patient = a.nameNode.id, true
		return w.finish(s)
	}
	// Nobody can know that an idle writer has given a node up.
	if outcome := step(history.Write); outcome != done {
		return outcome
	}
	time.Sleep(settleTime)

	answers := make([]error, w.size)
	reasons := make([][]byte, w.size)
	for id := range answers {
		reasons[id], answers[id] = get(w.ctx, w.operator, id, "/in-quorum")
	}
	n := w.nodes[s.Node]
	stopped := w.safeToRestart(n) && n.crash(history.Stop)
	outcome := step(history.Write)
	for id, c := range a.channels {
		switch used := c.isUsed(); {
		case outcome != done || stopped && id == n.id:
		case answers[id] == nil && !used && w.nodes[id].outdated == nil: // else it cannot ask how far the writer is
			w.fail(ruleInQuorum, "%s is left out, and has said %s", history.Host(id), reasons[id])
		case answers[id] != nil && used:
			w.fail(ruleNoAlarm, "%s gets the edits, and has said %s", history.Host(id), reasons[id])
		case answers[id] == nil:
			w.count("probe: /in-quorum says yes")
		default:
			w.count("probe: /in-quorum says no")
		}
	}
	if !stopped {
		w.count("probe: safe-to-restart says no")
		return outcome
	}
	w.count("probe: safe-to-restart says yes")
	if outcome == done {
		outcome = step(history.Roll)
	}
	if outcome != done {
		w.fail(ruleRestart, "%s was stopped: %s", history.Host(n.id), outcome)
	}
	n.start()
	return outcome
}

// safeToRestart is the command.
func (w *world) safeToRestart(n *node) bool {
	c, err := w.command(nil)
	if err != nil {
		return false
	}
	journals, err := status.DiagnoseAll(w.ctx, c)
	if err != nil {
		return false
	}
	answers, err := diagnose.SafeToRestart(journals, address(n.id, rpcPort).String())
	w.trace("  safe-to-restart: %v %v", answers, err)
	return err == nil && answers[0].Safe
}
