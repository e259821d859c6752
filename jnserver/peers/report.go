package peers

import (
	"context"
	"fmt"
	"strings"

	"gojn/jnserver/quorum"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// A Report combines a node's RPC responses about the state and the segments of a journal.
type Report struct {
	Manifest
	Formatted bool
	Promised  storage.Epoch
	// Last is the node's highest txid, or 0 if it has no transactions.
	Last storage.TxID
	// Java is set for a Java JournalNode, which must read its in-progress segment to respond. A gojn node responds from
	// memory.
	Java bool
	// InProgress is the first txid of the last segment if the node lists that segment as in progress, and 0 otherwise.
	InProgress storage.TxID
	// Writing is set if a gojn node has a segment open for a writer.
	Writing     bool
	VotingState quorum.VotingState
	// Process is the random ID of the gojn process that responded. It is empty for a Java JournalNode.
	Process string
	// Overlap is set if a manifest, or the error returned in its place, shows overlapping segments. The other fields
	// then do not show reliably where the log ends.
	Overlap *storage.Overlap
}

// Report queries a node for its state and its finalized segments from txid since onward. If the journal is not
// formatted there, it returns the zero Report and no error. If a call fails for another reason, Report returns what it
// has gathered so far along with the error.
func (p *Peers) Report(ctx context.Context, peer Peer, j Journal, since storage.TxID) (Report, error) {
	ctx, cancel := p.withTimeout(ctx, p.cfg.Timeout)
	defer cancel()
	// A shorter timeout for the first call detects a hung node quickly. The later calls may have to read the disk.
	stateCtx, stop := p.withTimeout(ctx, p.cfg.StateTimeout)
	a := stateResult{peer: peer}
	if known, _ := p.assumedFor(j.ID); known.checkQueryable != nil {
		a.err = known.checkQueryable(stateCtx, peer)
	}
	if a.err == nil {
		a.state, _, a.err = p.queryState(stateCtx, peer, j)
	}
	stop()
	if a.notFormatted() {
		return Report{}, nil
	}
	if a.err != nil {
		return Report{}, a.err
	}
	writing, isGojn := pb.Writing(a.state)
	r := Report{Formatted: true, Promised: a.promised(), Java: !isGojn, Writing: writing, VotingState: a.votingState(),
		Process: string(pb.ProcessID(a.state))}
	err := p.addFinalized(ctx, &r, peer, j, since)
	if err == nil {
		err = p.addInProgress(ctx, &r, peer, j)
	} else {
		r.Overlap = parseOverlap(err)
	}
	r.URL, _ = baseURL(peer, a.state.GetFromURL(), a.state.GetHttpPort()) // empty if the peer reports no valid HTTP address
	return r, err
}

// parseOverlap returns the overlapping finalized segments named in an error from Java's
// RemoteEditLogManifest.checkState. It returns nil for any other error.
func parseOverlap(err error) *storage.Overlap {
	var older, newer storage.Range
	_, logs, _ := strings.Cut(err.Error(), "Invalid log manifest (")
	n, _ := fmt.Sscanf(logs, "log [%d,%d] overlaps [%d,%d]", &newer.First, &newer.Last, &older.First, &older.Last)
	if n < 4 {
		return nil
	}
	return &storage.Overlap{Older: older.Segment().Name, Newer: newer.Segment().Name}
}

// addFinalized adds the peer's finalized segments from txid since onward to r. If there are none, it adds all of the
// peer's finalized segments, so that the last one is always included.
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

// addInProgress adds to r the segments that follow its finalized ones. The call is expensive for a Java JournalNode,
// which scans its in-progress segment to respond.
func (p *Peers) addInProgress(ctx context.Context, r *Report, peer Peer, j Journal) error {
	after := storage.TxID(0)
	if len(r.Segments) > 0 {
		after = r.Last + 1 // Java throws IllegalStateException if the range includes a stale in-progress segment
	}
	var resp pb.GetEditLogManifestResponseProto
	_, err := p.call(ctx, peer, qJournal, "getEditLogManifest", j.manifestRequest(after, true), &resp)
	r.addLogs(resp.GetManifest().GetLogs())
	return err
}

// addLogs adds the entries of a manifest to r. An in-progress segment that precedes a finalized one is ignored: an
// earlier writer left it behind, since each writer starts its segment after all existing ones.
func (r *Report) addLogs(logs []*pb.RemoteEditLogProto) {
	var open storage.Range // empty if Last < First
	for _, l := range logs {
		s := storage.Range{First: storage.TxID(l.GetStartTxId()), Last: storage.TxID(l.GetEndTxId())}
		switch {
		case l.GetIsInProgress():
			if s.First > open.First {
				open = s
			}
		case s.First > r.Last && s.Last >= s.First: // finalized since the previous manifest
			r.Segments = append(r.Segments, s)
			r.Last = s.Last
		}
	}
	if open.First > r.Last {
		r.InProgress = open.First
		r.Last = max(r.Last, open.Last)
	} else if n := len(r.Segments); n > 0 && open.First > r.Segments[n-1].First && open.Last > r.Last {
		r.Overlap = &storage.Overlap{Older: r.Segments[n-1].Segment().Name, Newer: storage.InProgressName(open.First)}
	}
}
