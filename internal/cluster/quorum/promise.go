package quorum

import (
	"fmt"

	"gojn/internal/core/storage"
)

// The rules for a node that has promised more than the active NameNode's epoch. It refuses that writer, and the next one too unless that has
// heard of the promise: a NameNode adds one to the highest promise of the first majority that answers.

// maxLead is by how much another node's promise can be above one's own and still be the work of NameNodes or of a careful operator.
const maxLead = 1 << 20

// PassesOn reports whether a node that has promised own names another node's promise to a NameNode in place of its own. That cannot
// be unsafe: a NameNode uses the number only to choose its epoch, and any epoch that a majority then promises will do.
func PassesOn(own, heard storage.Epoch) bool {
	return own > 0 && heard > own && heard-own <= maxLead && heard < storage.MaxLearned
}

// PromisedTooMuch decides whether a majority serves a writer that a node with this promise refuses, and returns the writer's epoch.
// That is so for a moment in each election, so one look proves nothing. The verdict is No if no such writer can write.
func PromisedTooMuch(promised storage.Epoch, o Others) (verdict Verdict, writer storage.Epoch) {
	for _, n := range o.Answers {
		serving := count(o.Answers, func(m Node) bool { return m.Error == "" && m.Writing != No && m.Promised == n.Promised })
		if n.Promised > 0 && n.Promised < promised && serving >= Majority(o.Nodes) {
			return Yes, n.Promised
		}
	}
	if 1+count(o.Answers, func(n Node) bool { return n.Promised >= promised }) > o.Nodes-Majority(o.Nodes) {
		return No, 0
	}
	return Unknown, 0
}

// PromiseSection is the section of the manual that explains how to bring such a node back.
const PromiseSection = "monitoring.md#promiseerror"

// PromiseRemedy says whether one election brings such a node back, which it does if every majority has a node that names the promise. It
// has no command, because a node cannot tell whether the NameNodes are ready for one.
func PromiseRemedy(promised, writer storage.Epoch, o Others) string {
	text := fmt.Sprintf("has promised epoch %d and refuses the NameNode of epoch %d. No roll ends that", promised, writer)
	switch naming := 1 + count(o.Answers, func(n Node) bool { return n.Names >= promised }); {
	case !PassesOn(writer, promised):
		return text + ". No NameNode has chosen that number, and the next one may take it over: see " + PromiseSection
	case naming > o.Nodes-Majority(o.Nodes):
		return text + ", one election does: 'journalnode status' has the steps"
	}
	return text + ". The other nodes do not pass the promise on, as Java's, so an election helps only if this node is among the " +
		"first to answer: see " + PromiseSection
}
