package fsck

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/internal/cluster/quorum"
	"gojn/storage"
)

// plan is the repair of one directory. While it is made, d becomes what its steps will leave.
type plan struct {
	Repair
	d *directory
	v *view

	steps   []step
	refused Report
	stopped bool // by a refusal, nothing is done
	next    []string

	nodes []Source // the others of this namespace
	// decided are the finalized segments that other nodes have, or that may be taken from From.
	decided map[storage.Range][]offer
	// rejected are the files of From that may not.
	rejected Report
	// tail are the copies of the segment after those, which begins at first; so many of them are acknowledged: JournalNodes'. tailErr is
	// why one of these is missing.
	tail         copies
	first        storage.TxID
	acknowledged int
	tailErr      error
	// distrust is why it counts as wiped from now on.
	distrust string
	// incomplete: a segment that is to be had could not be installed.
	incomplete bool
}

type step struct {
	text string
	do   func(context.Context, *storage.Repairer) error
}

func (p *plan) addf(do func(*storage.Repairer) error, format string, args ...any) {
	p.steps = append(p.steps, step{fmt.Sprintf(format, args...), func(_ context.Context, m *storage.Repairer) error { return do(m) }})
}

func (p *plan) refusef(txids storage.Range, next, format string, args ...any) {
	p.refused.addf(p.d.root, Refused, txids, format, args...).Next = next
}

func (p *plan) stopf(next, format string, args ...any) {
	p.refusef(storage.Range{}, next, format, args...)
	p.stopped, p.steps, p.next = true, nil, nil
}

func (p *plan) own() Source {
	return &files{name: p.d.root, dir: p.d.root + "/current", info: p.d.Info, segments: p.d.Segments}
}

func (p *plan) make(ctx context.Context) {
	if p.d.unreadable != nil {
		return
	}
	version, ok := p.findVersion(ctx)
	if !ok || !p.findSources() {
		return
	}
	p.findDecided(ctx)
	p.findTail(ctx)
	p.findDistrust()
	wrong := p.findWrongHistory(ctx)
	if p.stopped {
		return
	}
	p.planEpochs()
	if version != nil { // after the vote is gone, which another cluster's directory must not use here
		p.addf(func(m *storage.Repairer) error { return m.SetVersion(*version) }, "write VERSION with %s: the edits are this journal's", *version)
	}
	p.planCommitted(len(wrong) > 0)
	for _, s := range slices.Backward(wrong) { // the first one shows that there is more to do
		p.addf(func(m *storage.Repairer) error { return m.RemoveSegment(s) }, "GIVE UP %s", s.Name)
	}
	p.planSegments()
	p.planTail()
	p.planVote()
}

// findSources reports whether each of From is of this namespace.
func (p *plan) findSources() bool {
	p.v.choose(admin.NamespaceOf(p.d.Info))
	for _, n := range p.v.others {
		p.nodes = append(p.nodes, nodeSource{n, p.v})
	}
	for _, source := range p.From {
		if theirs, ours := admin.NamespaceOf(source.Info()), admin.NamespaceOf(p.d.Info); theirs != ours {
			p.stopf("name a NameNode of this journal with --from, or the journal with --journal", "%s has %s, the journal %s", source, theirs, ours)
		}
	}
	return !p.stopped
}

// findDistrust decides whether the node cannot know what it has promised and acknowledged.
func (p *plan) findDistrust() {
	d, v := p.d, p.v
	open, writing := d.open()
	switch {
	case p.distrust != "":
	case d.PromisedErr != nil:
		p.distrust = "last-promised-epoch is damaged"
	case d.WriterErr != nil:
		p.distrust = "last-writer-epoch is damaged"
	case d.contradiction() != nil:
		p.distrust = "its epochs contradict each other"
	case slices.ContainsFunc(d.Records, func(r storage.RecordFile) bool { return r.Err != nil && !d.finalizedAt(r.Start) }):
		p.distrust = "a recovery record is damaged"
	case d.filesGone() != "":
		p.distrust = "files are gone"
	case d.Withheld:
	case p.WentBack:
		p.distrust = "it went back"
	case v.hits(v.loss(v.unheard() == nil)):
		p.distrust = "it lacks what a majority once had"
	case p.AcceptLoss && d.Committed > p.reach():
		p.distrust = "it has lost edits"
	case p.AcceptLoss && writing && slices.Contains(d.damaged, open) && p.filledTail() == nil && !p.supersedes(open):
		p.distrust = open.Name + " is damaged"
	}
}

// planEpochs takes the vote where it must, and has a node without one promise what the others have.
func (p *plan) planEpochs() {
	d, promise := p.d, p.highestEpoch()
	if p.distrust != "" {
		// A node that has joined may be in no NameNode's list yet, and must not finalize what one is writing: see planVote.
		_, writing := d.open()
		forgot := d.Forgot || !d.Withheld || d.Writer > 0 || d.WriterErr != nil || writing
		p.addf(func(m *storage.Repairer) error { return m.Wipe(forgot, promise) },
			"count as wiped, as %s: give up the vote, last-writer-epoch and recovery records, and keep the segments", p.distrust)
		d.Withheld, d.Forgot = true, forgot
	}
	for _, r := range d.Records {
		if r.Err != nil && p.distrust == "" {
			p.addf(func(m *storage.Repairer) error { return m.RemoveRecord(r.Start) }, "remove paxos/%d: its segment is finalized", r.Start)
		}
	}
	if d.Withheld && promise > d.Promised {
		p.addf(func(m *storage.Repairer) error { return m.SetPromise(promise) }, "promise epoch %d, the highest that is known", promise)
		d.Promised = promise
	}
}

// highestEpoch is the least that a node without a vote must promise. Numbers that contradict its promise may be the damaged ones.
func (p *plan) highestEpoch() storage.Epoch {
	d := p.d
	known := []storage.Epoch{d.ForgotAt}
	if p.distrust != "" { // nodes that have all promised 0 would take the cluster for a new one, and vote
		known = append(known, 1)
	}
	if d.PromisedErr != nil || !d.HasPromise {
		known = append(known, d.Writer)
		for _, r := range d.Records {
			known = append(known, r.AcceptedIn)
		}
	}
	for _, n := range p.v.others {
		known = append(known, n.Promised)
	}
	known = slices.DeleteFunc(known, func(e storage.Epoch) bool { return e > quorum.MaxLearned })
	return slices.Max(append(known, d.Promised))
}

// planCommitted replaces a committed txid that is of no use by what the segments prove.
func (p *plan) planCommitted(givenUp bool) {
	d := p.d
	var proven storage.TxID
	if len(d.Segments) > 0 {
		proven = d.Segments[len(d.Segments)-1].First - 1
	}
	set := func(m *storage.Repairer) error { return m.SetCommitted(proven) }
	switch {
	case d.CommittedErr != nil, givenUp && d.Committed > proven:
		p.addf(set, "write committed-txid with %d, the last txid before its newest segment", proven)
	case p.AcceptLoss && d.Committed > p.reach():
		p.addf(set, "GIVE UP txids %s, which no source has: write committed-txid with %d", storage.Range{First: p.reach() + 1, Last: d.Committed}, proven)
	default:
		return
	}
	d.Committed = proven
}

// committed is the most that a node knows to be committed.
func (p *plan) committed() storage.TxID {
	return max(p.d.Committed, admin.Quorum{Nodes: p.v.others}.Committed())
}

// needsVote reports whether the repair is to give back a vote that it has taken: no NameNode can start without it.
func (p *plan) needsVote() bool {
	return p.d.Forgot && p.d.Withheld && p.v.unknown == nil && p.mayVote() < p.v.majority()
}

// mayVote is the number of other nodes that vote, or may when they are up. It does not count those that an operator has given up: but one
// that says it votes, and cannot be read from here, may be serving a NameNode.
func (p *plan) mayVote() int {
	return admin.Quorum{Nodes: p.v.all[1]}.Count(func(n admin.Node) bool {
		namespace, known := p.v.namespaces[n.Address]
		return n.Votes && (!known || namespace == admin.NamespaceOf(p.d.Info)) || !n.Reachable && !p.AcceptLoss
	})
}

// planVote gives the vote back where the others can elect no writer. Each majority then has this node, or one that has got its vote in the
// same way, so it must have every edit, and in a finalized segment: one in progress would lose to any with a writer's epoch.
func (p *plan) planVote() {
	d, v := p.d, p.v
	const onlyGojn = "start gojn on this directory, not Java's node, which would vote at once"
	switch {
	case !d.Withheld:
		if len(p.steps) > 0 {
			p.next = []string{"start the node, and run 'journalnode fsck'"}
		}
		return
	case !d.Forgot && v.unknown == nil && p.mayVote() < v.majority():
		_, remedy := quorum.Others{Nodes: v.size, Answers: answers(slices.Concat(v.others, v.absent))}.Help(d.report.Journal)
		p.refusef(storage.Range{}, remedy, "it does not vote, and the nodes that do are no majority")
		return
	case !p.needsVote():
		p.next = []string{onlyGojn, "run 'journalnode fsck' when all nodes are up. If it finds nothing, this node votes again when a NameNode " +
			"starts, or after 'hdfs dfsadmin -rollEdits'"}
		return
	}
	if err := v.unheard(); err != nil && (!p.AcceptLoss || v.self == "" && len(v.absent) == 0) {
		p.refusef(storage.Range{}, "start this node; then start or repair that one, and run 'journalnode fsck'. If it is lost for good, "+
			repairWith("--accept-loss", d.root), "no NameNode can start without its vote, but %v", err)
		p.next = []string{onlyGojn}
		return
	}
	if !p.planEnd() {
		p.next = []string{onlyGojn}
		return
	}
	// The promise fences a NameNode that is still in a recovery, and may have chosen another end.
	promise := d.Promised + 1
	p.steps = append(p.steps, step{fmt.Sprintf("promise epoch %d and vote again: it has all edits, and the others are no majority", promise),
		func(_ context.Context, m *storage.Repairer) error { return p.grant(m, promise) }})
}

func (p *plan) grant(m *storage.Repairer, promise storage.Epoch) error {
	if p.incomplete {
		p.refusef(storage.Range{}, "remove the cause, and run the command again", "it does not vote while it lacks a segment")
		return nil
	}
	p.next = []string{"start the node, and run 'journalnode fsck'"}
	if p.mayVote()+1 >= p.v.majority() {
		p.next = append(p.next, "if that finds nothing, start a NameNode")
	}
	if err := m.SetPromise(promise); err != nil {
		return err
	}
	return m.GrantVote(time.Now().UTC().Format(time.RFC3339) + " journalnode fsck --repair")
}
