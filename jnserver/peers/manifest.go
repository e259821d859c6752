package peers

import (
	"context"
	"fmt"

	pb "gojn/qjournalpb"
	"gojn/storage"
)

// A Manifest lists a peer's finalized segments of a journal.
type Manifest struct {
	// Segments lists the finalized segments that end at or after the requested txid. They are in ascending order and do
	// not overlap.
	Segments []storage.Range
	// Committed is the highest txid that the peer knows to be committed. It is storage.InvalidTxID if the peer knows
	// none or, like Hadoop 2.7, does not send it.
	Committed storage.TxID
	// URL is the base URL of the peer's HTTP server, with the configured host and the reported scheme and port. It may
	// be empty if there are no segments.
	URL string
}

// Manifest returns a peer's finalized segments that end at or after since. It calls getEditLogManifestFromJournal, and
// falls back to getEditLogManifest for Hadoop 2.x nodes, which lack InterQJournalProtocol.
func (p *Peers) Manifest(ctx context.Context, peer Peer, j Journal, since storage.TxID) (Manifest, error) {
	ctx, cancel := p.withTimeout(ctx, p.cfg.Timeout)
	defer cancel()
	return p.manifest(ctx, peer, j, since)
}

func (p *Peers) manifest(ctx context.Context, peer Peer, j Journal, since storage.TxID) (Manifest, error) {
	req := j.manifestRequest(since, false)
	var resp pb.GetEditLogManifestResponseProto
	_, err := p.call(ctx, peer, interQJournal, "getEditLogManifestFromJournal", req, &resp)
	if isUnsupported(err) {
		_, err = p.call(ctx, peer, qJournal, "getEditLogManifest", req, &resp)
	}
	if err != nil {
		return Manifest{}, err
	}
	m, err := newManifest(resp.GetManifest())
	if err == nil && len(m.Segments) > 0 {
		m.URL, err = baseURL(peer, resp.GetFromURL(), resp.GetHttpPort())
	}
	if err != nil {
		return Manifest{}, fmt.Errorf("JournalNode %s: getEditLogManifest: %w", peer, err)
	}
	return m, nil
}

func (j Journal) manifestRequest(since storage.TxID, inProgress bool) *pb.GetEditLogManifestRequestProto {
	return &pb.GetEditLogManifestRequestProto{
		Jid: j.id(), NameServiceId: j.nameservice(), SinceTxId: new(uint64(since)), InProgressOk: &inProgress,
	}
}

// newManifest converts a received manifest, omitting in-progress segments. Like Java's
// RemoteEditLogManifest.checkState, it rejects segments that overlap or are out of order.
func newManifest(sent *pb.RemoteEditLogManifestProto) (Manifest, error) {
	m := Manifest{Committed: storage.InvalidTxID}
	if sent.CommittedTxnId != nil {
		m.Committed = storage.TxID(sent.GetCommittedTxnId())
	}
	before := storage.TxID(-1)
	for _, l := range sent.GetLogs() {
		if l.GetIsInProgress() {
			continue
		}
		s := storage.Range{First: storage.TxID(l.GetStartTxId()), Last: storage.TxID(l.GetEndTxId())}
		if s.First <= before || s.Last < s.First {
			return Manifest{}, fmt.Errorf("the node sent an invalid manifest: segment %d-%d follows txid %d", s.First, s.Last, before)
		}
		before = s.Last
		m.Segments = append(m.Segments, s)
	}
	return m, nil
}
