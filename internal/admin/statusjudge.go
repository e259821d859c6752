package admin

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/cluster/quorum"
	"gojn/servlet"
	"gojn/storage"
)

// sight is all that a Status is made from: two looks at the nodes, which may be the same, and one at the NameNodes before the second.
type sight struct {
	first, now Quorum
	nameNodes  []NameNode
	dir        string // the journal's, by this machine's site files
	at         time.Time
}

// fault is the kind of a node's problem. The order is that in which they are put right.
type fault int

const (
	notRunning fault = iota
	silent
	diskFails
	diskFull
	unformatted
	wentBack
	filesPutIn // while it runs, and it does not vote beside them
	wrongFiles // its state files cannot be read, or are another cluster's
	refusesWriter
	abstains
	promisedMore
	damagedOpen
	damaged
	awaitsRoll
	lacksSegments
	otherFault
	noFault
)

type problem struct {
	fault fault
	text  string
}

// judge applies the rule of /in-quorum to each node, and finds what is wrong with them together.
func (v sight) judge() Status {
	answers := v.now.Answers()
	writer := quorum.FindWriter(len(answers), v.first.Answers(), answers)
	s := Status{Journal: v.now.Journal.ID, Majority: v.now.Majority(), NameNodes: append([]NameNode{}, v.nameNodes...), History: v.history(),
		passing: v.changed()}
	writer.None = writer.None || v.writerIsGone(s.LastCall)
	namespace, loss := v.namespace(), v.loss()
	s.Idle = writer.None
	for i, n := range v.now.Nodes {
		if writer.None && n.Health != nil && n.Health.PromiseError != "" { // it speaks of a writer that is gone
			h := *n.Health
			h.PromiseError, n.Health = "", &h
		}
		verdict, reason := writer.InQuorum(answers[i])
		node := NodeStatus{Node: n, InQuorum: verdict == quorum.Yes, Gaps: append([]storage.Range{}, v.now.Gaps(n)...), Problems: []string{}, fault: noFault}
		if n.Formatted {
			node.Lag = max(int64(writer.Last-n.Last), 0)
		}
		problems := n.unfit(namespace, loss)
		if !node.InQuorum && len(problems) == 0 { // else the reason would only be what follows from those
			problems = append(problems, problem{n.whyOut(writer), reason})
		}
		node.Dependable = len(problems) == 0
		for _, p := range append(problems, node.blemishes()...) {
			if len(node.Problems) == 0 {
				node.fault = p.fault
			}
			if !slices.Contains(node.Problems, p.text) {
				node.Problems = append(node.Problems, p.text)
			}
		}
		s.Nodes = append(s.Nodes, node)
	}
	slices.SortStableFunc(s.Nodes, func(a, b NodeStatus) int {
		return cmp.Or(falseFirst(a.InQuorum, b.InQuorum), falseFirst(a.Dependable, b.Dependable), falseFirst(a.fault == noFault, b.fault == noFault))
	})
	v.explain(&s, loss)
	return s
}

// changed reports whether an election or the start or end of a writer is between the looks.
func (v sight) changed() bool {
	return !slices.EqualFunc(v.first.Nodes, v.now.Nodes, func(a, b Node) bool {
		return a.Promised == b.Promised && a.Writer == b.Writer && a.Writing == b.Writing
	})
}

// writerIsGone reports whether the segment that the nodes have open is that of a NameNode which is no longer active. The site files at
// hand may be old, so the nodes must not speak against them: none has got an edit, and the last call came from one of those NameNodes.
func (v sight) writerIsGone(last *servlet.WriterCall) bool {
	if !noneActive(v.nameNodes) || v.changed() {
		return false
	}
	for i, n := range v.now.Nodes {
		if n.Writing != WritingNo && n.Last > v.first.Nodes[i].Last {
			return false
		}
	}
	return last == nil || slices.ContainsFunc(v.nameNodes, func(n NameNode) bool { return n.isAt(last.Client) })
}

// noneActive reports whether there are NameNodes, and each is known not to be active.
func noneActive(all []NameNode) bool {
	return len(all) > 0 && len(inState(all, NameNodeActive, NameNodeUnknown)) == 0
}

func inState(all []NameNode, states ...NameNodeState) []NameNode {
	return slices.DeleteFunc(slices.Clone(all), func(n NameNode) bool { return !slices.Contains(states, n.State) })
}

// isAt reports whether a client's address is the NameNode's.
func (n NameNode) isAt(client string) bool {
	ip, err := netip.ParseAddr(client)
	return err == nil && (ip.Unmap() == n.IP || ip.IsLoopback() && n.IP.IsLoopback())
}

// namespace is that of more than half of the nodes that name theirs; else that of a node which the NameNodes agree with, or zero.
func (v sight) namespace() Namespace {
	var agreed Namespace
	known := v.now.Count(func(n Node) bool { return n.Namespace.ClusterID != "" })
	for _, n := range v.now.Nodes {
		switch {
		case n.Namespace.ClusterID == "":
		case 2*v.now.Count(func(o Node) bool { return o.Namespace.ClusterID != "" && !o.Namespace.differs(n.Namespace) }) > known:
			agreed = Namespace{cmp.Or(n.Namespace.ID, agreed.ID), n.Namespace.ClusterID}
		case agreed.ClusterID == "" && slices.ContainsFunc(v.nameNodes, func(o NameNode) bool { return o.ClusterID == n.Namespace.ClusterID }):
			agreed = n.Namespace
		}
	}
	return agreed
}

// loss leaves out the nodes of another namespace, and those that were just formatted: the old writer has told them its committed txid.
func (v sight) loss() quorum.Loss {
	namespace := v.namespace()
	own := func(q Quorum) (answers []quorum.Node) {
		for _, n := range q.Nodes {
			formatted := n.Health != nil && n.Health.Replaced != nil && n.Writer == 0
			if !n.Namespace.differs(namespace) && !n.EndUnknown() && !formatted {
				answers = append(answers, n.Answer())
			}
		}
		return answers
	}
	witnesses := own(v.first)
	if v.now.Count(func(n Node) bool { return n.Last > 0 }) > 0 { // else the journal may have been made for an image
		for _, n := range inState(v.nameNodes, NameNodeStandby, NameNodeObserver) {
			if n.ClusterID == namespace.ClusterID {
				witnesses = append(witnesses, quorum.Node{Committed: n.LastTxID})
			}
		}
	}
	return quorum.WentBack(len(v.now.Nodes), witnesses, own(v.now))
}

// unfit is why a writer cannot count on the node for its next edit, roll or failover, whether or not it has got the last edit.
func (n Node) unfit(namespace Namespace, loss quorum.Loss) (list []problem) {
	add := func(f fault, text string) {
		if text != "" {
			list = append(list, problem{f, text})
		}
	}
	h := cmp.Or(n.Health, &servlet.JournalHealth{})
	add(diskFails, h.DiskError)
	switch {
	case n.refused:
		add(notRunning, "does not run, as nothing listens there ("+n.Error+")")
	case n.twoOpen:
		add(awaitsRoll, "cannot list its segment in progress beside one from before its restart, until the next roll")
	case n.broken:
		text := cmp.Or(h.OpenError, "cannot read its journal: "+strings.TrimPrefix(n.Error, string(javaerr.IOException)+": "))
		add(whyNotOpen(text), text)
	case n.Error != "":
		add(silent, n.Error)
	case !n.Formatted && h.OpenError == "":
		add(unformatted, "is not formatted: its directory is new, emptied or not mounted")
	case n.Namespace.differs(namespace):
		add(wrongFiles, fmt.Sprintf("has the VERSION of %s, and the journal is that of %s: it takes part in no failover", n.Namespace, namespace))
	case slices.Contains(loss.Nodes, n.Address) && n.Last < loss.Committed:
		add(wentBack, fmt.Sprintf("ends at txid %d", n.Last))
	case slices.Contains(loss.Nodes, n.Address):
		add(wentBack, fmt.Sprintf("knows no promise after epoch %d", n.Promised))
	}
	add(diskFull, h.SpaceError)
	if putIn.MatchString(h.VoteError) {
		add(filesPutIn, h.VoteError)
	}
	add(whyNotOpen(h.OpenError), h.OpenError)
	add(refusesWriter, h.WriterError)
	if !putIn.MatchString(h.VoteError) {
		add(abstains, h.VoteError)
	}
	add(promisedMore, h.PromiseError)
	add(damagedOpen, n.damagedOpenSegment())
	return list
}

var (
	// putIn matches the errors of storage.Dir.PutIn, and the name of a rejected file or the own epoch in them.
	putIn         = regexp.MustCompile(`was put in while this node runs|were put in beside .*/(edits_[\d-]+)\.rejected|over the node's own epoch (\d+)`)
	errorOfAccess = regexp.MustCompile(`(?i)permission denied|already locked|not writable`)
	errorOfDisk   = regexp.MustCompile(`(?i)read-only file system|input/output error|disk does not answer`)
)

// whyNotOpen tells the errors of either kind of node that no repair of files ends.
func whyNotOpen(text string) fault {
	switch {
	case errorOfAccess.MatchString(text):
		return refusesWriter
	case errorOfDisk.MatchString(text):
		return diskFails
	}
	return wrongFiles
}

// EndUnknown reports whether a node may have more than it says: without a list its counters are up to ten seconds old, and it does not list
// a damaged segment in progress.
func (n Node) EndUnknown() bool { return !n.Listed || n.damagedOpenSegment() != "" }

// damagedOpenSegment is what is wrong with the node's last segment if that is in progress. An older one stops no write or roll.
func (n Node) damagedOpenSegment() string {
	for _, d := range cmp.Or(n.Health, &servlet.JournalHealth{}).DamagedSegments {
		s, ok := storage.ParseSegmentName(d.Name)
		if ok && s.InProgress && s.First >= n.Segment && (len(n.Segments) == 0 || s.First > n.Segments[len(n.Segments)-1].Last) {
			return d.Name + ": " + d.Reason
		}
	}
	return ""
}

func (n Node) whyOut(w quorum.Writer) fault {
	if n.Promised > max(w.Epoch, n.Writer) {
		return promisedMore
	}
	return awaitsRoll
}

// blemishes are all problems of the node's own health, and its gaps.
func (n NodeStatus) blemishes() (list []problem) {
	for _, text := range cmp.Or(n.Health, &servlet.JournalHealth{}).Problems() {
		list = append(list, problem{damaged, text}) // unfit has the other kinds
	}
	for _, text := range n.degraded {
		list = append(list, problem{otherFault, text})
	}
	if len(n.Gaps) > 0 {
		list = append(list, problem{lacksSegments, "lacks txids " + ListRanges(n.Gaps)})
	}
	return list
}
