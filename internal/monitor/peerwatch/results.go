package peerwatch

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
)

// A Journal describes whether this node is in the quorum of one journal.
type Journal struct {
	servlet.JournalInQuorum
	// NoUsableMajority is set if this node is out of the quorum and too few nodes are usable to give a NameNode a
	// majority.
	NoUsableMajority bool
}

// InQuorum returns this node's quorum status for each journal, omitting journals that are hosted only on other nodes.
// An unknown status is reported as out of the quorum.
func (w *Watch) InQuorum() (list []Journal) {
	now := w.cfg.Now()
	for _, l := range w.localJournals() {
		var f findings
		if j := w.cached(l.id); j.state == l.state() {
			f = j.findings
		}
		if now.Sub(f.polledAt) >= findingsTTL && !f.isLongLived() {
			f.polledAt = time.Time{}
			f.writer.None = false
		}
		_, unfit := l.health.Faults.First(fault.Unfit)
		if w.belongsElsewhere(l) && !unfit {
			continue
		}
		yes, kind, reason := f.inQuorum(l)
		switch {
		case l.health.Unused && !w.RetiredAt(l.health).IsZero():
			yes, kind, reason = true, "", "this journal is retired"
		case !yes && l.health.Unused && !f.polledAt.IsZero():
			reason = fmt.Sprintf("the site files do not name this journal, but a NameNode may still be writing to it. If its "+
				"nameservice is gone, run %s on each node (operations.md#retire-a-nameservice). Otherwise: %s", retireCommand(l.id), reason)
		}
		stored, _ := w.elections.Load(l.id)
		e, _ := stored.(election)
		inFailover := l.snapshot.Writer < e.epoch && now.Sub(e.at) < failoverGracePeriod
		if !yes && !unfit && inFailover {
			yes = true
			kind = ""
			reason = fmt.Sprintf("the NameNode of epoch %d is becoming active", e.epoch)
		}
		reason = strings.Join(strings.Fields(reason), " ") // Collapse multi-line errors into one line.
		list = append(list, Journal{
			JournalID: l.id, InQuorum: yes, Reason: reason, Kind: kind,
			NoUsableMajority: !yes && f.lacksUsableMajority(l),
		})
	}
	return list
}

// UnavailablePeers returns the number of the journal's peers that were unreachable or not accepting edits at the last
// poll. It returns -1 if there has been no recent poll.
func (w *Watch) UnavailablePeers(jid string) int {
	if j := w.cached(jid); w.cfg.Now().Sub(j.countedAt) < 2*busyPollInterval {
		return j.unavailablePeers
	}
	return -1
}

// ExistsOnMajority reports whether the last full poll found the journal formatted on a majority of the nodes. It
// assumes that this node has the journal. After the local journal changes state, it returns false until the next full
// poll.
func (w *Watch) ExistsOnMajority(jid string) bool {
	j := w.cached(jid)
	have := 1
	for _, n := range j.others.Answers {
		if n.Error == "" && !n.Unformatted {
			have++
		}
	}
	return j.others.Nodes > 0 && !j.others.SelfNotListed && have >= quorum.Majority(j.others.Nodes)
}

// lacksUsableMajority reports whether the findings prove that too few nodes are usable to give a NameNode a majority.
func (f *findings) lacksUsableMajority(l localJournal) bool {
	return !f.polledAt.IsZero() && f.err == nil && quorum.NoUsableMajority(f.others.Nodes, l.withPeers(f.others))
}

// inQuorum reports whether the local journal l is in the quorum, and why. Package quorum makes the decision; inQuorum
// refines the reason with details that only this node knows.
func (f *findings) inQuorum(l localJournal) (yes bool, _ fault.Kind, reason string) {
	self := l.quorumNode()
	h := l.health
	alone := errors.Is(f.err, peers.ErrNotConfigured)
	writer := f.writer
	if alone && h.Promised == 0 {
		writer.None = true
	}
	if writer.None && h.Unused { // Faults in an unused journal are harmless.
		return true, "", "this journal is not in the configuration, and no NameNode appears to write to it"
	}
	verdict, why := writer.InQuorum(self)
	all := l.withPeers(f.others)
	closed := 0
	for _, n := range all {
		if n.Writing == quorum.No {
			closed++
		}
	}
	open := slices.IndexFunc(f.others.Answers, mayHaveOpenSegment)
	yes = verdict == quorum.Yes
	switch {
	case yes && h.Writing:
		reason = fmt.Sprintf("the active NameNode's segment %d is open here", h.OpenSegment())
	case yes && !writer.None:
		reason = "the active NameNode has just finalized its segment here"
	case yes && alone:
		reason = "no NameNode has ever written here, and no other nodes are configured"
	case yes:
		reason = fmt.Sprintf("no NameNode is writing: %d of %d nodes have no segment open", closed, f.others.Nodes)
	case slices.Contains(self.Faults, why):
		reason = why.Text
	case l.receivingEdits, why.Kind == fault.Unformatted:
		reason = "this node " + why.Text
	case f.conflict.text != "":
		why.Kind = fault.PromisedMore
		reason = "this node " + f.conflict.text
	case f.polledAt.IsZero():
		why.Kind = ""
		reason = "not known yet: the other nodes are still being polled; " + h.NotWriting
	case alone:
		reason = h.NotWriting + " (cannot ask the other JournalNodes whether a NameNode is writing: " +
			"dfs.namenode.shared.edits.dir is not set on this node)"
	case f.err != nil:
		reason = fmt.Sprintf("%s; cannot determine the other JournalNodes: %v", h.NotWriting, f.err)
	case quorum.NoWriter(f.others.Nodes, all) == quorum.Yes:
		why.Kind = ""
		reason = "not known yet: polling the other nodes again to confirm that no NameNode is writing"
	case open >= 0:
		reason = fmt.Sprintf("%s; meanwhile, %s may have the active NameNode's segment open", h.NotWriting, f.others.Answers[open].Name)
	default:
		reason = fmt.Sprintf("%s; a NameNode may be writing, because only %d of %d nodes report that they have no segment open",
			h.NotWriting, closed, f.others.Nodes)
		for _, n := range all {
			if n.Writing == quorum.Unknown {
				reason += "; " + n.Error
			}
		}
	}
	return yes, why.Kind, reason
}

// Health returns the health of this node's journals, including faults detected by polling the peers. It omits journals
// that the configuration names but that are hosted only on other nodes.
func (w *Watch) Health() []health.Journal { return w.HealthOf(jnserver.AllJournals) }

// HealthOf is like Health, for the selected journals.
func (w *Watch) HealthOf(only jnserver.Selection) (list []health.Journal) {
	for _, l := range w.localJournalsOf(only) {
		h := l.health
		j := w.cached(l.id)
		if w.belongsElsewhere(l) && len(h.Faults) == 0 {
			continue
		}
		r := j.currentConflict(h)
		h.NotWriting = cmp.Or(r.text, h.NotWriting)
		if r.confirmed {
			h.PromiseError = h.AddFault(fault.PromisedMore, errors.New(r.text))
		}
		list = append(list, h)
	}
	return list
}
