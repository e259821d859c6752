package peerwatch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
)

const (
	downloadCheckDelay    = 10 * time.Second // gives the peers time to start before the first check
	downloadCheckInterval = time.Minute
	downloadCheckRetry    = 10 * time.Second // interval after a download from a reachable peer has failed
	downloadTimeout       = 20 * time.Second // applies to each request to a peer
)

// checkDownloads runs TryDownloads and returns the interval until the next check.
func (w *Watch) checkDownloads(ctx context.Context, _ time.Duration) time.Duration {
	if w.TryDownloads(ctx) {
		return downloadCheckInterval
	}
	return downloadCheckRetry
}

// TryDownloads checks that segments can be downloaded from the peers, so that a wrong host name, port, Kerberos ticket
// or certificate is found before a recovery needs a download. It requests a nonexistent segment from each peer over a
// new connection, and reports whether every reachable peer responded correctly.
func (w *Watch) TryDownloads(ctx context.Context) bool {
	journals, _ := w.cfg.Peers.Journals() // The syncer logs configuration errors.
	for _, l := range w.localJournals() {
		if !l.health.Formatted && w.cached(l.id).listedElsewhere {
			journals = slices.DeleteFunc(journals, func(j peers.Journal) bool { return j.ID == l.id })
		}
	}
	results := map[peers.Peer]health.Download{}
	ok := true
	for _, j := range journals {
		list, err := w.cfg.Peers.Of(ctx, j)
		if err != nil { // The journal is misconfigured.
			continue
		}
		for _, peer := range list.Peers {
			if _, checked := results[peer]; checked {
				continue
			}
			reachable, err := w.tryDownload(ctx, peer, j)
			if ctx.Err() != nil {
				return false
			}
			var remote *hadooprpc.RemoteError
			if errors.As(err, &remote) && remote.Class == string(javaerr.JournalNotFormatted) {
				continue // An unformatted peer does not report its HTTP address.
			}
			result := health.Download{Node: peer.String(), At: time.Now(), Reachable: reachable}
			if err != nil {
				result.Error = strings.Join(strings.Fields(err.Error()), " ")
			}
			if err != nil && reachable {
				ok = false
			}
			results[peer] = result
		}
	}
	w.mu.Lock()
	before := w.downloads
	w.downloads = results
	w.mu.Unlock()
	for peer, result := range results {
		// Log only changes. Error texts are not compared, because they may contain a varying port or time.
		switch last := before[peer]; {
		case result.Error != "" && (last.Error == "" || result.Reachable != last.Reachable):
			w.cfg.Logger.Warn("segments cannot be downloaded from another node, so a failover that needs them may fail",
				"peer", peer, "error", result.Error)
		case result.Error == "" && last.Error != "":
			w.cfg.Logger.Info("segments can be downloaded from the other node again", "peer", peer)
		}
	}
	return ok
}

// tryDownload gets the peer's HTTP address by RPC and attempts a download. If the download fails, it repeats the RPC to
// check that the peer is still reachable, since the peer may have just stopped.
func (w *Watch) tryDownload(ctx context.Context, peer peers.Peer, j peers.Journal) (reachable bool, err error) {
	queryState := func() (peers.State, error) {
		ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
		defer cancel()
		return w.cfg.Peers.JournalState(ctx, peer, j)
	}
	state, err := queryState()
	if err != nil {
		return false, err
	}
	downloadCtx, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	download := peers.SegmentRequest{JournalID: j.ID, First: peers.NoSegment}
	err = w.fetcher.Try(downloadCtx, state.URL+download.Path())
	if err == nil {
		return true, nil
	}
	_, rpcErr := queryState()
	return rpcErr == nil, err
}

// Downloads returns the result of the latest download check for each peer, sorted by peer.
func (w *Watch) Downloads() []health.Download {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.SortedFunc(maps.Values(w.downloads), func(a, b health.Download) int { return cmp.Compare(a.Node, b.Node) })
}
