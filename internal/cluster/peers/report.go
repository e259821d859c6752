package peers

import (
	"context"
	"fmt"
	"strings"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	pb "gojn/qjournalpb"
)

// Report is all that a node says of a journal by RPC.
type Report struct {
	Manifest
	Formatted bool
	Promised  storage.Epoch
	// Last is the last transaction that the node has; 0 if none.
	Last storage.TxID
	// Java: the node has read its open segment for this answer. A gojn node answers from memory.
	Java bool
	// InProgress is the first transaction of the last segment if that is in progress and has one, else 0.
	InProgress storage.TxID
	// Writing: a gojn node has a writer's segment open in its process.
	Writing  bool
	Standing quorum.Standing
	// Process is the same in all answers of one gojn process; "" for Java's node.
	Process string
	// Overlap is set if a manifest, or its refusal, shows one. The other fields then do not say where the log ends.
	Overlap *storage.Overlap
}

// Report asks a node for its state and its finalized segments from since on. After an error it has what was answered before.
func (p *Peers) Report(ctx context.Context, peer Peer, j Journal, since storage.TxID) (Report, error) {
	ctx, cancel := p.within(ctx, p.cfg.Timeout)
	defer cancel()
	asking, stop := p.within(ctx, p.cfg.SourceTimeout) // a node that hangs is found soon; one that reads its disk may take longer
	a := answer{node: node{peer: peer}}
	if known, _ := p.assumedFor(j.ID); known.mayAsk != nil {
		a.err = known.mayAsk(asking, peer)
	}
	if a.err == nil {
		a.state, _, a.err = p.state(asking, peer, j)
	}
	stop()
	if a.notFormatted() {
		return Report{}, nil
	}
	if a.err != nil {
		return Report{}, a.err
	}
	writing, isOurs := pb.Writing(a.state)
	r := Report{Formatted: true, Promised: a.promised(), Java: !isOurs, Writing: writing, Standing: a.standing(),
		Process: string(pb.ProcessID(a.state))}
	err := p.addFinalized(ctx, &r, peer, j, since)
	if err == nil {
		err = p.addInProgress(ctx, &r, peer, j)
	} else {
		r.Overlap = overlapIn(err)
	}
	r.URL, _ = baseURL(peer, a.state.GetFromURL(), a.state.GetHttpPort()) // "" if it serves none
	return r, err
}

// overlapIn returns the finalized segments that an error of Java's RemoteEditLogManifest.checkState names, nil for any other error.
func overlapIn(err error) *storage.Overlap {
	var older, newer storage.Range
	_, logs, _ := strings.Cut(err.Error(), "Invalid log manifest (")
	if n, _ := fmt.Sscanf(logs, "log [%d,%d] overlaps [%d,%d]", &newer.First, &newer.Last, &older.First, &older.Last); n < 4 {
		return nil
	}
	return &storage.Overlap{Older: older.Segment().Name, Newer: newer.Segment().Name}
}

// addFinalized adds a node's finalized segments from since on, at least the last one.
func (p *Peers) addFinalized(ctx context.Context, r *Report, peer Peer, j Journal, since storage.TxID) (err error) {
	r.Manifest, err = p.manifest(ctx, peer, j, since)
	if err == nil && len(r.Segments) == 0 && since > 0 {
		r.Manifest, err = p.manifest(ctx, peer, j, 0)
	}
	if n := len(r.Segments); n > 0 {
		r.Last = r.Segments[n-1].Last
	}
	return err
}

// addInProgress adds what follows the finalized segments. A Java node reads its segment in progress to answer.
func (p *Peers) addInProgress(ctx context.Context, r *Report, peer Peer, j Journal) error {
	after := storage.TxID(0)
	if len(r.Segments) > 0 {
		after = r.Last + 1 // Java answers an IllegalStateException if there is an older one in progress
	}
	var resp pb.GetEditLogManifestResponseProto
	_, err := p.call(ctx, peer, qJournal, "getEditLogManifest", j.manifestRequest(after, true), &resp)
	r.addLogs(resp.GetManifest().GetLogs())
	return err
}

// addLogs adds a manifest. A segment in progress before a finalized one was left by an earlier writer: each writer starts its segment
// after all others.
func (r *Report) addLogs(logs []*pb.RemoteEditLogProto) {
	var open storage.Range // Last < First: it is empty
	for _, l := range logs {
		s := storage.Range{First: storage.TxID(l.GetStartTxId()), Last: storage.TxID(l.GetEndTxId())}
		switch {
		case l.GetIsInProgress():
			if s.First > open.First {
				open = s
			}
		case s.First > r.Last && s.Last >= s.First: // finalized between the two answers
			r.Segments, r.Last = append(r.Segments, s), s.Last
		}
	}
	if open.First > r.Last {
		r.InProgress, r.Last = open.First, max(r.Last, open.Last)
	} else if n := len(r.Segments); n > 0 && open.First > r.Segments[n-1].First && open.Last > r.Last {
		r.Overlap = &storage.Overlap{Older: r.Segments[n-1].Segment().Name, Newer: storage.InProgressName(open.First)}
	}
}
