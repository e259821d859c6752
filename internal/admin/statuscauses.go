package admin

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/addition/formatcopy"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
	"gojn/servlet"
)

// cause is a fault of a journal as a whole, and the way out. The zero value is none.
type cause struct {
	text string
	next []Step
}

// explain adds the causes, the notes and the next steps. The nodes are put right before a NameNode is started, except for faults
// that stop none.
func (v sight) explain(s *Status, loss quorum.Loss) {
	s.Causes, s.Next, s.Notes = []string{}, []Step{}, append(v.notes(s.History), v.versionNotes()...)
	add := func(all ...cause) {
		for _, c := range all {
			if c.text != "" {
				s.Causes = append(s.Causes, c.text)
			}
			if len(s.Next) == 0 {
				s.Next = append(s.Next, c.next...)
			}
		}
	}
	graves := []cause{v.listedTwice(*s), v.formatted(s), v.otherCluster(), v.allWiped(*s), v.overlap(*s)}
	// Files that were put in may have what seems lost, and no NameNode becomes active before they count.
	if !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool {
		_, putIn := n.Faults.Find(fault.FileWaits, fault.FileRejected, fault.EpochPutIn)
		return putIn && s.helpFor(n) != quorum.RollEdits
	}) {
		graves = append(graves, v.lost(loss), v.ahead(*s))
		if !v.hasImageAfterHoles() {
			graves = append(graves, v.hole(*s))
		}
	}
	for _, grave := range graves {
		if grave.text != "" { // all else follows from it, and other advice may do harm
			add(grave)
			return
		}
	}
	add(v.deposed(s), cause{next: v.stepsForUndependable(*s)}, v.divided(), v.doomed(s), v.purged(*s))
	add(v.otherLists(*s)...)
	if s.Dependable() >= s.Majority { // else that is why no NameNode is active
		add(v.scarce(*s), v.noActive(s))
		if v.hasImageAfterHoles() {
			add(v.hole(*s))
		}
		add(v.noStandby())
	}
	add(cause{next: v.stepsForNodes(*s, s.those(func(n NodeStatus) bool { return n.Dependable }))})
}

func (v sight) listedTwice(s Status) cause {
	for _, n := range s.Nodes {
		if f, found := n.Faults.Find(fault.ListedTwice); found {
			return cause{fmt.Sprintf("%s and %s resolve to the same node, which rejects one of a NameNode's two calls", n.sameAs, n.Address),
				v.remedyIn(f.Remedy, nil)}
		}
	}
	return cause{}
}

// formatted is a fault until a writer has come, and while a NameNode of the old cluster runs. Then it was meant, and is a note. An undo
// that has begun is a fault until it has reached each node.
func (v sight) formatted(s *Status) cause {
	var keepers []quorum.Keeper
	for _, n := range v.now.Nodes {
		keepers = append(keepers, n.Keeper())
	}
	plan := quorum.PlanLikelyUndo(keepers)
	var text string
	switch {
	case len(plan.Left) > 0:
		text = fmt.Sprintf("the format is undone on %s; %s %s left", list(plan.Done), list(plan.Left), english.PluralWord(len(plan.Left), "is", "are"))
		if v.now.Count(func(n Node) bool {
			return slices.ContainsFunc(n.Keeper().Kept, func(k formatcopy.Record) bool { return k.Undo != nil })
		}) == 0 {
			text = "a format has reached only " + list(plan.Left)
		}
	case s.Replaced == nil:
		return cause{}
	case v.writtenSinceFormat() && v.otherCluster().text == "":
		s.Notes = append(s.Notes, s.Replaced.String()+"; 'journalnode undo-format' can restore them")
		return cause{}
	case plan.Copy != "":
		text = "the journal was formatted more than once: the steps restore the copy " + plan.Copy + ", and 'journalnode undo-format --dry-run' " +
			"lists the others"
	default:
		text = s.Replaced.String()
	}
	if slices.Contains(plan.Parts, quorum.IsSilent) { // it may have a copy, or the journal
		return cause{text, v.stepsForNodes(*s, s.Nodes)}
	}
	return cause{text, v.stepsForUndo(plan)}
}

// writtenSinceFormat reports whether a writer has come after the last format. A node with a copy and a writer does not prove that if a
// majority is as the format has left it: that node has missed the format, and its copy is from an earlier one.
func (v sight) writtenSinceFormat() bool {
	hasCopy := func(n Node) bool { return n.Health != nil && n.Health.Replaced != nil }
	return v.now.Count(func(n Node) bool { return hasCopy(n) && n.Writer > 0 }) > 0 &&
		v.now.Count(func(n Node) bool { return hasCopy(n) && n.Standing() == quorum.Blank && n.Last == 0 }) < v.now.Majority()
}

// allWiped is the loss of each directory that has had a writer. The nodes may have fetched the finalized segments from each other.
func (v sight) allWiped(s Status) cause {
	wiped := s.those(func(n NodeStatus) bool { return n.worst().Kind == fault.Wiped && n.Segment == 0 })
	blank := v.now.Count(func(n Node) bool { return n.Standing() == quorum.Blank })
	if len(wiped) == 0 || len(wiped)+blank < len(s.Nodes) || blank >= s.Majority {
		return cause{}
	}
	return cause{"too few nodes vote, and none has had an active NameNode: the directories are new, or all were lost", v.stepsForVote(s)}
}

func (v sight) otherCluster() cause {
	own := v.namespace().ClusterID
	for _, n := range v.nameNodes {
		if own == "" || n.ClusterID == "" || n.ClusterID == own {
			continue
		}
		text, on := fmt.Sprintf("NameNode %s belongs to cluster %s, and the journal to cluster %s", n.Name(), n.ClusterID, own), v.hostOf(n)
		if slices.ContainsFunc(v.nameNodes, func(o NameNode) bool { return o.ClusterID == own }) && n.State != NameNodeActive {
			return cause{text, rebuild(on, "if it is meant to be a NameNode of this journal", "")}
		}
		return cause{text, []Step{{on, "hdfs getconf -confKey dfs.namenode.shared.edits.dir",
			"does it list these nodes? If so, one side was formatted or has the wrong directory: do not format anything"}}}
	}
	return cause{}
}

func (v sight) lost(l quorum.Loss) cause {
	if l.Nodes == nil {
		return cause{}
	}
	nodes, holders := list(l.Nodes), "no reachable node has them"
	if len(l.Holders) > 0 {
		holders = list(l.Holders) + " " + english.PluralWord(len(l.Holders), "has", "have") + " them"
	}
	const warning = "Do not start a NameNode: they are a majority, and it could continue without acknowledged edits"
	repair := v.remedyIn(fault.Fault{Kind: fault.WentBack}.Remedy, l.Nodes)
	if len(l.Holders) == 0 {
		repair = v.repairFromNameNode(l.Nodes)
	}
	if v.working != nil && !v.working.Idle { // what it has written is in no other copy
		repair = []Step{{Command: "journalnode fsck", Note: "a NameNode is writing to these nodes: do not stop any of them until you know " +
			"which edit log is correct"}}
	}
	switch {
	case l.Overwritten:
		return cause{fmt.Sprintf("the edit logs have diverged: txids up to %d were committed and %s, but a later NameNode is at txid %d on %s",
			l.Committed, holders, l.Last, nodes), []Step{{Command: "journalnode fsck", Note: "stop all NameNodes first, unless you have rolled back"}}}
	case l.Last >= l.Committed:
		return cause{fmt.Sprintf("%s have lost a promised epoch, as if they were reverted to a snapshot. %s", nodes, warning), repair}
	case l.Forgot:
		return cause{fmt.Sprintf("%s were reverted, perhaps to a snapshot: they lack the committed txids %d-%d; %s. %s", nodes, l.Last+1, l.Committed,
			holders, warning), repair}
	}
	return cause{fmt.Sprintf("%s have lost edits: they end at txid %d and know that those up to %d are committed; %s. %s", nodes, l.Last,
		l.Committed, holders, warning), repair}
}

// scarce is a range that a majority lacks while no NameNode is active. One that starts reads from the first majority that answers.
func (v sight) scarce(s Status) cause {
	for _, r := range v.now.Segments() {
		lacking := s.those(func(n NodeStatus) bool { return len(r.Without(n.Gaps)) == 0 })
		if noneActive(v.nameNodes) && s.Idle && len(lacking) >= s.Majority {
			return cause{fmt.Sprintf("most nodes lack txids %s: a NameNode that has not read them may find a gap in the edit log", r),
				v.remedyIn(fault.Fault{Kind: fault.WentBack}.Remedy, addresses(lacking))}
		}
	}
	return cause{}
}

// doomed is an active NameNode whose segment most nodes have closed, by a restart or an error. While it saves its namespace none is open
// either, but then the last one is finalized.
func (v sight) doomed(s *Status) cause {
	active := inState(v.nameNodes, NameNodeActive)
	closed := v.now.Count(func(n Node) bool { return n.Writing == WritingNo && n.Segment > 0 && n.Promised == n.Writer })
	if len(active) == 0 || closed <= len(v.now.Nodes)-s.Majority {
		return cause{}
	}
	s.passing = true // it may have only just been told to become active
	return cause{fmt.Sprintf("NameNode %s is active, but %d of %d nodes no longer have its segment open: it will abort at its next edit or "+
		"roll. No edit is lost", active[0].Name(), closed, len(v.now.Nodes)), []Step{{On: v.hostOf(active[0]), Command: "systemctl restart " + nameNodeUnit}}}
}

// purged is a NameNode that needs edits from before the oldest: a standby that says so, or one that asked for them and does not run.
// A node that still has those edits helps only if its copy is whole.
func (v sight) purged(s Status) cause {
	found := func(who, host string, from storage.TxID) cause {
		needed, gone := storage.Range{First: from, Last: s.OldestTxID - 1}, "purged"
		if !slices.Equal(needed.Without(v.now.Segments()), needed.Without(v.wholeSegments())) {
			gone = "purged or corrupt"
		}
		return cause{fmt.Sprintf("%s needs the edits from txid %d on, but those before %d are %s (\"gap in the edit log\")", who, from, s.OldestTxID, gone),
			rebuild(host, "", "it downloads the fsimage of the other NameNode, which must be running. Never use -format or -recover. If no "+
				"NameNode has those edits, they are lost: restore a backup")}
	}
	for _, n := range inState(v.nameNodes, NameNodeStandby, NameNodeObserver) {
		if n.Error == "" && n.LastTxID+1 < s.OldestTxID && v.first.First() == s.OldestTxID &&
			len(storage.Range{First: n.LastTxID + 1, Last: s.OldestTxID - 1}.Without(v.wholeSegments())) > 0 {
			return found("NameNode "+n.Name(), v.hostOf(n), n.LastTxID+1)
		}
	}
	absent := inState(v.nameNodes, NameNodeDown, NameNodeStarting, NameNodeUnknown)
	for _, n := range v.now.Nodes {
		if n.Health == nil || len(absent) == 0 && len(v.nameNodes) > 0 {
			continue
		}
		for _, r := range n.Health.AskedForPurged {
			if from := storage.TxID(r.From); from < s.OldestTxID && v.mostSay(func(h *servlet.JournalHealth) bool {
				return slices.ContainsFunc(h.AskedForPurged, func(o servlet.PurgedRequest) bool { return o.Client == r.Client })
			}) {
				if i := slices.IndexFunc(absent, func(n NameNode) bool { return n.isAt(r.Client) }); i >= 0 {
					return found("NameNode "+absent[i].Name(), v.hostOf(absent[i]), from)
				}
				return found("the NameNode at "+r.Client, r.Client, from)
			}
		}
	}
	return cause{}
}

// mostSay reports whether more than half of the nodes that tell their health say so.
func (v sight) mostSay(says func(*servlet.JournalHealth) bool) bool {
	return 2*v.now.Count(func(n Node) bool { return n.Health != nil && says(n.Health) }) > v.now.Count(func(n Node) bool { return n.Health != nil })
}

func (v sight) noActive(s *Status) cause {
	if !noneActive(v.nameNodes) {
		return cause{}
	}
	standbys, starting := inState(v.nameNodes, NameNodeStandby), inState(v.nameNodes, NameNodeStarting)
	switch {
	case !s.Idle && !v.changed():
		return cause{"no configured NameNode is active, and a NameNode that is not in the site files may be writing",
			[]Step{{Command: "hdfs haadmin -getAllServiceState", Note: "are these the site files of the NameNodes?"}}}
	case len(standbys) > 0:
		s.passing = true
		return cause{"no NameNode is active", []Step{{Command: "hdfs haadmin -transitionToActive --forceactive " + standbys[0].ID,
			Note: "with automatic failover start hadoop-hdfs-zkfc and ZooKeeper instead"}}}
	case len(starting) > 0:
		return cause{"no NameNode is active", []Step{{Command: "journalnode status", Note: "when " + starting[0].Name() + " has loaded its namespace"}}}
	}
	down := inState(v.nameNodes, NameNodeDown)
	if len(down) == len(v.nameNodes) {
		return cause{"no NameNode is running", v.startNameNodes(down)}
	}
	return cause{"no NameNode is active", v.startNameNodes(down)}
}

// deposed is a NameNode that takes itself for the active one, although another one has been elected since.
func (v sight) deposed(s *Status) cause {
	writes := func(n NameNode) bool {
		return v.mostSay(func(h *servlet.JournalHealth) bool { return h.LastCall != nil && n.isAt(h.LastCall.Client) })
	}
	active := inState(v.nameNodes, NameNodeActive)
	slices.SortStableFunc(active, func(a, b NameNode) int {
		return cmp.Or(falseFirst(writes(a), writes(b)), cmp.Compare(a.LastTxID, b.LastTxID))
	})
	if len(active) == 0 || len(active) == 1 && (writes(active[0]) || !slices.ContainsFunc(v.nameNodes, writes)) {
		return cause{}
	}
	s.passing = true // they answer at different moments
	text := fmt.Sprintf("NameNode %s is active, but another one has written since", active[0].Name())
	if len(active) > 1 {
		text = fmt.Sprintf("NameNodes %s and %s are both active", active[0].Name(), active[1].Name())
	}
	return cause{text + ": only the later one can write, and the other serves stale data until it tries to write",
		[]Step{{v.hostOf(active[0]), "systemctl restart " + nameNodeUnit, "No edit is lost"}}}
}

func (v sight) noStandby() cause {
	active, down := inState(v.nameNodes, NameNodeActive), inState(v.nameNodes, NameNodeDown)
	if len(active) == 1 && len(down) > 0 && len(inState(v.nameNodes, NameNodeStandby, NameNodeStarting, NameNodeUnknown)) == 0 {
		next := v.startNameNodes(down)
		if v.mostSay(func(h *servlet.JournalHealth) bool {
			return slices.ContainsFunc(h.Kept, func(k formatcopy.Record) bool { return k.Undo != nil })
		}) {
			next = slices.Insert(next, 0, bootstrap(next[0].On, "if the format that was undone has replaced its directory too")...)
		}
		return cause{"no standby NameNode is running: there is no failover, and nothing rolls the edit log or creates checkpoints", next}
	}
	return cause{}
}

func list(names []string) string { return english.WordSeries(names, "and") }
