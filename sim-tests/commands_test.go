package simtests

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/internal/admin"
	"gojn/internal/config/hadoopconf"
	pb "gojn/qjournalpb"
	"gojn/sim-tests/history"
)

// A tool is a command that reads the log from the operator's machine while the history's steps run.
type tool struct {
	world   *world
	name    string
	cluster *admin.Cluster
	cancel  context.CancelFunc
	ended   chan struct{}

	// logReplaced is set if the log may have been replaced since the tool started. The ledger may then describe a
	// different log from the one that the tool has read.
	logReplaced bool
	output      []history.Frame // transactions printed or saved since the last reported gap

	mu            sync.Mutex
	delay         *delay
	pendingChecks []func()
}

// toolTimeout is the default of --timeout.
const toolTimeout = 10 * time.Second

func (w *world) newTool(name string) *tool { return &tool{world: w, name: name} }

// start runs command in the background. Successive runs use the same list of JournalNodes until interrupt is called.
func (t *tool) start(command func(context.Context)) {
	w := t.world
	if t.cluster == nil {
		conf := w.conf(operatorHost)
		for _, kv := range [][2]string{{"dfs.nameservices", jid}, {"dfs.ha.namenodes." + jid, "nn"}, {"dfs.namenode.name.dir", "none"},
			{"dfs.namenode.rpc-address", address(operatorHost, 8020).String()},
			{"dfs.namenode.http-address", address(operatorHost, imagePort).String()}} {
			conf.Defines = append(conf.Defines, hadoopconf.KV{Key: kv[0], Value: kv[1]})
		}
		var err error
		if t.cluster, err = admin.Open(w.ctx, admin.Options{Conf: conf, Timeout: toolTimeout, Dial: t.dial}); err != nil {
			panic(err)
		}
	}
	ctx, cancel := context.WithCancel(w.ctx)
	ended := make(chan struct{})
	t.cancel, t.ended = cancel, ended
	w.tasks.Go(func() {
		defer close(ended)
		command(ctx)
	})
}

func (t *tool) isRunning() bool {
	select {
	case <-t.ended:
		return false
	default:
		return t.ended != nil
	}
}

// await waits until the command exits, one of its requests is held, or limit elapses.
func (t *tool) await(limit time.Duration) {
	var held chan struct{}
	if t.delay != nil {
		held = t.delay.held
	}
	select {
	case <-t.ended:
	case <-held:
		time.Sleep(10 * time.Millisecond) // Let the requests to the other nodes proceed.
	case <-time.After(limit):
	}
}

// interrupt cancels the command, as Ctrl-C would, waits for it to exit and runs its pending checks.
func (t *tool) interrupt() {
	t.cancel()
	t.release()
	<-t.ended
	t.runChecks()
	t.cluster = nil
}

// A delay holds back a tool's matching requests for a number of steps, counted from the first match.
type delay struct {
	request *regexp.Regexp
	after   *regexp.Regexp // request that activates the delay, or nil if the delay is active
	nodes   [history.MaxNodes]bool
	steps   int

	held, over chan struct{}
	hit        func() // closes held
}

// Patterns that match a tool's requests.
var (
	promiseRequest          = regexp.MustCompile(`getJournalState`)
	manifestRequest         = regexp.MustCompile(`getEditLogManifest`)
	writerEpochRequest      = regexp.MustCompile(`^GET /jmx\S*JournalNodeInfo`) // the last request before the writer epoch is read
	openSegmentRequest      = regexp.MustCompile(`^GET /getJournal([?&](jid|segmentTxId|storageInfo|offset|user\.name)=[^& ]*)+ `)
	finalizedSegmentRequest = regexp.MustCompile(`^GET /getJournal\S*inProgressOk=false`)
)

// delayPoints lists the requests at which a tool may be delayed. The second pattern, if any, is a request that must
// come first.
var delayPoints = [][2]*regexp.Regexp{{openSegmentRequest}, {openSegmentRequest}, {openSegmentRequest}, {openSegmentRequest},
	{finalizedSegmentRequest}, {promiseRequest}, {manifestRequest}, {writerEpochRequest},
	{promiseRequest, openSegmentRequest}, {manifestRequest, openSegmentRequest}, {writerEpochRequest, openSegmentRequest}}

// heldCounter returns the name of the report's counter for held requests that match the pattern. A count of zero
// reveals a pattern that no longer matches the product's requests.
func heldCounter(request *regexp.Regexp) string { return "held: " + request.String() }

// scheduleDelay arranges for the tool to be held for s.N steps once it sends a kind of request chosen by s.Pick.
func (t *tool) scheduleDelay(s history.Step) {
	if t.release(); s.N == 0 {
		return
	}
	random := rand.New(rand.NewPCG(s.Pick, 2))
	point := delayPoints[random.IntN(len(delayPoints))]
	d, all := newDelay(point[0], point[1], s.N), random.IntN(3) > 0
	for i := range d.nodes {
		d.nodes[i] = all || random.IntN(2) == 0
	}
	t.setDelay(d)
}

func newDelay(request, after *regexp.Regexp, steps int) *delay {
	d := &delay{request: request, after: after, steps: steps, held: make(chan struct{}), over: make(chan struct{})}
	d.hit = sync.OnceFunc(func() { close(d.held) })
	return d
}

func (t *tool) isHeld() bool {
	if t.delay == nil {
		return false
	}
	select {
	case <-t.delay.held:
		return true
	default:
		return false
	}
}

// countStep is called before each step. It releases the held requests once the delay's steps have passed.
func (t *tool) countStep() {
	if !t.isHeld() {
		return
	}
	if t.delay.steps--; t.delay.steps < 0 {
		t.world.count("tool: slow beside other steps")
		t.release()
		t.await(50 * time.Millisecond)
	}
}

// release removes the delay and releases the held requests.
func (t *tool) release() { t.setDelay(nil) }

// setDelay releases the held requests and installs d, which may be nil, as the new delay.
func (t *tool) setDelay(d *delay) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.delay != nil {
		close(t.delay.over)
	}
	t.delay = d
}

// dial opens a connection that is subject to the tool's delay. A node that has missed a rollback is unreachable, as it
// is for the NameNodes, because any reader would accept its obsolete finalized segments.
func (t *tool) dial(ctx context.Context, network, to string) (net.Conn, error) {
	w := t.world
	id := slices.IndexFunc(w.nodes[:], func(n *node) bool { return strings.HasPrefix(to, address(n.host(), 0).Addr().String()+":") })
	if id >= 0 && w.nodes[id].missedRollback {
		return nil, errLost
	}
	c, err := w.operator.dial(ctx, network, to)
	if err != nil || id < 0 {
		return c, err
	}
	return slowConn{c, t, id}, nil
}

type slowConn struct {
	net.Conn
	tool *tool
	node int
}

// Write sends a request, first holding it back if it matches the tool's delay. It releases the request before the
// command would time out.
func (c slowConn) Write(request []byte) (int, error) {
	t, to := c.tool, c.node
	t.mu.Lock()
	d := t.delay
	if d != nil && d.after != nil && d.after.Match(request) {
		d.after = nil
	}
	holds := d != nil && d.after == nil && d.nodes[to] && d.request.Match(request)
	if t.mu.Unlock(); holds {
		t.world.trace(" %s is held before it asks %s for %s", t.name, history.Host(to), d.request)
		t.world.count(heldCounter(d.request))
		d.hit()
		select {
		case <-d.over:
		case <-time.After(toolTimeout - time.Second):
		}
	}
	return c.Conn.Write(request)
}

// queueCheck queues a check for runChecks, which runs on the history's main goroutine and may therefore inspect the
// whole world.
func (t *tool) queueCheck(check func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pendingChecks = append(t.pendingChecks, check)
}

func (t *tool) runChecks() {
	t.mu.Lock()
	checks := t.pendingChecks
	t.pendingChecks = nil
	if t.mu.Unlock(); len(checks) > 0 {
		t.world.checkFiles()
	}
	for _, check := range checks {
		check()
	}
}

// checkOutput checks and records a transaction that the tool has printed or saved.
func (t *tool) checkOutput(f history.Frame) {
	w, l := t.world, t.world.ledger
	t.output = append(t.output, f)
	if t.logReplaced {
		t.checkOneLog(f)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	finalized, epoch := false, uint64(1)
	for first, last := range l.segments {
		finalized = finalized || first <= f.TxID && f.TxID <= last
	}
	for e := range l.writers {
		epoch = max(epoch, e)
	}
	if !finalized {
		w.count("tool: takes from the open segment")
		if !w.batches.reachedMajority(f) {
			w.fail(ruleSettled, "%s has taken txid %d, which no majority has from one writer", t.name, f.TxID)
		}
	}
	l.decide(f.TxID, entry{bytes: f.Bytes, epoch: epoch, why: "taken by " + t.name})
}

// checkOneLog fails if f belongs to the current log but the tool has earlier output a transaction that exists only in a
// replaced log. It ignores an f that starts or ends a segment, since those transactions are identical in both logs.
func (t *tool) checkOneLog(f history.Frame) {
	w := t.world
	if f.Bytes[0] != opMkdir || w.unfinished != nil || !w.ledger.has(f) {
		return
	}
	from := int64(0)
	if w.follower != nil && t == w.follower.tool && !w.follower.wasReformatted() { // --follow compares only within a segment (docs/edits.md).
		_, from, _ = w.ledger.segmentBefore(f.TxID, 0)
		from = max(from, w.ledger.imageTxID())
	}
	if i := slices.IndexFunc(t.output, func(old history.Frame) bool {
		return from < old.TxID && old.TxID < f.TxID && !w.ledger.has(old)
	}); i >= 0 {
		w.fail(ruleOneLog, "%s has taken txid %d of the former log, and goes on with txid %d of this one", t.name, t.output[i].TxID, f.TxID)
	}
}

// batches records the batches that nodes may have stored directly from a writer. It excludes edits that a recovery
// copied.
type batches struct {
	mu   sync.Mutex
	sent []sentBatch
}

type sentBatch struct {
	node    *node
	size    int // cluster size when the batch was sent
	epoch   uint64
	records []byte
}

// noteBatch records req if it is a batch from a writer that n has not fenced. It is called for every NameNode call that
// no mishap drops.
func (w *world) noteBatch(n *node, req proto.Message) {
	r, ok := req.(*pb.JournalRequestProto)
	if !ok || n.promised() > r.GetReqInfo().GetEpoch() {
		return
	}
	w.batches.mu.Lock()
	defer w.batches.mu.Unlock()
	w.batches.sent = append(w.batches.sent, sentBatch{node: n, size: w.size, epoch: r.GetReqInfo().GetEpoch(), records: r.GetRecords()})
}

// reachedMajority reports whether a majority of the nodes may have received f from the same writer.
func (all *batches) reachedMajority(f history.Frame) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	nodes := map[uint64][]*node{}
	for _, b := range all.sent {
		if bytes.Contains(b.records, f.Bytes) && !slices.Contains(nodes[b.epoch], b.node) {
			if nodes[b.epoch] = append(nodes[b.epoch], b.node); len(nodes[b.epoch]) >= history.Majority(b.size) {
				return true
			}
		}
	}
	return false
}
