package simtests

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"time"

	"gojn/sim-tests/history"
	"gojn/storage"
)

// The rules that only scripts check.
const (
	ruleCannotAsk = "a wiped node accepts a writer if it can never hear of a promise"
	ruleAllowVote = "allow-vote gives the vote to a node that each majority needs, with the highest promise"
	ruleServed    = "a node knows of the damage in a segment that it has sent"
)

// A script is a fixed scenario that runs after a history has ended with three healthy nodes. Scripts cover cases
// that need more coincidences than random histories produce. The seed determines the preceding history, the
// configuration, and which nodes play the roles a, b and c. A script may leave the cluster unavailable.
type script struct {
	*world
	a, b, c *node
}

var scripts = []struct {
	name string
	play func(script)
}{
	{"a node of a clone misses a segment", func(s script) { s.divergeFromOrigin(history.StartSegment) }},
	{"a node of a clone has only a segment's first transaction, and one of the origin is silent", func(s script) {
		if s.divergeFromOrigin(history.Journal) {
			s.origin.nodes[s.b.id].crash(history.Kill)
			time.Sleep(10 * time.Second)
		}
	}},
	{"a node of a clone has a damaged segment", func(s script) {
		if s.divergeFromOrigin("") && s.flipBit(s.a, 1) {
			s.download(s.a, 1)
		}
	}},
	{"a damaged segment is sent", script.serveCorruptSegment},

	{"allow-vote while the last copy is down", func(s script) { s.allowVoteWithOneCopyLeft(true) }},
	{"allow-vote before the last copy goes down", func(s script) { s.allowVoteWithOneCopyLeft(false) }},
	{"allow-vote after fsck has taken the vote", script.allowVoteAfterRepair},
	{"allow-vote beside the only node that remembers", script.allowVoteInOutage},

	{"a fenced writer, and the node that knows it is down", func(s script) { s.fencedWriter(nil, func() { s.c.crash(history.Kill) }) }},
	{"a fenced writer, and the node that knows it is wiped too",
		func(s script) { s.fencedWriter(nil, func() { s.replaceDisk(s.c, nil) }) }},
	{"a fenced writer, and the node that knows it is not formatted", func(s script) {
		s.fencedWriter(nil, func() {
			s.c.loseDisk()
			s.c.start()
		})
	}},
	{"a fenced writer, and a wiped node that is not on its list", func(s script) { s.fencedWriter([]int{s.b.id, s.c.id}, func() {}) }},
	{"a wiped node has no list", func(s script) { s.wipeWithUnusableList([]int{}) }},
	{"a wiped node has a list of other nodes", func(s script) {
		s.nodes[3].start()
		s.nodes[4].start()
		s.wipeWithUnusableList([]int{3, 4})
	}},

	{"a later directory with a newer segment is copied in", script.copyInNewerSegment},
	{"a later directory with another writer's epoch is copied in", script.copyInEpochs},

	{"a follower meets a copy with other bytes", script.followConflictingCopy},
	{"a follower's segment is written again", func(s script) { s.followRewritten(history.Write) }},
	{"a follower's segment is written again and finalized", func(s script) { s.followRewritten(history.Roll) }},
	{"a follower downloads between two writers", script.followBetweenWriters},

	{"fsck meets damage in each copy of the last batch", script.repairCorruptLastBatch},
	{"a fenced writer, and a wiped node that is not on its list, of which a node is down", func(s script) {
		s.fencedWriter([]int{s.b.id, s.c.id}, func() { s.c.crash(history.Kill) })
	}},
	{"the other nodes refuse a wiped one", func(s script) {
		s.betweenSegments(func() {
			s.block(s.b, s.c)
			s.replaceDisk(s.a, nil)
		})
		s.checkAccepted()
	}},
	{"a fenced writer, the node that knows it is down, and the other refuses the wiped one", func(s script) {
		s.fencedWriter(nil, func() {
			s.block(s.b)
			s.c.crash(history.Kill)
		})
	}},
	{"a format without force reaches a wiped node", func(s script) {
		s.runSteps(stepWithout(history.Write, s.b))
		s.a.loseDisk()
		s.a.start()
		s.join(s.a, 1)
		s.runSteps(stepWithout(history.Activate, s.c))
	}},
	{"an earlier writer's epoch is copied in", script.copyInOlderEpochs},
}

// playScript runs the seed's script, if it has one. A seed selects scripts[i] if seed%200 is 100+i, so add new scripts
// at the end to preserve the meaning of existing seeds.
func (w *world) playScript(seed uint64) {
	i := int(seed%200) - 100
	if i < 0 || i >= len(scripts) || w.failed() || w.size != 3 || w.origin != nil || len(w.corruptions) > 0 {
		return
	}
	w.trace("the script: %s", scripts[i].name)
	parts := rand.New(rand.NewPCG(seed, 0)).Perm(w.size)
	s := script{w, w.nodes[parts[0]], w.nodes[parts[1]], w.nodes[parts[2]]}
	if s.killNameNodes(); !s.runSteps(plainStep(history.Activate), plainStep(history.Write)) ||
		s.servingNodes(s.nameNodes[0].writer, new(s.healthyNodes(history.Step{}))) < w.size {
		return
	}
	w.count("script: " + scripts[i].name)
	scripts[i].play(s)
	w.checkFiles()
	w.stopFollowers()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.Rule != "" {
		w.Why = fmt.Sprintf("in the script %q: %s", scripts[i].name, w.Why)
	}
}

// runSteps runs the NameNode steps until one does not succeed, and reports whether all succeeded.
func (w *world) runSteps(steps ...history.Step) bool {
	return !slices.ContainsFunc(steps, func(s history.Step) bool { return w.finish(s) != done })
}

// withLostCalls returns s modified so that the given nodes miss the given call and all later calls.
func withLostCalls(s history.Step, from history.Call, nodes ...*node) history.Step {
	for _, n := range nodes {
		s.Mishaps = append(s.Mishaps, lostFrom(n.id, from))
	}
	return s
}

// stepWithout returns a step for the first NameNode that does not reach the given nodes.
func stepWithout(kind history.Kind, nodes ...*node) history.Step {
	return withLostCalls(plainStep(kind), history.First, nodes...)
}

// replaceDisk wipes n, copies a VERSION file to it, and starts it with the given list of JournalNodes. A nil list
// selects the correct one.
func (s script) replaceDisk(n *node, list []int) {
	n.loseDisk()
	if err := s.joinByHand(n); err != nil {
		panic(err)
	}
	n.outdatedList = list
	n.start()
}

// segmentFromEnd returns the node's segment at the given position, counting back from the newest, which is 0.
func (n *node) segmentFromEnd(after int) storage.Segment {
	segments := n.disk.segments()
	return segments[len(segments)-1-after]
}

// lastMkdir returns the last OP_MKDIR in file. Unlike the transactions that start and end a segment, its bytes
// identify the writer.
func lastMkdir(file []byte) (history.Frame, bool) {
	for _, f := range slices.Backward(history.Frames(file)) {
		if f.Bytes[0] == opMkdir {
			return f, true
		}
	}
	return history.Frame{}, false
}

// flipBit flips a bit in the last OP_MKDIR of one of n's segments, counted back from the newest, and reports whether it
// succeeded.
func (s script) flipBit(n *node, after int) bool {
	segment := n.segmentFromEnd(after)
	frame, ok := lastMkdir(n.disk.read(segment.Name))
	if !ok {
		return false
	}
	f, err := n.disk.content().OpenFile(currentDir+segment.Name, os.O_RDWR, 0)
	if err == nil {
		middle := len(frame.Bytes) / 2
		_, err = f.WriteAt([]byte{frame.Bytes[middle] ^ 1}, int64(frame.At+middle))
		err = errors.Join(err, f.Sync(), f.Close())
	}
	s.ledger.markCorrupted(n.id, segment.First)
	return err == nil
}

// download fetches a segment from n as a reader would, then gives the node time to verify and repair the segment.
func (s script) download(n *node, after int) {
	if _, err := get(s.ctx, s.operator, n.id,
		fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", jid, n.segmentFromEnd(after).First)); err != nil {
		s.fail(ruleServed, "%v", err)
	}
	time.Sleep(5 * time.Second)
}

// divergeFromOrigin clones the cluster and makes the clone and its origin write segments with the same txid range. Node
// a of the clone misses that segment starting at the given call, unless the call is empty. The result reports whether
// all steps succeeded.
func (s script) divergeFromOrigin(from history.Call) bool {
	s.SyncEvery = 3 * time.Second
	if !s.copyCluster() {
		return false
	}
	steps := []history.Step{plainStep(history.Activate), plainStep(history.Roll), plainStep(history.Write),
		plainStep(history.Roll), plainStep(history.Write)}
	steps[0].N = 0
	own := slices.Clone(steps)
	if i := slices.Index([]history.Call{history.StartSegment, history.Journal}, from); i >= 0 {
		own[1+i] = withLostCalls(own[1+i], from, s.a)
	}
	if !s.runSteps(own...) || !s.origin.runSteps(steps...) {
		return false
	}
	time.Sleep(10 * time.Second)
	return true
}

func (s script) serveCorruptSegment() {
	s.ScrubEvery = time.Hour
	if !s.runSteps(plainStep(history.Roll)) {
		return
	}
	s.a.crash(history.Stop)
	s.a.start()
	time.Sleep(3 * time.Second)
	segment := s.a.segmentFromEnd(1)
	s.flipBit(s.a, 1)
	s.download(s.a, 1)
	if len(s.health(s.a).DamagedSegments) == 0 && !s.a.hasIntactSegment(int64(segment.First), int64(segment.Last)) {
		s.fail(ruleServed, "%s has sent %s", history.Host(s.a.id), segment.Name)
	}
}

// allowVoteWithOneCopyLeft runs the scenario of "A wiped node" in docs/internals/durability.md, with an operator who
// tries allow-vote. If down is set, the node with the last copy of a batch is down during the command.
func (s script) allowVoteWithOneCopyLeft(down bool) {
	s.runSteps(stepWithout(history.Write, s.b))
	if s.replaceDisk(s.a, nil); down {
		s.c.crash(history.Kill)
	}
	s.trace(" %v", s.allowVote(s.a))
	s.runSteps(stepWithout(history.Activate, s.c))
}

// allowVoteAfterRepair tries allow-vote on a node that holds the last copy of a batch but has lost its writer epoch.
func (s script) allowVoteAfterRepair() {
	s.runSteps(stepWithout(history.Write, s.b))
	s.eraseWriterEpoch(s.a)
	s.fsck(s.a)
	s.replaceDisk(s.c, nil)
	s.trace(" %v", s.allowVote(s.a))
	s.runSteps(plainStep(history.Activate))
}

func (s script) allowVoteInOutage() {
	s.replaceDisk(s.c, nil)
	s.a.loseDisk() // The node stays down, since it would otherwise learn the promise from its peers.
	if err := errors.Join(s.joinByHand(s.a), s.grantVote(s.a)); err != nil || s.a.promised() < s.b.promised() {
		s.fail(ruleAllowVote, "%s has promised epoch %d, and %s %d (%v)", history.Host(s.a.id), s.a.promised(),
			history.Host(s.b.id), s.b.promised(), err)
	}
}

// betweenSegments pauses the first NameNode in a roll, just before startLogSegment, and calls meanwhile. The NameNode
// then resumes and tries to write.
func (s script) betweenSegments(meanwhile func()) {
	roll := plainStep(history.Roll)
	for id := range s.size {
		roll.Mishaps = append(roll.Mishaps, history.Mishap{Node: id, Call: history.StartSegment, Fate: history.Held})
	}
	s.nameNodeStep(roll)
	meanwhile()
	s.nameNodeStep(plainStep(history.Resume))
	s.nameNodes[0].endsWithin(time.Minute)
	s.runSteps(plainStep(history.Write))
}

// fencedWriter runs the scenario of "Which writer it accepts" in docs/internals/durability.md. Nodes a and c fence a
// paused writer, hit injects a further fault, and node a is wiped and restarted with the given list of JournalNodes.
// The fenced writer then resumes.
func (s script) fencedWriter(list []int, hit func()) {
	s.betweenSegments(func() {
		activate, write := stepWithout(history.Activate, s.b), stepWithout(history.Write, s.b)
		activate.NameNode, write.NameNode = 1, 1
		if s.runSteps(activate, write) {
			s.a.crash(history.Kill)
			hit()
			s.replaceDisk(s.a, list)
		}
	})
}

func (s script) wipeWithUnusableList(list []int) {
	s.betweenSegments(func() { s.replaceDisk(s.a, list) })
	s.checkAccepted()
}

// block restarts the given nodes with a service authorization policy that rejects node a.
func (s script) block(nodes ...*node) {
	s.blocked = s.a
	for _, n := range nodes {
		n.crash(history.Stop)
		n.start()
	}
}

func (s script) checkAccepted() {
	if time.Sleep(3 * time.Second); !s.a.retainsState() {
		s.fail(ruleCannotAsk, "%s has refused the writer", history.Host(s.a.id))
	}
}

// copyInLater writes a batch to nodes a and c, runs the given steps, and kills node c. It then restarts node a on its
// earlier directory and copies the later directory over it while the node is running.
func (s script) copyInLater(steps ...history.Step) {
	earlier := s.a.disk.clone()
	s.runSteps(append([]history.Step{stepWithout(history.Write, s.b)}, steps...)...)
	s.c.crash(history.Kill)
	s.a.crash(history.Kill)
	later := s.a.disk.clone()
	s.a.disk.replace(earlier)
	s.a.start()
	time.Sleep(time.Second)
	copyTree(later, s.a.disk.content(), editsDir, 0)
	time.Sleep(5 * time.Second)
}

func (s script) copyInNewerSegment() {
	s.copyInLater(stepWithout(history.Roll, s.b))
	s.runSteps(plainStep(history.Activate))
}

// copyInEpochs copies in a directory with a later writer's epochs. That writer's segment is empty, so the node has no
// newer edits to go by after its restart.
func (s script) copyInEpochs() {
	s.copyInLater(withLostCalls(stepWithout(history.Activate, s.b), history.Begin, s.a, s.c))
	s.a.crash(history.Stop)
	s.a.start()
	s.runSteps(plainStep(history.Activate))
}

// copyInOlderEpochs runs a takeover in which node a has the longer copy of a segment, but its last-writer-epoch file
// has been overwritten with the previous writer's epoch.
func (s script) copyInOlderEpochs() {
	earlier := s.a.disk.read("last-writer-epoch")
	s.runSteps(plainStep(history.Activate), stepWithout(history.Write, s.b))
	s.c.crash(history.Kill)
	copyFile(s.a.disk.content(), currentDir+"last-writer-epoch", earlier)
	s.a.crash(history.Stop)
	s.a.start()
	s.runSteps(plainStep(history.Activate))
}

// catchUp starts a follower and waits until it has read the entire log.
func (s script) catchUp() *follower {
	s.follow(history.Step{Kind: history.Follow, Pick: 4}) // With this Pick, the follower starts at txid 1.
	s.awaitFollower()
	return s.follower
}

// followConflictingCopy replaces the last transaction on the follower's preferred node with a different one, as if a
// clone of the cluster had written it.
func (s script) followConflictingCopy() {
	f, n := s.catchUp(), s.nodes[0]
	f.hold(openSegmentRequest)
	s.runSteps(plainStep(history.Write))
	n.crash(history.Stop)
	name := n.segmentFromEnd(0).Name
	file := n.disk.read(name)
	if last, ok := lastMkdir(file); ok {
		n.put(name, history.AppendFrame(file[:last.At], opMkdir, last.TxID, mkdirBody([]byte("of a copy of the cluster"))))
	}
	n.start()
	s.awaitFollower()
}

// followRewritten discards the open segment and rewrites it with frames of the same lengths between two polls of a
// follower.
func (s script) followRewritten(last history.Kind) {
	f, discard := s.catchUp(), plainStep(history.Discard)
	discard.N, f.logReplaced = 0, true
	f.hold(promiseRequest)
	if f.await(2 * followerRound); s.administer(discard) == done {
		s.runSteps(plainStep(history.Activate), plainStep(history.Write), plainStep(history.Write), plainStep(last),
			plainStep(history.Write))
	}
	f.release()
	f.await(3 * followerRound)
}

// followBetweenWriters makes a follower query the nodes under one writer, download a batch that a partial recovery has
// copied, and query them again under the next writer, whose recovery has dropped that batch.
func (s script) followBetweenWriters() {
	f := s.catchUp()
	f.hold(openSegmentRequest)
	s.runSteps(plainStep(history.Write), stepWithout(history.Write, s.b, s.c))
	f.await(2 * followerRound)
	s.runSteps(withLostCalls(stepWithout(history.Activate, s.a), history.AcceptRecovery, s.b)) // c accepts the shorter copy
	s.runSteps(withLostCalls(stepWithout(history.Activate, s.c), history.AcceptRecovery, s.a)) // b accepts the longer one
	f.hold(promiseRequest)
	f.await(followerRound)
	activate := plainStep(history.Activate)
	activate.Mishaps = []history.Mishap{{Node: s.b.id, Call: history.PrepareRecovery, Fate: history.Lost}}
	s.runSteps(activate)
	f.release()
	f.await(followerRound)
}

// hold releases the currently delayed requests and starts delaying matching requests to all nodes.
func (t *tool) hold(request *regexp.Regexp) {
	d := newDelay(request, nil, 0)
	for i := range d.nodes {
		d.nodes[i] = true
	}
	t.setDelay(d)
}

func (s script) eraseWriterEpoch(n *node) {
	s.killNameNodes()
	n.crash(history.Stop)
	n.put("last-writer-epoch", []byte{})
	n.start()
}

func (s script) fsck(n *node) {
	(&repairOperator{world: s.world, random: rand.New(rand.NewPCG(s.net.seed, 0)), reverted: map[*node]bool{}}).runToCompletion(n)
}

func (s script) repairCorruptLastBatch() {
	s.runSteps(stepWithout(history.Write, s.b))
	s.flipBit(s.a, 0)
	s.flipBit(s.c, 0)
	s.eraseWriterEpoch(s.a)
	s.eraseWriterEpoch(s.b)
	s.fsck(s.a)
	s.fsck(s.b)
}
