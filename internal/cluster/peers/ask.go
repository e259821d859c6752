package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/core/storage"
	pb "gojn/qjournalpb"
)

// State is the answer to getJournalState.
type State struct {
	LastPromisedEpoch storage.Epoch
	// URL is where the peer serves HTTP: its scheme and port, and the host as configured.
	URL string
}

// JournalState asks for the promised epoch (getJournalState). The errors of all questions wrap a *hadooprpc.RemoteError with what
// the peer answered, ErrMyself, ErrClosed, the context's, or why there is no connection.
func (p *Peers) JournalState(ctx context.Context, peer Peer, j Journal) (State, error) {
	ctx, cancel := p.within(ctx, p.cfg.Timeout)
	defer cancel()
	resp, _, err := p.state(ctx, peer, j)
	if err != nil {
		return State{}, err
	}
	base, _ := baseURL(peer, resp.GetFromURL(), resp.GetHttpPort()) // "" if it serves none
	return State{LastPromisedEpoch: storage.Epoch(resp.GetLastPromisedEpoch()), URL: base}, nil
}

func (p *Peers) state(ctx context.Context, peer Peer, j Journal) (*pb.GetJournalStateResponseProto, netip.Addr, error) {
	resp := new(pb.GetJournalStateResponseProto)
	req := &pb.GetJournalStateRequestProto{Jid: j.id(), NameServiceId: j.nameservice()}
	if p.cfg.Promised != nil {
		pb.SetKnownPromise(req, uint64(p.cfg.Promised(j.ID)))
	}
	at, err := p.call(ctx, peer, qJournal, "getJournalState", req, resp)
	return resp, at, err
}

// StorageInfo asks for the namespace of the journal (getStorageInfo). For an unformatted journal it is the zero value. A peer older
// than 3.5.0 gives ErrNoStorageInfo.
func (p *Peers) StorageInfo(ctx context.Context, peer Peer, j Journal) (storage.StorageInfo, error) {
	ctx, cancel := p.within(ctx, p.cfg.Timeout)
	defer cancel()
	var resp pb.StorageInfoProto
	_, err := p.call(ctx, peer, interQJournal, "getStorageInfo",
		&pb.GetStorageInfoRequestProto{Jid: j.id(), NameServiceId: j.nameservice()}, &resp)
	if isUnknown(err) {
		err = fmt.Errorf("JournalNode %s: %w", peer, ErrNoStorageInfo)
	}
	if err != nil {
		return storage.StorageInfo{}, err
	}
	return storage.StorageInfo{
		LayoutVersion: int32(resp.GetLayoutVersion()),
		NamespaceID:   int32(resp.GetNamespceID()),
		ClusterID:     resp.GetClusterID(),
		CTime:         int64(resp.GetCTime()),
	}, nil
}

// CTime asks for the time of the namespace's last upgrade (getJournalCTime).
func (p *Peers) CTime(ctx context.Context, peer Peer, j Journal) (int64, error) {
	ctx, cancel := p.within(ctx, p.cfg.Timeout)
	defer cancel()
	var resp pb.GetJournalCTimeResponseProto
	_, err := p.call(ctx, peer, qJournal, "getJournalCTime", &pb.GetJournalCTimeRequestProto{Jid: j.id(), NameServiceId: j.nameservice()}, &resp)
	return resp.GetResultCTime(), err
}

// isUnknown reports whether a peer does not know a protocol or method. With service authorization a node of 2.x refuses the whole
// connection.
func isUnknown(err error) bool {
	var remote *hadooprpc.RemoteError
	return errors.As(err, &remote) && (remote.Class == hadooprpc.ClassNoSuchProtocol ||
		remote.Class == hadooprpc.ClassNoSuchMethod || remote.Class == hadooprpc.ClassAuthorization)
}

func (j Journal) id() *pb.JournalIdProto { return &pb.JournalIdProto{Identifier: proto.String(j.ID)} }

func (j Journal) nameservice() *string {
	if j.Nameservice == "" {
		return nil
	}
	return &j.Nameservice
}

// baseURL is where a peer serves HTTP. Its answer has scheme and port; the host in it may be a wildcard address (Java
// JournalNodeSyncer.getHttpServerURI, and IPCLoggerChannel.getHttpServerURI for nodes that send the port only).
func baseURL(peer Peer, from string, port uint32) (string, error) {
	scheme, at := "http", strconv.FormatUint(uint64(port), 10)
	if from != "" {
		u, err := url.Parse(from)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" {
			return "", fmt.Errorf("'%.200s' is no address of an HTTP server", from)
		}
		scheme = u.Scheme
		if u.Port() != "" {
			at = u.Port()
		}
	}
	if n, err := strconv.ParseUint(at, 10, 16); err != nil || n == 0 {
		return "", fmt.Errorf("'%.200s', port %d: no port of an HTTP server", from, port)
	}
	return (&url.URL{Scheme: scheme, Host: net.JoinHostPort(peer.Host, at)}).String(), nil
}
