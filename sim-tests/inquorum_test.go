package simtests

import (
	"time"

	"gojn/internal/admin/restart"
	"gojn/internal/admin/status"
	"gojn/sim-tests/history"
)

// The rules for the accuracy of /in-quorum and safe-to-restart.
const (
	ruleInQuorum = "/in-quorum says yes only if the writer uses the node"
	ruleNoAlarm  = "/in-quorum says yes if the writer uses the node"
	ruleRestart  = "the writer lives after a yes of safe-to-restart"
)

// settleTime is how far /in-quorum may lag behind reality: the interval between two polls of the peers, plus the
// duration of a poll.
const settleTime = 13 * time.Second

// probe runs a Probe step. It checks the verdicts of /in-quorum and safe-to-restart against the writer's next calls. In
// half of the probes, links that refuse a NameNode's connections stay cut.
func (w *world) probe(s history.Step) string {
	w.stopFaults(func(from int, c linkState) bool { return from >= history.MaxNodes && c == refused && s.Pick%2 == 1 })
	a := w.newestWriter()
	if a == nil || s.Node >= w.size {
		return skipped
	}
	step := func(kind history.Kind) string {
		s := plainStep(kind)
		s.NameNode, s.Patient = a.nameNode.id, true
		return w.finish(s)
	}
	// Write first, since nobody can tell that an idle writer has dropped a node.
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
		switch used := c.ackedLastBatch(); {
		case outcome != done || stopped && id == n.id:
		case answers[id] == nil && !used && w.nodes[id].outdatedList == nil: // With a wrong list, it cannot track the writer.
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

// safeToRestart reports whether the safe-to-restart command allows n to be stopped.
func (w *world) safeToRestart(n *node) bool {
	c, err := w.openCluster(nil)
	if err != nil {
		return false
	}
	journals, err := status.DiagnoseAll(w.ctx, c)
	if err != nil {
		return false
	}
	answers, err := restart.CheckNamed(journals, address(n.id, rpcPort).String())
	w.trace("  safe-to-restart: %v %v", answers, err)
	return err == nil && answers[0].Safe
}
