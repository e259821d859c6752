package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/poll"
)

// TestKill_Quorum: nodes that are killed at any moment lose no acknowledged edit and retract no promise. Hadoop's
// QuorumJournalManager writes to three nodes at full speed. One, two, or all nodes are killed during writes, rolls,
// recoveries, downloads, purges, and startup. After each round, the directories, promises, and manifests are compared
// with the writers' history. Each new writer reads back all transactions since the previous takeover.
func TestKill_Quorum(t *testing.T) {
	on := harness.Releases{Long: "all"}
	t.Parallel()
	for _, release := range on.For(t) {
		t.Run(release.Version, func(t *testing.T) {
			t.Parallel()
			logRerunCommand(t)
			q := newKillCluster(t, release)
			begun := time.Now()
			for i := range *killRounds {
				q.round(roundRand(uint64(i)))
				if t.Failed() {
					return
				}
			}
			q.finish()
			q.logSummary(time.Since(begun))
			q.runNegativeControls()
		})
	}
}

// A killCluster consists of three nodes, the JVM that runs their writers, and the writers' history.
type killCluster struct {
	t      *testing.T
	ctx    context.Context
	random *rand.Rand
	nodes  []*victim
	java   *hadoop.Interactive
	record *writerRecord

	writer    string // name of the current writer, or ""
	writers   int
	seen      []*nodeFacts
	roundName string // describes the current round in error messages
	counts    killStats
}

type killStats struct {
	rounds                     map[string]int
	takeOvers, failedTakeOvers int
	killsAfterFileEvent        int
	maxDescriptors             int // highest number of open file descriptors
}

func newKillCluster(t *testing.T, release hadoop.Release) *killCluster {
	t.Helper()
	q := &killCluster{t: t, ctx: harness.Context(t)}
	q.counts.rounds = make(map[string]int)
	install, err := hadoop.Provision(q.ctx, release)
	if errors.Is(err, hadoop.ErrNoRuntime) && !hadoop.Required() {
		t.Skip(err)
	}
	check(t, err)
	site := newKillSite(t, install, func() []*victim { return q.nodes })
	set := nodeset.Set{T: t, Ctx: q.ctx}
	for i := range 3 {
		v := newVictim(t, site, fmt.Sprintf("node%d", i+1), harness.Binary(t))
		v.launch()
		q.nodes = append(q.nodes, v)
		q.seen = append(q.seen, newNodeFacts())
		set.Nodes = append(set.Nodes, v.JournalNode)
	}
	for _, v := range q.nodes {
		check(t, v.dial(q.ctx, hadoop.JournalID).Close())
	}
	history := filepath.Join(site.Dir, "history")
	q.record = must(newWriterRecord(history))(t)
	t.Cleanup(func() { check(t, q.record.file.Close()) })
	q.java = set.StartQuorumLoad(site, history)
	return q
}

func (q *killCluster) do(format string, args ...any) string {
	q.t.Helper()
	return must(q.java.Do(q.ctx, fmt.Sprintf(format, args...)))(q.t)
}

// update reads the new lines of the writers' history.
func (q *killCluster) update() {
	q.t.Helper()
	check(q.t, q.record.update())
}

// await keeps reading the writers' history until ready returns true.
func (q *killCluster) await(what string, ready func() bool) {
	q.t.Helper()
	done := func() bool {
		q.update()
		return ready()
	}
	if !poll.Until(q.ctx, time.Minute, 500*time.Microsecond, done) {
		q.t.Fatalf("%s: %s: writer %s is %s; nodes %+v\n%s", q.roundName, what, q.writer, q.do("state %s", q.writer), q.record.nodes,
			q.java.Tail(30))
	}
}

// restart starts those of the nodes that are not running. Each attempt is killed during startup with a probability of
// one in three, and then repeated.
func (q *killCluster) restart(nodes ...*victim) {
	q.t.Helper()
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(v *victim) bool { return v.Running() })
	for _, v := range nodes {
		for q.random.IntN(3) == 0 {
			v.launch()
			time.Sleep(randomDelay(q.random, 30*time.Millisecond))
			v.kill()
		}
		v.launch()
	}
	for _, v := range nodes {
		check(q.t, v.dial(q.ctx, hadoop.JournalID).Close())
	}
}

// pick returns n randomly chosen nodes.
func (q *killCluster) pick(n int) []*victim {
	nodes := slices.Clone(q.nodes)
	q.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes[:n]
}

// kill kills the nodes concurrently, and checks that each has stored the last transaction it acknowledged to the
// writer.
func (q *killCluster) kill(nodes ...*victim) {
	q.t.Helper()
	q.update()
	acked := maps.Clone(q.record.nodes)
	killAll(nodes)
	for _, v := range nodes {
		v.kills++
		v.checkKilled()
		q.requireHeld(v, acked[v.RPC].acked)
	}
}

// killAll sends SIGKILL to the nodes concurrently and waits for them to exit.
func killAll(nodes []*victim) {
	var all sync.WaitGroup
	for _, v := range nodes {
		all.Go(v.Kill)
	}
	all.Wait()
}

// afterEvent waits until the writer logs the given event again or fails, and then sleeps for a short random time.
func (q *killCluster) afterEvent(event string) {
	q.t.Helper()
	q.update()
	before := q.record.counts[event]
	q.await(event, func() bool { return q.record.counts[event] > before || q.record.failed[q.writer] != "" })
	time.Sleep(randomDelay(q.random, 3*time.Millisecond))
}

// run makes the writer write, with the given number of batches per segment. It first restarts dead nodes and replaces a
// dead writer.
func (q *killCluster) run(batches int) {
	q.t.Helper()
	q.restart(q.nodes...)
	if q.writer != "" && strings.HasPrefix(q.do("state %s", q.writer), "dead") {
		q.abandon()
	}
	if q.writer == "" {
		q.mustTakeOver()
	}
	q.do("run %s %d %d", q.writer, q.random.Uint32(), batches)
}

// abandon closes the writer without finalizing its segment.
func (q *killCluster) abandon() {
	q.t.Helper()
	q.do("close %s", q.writer)
	q.writer = ""
}

// takeOver starts a new writer, which recovers the journal and reads its predecessors' edits. It fails if there is no
// quorum.
func (q *killCluster) takeOver() error {
	q.t.Helper()
	return q.beginTakeOver().await()
}

// A pendingTakeover is a takeover in progress.
type pendingTakeover struct {
	q            *killCluster
	name, former string
	done         chan struct{} // closed when err is set
	err          error
}

// beginTakeOver starts a takeover in the background. The previous writer, if any, continues until it is fenced.
func (q *killCluster) beginTakeOver() *pendingTakeover {
	q.t.Helper()
	q.update()
	q.writers++
	o := &pendingTakeover{q: q, name: fmt.Sprintf("w%d", q.writers), former: q.writer, done: make(chan struct{})}
	from := q.record.recovered + 1
	q.record.beginReadBack(o.name, from)
	go func() {
		defer close(o.done)
		_, o.err = q.java.Do(q.ctx, fmt.Sprintf("open %s %d", o.name, from))
	}()
	return o
}

// await waits for the takeover to finish. On success, the new writer becomes the current one.
func (o *pendingTakeover) await() error {
	q := o.q
	q.t.Helper()
	<-o.done
	if o.err != nil {
		q.counts.failedTakeOvers++
		q.do("close %s", o.name)
		return o.err
	}
	q.update()
	q.counts.takeOvers++
	if o.former != "" {
		q.requireFenced(o.former)
	}
	q.writer = o.name
	return nil
}

// requireFenced waits until a superseded writer has failed, unless it was halted, and then closes it.
func (q *killCluster) requireFenced(former string) {
	q.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		state := q.do("state %s", former)
		if strings.HasPrefix(state, "dead") || state == "halted" {
			break
		}
		if time.Now().After(end) {
			q.t.Fatalf("%s: writer %s goes on after its epoch", q.roundName, former)
		}
	}
	q.do("close %s", former)
}

// mustTakeOver restarts any dead nodes and performs a takeover, which must succeed.
func (q *killCluster) mustTakeOver() {
	q.t.Helper()
	q.restart(q.nodes...)
	if err := q.takeOver(); err != nil {
		q.t.Fatalf("%s: no takeover with all nodes up: %v", q.roundName, err)
	}
}

// awaitInSync waits until all three nodes have acknowledged a new transaction.
func (q *killCluster) awaitInSync() {
	q.t.Helper()
	q.update()
	from := q.record.last
	q.await("all nodes in sync", func() bool {
		for _, v := range q.nodes {
			if n := q.record.nodes[v.RPC]; n.outOfSync || n.acked <= from {
				return false
			}
		}
		return true
	})
}

// requireWriterRunning checks that the writer has not failed.
func (q *killCluster) requireWriterRunning() {
	q.t.Helper()
	if state := q.do("state %s", q.writer); state != "running" {
		q.t.Errorf("%s: writer %s is %s", q.roundName, q.writer, state)
	}
}

// awaitWriterFailure waits until the writer has failed.
func (q *killCluster) awaitWriterFailure() {
	q.t.Helper()
	q.await("the writer ends without a quorum", func() bool { return q.record.failed[q.writer] != "" })
}
