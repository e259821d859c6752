package recovery

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
)

// These are numbers of batches per segment. Zero disables rolling.
const (
	rollsOften = 8
	rollsNever = 0
)

// roundWeights gives the relative frequency of each kind of round.
var roundWeights = map[string]int{
	"one": 8, "two": 4, "three": 2, "failover": 1, "failover and kill": 3, "recovery": 5, "download": 6, "purge": 3,
}

// eventWeights gives the relative frequency of the writer events that trigger a kill. A kill after "tried" hits a
// batch, and the others hit a roll.
var eventWeights = map[string]int{"tried": 3, "finalizing": 3, "starting": 2, "finalized": 1, "started": 1}

// round runs one randomly chosen kill scenario, restarts the nodes, and checks them.
func (q *killCluster) round(r *rand.Rand) {
	q.t.Helper()
	q.random = r
	kind := pickWeighted(r, roundWeights)
	q.counts.rounds[kind]++
	q.roundName = fmt.Sprintf("round %d (%s)", q.roundCount(), kind)
	switch kind {
	case "one":
		q.killOne()
	case "two":
		q.killQuorum(2)
	case "three":
		q.killQuorum(3)
	case "failover":
		q.failover(0)
	case "failover and kill":
		q.failover(1 + r.IntN(2))
	case "recovery":
		q.killInRecovery()
	case "download":
		q.killInDownload()
	case "purge":
		q.killInPurge()
	}
	q.restart(q.nodes...)
	if q.writer != "" {
		q.do("halt %s", q.writer)
	}
	for _, problem := range q.checkNodes() {
		q.t.Errorf("%s: %s", q.roundName, problem)
	}
}

// roundCount returns the number of rounds so far.
func (q *killCluster) roundCount() (n int) {
	for _, count := range q.counts.rounds {
		n += count
	}
	return n
}

// killOne kills one of the three nodes. The writer must continue, and the node must rejoin.
func (q *killCluster) killOne() {
	q.t.Helper()
	q.run(rollsOften)
	q.awaitInSync()
	q.afterEvent(pickWeighted(q.random, eventWeights))
	one := q.pick(1)
	q.kill(one...)
	if q.random.IntN(2) == 0 {
		q.afterEvent("acked")
	}
	q.restart(one...)
	q.awaitInSync()
	q.requireWriterRunning()
}

// killQuorum kills n nodes, two or three, concurrently, which must make the writer fail. Half of the time, the next
// writer takes over while one node is still down.
func (q *killCluster) killQuorum(n int) {
	q.t.Helper()
	q.run(rollsOften)
	q.awaitInSync()
	q.afterEvent(pickWeighted(q.random, eventWeights))
	dead := q.pick(n)
	q.kill(dead...)
	q.awaitWriterFailure()
	q.abandon()
	if q.random.IntN(2) == 0 {
		q.restart(dead[1:]...)
		if err := q.takeOver(); err != nil {
			q.t.Errorf("%s: no takeover with two nodes up: %v", q.roundName, err)
		}
	}
}

// failover starts a new writer while the old one is still writing, and kills the given number of nodes during the
// takeover.
func (q *killCluster) failover(kills int) {
	q.t.Helper()
	q.run(rollsOften)
	q.awaitInSync()
	q.killInTakeOver(q.pick(kills))
}

// killInTakeOver starts a takeover and kills the given nodes at a random point in it. The takeover may fail only if
// nodes are killed.
func (q *killCluster) killInTakeOver(dead []*victim) {
	q.t.Helper()
	o := q.awaitMoment(dead)
	killAll(dead)
	for _, v := range dead {
		v.kills++
		v.checkKilled()
	}
	err := o.await()
	if err != nil && len(dead) == 0 {
		q.t.Errorf("%s: no takeover with all nodes up: %v", q.roundName, err)
	}
	// After a failed takeover, the old writer may or may not be fenced. A new writer that started before two nodes were
	// killed fails at its next call, when it notices the closed connections. Abandon the writer in both cases.
	if q.writer != "" && (err != nil || len(dead) > 1) {
		q.abandon()
	}
}

// awaitMoment starts a takeover and returns at a randomly chosen point: after a random delay, shortly after the first
// promise, or when a selected file changes on dead[0].
func (q *killCluster) awaitMoment(dead []*victim) *pendingTakeover {
	q.t.Helper()
	promises := q.promises()
	switch dice := q.random.IntN(5); {
	case dice == 0:
	case dice == 1 || len(dead) == 0:
		o := q.beginTakeOver()
		q.untilPromised(o, promises)
		time.Sleep(randomDelay(q.random, 20*time.Millisecond))
		return o
	default:
		name := regexp.MustCompile(pickWeighted(q.random, recoverySteps))
		after := randomDelay(q.random, 300*time.Microsecond) * time.Duration(q.random.IntN(2))
		prints := must(newDirWatcher(dead[0].Current(hadoop.JournalID)))(q.t)
		seen := make(chan struct{})
		go func() {
			defer close(seen)
			prints.next(name, 1)
		}()
		o := q.beginTakeOver()
		select {
		case <-seen:
			q.counts.killsAfterFileEvent++
		case <-o.done:
		}
		time.Sleep(after)
		check(q.t, prints.close())
		<-seen
		return o
	}
	o := q.beginTakeOver()
	time.Sleep(randomDelay(q.random, 60*time.Millisecond))
	return o
}

// promises returns each node's promised epoch from its disk.
func (q *killCluster) promises() []int64 {
	q.t.Helper()
	var all []int64
	for _, v := range q.nodes {
		all = append(all, must(readEpoch(filepath.Join(v.Current(hadoop.JournalID), "last-promised-epoch")))(q.t))
	}
	return all
}

// untilPromised waits until a node has promised a higher epoch than before, or the takeover has finished.
func (q *killCluster) untilPromised(o *pendingTakeover, before []int64) {
	q.t.Helper()
	for ; ; time.Sleep(200 * time.Microsecond) {
		select {
		case <-o.done:
			return
		default:
		}
		for i, epoch := range q.promises() {
			if epoch > before[i] {
				return
			}
		}
	}
}

// killInRecovery abandons an open segment and kills nodes while the next writer recovers it.
func (q *killCluster) killInRecovery() {
	q.t.Helper()
	q.run(rollsOften)
	q.awaitInSync()
	q.afterEvent("tried")
	q.abandon()
	q.killInTakeOver(q.pick(1 + q.random.IntN(3)))
}

// killInDownload forces a download by running a recovery with only a lagging node and an up-to-date node. In most cases
// it kills one or both during the recovery.
func (q *killCluster) killInDownload() {
	q.t.Helper()
	q.run(rollsOften)
	q.awaitInSync()
	q.do("halt %s", q.writer)
	q.run(rollsNever)
	q.awaitInSync()
	nodes := q.pick(3)
	short, other := nodes[0], nodes[1]
	q.kill(short)
	for range 2 + q.random.IntN(10) {
		q.afterEvent("acked")
	}
	q.requireWriterRunning()
	q.abandon()
	q.kill(other)
	q.restart(short)
	var dead []*victim
	switch q.random.IntN(6) {
	case 0:
	case 1:
		dead = []*victim{nodes[2]}
	case 2:
		dead = []*victim{nodes[2], short}
	default:
		dead = []*victim{short}
	}
	q.killInTakeOver(dead)
}

// killInPurge purges segments that have already been verified, and kills a node during the purge.
func (q *killCluster) killInPurge() {
	q.t.Helper()
	q.run(rollsOften)
	q.awaitInSync()
	limit := q.record.purged
	for _, s := range q.copies()[0].Segments {
		if !s.InProgress && s.Last <= q.record.recovered {
			limit = max(limit, s.First)
		}
	}
	q.do("purge %s %d", q.writer, limit)
	q.record.purge(limit)
	time.Sleep(randomDelay(q.random, 5*time.Millisecond))
	one := q.pick(1)
	q.kill(one...)
	q.restart(one...)
	q.awaitInSync()
	q.requireWriterRunning()
}

// copies reads the nodes' directories.
func (q *killCluster) copies() []oracle.Copy {
	q.t.Helper()
	var all []oracle.Copy
	for _, v := range q.nodes {
		all = append(all, q.copyOf(v))
	}
	return all
}

// copyOf reads one node's directory. It retries, because a segment may be finalized or purged after it was listed.
func (q *killCluster) copyOf(v *victim) oracle.Copy {
	q.t.Helper()
	for end := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
		c, err := oracle.ReadCopy(v.Name, v.Current(hadoop.JournalID))
		if err == nil {
			return c
		}
		if time.Now().After(end) || !v.Running() {
			q.t.Fatalf("%s: %v", q.roundName, err)
		}
	}
}

// requireHeld checks that a dead node has a transaction that it had acknowledged to the client.
func (q *killCluster) requireHeld(v *victim, txid int64) {
	q.t.Helper()
	if txid < q.record.purged {
		return
	}
	for _, s := range q.copyOf(v).Segments {
		if s.First <= txid && txid <= s.Last {
			return
		}
	}
	q.t.Errorf("%s: %s had acknowledged txid %d to the client, which is not in its directory", q.roundName, v.Name, txid)
}

// logSummary logs statistics about the run.
func (q *killCluster) logSummary(took time.Duration) {
	q.t.Helper()
	kills, downloads := 0, 0
	for _, v := range q.nodes {
		kills += v.kills
		downloads += v.downloads + downloadsIn(v)
	}
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(roundWeights)) {
		kinds = append(kinds, fmt.Sprintf("%s %d", kind, q.counts.rounds[kind]))
	}
	c := q.counts
	q.t.Logf("seed %d: %d kills in %v; %d transactions, %d takeovers and %d that were cut (%d kills followed a "+
		"footprint), %d downloads in recoveries; rounds: %s; %s; at most %d descriptors", *killSeed, kills, took.Round(time.Second),
		q.record.last, c.takeOvers, c.failedTakeOvers, c.killsAfterFileEvent, downloads, strings.Join(kinds, ", "),
		startTimes(q.nodes...), c.maxDescriptors)
}
