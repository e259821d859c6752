package simtests

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/status"
	"gojn/internal/fault"
	"gojn/servlet"
	"gojn/sim-tests/history"
)

const (
	ruleAgree    = "/health, /in-quorum, the page, the metrics and status agree"
	ruleNeverRed = "a healthy cluster is never red"
)

// firstNight is the first seed whose history ends in a bad night, in place of settle.
const firstNight = 1_000_000_000

var nights = flag.Int("sim.nights", 120, "how many seeds TestNights runs")

// TestNights: after a history and more harm, all reports of a node agree, and an operator who types what status says, and answers its
// questions as the manual says, gets an active NameNode or is told which edits are lost. No command refuses, and
// a healthy cluster is never red, also in a failover.
func TestNights(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	began, total := time.Now(), newReport()
	runSeeds(t.Context(), self, firstNight+*firstSeed, *nights, func(f finding) bool {
		if total.add(f); f.Rule != "" {
			t.Errorf("-run TestHistories -sim.trace -sim.seed=%d: %s: %s", f.Seed, f.Rule, f.Why)
		}
		return *keepGoing || f.Rule == ""
	})
	t.Log(total.text(time.Since(began)))
	for _, h := range harms {
		if total.counts["night: "+h.name] == 0 && !t.Failed() && *nights >= 100 {
			t.Errorf("never reached: %s", h.name)
		}
	}
}

// night is the end of a history at which the operator knows nothing of what has happened.
type night struct {
	*repairs
	// standby has the NameNodes that run and are not active. web is what answers for all that run.
	standby [history.NameNodes]bool
	web     []*process
	servers []*http.Server
}

// harms are done to nodes that all have the log, beyond what a history may do: some need an operator, and some lose edits.
var harms = []struct {
	name string
	do   func(*night, *node)
}{
	{"a node is killed", func(_ *night, n *node) { n.crash(history.Kill) }},
	{"a disk is full", func(_ *night, n *node) { n.disk.fill(1) }},
	{"a disk hangs", func(_ *night, n *node) { n.disk.change(func() { n.disk.hangs = true }) }},
	{"a disk is lost", func(_ *night, n *node) { n.loseDisk(); n.start() }},
	{"a directory is emptied", func(o *night, n *node) { o.empty(n) }},
	{"a small file is damaged", func(o *night, n *node) {
		n.crash(history.Stop)
		o.harm(n, o.promiseIsElsewhere(n))
		n.start()
	}},
	{"a promise is too high", func(_ *night, n *node) {
		if n.crash(history.Stop); n.remembers() {
			n.put("last-promised-epoch", fmt.Appendln(nil, n.promised()+1000))
		}
		n.start()
	}},
	{"a node is left behind", func(o *night, n *node) { o.leaveBehind(n) }},
	{"all disks are replaced in turn", func(o *night, _ *node) {
		for _, n := range o.nodes[:o.size] {
			version := n.disk.read("VERSION") // dfs.journalnode.enable.sync.format takes it from another node
			if n.loseDisk(); o.joinByCommand(n) != nil && version != nil && n.disk.content().MkdirAll(currentDir+"paxos", 0o700) == nil {
				n.put("VERSION", version)
			}
			n.start()
			time.Sleep(25 * time.Second)
		}
	}},
	{"a format by mistake", func(o *night, _ *node) {
		wrong := o.namespace()
		wrong.StorageInfo.NamespceID = new(1000 + o.random.Uint32N(1<<30))
		o.formatSome(wrong, o.random)
		o.endNameNodes()
		o.stopFaults(nil)
	}},
}

// badNight returns what came of it. Half of the seeds begin with what the history has left, the others with a cluster that is well.
func (w *world) badNight(seed uint64) string {
	o := &night{repairs: &repairs{world: w, random: rand.New(rand.NewPCG(seed, 3)), wentBack: map[*node]bool{}}}
	defer o.endWeb()
	if seed%2 == 0 || w.unfinished != nil || w.oneMissedRollback() {
		if outcome := w.settle(); outcome != done || !o.allWell() {
			return outcome
		}
		o.failOverWatched()
		for i := range 1 + o.random.IntN(3) {
			h := harms[o.random.IntN(len(harms)-min(i, 1))] // the format comes alone
			n := w.nodes[o.random.IntN(w.size)]
			w.trace("the night: %s: %s", h.name, history.Host(n.id))
			w.count("night: " + h.name)
			if n.disk.faults().full { // the harm could not be written
				continue
			}
			if h.do(o, n); strings.HasPrefix(h.name, "a format") {
				time.Sleep(time.Minute) // until each node has compared namespaces
				break
			}
		}
	} else {
		w.stopFaults(nil)
		for _, n := range w.nodes[:w.size] {
			n.relist() // status reads only its own machine's site files
		}
	}
	w.endFollowers()
	if w.failed() || w.halfUpgraded() {
		return skipped
	}
	if a := w.newestWriter(); a != nil { // else nobody knows that the writer has given a node up
		o.by(a.nameNode.id, history.Write)
	}
	time.Sleep(2 * settleTime)
	o.checkAgreement()
	return o.followNext()
}

// by does a step of a NameNode to its end.
func (w *world) by(nameNode int, kind history.Kind) string {
	s := plain(kind)
	s.NameNode = nameNode
	return w.finish(s)
}

func (o *night) allWell() bool {
	time.Sleep(settleTime)
	s, err := o.status(false)
	return err == nil && s.Dependable() == o.size && len(o.spoiled) == 0
}

// failOverWatched asks each node again and again while another NameNode takes over, from one that has died or stepped down.
func (o *night) failOverWatched() {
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
		o.by(0, history.Shutdown)
	}
	o.nameNodes[0].die()
	o.nameNodes[1].applied = 0
	outcome := o.by(1, history.Activate)
	close(over)
	for range o.size {
		<-ended
	}
	if outcome == done {
		o.count("night: a failover is watched")
	}
}

// checkAgreement compares each node's reports with those of a status that knows no more than the nodes: nothing of the NameNodes.
func (o *night) checkAgreement() {
	s, err := o.status(false)
	if err != nil {
		o.fail(ruleAgree, "status: %v", err)
		return
	}
	for id, n := range o.nodes[:o.size] {
		seen := s.Nodes[slices.IndexFunc(s.Nodes, func(n diagnose.Node) bool { return n.Address == address(id, rpcPort).String() })]
		h := o.health(n)
		if h == nil || seen.Health == nil {
			continue // it does not run, or has no journal to say where its pages are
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
		if h.Replaced == nil { // else the headline is the format
			answers = append(answers, regexp.MustCompile(`Takes part in the quorum|Ready for a NameNode`).Match(page))
		}
		// Only the manifests, which nodes do not ask of each other, may show that a node with a refused writer's segment is behind.
		refusedStart := seen.Writing == admin.WritingYes && seen.Segment == 0 && o.newestWriter() == nil
		if remembersMore(q.Reason, s) || refusedStart {
			answers = answers[1:]
		}
		if slices.Contains(answers, !q.InQuorum) {
			o.fail(ruleAgree, "of %s, status, /in-quorum, the metric and the page say %v: %q, %q", history.Host(id), answers, seen.Problems, q.Reason)
		}
		for _, f := range h.Faults {
			_, inStatus := seen.Faults.Find(f.Kind)
			if !inStatus && f.Kind != fault.PromisedMore || !strings.Contains(string(metrics), fmt.Sprintf("kind=%q} 1", f.Kind)) {
				o.fail(ruleAgree, "%s has the fault %s, which status (%v) or the metrics lack", history.Host(id), f.Kind, seen.Faults)
			}
			o.count("night: the reports agree on " + string(f.Kind))
		}
	}
}

var behind = regexp.MustCompile(`is behind, at txid \d+ of (\d+)`)

// remembersMore reports whether a node knows that it lacks a transaction which no node shows any more. status cannot know that.
func remembersMore(reason string, s status.Status) bool {
	found := behind.FindStringSubmatch(reason)
	if found == nil {
		return false
	}
	last, _ := strconv.ParseInt(found[1], 10, 64)
	return !slices.ContainsFunc(s.Nodes, func(n diagnose.Node) bool { return int64(n.Last) >= last })
}
