package peers

import (
	"context"
	"sync"

	pb "gojn/qjournalpb"
	"gojn/storage"
)

// WriterView is what the other nodes of a journal answer about its writer.
type WriterView struct {
	// Nodes is the number of all nodes, this one included.
	Nodes int
	// None is how many others have no segment open, each node counted once.
	None int
	// Open are those that have one open, or, of Java's, a segment in progress that may be.
	Open []Peer
	// Silent are the errors of those that gave no answer.
	Silent []error
	// Elsewhere: each of the configured nodes has answered, and none of them is this one.
	Elsewhere bool
}

// Writer asks all other nodes of a journal, at the same time, whether a writer has a segment open in their process. The error is
// why the nodes are not known; it wraps ErrNotConfigured if no key names them.
func (p *Peers) Writer(ctx context.Context, jid string) (WriterView, error) {
	ctx, cancel := p.within(ctx, p.cfg.Timeout)
	defer cancel()
	j := p.journal(jid)
	q, err := p.quorum(j)
	if err != nil {
		return WriterView{}, err
	}
	nodes, _ := p.resolveAll(ctx, q.nodes)
	answers := p.askAll(ctx, j, nodes, p.cfg.SourceTimeout)
	open := make([]bool, len(answers))
	var asking sync.WaitGroup
	for i := range answers {
		asking.Go(func() { open[i], answers[i].err = p.hasOpenSegment(ctx, answers[i], j) })
	}
	asking.Wait()
	if err := context.Cause(ctx); err != nil {
		return WriterView{}, err
	}
	view := WriterView{Nodes: len(nodes), Elsewhere: true}
	var none []answer
	for i, a := range answers {
		switch {
		case a.isSelf():
			view.Elsewhere = false
		case a.err != nil:
			view.Silent = append(view.Silent, a.err)
		case open[i]:
			view.Open = append(view.Open, a.peer)
		default:
			none = append(none, a)
		}
	}
	view.None = countNodes(none)
	if view.Elsewhere {
		view.Nodes++ // this node may be one of them under a name that it does not know: a majority of more nodes is the safe answer
		view.Elsewhere = len(view.Silent) == 0
	}
	if p.cfg.SharedEdits.ResolveNames {
		view.Nodes = p.nodesEver(jid, view.Nodes)
	}
	return view, nil
}

// hasOpenSegment reports whether a node has, or may have, a segment open. What each answer proves:
//   - JournalNotFormattedException: there is nothing that could be open.
//   - A gojn node adds to its state whether its process has one open.
//   - A last promised epoch of 0: there has never been a writer.
//   - Of any other node the manifest from the end of the last finalized segment on. Without a segment in progress none is open. With
//     one it may be: a Java node that was restarted has its file in progress too, and does not write it. Only its counters could
//     tell the difference, ten seconds late; that it may be open is the safe answer.
func (p *Peers) hasOpenSegment(ctx context.Context, a answer, j Journal) (bool, error) {
	if a.notFormatted() {
		return false, nil
	}
	if a.err != nil {
		return false, a.err
	}
	if open, known := pb.Writing(a.state); known || a.promised() == 0 {
		return open, nil
	}
	ctx, cancel := p.within(ctx, p.cfg.SourceTimeout)
	defer cancel()
	_, m, err := p.lastSegments(ctx, a.peer, j, 0)
	return endsInProgress(m), err
}

// lastSegments returns a node's finalized segments from since on, at least the last one, and the manifest after them, with a
// segment in progress. A Java node reads that segment to answer.
func (p *Peers) lastSegments(ctx context.Context, peer Peer, j Journal, since storage.TxID) (
	m Manifest, rest *pb.RemoteEditLogManifestProto, err error,
) {
	m, err = p.manifest(ctx, peer, j, since)
	if err == nil && len(m.Segments) == 0 && since > 0 {
		m, err = p.manifest(ctx, peer, j, 0)
	}
	if err != nil {
		return m, nil, err
	}
	after := storage.TxID(0)
	if n := len(m.Segments); n > 0 {
		after = m.Segments[n-1].Last + 1 // Java answers an IllegalStateException if there is an older one in progress
	}
	var resp pb.GetEditLogManifestResponseProto
	_, err = p.call(ctx, peer, qJournal, "getEditLogManifest", j.manifestRequest(after, true), &resp)
	return m, resp.GetManifest(), err
}

// endsInProgress reports whether the last segment of a manifest is in progress. One before a finalized segment was left by an
// earlier writer: each writer starts its segment after all others.
func endsInProgress(m *pb.RemoteEditLogManifestProto) bool {
	inProgress, finalized := int64(-1), int64(-1)
	for _, l := range m.GetLogs() {
		if l.GetIsInProgress() {
			inProgress = max(inProgress, int64(l.GetStartTxId()))
		} else {
			finalized = max(finalized, int64(l.GetStartTxId()))
		}
	}
	return inProgress > finalized
}
