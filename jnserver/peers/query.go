package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"

	"gojn/hadooprpc"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// A State is a peer's response to getJournalState.
type State struct {
	LastPromisedEpoch storage.Epoch
	// URL is the base URL of the peer's HTTP server, with the configured host and the reported scheme and port.
	URL string
}

// JournalState calls getJournalState to get a peer's promised epoch. As with all queries, a failed call returns an
// error that wraps the peer's *hadooprpc.RemoteError, ErrMyself, ErrClosed, the context's cause, or a connection error.
func (p *Peers) JournalState(ctx context.Context, peer Peer, j Journal) (State, error) {
	ctx, cancel := p.withTimeout(ctx, p.cfg.Timeout)
	defer cancel()
	resp, _, err := p.queryState(ctx, peer, j)
	if err != nil {
		return State{}, err
	}
	base, _ := baseURL(peer, resp.GetFromURL(), resp.GetHttpPort()) // empty if the peer reports no valid HTTP address
	return State{LastPromisedEpoch: storage.Epoch(resp.GetLastPromisedEpoch()), URL: base}, nil
}

func (p *Peers) queryState(ctx context.Context, peer Peer, j Journal) (*pb.GetJournalStateResponseProto, netip.Addr, error) {
	resp := new(pb.GetJournalStateResponseProto)
	req := &pb.GetJournalStateRequestProto{Jid: j.id(), NameServiceId: j.nameservice()}
	if p.cfg.Promised != nil {
		pb.SetKnownPromise(req, uint64(p.cfg.Promised(j.ID)))
	}
	at, err := p.call(ctx, peer, qJournal, "getJournalState", req, resp)
	return resp, at, err
}

// StorageInfo calls getStorageInfo to get the journal's namespace from a peer. It returns the zero value for an
// unformatted journal. If the peer is older than Hadoop 3.5.0 or does not authorize the call, the error wraps
// ErrNoStorageInfo.
func (p *Peers) StorageInfo(ctx context.Context, peer Peer, j Journal) (storage.StorageInfo, error) {
	ctx, cancel := p.withTimeout(ctx, p.cfg.Timeout)
	defer cancel()
	var resp pb.StorageInfoProto
	_, err := p.call(ctx, peer, interQJournal, "getStorageInfo",
		&pb.GetStorageInfoRequestProto{Jid: j.id(), NameServiceId: j.nameservice()}, &resp)
	if isUnsupported(err) {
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

// CTime calls getJournalCTime to get the namespace's cTime, which changes with each upgrade.
func (p *Peers) CTime(ctx context.Context, peer Peer, j Journal) (int64, error) {
	ctx, cancel := p.withTimeout(ctx, p.cfg.Timeout)
	defer cancel()
	var resp pb.GetJournalCTimeResponseProto
	req := &pb.GetJournalCTimeRequestProto{Jid: j.id(), NameServiceId: j.nameservice()}
	_, err := p.call(ctx, peer, qJournal, "getJournalCTime", req, &resp)
	return resp.GetResultCTime(), err
}

// isUnsupported reports whether err indicates that a peer does not support a protocol or method. Authorization errors
// are included, because that is how a Hadoop 2.x node with service authorization rejects an unknown protocol.
func isUnsupported(err error) bool {
	var remote *hadooprpc.RemoteError
	return errors.As(err, &remote) && (remote.Class == hadooprpc.ClassNoSuchProtocol ||
		remote.Class == hadooprpc.ClassNoSuchMethod || remote.Class == hadooprpc.ClassAuthorization)
}

func (j Journal) id() *pb.JournalIdProto { return &pb.JournalIdProto{Identifier: new(j.ID)} }

func (j Journal) nameservice() *string {
	if j.Nameservice == "" {
		return nil
	}
	return &j.Nameservice
}

// baseURL returns the base URL of a peer's HTTP server. It takes the scheme and port from the peer's response, but uses
// the configured host, since the reported one may be a wildcard address. See Java's JournalNodeSyncer.getHttpServerURI,
// and IPCLoggerChannel.getHttpServerURI for nodes that send only a port.
func baseURL(peer Peer, from string, port uint32) (string, error) {
	scheme := "http"
	portText := strconv.FormatUint(uint64(port), 10)
	if from != "" {
		u, err := url.Parse(from)
		if err != nil || (u.Scheme != "http" && u.Scheme != "https") {
			return "", fmt.Errorf("the node reports the invalid HTTP address '%.200s'", from)
		}
		scheme = u.Scheme
		if u.Port() != "" {
			portText = u.Port()
		}
	}
	if n, err := strconv.ParseUint(portText, 10, 16); err != nil || n == 0 {
		return "", fmt.Errorf("the node reports the HTTP address '%.200s' with the invalid port %d", from, port)
	}
	return (&url.URL{Scheme: scheme, Host: net.JoinHostPort(peer.Host, portText)}).String(), nil
}
