package peers

import (
	"context"

	"gojn/internal/quorum"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// Progress is how far another node is with a journal.
type Progress struct {
	Formatted bool
	Promised  storage.Epoch
	// Last is the last transaction that the node has; 0 if none.
	Last storage.TxID
	// Java: the node has read its open segment for this answer. A gojn node answers from memory.
	Java bool
}

// Report is all that a node says of a journal by RPC.
type Report struct {
	Progress
	Manifest
	// InProgress is the first transaction of the last segment if that is in progress and has one, else 0.
	InProgress storage.TxID
	// Writing: a gojn node has a writer's segment open in its process.
	Writing  bool
	Standing quorum.Standing
}

// Progress asks a node how far it is. The answer is shorter the nearer since is to the end of the log.
func (p *Peers) Progress(ctx context.Context, peer Peer, j Journal, since storage.TxID) (Progress, error) {
	r, err := p.Report(ctx, peer, j, since)
	return r.Progress, err
}

// Report is Progress with the finalized segments from since on. After an error it has what was answered before.
func (p *Peers) Report(ctx context.Context, peer Peer, j Journal, since storage.TxID) (Report, error) {
	ctx, cancel := p.within(ctx, p.cfg.Timeout)
	defer cancel()
	asking, stop := p.within(ctx, p.cfg.SourceTimeout) // a node that hangs is found soon; one that reads its disk may take longer
	a := answer{node: node{peer: peer}}
	a.state, _, a.err = p.state(asking, peer, j)
	stop()
	if a.notFormatted() {
		return Report{}, nil
	}
	if a.err != nil {
		return Report{}, a.err
	}
	writing, isOurs := pb.Writing(a.state)
	finalized, rest, err := p.lastSegments(ctx, peer, j, since)
	r := Report{Progress: Progress{Formatted: true, Promised: a.promised(), Java: !isOurs}, Manifest: finalized,
		Writing: writing, Standing: a.standing()}
	r.URL, _ = baseURL(peer, a.state.GetFromURL(), a.state.GetHttpPort()) // "" if it serves none
	if n := len(r.Segments); n > 0 {
		r.Last = r.Segments[n-1].Last
	}
	for _, l := range rest.GetLogs() {
		s := Segment{First: storage.TxID(l.GetStartTxId()), Last: storage.TxID(l.GetEndTxId())} // Last < 0: open and empty
		if l.GetIsInProgress() {
			r.InProgress = s.First
		} else if s.First > r.Last && s.Last >= s.First { // finalized between the two answers
			r.Segments, r.InProgress = append(r.Segments, s), 0
		}
		r.Last = max(r.Last, s.Last)
	}
	return r, err
}
