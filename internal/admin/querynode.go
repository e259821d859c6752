package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
)

// queryNode queries one node for the state of journal j, by RPC if possible and then by HTTP. It returns an error only
// if a required Kerberos ticket is missing, which is not the node's fault. Other failures are recorded in Node.Error.
func (c *Cluster) queryNode(ctx context.Context, peer peers.Peer, j peers.Journal) (Node, error) {
	n := Node{Peer: peer, Address: peer.String(), Writing: WritingUnknown}
	var rpcErr error
	if c.canUseRPC() {
		var r peers.Report
		r, rpcErr = c.peers.Report(ctx, peer, j, 0)
		var remote *hadooprpc.RemoteError
		answered := errors.As(rpcErr, &remote)
		n.Reachable = rpcErr == nil || answered || r.Formatted
		n.URL = r.URL
		switch {
		case r.Overlap != nil: // get the remaining state by HTTP, as on a secure cluster
			n.Overlap = r.Overlap
		case rpcErr == nil:
			n.applyReport(r)
			if n.Kind == Gojn {
				info, _ := c.peers.StorageInfo(ctx, peer, j) // on failure, /jmx may still provide the cluster ID
				n.Namespace = NamespaceOf(info)
				n.Storage = quorum.VersionOf(info)
			}
		case !answered || remote.Class != hadooprpc.ClassAuthorization:
			n.Error = strings.TrimPrefix(rpcErr.Error(), "JournalNode "+n.Address+": ")
			n.Error = strings.TrimPrefix(n.Error, "getJournalState: ")
			n.NoSuchHost = isNoSuchHost(rpcErr)
			n.ConnectionRefused = errors.Is(rpcErr, syscall.ECONNREFUSED)
			n.TwoInProgress = answered && r.Java && strings.Contains(n.Error, "Invalid log manifest")
			if answered && !r.Formatted {
				n.Broken = remote.Class == string(javaerr.IOException) || strings.HasPrefix(remote.Class, "java.lang.")
			}
			if n.Broken {
				n.Health = c.brokenJournalHealth(ctx, n, j.ID)
				n.brokenGojn = peers.ThrownByGojn(rpcErr)
			}
			return n, nil
		}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.options.Timeout, fmt.Errorf("no answer within %v", c.options.Timeout))
	defer cancel()
	err := c.queryHTTP(ctx, &n, j.ID)
	hasHealth := err == nil && n.Health != nil
	switch {
	case hasHealth && n.Health.Writing && n.Health.WritingSegment != nil:
		n.lastAfterHealth = *n.Health.WritingSegment - 1
	case hasHealth && n.Formatted && rpcErr == nil && c.canUseRPC():
		again, _ := c.peers.Report(ctx, peer, j, n.Last) // a failure only means that nothing more is learned
		n.lastAfterHealth = again.Last
	case err == nil:
	case errors.Is(err, c.ticketErr):
		return n, err
	case n.Listed && !n.Formatted:
		// Ignore the error. An unformatted node does not report its HTTP address, and has little to add by HTTP.
	default:
		n.Error = errors.Join(err, rpcErr).Error()
		n.ConnectionRefused = !n.Reachable && errors.Is(err, syscall.ECONNREFUSED)
		n.NoSuchHost = !n.Reachable && isNoSuchHost(err)
		n.Forbidden = errors.Is(err, servlet.ErrForbidden)
	}
	return n, nil
}

func isNoSuchHost(err error) bool {
	dnsErr, isDNSErr := errors.AsType[*net.DNSError](err)
	return isDNSErr && dnsErr.IsNotFound
}

// brokenJournalHealth returns the health of a journal that the node cannot open. Such a node does not report its HTTP
// address, so the result is nil unless the node runs gojn and serves HTTP on the configured port or at one of
// Options.URLs.
func (c *Cluster) brokenJournalHealth(ctx context.Context, n Node, jid string) *health.Journal {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	_ = c.queryHTTP(ctx, &n, jid) // the caller has already recorded the RPC error
	return n.Health
}

func (n *Node) applyReport(r peers.Report) {
	n.Listed = true
	n.Writing = WritingNo
	if !r.Formatted {
		return
	}
	n.Kind = Gojn
	n.Formatted = true
	n.Votes = r.VotingState != quorum.Abstains
	n.processID = r.Process
	n.Promised = r.Promised
	n.Segment = r.InProgress
	n.Last = r.Last
	n.Committed = max(r.Committed, 0)
	n.Segments = append(n.Segments, r.Segments...)
	if r.Java {
		n.Kind = Java
	}
	if r.Writing {
		n.Writing = WritingYes
	} else if r.Java && r.InProgress > 0 {
		n.Writing = WritingUnknown
	}
}

// queryHTTP queries the node's HTTP endpoints and fills in the fields of n that RPC did not provide.
func (c *Cluster) queryHTTP(ctx context.Context, n *Node, jid string) error {
	client, err := c.findHTTP(ctx, *n)
	if err != nil {
		return err
	}
	client.ServerTime = &n.Clock
	n.URL = client.URL
	n.Reachable = true
	var info struct {
		Version, JournalsStatus string
		ClusterIDs              []string
	}
	if _, err := client.Bean(ctx, "JournalNodeInfo", &info); err != nil {
		return err
	}
	var journals map[string]struct{ Formatted string }
	if err := json.Unmarshal([]byte(info.JournalsStatus), &journals); err != nil && !n.Listed {
		return fmt.Errorf("%s/jmx returned an invalid JournalsStatus: %w", n.URL, err)
	}
	var metrics struct {
		BatchesWritten                     int64
		LastPromisedEpoch, LastWriterEpoch storage.Epoch
		LastWrittenTxID                    storage.TxID
	}
	open, err := client.Bean(ctx, "Journal-"+jid, &metrics)
	if err == nil && !open && journals[jid].Formatted == "true" {
		// Listing the segments makes gojn open a journal that is not in its configuration, which creates the bean.
		if _, listErr := client.Segments(ctx, jid); listErr == nil {
			_, err = client.Bean(ctx, "Journal-"+jid, &metrics)
		}
	}
	if err != nil {
		return err
	}
	n.Version = info.Version
	n.Writer = metrics.LastWriterEpoch
	if !n.Listed {
		n.Formatted = journals[jid].Formatted == "true"
		n.Promised = metrics.LastPromisedEpoch
		n.Last = max(metrics.LastWrittenTxID, 0)
	}
	if n.Formatted && n.Namespace.ClusterID == "" && len(journals) == 1 && len(info.ClusterIDs) == 1 {
		n.Namespace.ClusterID = info.ClusterIDs[0]
	}
	if n.Kind != Java {
		reported, status, err := client.HealthOf(ctx, jid)
		switch {
		case err == nil:
			err = n.applyHealth(ctx, client, reported, jid)
			if n.Overlap != nil {
				// The segment list is incomplete: it omits an in-progress segment that starts inside a finalized
				// segment.
				n.Listed = false
				n.Segments = nil
				n.Last = max(metrics.LastWrittenTxID, 0)
			}
			return err
		case n.Kind == Gojn || status == 0:
			return err
		}
	}
	n.Kind = Java
	n.Votes = n.Formatted
	n.Release, _, _ = strings.Cut(n.Version, ",")
	switch {
	case !n.Formatted:
		n.Writing = WritingNo
	case n.Writing == WritingUnknown && metrics.BatchesWritten > 0:
		// A restarted node accepts no batches until a new segment starts, so the segment is not left over from before a
		// restart.
		n.Writing = WritingYes
	}
	return nil
}

func (n *Node) applyHealth(ctx context.Context, client servlet.Client, reported health.Node, jid string) error {
	n.Kind = Gojn
	n.Release = reported.Release
	n.Writing = WritingNo
	n.NodeFaults = reported.OwnFaults()
	n.waivesTicket = reported.TicketWaived
	if i := slices.IndexFunc(reported.Journals, func(j health.Journal) bool { return j.JournalID == jid }); i >= 0 {
		n.Health = &reported.Journals[i]
		n.Votes = n.Formatted && n.Health.VoteError == ""
		n.Overlap = cmp.Or(n.Health.Overlap, n.Overlap)
		if first := n.Health.WritingSegment; n.Health.Writing && first != nil {
			n.Writing = WritingYes
			n.Segment = cmp.Or(n.Segment, *first)
		}
	}
	if !reported.Ready {
		return errors.New("the node is stopping")
	}
	if n.Listed || !n.Formatted {
		return nil
	}
	// If listing fails, the node's health already reports the reason.
	if list, err := client.Segments(ctx, jid); err == nil {
		n.Listed = true
		n.Committed = max(list.Committed, 0)
		for _, s := range list.Finalized {
			n.Segments = append(n.Segments, storage.Range{First: s[0], Last: s[1]})
		}
	}
	return nil
}

// findHTTP returns an HTTP client for node n. If the node has not reported its URL, findHTTP tries the entries of
// Options.URLs for the node's host or, if there are none, the configured port. A machine may run several nodes, so
// findHTTP picks the server that has a JMX bean for n's RPC port.
func (c *Cluster) findHTTP(ctx context.Context, n Node) (servlet.Client, error) {
	if n.URL != "" {
		return c.HTTP(ctx, n.URL)
	}
	urls := slices.DeleteFunc(slices.Clone(c.options.URLs), func(text string) bool {
		u, err := url.Parse(text)
		return err != nil || !strings.EqualFold(u.Hostname(), n.Peer.Host)
	})
	if len(urls) == 0 {
		scheme, port := "http://", c.Settings.HTTP.Address.Port
		if !c.Settings.HTTPPolicy.HTTP() {
			scheme, port = "https://", c.Settings.HTTPS.Address.Port
		}
		urls = []string{scheme + net.JoinHostPort(n.Peer.Host, strconv.Itoa(port))}
	}
	var firstErr error
	for _, base := range urls {
		client, err := c.HTTP(ctx, base)
		if err != nil {
			firstErr = cmp.Or(firstErr, err)
			continue
		}
		found, err := client.Bean(ctx, "RpcActivityForPort"+strconv.Itoa(n.Peer.Port), &struct{}{})
		if found {
			return client, nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	if urlErr, ok := errors.AsType[*url.Error](firstErr); ok {
		firstErr = urlErr.Err // omit the long URL from the message
	}
	if firstErr != nil {
		return servlet.Client{}, firstErr
	}
	return servlet.Client{}, fmt.Errorf("a different node responds at %s: specify the intended node's HTTP address with --url",
		strings.Join(urls, ", "))
}
