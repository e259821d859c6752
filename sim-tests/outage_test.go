package simtests

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/remedy"
	"gojn/internal/admin/status"
	"gojn/internal/fault"
	"gojn/servlet"
	"gojn/sim-tests/history"
	"gojn/storage"
)

const (
	ruleAgree    = "/health, /in-quorum, the page, the metrics and status agree"
	ruleNeverRed = "a healthy cluster is never red"
)

// firstOutageSeed is the lowest seed whose history ends with runOutage instead of settle.
const firstOutageSeed = 1_000_000_000

var outages = flag.Int("sim.outages", 120, "how many seeds TestOutagesWithOperator runs")

// TestOutagesWithOperator: after a history and further faults, all reports about a node agree. An operator who runs the commands
// that status recommends, and answers its questions according to the manual, either gets an active NameNode or learns
// which edits are lost. No recommended command refuses to run, and a healthy cluster never raises an alarm, even during
// a failover. No edit is lost that a NameNode's directory or a running node has, although the operator also follows any
// other text that gojn shows, and leaves the ZKFCs running until told to stop them.
func TestOutagesWithOperator(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	began, total := time.Now(), newReport()
	runSeeds(t.Context(), self, firstOutageSeed+*firstSeed, *outages, func(f seedResult) bool {
		if total.add(f); f.Rule != "" {
			t.Errorf("-run TestHistories -sim.trace -sim.seed=%d: %s: %s", f.Seed, f.Rule, f.Why)
		}
		return *keepGoing || f.Rule == ""
	})
	combinations, pairs := total.take(combinationCounter), total.take(pairCounter)
	t.Log(total.text(time.Since(began)))
	t.Logf("covered %d of %d ordered pairs of incidents, and %d of their %d combinations with a lost host and a firewall",
		pairs, len(incidents)*len(incidents), combinations, len(incidents)*len(incidents)*circumstances)
	for _, h := range slices.Concat(incidents, olderFaults, losses) {
		if total.counts["outage: "+h.name] == 0 && !t.Failed() && *outages >= 100 {
			t.Errorf("never reached: %s", h.name)
		}
	}
}

// An outage simulates an on-call operator who must restore the cluster at the end of a history without knowing what has
// happened.
type outage struct {
	*repairOperator
	daemons
	hearsay
	// staysDown is a node that never starts again. It may be nil. The operator replaces its machine only if status asks about it,
	// and replacedHost is then set.
	staysDown    *node
	replacedHost bool
	// asked counts the questions of status by their section of the manual.
	asked map[remedy.Section]int
	// version is the NameNodes' VERSION file before a pair of incidents.
	version storage.StorageInfo
	// restored is set if the operator knows that nodes were restored from a snapshot, and that the other nodes cannot show it.
	restored bool
}

// An incident is a fault that an outage inflicts, mostly on the given node.
type incident struct {
	name string
	do   func(*outage, *node)
}

// loseHost kills a node for good. Its machine may be dead too.
func (o *outage) loseHost(n *node) {
	if o.staysDown == nil {
		o.staysDown = n
		n.crash(history.Kill)
		o.gone[n.id] = o.random.IntN(2) == 0
	}
}

// runOutage runs the operator's recovery at the end of a history and returns its outcome. A third of the seeds start
// from the state that the history left. The others let the cluster recover, and then inflict a pair of incidents or a disaster.
func (w *world) runOutage(seed uint64) string {
	o := &outage{repairOperator: &repairOperator{world: w, random: rand.New(rand.NewPCG(seed, 3)), reverted: map[*node]bool{}},
		asked: map[remedy.Section]int{}}
	defer o.unpublish()
	o.rejected, o.undeclared = seed/3%3 == 0, seed/9%3 == 1
	if seed%3 > 0 || w.unfinished != nil || w.oneMissedRollback() {
		if outcome := w.settle(); outcome != done || !o.allHealthy() {
			return outcome
		}
		if seed%3 == 2 && !w.halfUpgraded() {
			return o.runDisaster()
		}
		o.checkInQuorumDuringFailover()
		o.inflict(pairOfSeed(seed))
	} else {
		w.stopFaults(nil)
		for _, n := range w.nodes[:w.size] {
			n.fixPeerList() // status reads only its own machine's site files
		}
	}
	w.stopFollowers()
	if w.failed() || w.halfUpgraded() {
		return skipped
	}
	if a := w.newestWriter(); a != nil { // Only a write reveals that the writer has dropped a node.
		o.finishOn(a.nameNode.id, history.Write)
	}
	time.Sleep(2 * settleTime)
	if o.disaster == nil { // Only status compares the nodes in order to find a revert.
		o.checkAgreement()
	}
	wiped := slices.DeleteFunc(slices.Clone(w.nodes[:w.size]), func(n *node) bool { return n.retainsState() && n != o.staysDown })
	if o.disaster == nil && len(wiped) >= history.Majority(w.size) {
		o.beginDisaster()
	}
	o.chooseDaemons()
	return o.followAdvice()
}

// finishOn runs a step of the given kind on the given NameNode, without mishaps, and waits for its outcome.
func (w *world) finishOn(nameNode int, kind history.Kind) string {
	s := plainStep(kind)
	s.NameNode = nameNode
	return w.finish(s)
}

func (o *outage) allHealthy() bool {
	time.Sleep(settleTime)
	s, err := o.status(false)
	return err == nil && s.Dependable() == o.size && len(o.corruptions) == 0
}

// checkInQuorumDuringFailover fails over from a NameNode that has died or stepped down, and checks that /in-quorum
// succeeds on every node throughout.
func (o *outage) checkInQuorumDuringFailover() {
	over := make(chan struct{})
	ended := make(chan struct{}, o.size)
	for id := range o.size {
		o.tasks.Go(func() {
			defer func() { ended <- struct{}{} }()
			for {
				if body, err := get(o.ctx, o.operator, id, "/in-quorum"); err != nil {
					o.fail(ruleNeverRed, "in a failover %s says %s", history.Host(id), body)
				}
				select {
				case <-over:
					return
				case <-time.After(3 * time.Millisecond):
				}
			}
		})
	}
	if o.random.IntN(2) == 0 {
		o.finishOn(0, history.Shutdown)
	}
	o.nameNodes[0].die()
	o.nameNodes[1].applied = 0
	outcome := o.finishOn(1, history.Activate)
	close(over)
	for range o.size {
		<-ended
	}
	if outcome == done {
		o.count("outage: a failover is watched")
	}
}

// checkAgreement checks that each node's /health, /in-quorum, metrics and web page agree with the status command. It
// runs status without access to the NameNodes, so that status knows no more than the nodes do.
func (o *outage) checkAgreement() {
	s, err := o.status(false)
	if err != nil {
		o.fail(ruleAgree, "status: %v", err)
		return
	}
	for id, n := range o.nodes[:o.size] {
		seen := s.Nodes[slices.IndexFunc(s.Nodes, func(n diagnose.Node) bool { return n.Address == address(id, rpcPort).String() })]
		h := o.health(n)
		if h == nil || seen.Health == nil {
			continue // The node is down, or has no journal through which status could find its HTTP port.
		}
		var q servlet.InQuorum
		body, _ := get(o.ctx, o.operator, id, "/in-quorum")
		metrics, _ := get(o.ctx, o.operator, id, "/metrics")
		page, _ := get(o.ctx, o.operator, id, "/")
		if err := json.Unmarshal(body, &q); err != nil || len(q.Journals) != 1 {
			o.fail(ruleAgree, "%s answers %s", history.Host(id), body)
			return
		}
		answers := []bool{seen.InQuorum, q.InQuorum, strings.Contains(string(metrics), `gojn_journal_in_quorum{journal="ns"} 1`)}
		if h.Replaced == nil { // Otherwise the page's headline is about the format.
			answers = append(answers, regexp.MustCompile(`Takes part in the quorum|Ready for a NameNode`).Match(page))
		}
		// If a node holds the segment of a refused writer, only the manifests may reveal that it is behind. The status
		// command fetches them, but the nodes do not.
		refusedStart := seen.Writing == admin.WritingYes && seen.Segment == 0 && o.newestWriter() == nil
		// The same holds if only nodes that have lost their writer's epoch are ahead of it.
		isAhead := func(other diagnose.Node) bool { return other.Last > seen.Last }
		provesProgress := func(other diagnose.Node) bool { return isAhead(other) && other.Writer > 0 }
		unproven := seen.Writing == admin.WritingYes && s.Count(isAhead) > 0 && s.Count(provesProgress) == 0
		if lacksUnreportedTxID(q.Reason, s) || refusedStart || unproven {
			answers = answers[1:]
		}
		if slices.Contains(answers, !q.InQuorum) {
			o.fail(ruleAgree, "of %s, status, /in-quorum, the metric and the page say %v: %q, %q", history.Host(id), answers,
				seen.Problems, q.Reason)
		}
		for _, f := range h.Faults {
			_, inStatus := seen.Faults.Find(f.Kind)
			mayBeOutdated := f.Kind == fault.PromisedMore || f.Kind == fault.OtherCluster // status decides these from newer responses.
			if !inStatus && !mayBeOutdated || !strings.Contains(string(metrics), fmt.Sprintf("kind=%q} 1", f.Kind)) {
				o.fail(ruleAgree, "%s has the fault %s, which status (%v) or the metrics lack", history.Host(id), f.Kind, seen.Faults)
			}
			o.count("outage: the reports agree on " + string(f.Kind))
		}
	}
}

var behindPattern = regexp.MustCompile(`is behind, at txid \d+ of (\d+)`)

// lacksUnreportedTxID reports whether reason says that a node lacks a txid that no node reports any longer. The status
// command cannot know about such a txid.
func lacksUnreportedTxID(reason string, s status.Status) bool {
	found := behindPattern.FindStringSubmatch(reason)
	if found == nil {
		return false
	}
	last, _ := strconv.ParseInt(found[1], 10, 64)
	return !slices.ContainsFunc(s.Nodes, func(n diagnose.Node) bool { return int64(n.Last) >= last })
}
