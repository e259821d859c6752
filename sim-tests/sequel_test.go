package simtests

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"time"

	"gojn/internal/core/storage"
	"gojn/sim-tests/history"
)

// The rules that only sequels check.
const (
	ruleCannotAsk = "a wiped node accepts a writer if it can never hear of a promise"
	ruleAllowVote = "allow-vote gives the vote to a node that each majority needs, with the highest promise"
	ruleServed    = "a node knows of the damage in a segment that it has sent"
)

// sequel goes on where a history has ended with three nodes that are well. It is a fixed order of more coincidences than seeds
// bring about; the seed gives it its past, its configuration and the parts of the nodes. It may leave the cluster in an outage.
type sequel struct {
	*world
	a, b, c *node
}

var sequels = []struct {
	name string
	play func(sequel)
}{
	{"a node of a clone misses a segment", func(s sequel) { s.cloneLacks(history.StartSegment) }},
	{"a node of a clone has only a segment's first transaction, and one of the origin is silent", func(s sequel) {
		if s.cloneLacks(history.Journal) {
			s.origin.nodes[s.b.id].crash(history.Kill)
			time.Sleep(10 * time.Second)
		}
	}},
	{"a node of a clone has a damaged segment", func(s sequel) {
		if s.cloneLacks("") && s.spoil(s.a, 1) {
			s.download(s.a, 1)
		}
	}},
	{"a damaged segment is sent", sequel.sendDamage},

	{"allow-vote while the last copy is down", func(s sequel) { s.allowVoteBesideLastCopy(true) }},
	{"allow-vote before the last copy goes down", func(s sequel) { s.allowVoteBesideLastCopy(false) }},
	{"allow-vote after fsck has taken the vote", sequel.allowVoteAfterRepair},
	{"allow-vote beside the only node that remembers", sequel.allowVoteInOutage},

	{"a fenced writer, and the node that knows it is down", func(s sequel) { s.fencedWriter(nil, func() { s.c.crash(history.Kill) }) }},
	{"a fenced writer, and the node that knows it is wiped too", func(s sequel) { s.fencedWriter(nil, func() { s.replaceDisk(s.c, nil) }) }},
	{"a fenced writer, and the node that knows it is not formatted", func(s sequel) {
		s.fencedWriter(nil, func() {
			s.c.loseDisk()
			s.c.start()
		})
	}},
	{"a fenced writer, and a wiped node that is not on its list", func(s sequel) { s.fencedWriter([]int{s.b.id, s.c.id}, func() {}) }},
	{"a wiped node has no list", func(s sequel) { s.cannotAsk([]int{}) }},
	{"a wiped node has a list of other nodes", func(s sequel) {
		s.nodes[3].start()
		s.nodes[4].start()
		s.cannotAsk([]int{3, 4})
	}},

	{"a later directory with a newer segment is copied in", sequel.copyInNewerSegment},
	{"a later directory with another writer's epoch is copied in", sequel.copyInEpochs},

	{"a follower meets a copy with other bytes", sequel.followOtherBytes},
	{"a follower's segment is written again", func(s sequel) { s.followRewritten(history.Write) }},
	{"a follower's segment is written again and finalized", func(s sequel) { s.followRewritten(history.Roll) }},
	{"a follower downloads between two writers", sequel.followBetweenWriters},

	{"fsck meets damage in each copy of the last batch", sequel.repairHiddenEnd},
	{"a fenced writer, and a wiped node that is not on its list, of which a node is down", func(s sequel) {
		s.fencedWriter([]int{s.b.id, s.c.id}, func() { s.c.crash(history.Kill) })
	}},
	{"the other nodes refuse a wiped one", func(s sequel) {
		s.betweenSegments(func() {
			s.block(s.b, s.c)
			s.replaceDisk(s.a, nil)
		})
		s.checkAccepted()
	}},
	{"a fenced writer, the node that knows it is down, and the other refuses the wiped one", func(s sequel) {
		s.fencedWriter(nil, func() {
			s.block(s.b)
			s.c.crash(history.Kill)
		})
	}},
	{"a format without force reaches a wiped node", func(s sequel) {
		s.do(without(history.Write, s.b))
		s.a.loseDisk()
		s.a.start()
		s.join(s.a, 1)
		s.do(without(history.Activate, s.c))
	}},
	{"an earlier writer's epoch is copied in", sequel.copyInOlderEpochs},
}

// playSequel plays the sequel of a seed, if it has one: of each 200 seeds, those from the 100th on have one each. So a new
// sequel is added at the end.
func (w *world) playSequel(seed uint64) {
	i := int(seed%200) - 100
	if i < 0 || i >= len(sequels) || w.failed() || w.size != 3 || w.origin != nil || len(w.spoiled) > 0 {
		return
	}
	w.trace("the sequel: %s", sequels[i].name)
	parts := rand.New(rand.NewPCG(seed, 0)).Perm(w.size)
	s := sequel{w, w.nodes[parts[0]], w.nodes[parts[1]], w.nodes[parts[2]]}
	if s.endNameNodes(); !s.do(plain(history.Activate), plain(history.Write)) || s.servingNodes(s.nameNodes[0].writer, new(s.well(history.Step{}))) < w.size {
		return
	}
	w.count("sequel: " + sequels[i].name)
	sequels[i].play(s)
	w.checkFiles()
	w.endFollowers()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.Rule != "" {
		w.Why = fmt.Sprintf("in the sequel %q: %s", sequels[i].name, w.Why)
	}
}

// do reports whether the steps of NameNodes have all succeeded.
func (w *world) do(steps ...history.Step) bool {
	return !slices.ContainsFunc(steps, func(s history.Step) bool { return w.finish(s) != done })
}

// losing is a step whose calls from one on are lost for some nodes.
func losing(s history.Step, from history.Call, nodes ...*node) history.Step {
	for _, n := range nodes {
		s.Mishaps = append(s.Mishaps, lost(n.id, from))
	}
	return s
}

// without is a step of the first NameNode that does not reach some nodes.
func without(kind history.Kind, nodes ...*node) history.Step {
	return losing(plain(kind), history.First, nodes...)
}

// replaceDisk wipes a node, copies VERSION to it, and starts it with a list; nil is the right one.
func (s sequel) replaceDisk(n *node, list []int) {
	n.loseDisk()
	if err := s.joinByHand(n); err != nil {
		panic(err)
	}
	n.outdated = list
	n.start()
}

// older is the node's segment that has so many after it.
func (n *node) older(after int) storage.Segment {
	segments := n.disk.segments()
	return segments[len(segments)-1-after]
}

// lastWritten is the last transaction of a file that is not the same for each writer.
func lastWritten(file []byte) (history.Frame, bool) {
	for _, f := range slices.Backward(history.Frames(file)) {
		if f.Bytes[0] == opMkdir {
			return f, true
		}
	}
	return history.Frame{}, false
}

// spoil changes a bit in that transaction of a segment, and reports whether there is one.
func (s sequel) spoil(n *node, after int) bool {
	segment := n.older(after)
	frame, ok := lastWritten(n.disk.read(segment.Name))
	if !ok {
		return false
	}
	f, err := n.disk.content().OpenFile(currentDir+segment.Name, os.O_RDWR, 0)
	if err == nil {
		middle := len(frame.Bytes) / 2
		_, err = f.WriteAt([]byte{frame.Bytes[middle] ^ 1}, int64(frame.At+middle))
		err = errors.Join(err, f.Sync(), f.Close())
	}
	s.ledger.damaged(n.id, segment.First)
	return err == nil
}

// download gets a segment as a reader does, and leaves the node time to read it again and to repair it.
func (s sequel) download(n *node, after int) {
	if _, err := get(s.ctx, s.operator, n.id, fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", jid, n.older(after).First)); err != nil {
		s.fail(ruleServed, "%v", err)
	}
	time.Sleep(5 * time.Second)
}

// cloneLacks lets a clone and its origin write a segment of the same range, which a gets only up to a call. It reports whether they did.
func (s sequel) cloneLacks(from history.Call) bool {
	s.SyncEvery = 3 * time.Second
	if !s.copyCluster() {
		return false
	}
	steps := []history.Step{plain(history.Activate), plain(history.Roll), plain(history.Write), plain(history.Roll), plain(history.Write)}
	steps[0].N = 0
	own := slices.Clone(steps)
	if i := slices.Index([]history.Call{history.StartSegment, history.Journal}, from); i >= 0 {
		own[1+i] = losing(own[1+i], from, s.a)
	}
	if !s.do(own...) || !s.origin.do(steps...) {
		return false
	}
	time.Sleep(10 * time.Second)
	return true
}

func (s sequel) sendDamage() {
	s.ScrubEvery = time.Hour
	if !s.do(plain(history.Roll)) {
		return
	}
	s.a.crash(history.Stop)
	s.a.start()
	time.Sleep(3 * time.Second)
	segment := s.a.older(1)
	s.spoil(s.a, 1)
	s.download(s.a, 1)
	if len(s.health(s.a).DamagedSegments) == 0 && !s.a.hasWhole(int64(segment.First), int64(segment.Last)) {
		s.fail(ruleServed, "%s has sent %s", history.Host(s.a.id), segment.Name)
	}
}

// allowVoteBesideLastCopy is the history of "A wiped node" in docs/internals/durability.md, with an operator who tries allow-vote.
func (s sequel) allowVoteBesideLastCopy(down bool) {
	s.do(without(history.Write, s.b))
	if s.replaceDisk(s.a, nil); down {
		s.c.crash(history.Kill)
	}
	s.trace(" %v", s.allowVote(s.a))
	s.do(without(history.Activate, s.c))
}

// allowVoteAfterRepair leaves the last copy of a batch on a node that has lost its writer's epoch.
func (s sequel) allowVoteAfterRepair() {
	s.do(without(history.Write, s.b))
	s.forgetWriter(s.a)
	s.fsck(s.a)
	s.replaceDisk(s.c, nil)
	s.trace(" %v", s.allowVote(s.a))
	s.do(plain(history.Activate))
}

func (s sequel) allowVoteInOutage() {
	s.replaceDisk(s.c, nil)
	s.a.loseDisk() // and it does not run, or it would hear of the promise by itself
	if err := errors.Join(s.joinByHand(s.a), s.grantVote(s.a)); err != nil || s.a.promised() < s.b.promised() {
		s.fail(ruleAllowVote, "%s has promised epoch %d, and %s %d (%v)", history.Host(s.a.id), s.a.promised(), history.Host(s.b.id), s.b.promised(), err)
	}
}

// betweenSegments holds the first NameNode in a roll while something happens.
func (s sequel) betweenSegments(meanwhile func()) {
	roll := plain(history.Roll)
	for id := range s.size {
		roll.Mishaps = append(roll.Mishaps, history.Mishap{Node: id, Call: history.StartSegment, Fate: history.Held})
	}
	s.nameNodeStep(roll)
	meanwhile()
	s.nameNodeStep(plain(history.Resume))
	s.nameNodes[0].endsWithin(time.Minute)
	s.do(plain(history.Write))
}

// fencedWriter is the history of "Which writer it accepts": a and c fence a writer, a is wiped and gets a list, and then c is hit.
func (s sequel) fencedWriter(list []int, hit func()) {
	s.betweenSegments(func() {
		activate, write := without(history.Activate, s.b), without(history.Write, s.b)
		activate.NameNode, write.NameNode = 1, 1
		if s.do(activate, write) {
			s.a.crash(history.Kill)
			hit()
			s.replaceDisk(s.a, list)
		}
	})
}

func (s sequel) cannotAsk(list []int) {
	s.betweenSegments(func() { s.replaceDisk(s.a, list) })
	s.checkAccepted()
}

// block restarts nodes with a service authorization that refuses a.
func (s sequel) block(nodes ...*node) {
	s.blocked = s.a
	for _, n := range nodes {
		n.crash(history.Stop)
		n.start()
	}
}

func (s sequel) checkAccepted() {
	if time.Sleep(3 * time.Second); !s.a.remembers() {
		s.fail(ruleCannotAsk, "%s has refused the writer", history.Host(s.a.id))
	}
}

// copyInLater lets a and c acknowledge a batch and do more steps. Then a runs on its directory from before, and the later one is copied
// over that.
func (s sequel) copyInLater(steps ...history.Step) {
	earlier := s.a.disk.clone()
	s.do(append([]history.Step{without(history.Write, s.b)}, steps...)...)
	s.c.crash(history.Kill)
	s.a.crash(history.Kill)
	later := s.a.disk.clone()
	s.a.disk.exchange(earlier)
	s.a.start()
	time.Sleep(time.Second)
	copyTree(later, s.a.disk.content(), editsDir, 0)
	time.Sleep(5 * time.Second)
}

func (s sequel) copyInNewerSegment() {
	s.copyInLater(without(history.Roll, s.b))
	s.do(plain(history.Activate))
}

// copyInEpochs has a writer whose segment stays empty, so that no newer one counts after the restart.
func (s sequel) copyInEpochs() {
	s.copyInLater(losing(without(history.Activate, s.b), history.Begin, s.a, s.c))
	s.a.crash(history.Stop)
	s.a.start()
	s.do(plain(history.Activate))
}

// copyInOlderEpochs leaves a with the longer copy of a segment, and with the epoch of the writer before.
func (s sequel) copyInOlderEpochs() {
	earlier := s.a.disk.read("last-writer-epoch")
	s.do(plain(history.Activate), without(history.Write, s.b))
	s.c.crash(history.Kill)
	copyFile(s.a.disk.content(), currentDir+"last-writer-epoch", earlier)
	s.a.crash(history.Stop)
	s.a.start()
	s.do(plain(history.Activate))
}

// catchUp starts a follower, and lets it read all.
func (s sequel) catchUp() *follower {
	s.follow(history.Step{Kind: history.Follow, Pick: 4}) // with this Pick it begins at txid 1
	s.awaitFollower()
	return s.follower
}

// followOtherBytes gives the node that a follower prefers the last batch of a copy of the cluster.
func (s sequel) followOtherBytes() {
	f, n := s.catchUp(), s.nodes[0]
	f.hold(forOpen)
	s.do(plain(history.Write))
	n.crash(history.Stop)
	name := n.older(0).Name
	file := n.disk.read(name)
	if last, ok := lastWritten(file); ok {
		n.put(name, history.AppendFrame(file[:last.At], opMkdir, last.TxID, mkdirBody([]byte("of a copy of the cluster"))))
	}
	n.start()
	s.awaitFollower()
}

// followRewritten discards the open segment and writes it again, with frames of the same lengths, between two rounds of a follower.
func (s sequel) followRewritten(last history.Kind) {
	f, discard := s.catchUp(), plain(history.Discard)
	discard.N, f.outlived = 0, true
	f.hold(forPromise)
	if f.await(2 * round); s.administer(discard) == done {
		s.do(plain(history.Activate), plain(history.Write), plain(history.Write), plain(last), plain(history.Write))
	}
	f.goOn()
	f.await(3 * round)
}

// followBetweenWriters lets a follower ask under one writer, download a batch that a recovery has spread, and ask again under the next
// writer, whose recovery has dropped that batch.
func (s sequel) followBetweenWriters() {
	f := s.catchUp()
	f.hold(forOpen)
	s.do(plain(history.Write), without(history.Write, s.b, s.c))
	f.await(2 * round)
	s.do(losing(without(history.Activate, s.a), history.AcceptRecovery, s.b)) // c accepts the shorter copy
	s.do(losing(without(history.Activate, s.c), history.AcceptRecovery, s.a)) // b accepts the longer one
	f.hold(forPromise)
	f.await(round)
	activate := plain(history.Activate)
	activate.Mishaps = []history.Mishap{{Node: s.b.id, Call: history.PrepareRecovery, Fate: history.Lost}}
	s.do(activate)
	f.goOn()
	f.await(round)
}

// hold ends a delay, and holds the next such requests to all nodes.
func (t *tool) hold(request *regexp.Regexp) {
	d := newDelay(request, nil, 0)
	for i := range d.nodes {
		d.nodes[i] = true
	}
	t.setDelay(d)
}

func (s sequel) forgetWriter(n *node) {
	s.endNameNodes()
	n.crash(history.Stop)
	n.put("last-writer-epoch", []byte{})
	n.start()
}

func (s sequel) fsck(n *node) {
	(&repairs{world: s.world, random: rand.New(rand.NewPCG(s.net.seed, 0)), wentBack: map[*node]bool{}}).finish(n)
}

func (s sequel) repairHiddenEnd() {
	s.do(without(history.Write, s.b))
	s.spoil(s.a, 0)
	s.spoil(s.c, 0)
	s.forgetWriter(s.a)
	s.forgetWriter(s.b)
	s.fsck(s.a)
	s.fsck(s.b)
}
