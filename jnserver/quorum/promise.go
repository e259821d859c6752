package quorum

import (
	"fmt"

	"gojn/storage"
)

// This file contains the rules for a node that has promised a higher epoch than the active NameNode's. Such a node
// rejects the current writer. It may also reject the next one unless that NameNode learns of the promise, because a
// NameNode chooses its epoch by adding one to the highest promise among the first majority to respond.

// maxPromiseLead is the largest plausible amount by which another node's promised epoch can exceed this node's. Neither
// NameNodes nor a careful operator would cause a larger difference.
const maxPromiseLead = 1 << 20

// ShouldRelayPromise reports whether a node should give NameNodes the higher epoch that a peer has promised (heard) instead of
// its own. Doing so is always safe: a NameNode uses the number only to choose its epoch, and any epoch that a majority
// then promises will do.
func ShouldRelayPromise(own, heard storage.Epoch) bool {
	return own > 0 && heard > own && heard-own <= maxPromiseLead && heard < storage.MaxLearned
}

// PromisedAboveWriter decides whether a majority serves a writer whose epoch is below this node's promise, and if so
// returns that epoch. This happens briefly in every failover, so a single poll proves nothing. The verdict is No if no
// such writer can reach a majority.
func PromisedAboveWriter(promised storage.Epoch, o Others) (verdict Verdict, writer storage.Epoch) {
	for _, n := range o.Answers {
		serving := count(o.Answers, func(m Node) bool { return m.Error == "" && m.Writing != No && m.Promised == n.Promised })
		if n.Promised > 0 && n.Promised < promised && serving >= Majority(o.Nodes) {
			return Yes, n.Promised
		}
	}
	refusing := 1 + count(o.Answers, func(n Node) bool { return n.Promised >= promised })
	if refusing > o.Nodes-Majority(o.Nodes) {
		return No, 0
	}
	return Unknown, 0
}

// PromiseSection is the section of the manual on nodes that have promised a higher epoch than the writer's.
const PromiseSection = "monitoring.md#promiseerror"

// PromiseRemedy returns advice for a node that has promised a higher epoch than the writer's. One failover is enough if
// every majority includes a node that reports this promise to NameNodes. The advice contains no failover command,
// because a node cannot tell whether the NameNodes are ready for a failover.
func PromiseRemedy(promised, writer storage.Epoch, o Others) string {
	text := fmt.Sprintf("has promised epoch %d and refuses the NameNode of epoch %d. Rolling the edits does not help", promised, writer)
	reporting := 1 + count(o.Answers, func(n Node) bool { return n.ReportedPromise >= promised })
	switch {
	case !ShouldRelayPromise(writer, promised):
		return text + ". The promised epoch is too high to come from a NameNode, " +
			"but the next active NameNode may adopt it: see " + PromiseSection
	case reporting > o.Nodes-Majority(o.Nodes):
		return text + ", but a failover does: 'journalnode status' has the steps"
	}
	return text + ". The other nodes do not report this epoch to NameNodes (Java JournalNodes never do), " +
		"so a failover helps only if this node is among the first to answer: see " + PromiseSection
}
