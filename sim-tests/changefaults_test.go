package simtests

import (
	"slices"
	"time"

	"gojn/sim-tests/history"
)

// This file has what happens to the cluster between the steps of a change.

// passTime lets the clients write and the daemons act. It may disturb the cluster first.
func (o *changeOperator) passTime() {
	if o.early { // Nothing starts a NameNode but the guide.
		return
	}
	o.strike()
	if o.disturbances > 0 && o.random.IntN(4) == 0 {
		o.disturbances--
		for range 1 + o.random.IntN(4) {
			o.write(true)
			o.disturb()
			o.letDaemonsAct()
			o.checkLists()
		}
	}
	time.Sleep(time.Second)
	o.write(false)
	o.letDaemonsAct()
	o.checkLists()
	o.checkFiles()
}

// checkLists checks the rule on which a change rests. Edits are lost only some time after it was broken, and only with bad luck.
func (o *changeOperator) checkLists() {
	for _, a := range o.nameNodes {
		for _, b := range o.nameNodes {
			if o.runs(a) && o.runs(b) && distance(a.list, b.list) > 1 {
				o.fail(ruleChangeLists, "%s has %v, and %s has %v", a.name(), a.list, b.name(), b.list)
			}
		}
	}
}

// write has the active NameNode write a batch. If lossy is set, as many nodes miss it as that NameNode can spare.
func (o *changeOperator) write(lossy bool) {
	a := o.newestWriter()
	if a == nil {
		return
	}
	working := a.workingNodes()
	o.random.Shuffle(len(working), func(i, j int) { working[i], working[j] = working[j], working[i] })
	if !lossy {
		working = nil
	}
	o.writeWithout(a, working[min(history.Majority(len(a.channels)), len(working)):])
}

// workingNodes returns the nodes that run, and have acknowledged the last batch.
func (w *writer) workingNodes() (ids []int) {
	for _, c := range w.channels {
		if c.ackedLastBatch() && c.node.running() != nil {
			ids = append(ids, c.node.id)
		}
	}
	return ids
}

// writeWithout has a NameNode write a batch that does not reach the given nodes.
func (o *changeOperator) writeWithout(a *writer, missing []int) {
	s := plainStep(history.Write)
	s.NameNode = a.nameNode.id
	for _, id := range missing {
		s.Mishaps = append(s.Mishaps, history.Mishap{Node: id, Call: history.Journal, Fate: history.Lost})
	}
	if outcome := o.finish(s); outcome != done {
		o.count("change: a NameNode aborts")
		o.failIfQuiet("a NameNode aborts: %s", outcome)
	}
}

// tearBatch has the active NameNode abort after a batch that has reached one node, which may lose power meanwhile.
func (o *changeOperator) tearBatch(a *writer) {
	s := plainStep(history.Write)
	s.NameNode = a.nameNode.id
	reached := a.channels[o.random.IntN(len(a.channels))]
	for _, c := range a.channels {
		if c != reached {
			s.Mishaps = append(s.Mishaps, history.Mishap{Node: c.node.id, Call: history.Journal, Fate: history.Lost})
		}
	}
	o.finish(s)
}

// disturb restarts a daemon that runs, or has the ZKFCs fail over, or lets a standby roll and read the edits, or tears a batch.
func (o *changeOperator) disturb() {
	id, n := o.random.IntN(history.NameNodes), o.nodes[o.random.IntN(o.size)]
	nameNode := o.nameNodes[id]
	event := ""
	switch kind := o.random.IntN(20); {
	case kind < 6 && o.runs(nameNode):
		event = "a NameNode restarts"
		o.controlNameNode(id, "restart")
	case kind < 12 && kind >= 6 && o.standby[id] && o.zkfc[id]: // The other ZKFC has restarted, or lost its session.
		event = "the ZKFCs fail over"
		o.activate(id)
	case kind < 15 && kind >= 12 && n.running() != nil:
		event = "a node restarts"
		n.crash(history.Kill)
		n.start()
	case kind < 18 && kind >= 15 && o.standby[id] && o.newestWriter() != nil:
		event = "a standby rolls and reads"
		o.finishOn(o.newestWriter().nameNode.id, history.Roll)
		o.finishOn(id, history.Tail)
	case kind >= 18 && o.newestWriter() != nil:
		event = "a batch is torn"
		o.tearBatch(o.newestWriter())
	default:
		return
	}
	o.trace("the change is disturbed: %s (%s, %s)", event, nameNode.name(), history.Host(n.id))
	o.count("change: " + event)
}

// listsInUse returns the lists that a NameNode has, may get, or has had last. Files that were changed too early do not count.
func (o *changeOperator) listsInUse() [][]int {
	lists := [][]int{o.lastWritersList(), o.writing}
	for _, n := range o.nameNodes {
		if !o.early && !o.isGone(n) {
			lists = append(lists, n.list, o.siteFiles[n.host()], o.siteFiles[operatorHost])
		}
	}
	return lists
}

// lastWritersList returns the list of the NameNode that has last had an edit acknowledged.
func (o *changeOperator) lastWritersList() (list []int) {
	for _, w := range slices.Backward(o.writers) {
		if w.committed.Load() != nil {
			for _, c := range w.channels {
				list = append(list, c.node.id)
			}
			break
		}
	}
	return list
}

// canSpare reports whether the node runs, and each list in use keeps a majority without it.
func (o *changeOperator) canSpare(n *node) bool {
	return n.running() != nil && !slices.ContainsFunc(o.listsInUse(), func(list []int) bool {
		others := slices.DeleteFunc(slices.Clone(list), func(id int) bool { return id == n.id || o.nodes[id].contents().Withheld })
		return len(list) > 0 && len(others) < history.Majority(len(list))
	})
}

// wipeDisk gives a node an empty disk. If a NameNode names the node, the operator may try to pass it off as a new one.
func (o *changeOperator) wipeDisk(n *node) bool {
	if !o.canSpare(n) {
		return false
	}
	o.wiped = n
	o.abortUnsafeTakeovers()
	n.crash(history.Kill)
	n.disk.wipe()
	n.start()
	a := o.newestWriter()
	if a == nil || !slices.Contains(a.nameNode.list, n.id) || o.random.IntN(2) == 0 || o.joinWith(n, a.nameNode.list) != nil {
		return true
	}
	defer o.setList(n.id, o.siteFiles[n.id])
	o.siteFiles[n.id] = except(a.nameNode.list, []int{n.id})
	if o.count("change: a wiped member asks for a vote"); o.runAllowVote(n, false) == nil {
		o.fail(ruleChangeVote, "%s", history.Host(n.id))
	}
	return true
}

// loseHost ends a node for good, together with the NameNode and the ZKFC on its host.
func (o *changeOperator) loseHost(n *node) {
	o.gone[n.id] = true
	n.crash(history.Kill)
	for id, nameNode := range o.nameNodes {
		if o.isGone(nameNode) {
			o.controlNameNode(id, "stop")
			o.zkfc[id] = false
		}
	}
}
