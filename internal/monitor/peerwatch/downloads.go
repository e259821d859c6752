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
	"gojn/internal/cluster/peers"
	"gojn/servlet"
)

const (
	downloadCheckDelay    = 10 * time.Second // so that the other nodes have time to start
	downloadCheckInterval = time.Minute
	downloadCheckRetry    = 10 * time.Second // after a failure that makes this node degraded
	downloadTimeout       = 20 * time.Second // for one node
)

// checkDownloads returns the pause until the next try.
func (w *Watch) checkDownloads(ctx context.Context, _ time.Duration) time.Duration {
	if w.TryDownloads(ctx) {
		return downloadCheckInterval
	}
	return downloadCheckRetry
}

// TryDownloads checks that segments can be downloaded from the other nodes before a recovery needs one: names, ports, tickets or
// certificates may be wrong. It asks each once, over a new connection, for a segment that does not exist, and reports whether all
// that are up have served.
func (w *Watch) TryDownloads(ctx context.Context) bool {
	journals, _ := w.cfg.Peers.Journals() // the syncer logs what is wrong with the keys
	results := map[peers.Peer]servlet.Download{}
	ok := true
	for _, j := range journals {
		list, err := w.cfg.Peers.Of(ctx, j)
		if err != nil { // the configuration is wrong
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
			if remote := (*hadooprpc.RemoteError)(nil); errors.As(err, &remote) && remote.Class == string(javaerr.JournalNotFormatted) {
				continue // it does not say where it serves HTTP
			}
			result := servlet.Download{Node: peer.String(), At: time.Now(), Reachable: reachable}
			if err != nil {
				result.Error = strings.Join(strings.Fields(err.Error()), " ")
			}
			ok = ok && (err == nil || !reachable)
			results[peer] = result
		}
	}
	w.mu.Lock()
	before := w.downloads
	w.downloads = results
	w.mu.Unlock()
	for peer, now := range results {
		switch last := before[peer]; {
		case now.Error != "" && (last.Error == "" || now.Reachable != last.Reachable): // the text may have a port or a time in it
			w.cfg.Logger.Warn("segments cannot be downloaded from another node, which a recovery may need", "peer", peer, "error", now.Error)
		case now.Error == "" && last.Error != "":
			w.cfg.Logger.Info("segments can be downloaded from the other node again", "peer", peer)
		}
	}
	return ok
}

// tryDownload asks a node again after a failure: it may just have stopped.
func (w *Watch) tryDownload(ctx context.Context, peer peers.Peer, j peers.Journal) (reachable bool, err error) {
	ask := func() (peers.State, error) {
		ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
		defer cancel()
		return w.cfg.Peers.JournalState(ctx, peer, j)
	}
	state, err := ask()
	if err != nil {
		return false, err
	}
	trying, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	if err = w.fetcher.Try(trying, state.URL+peers.Download{JournalID: j.ID, First: peers.NoSegment}.Page()); err == nil {
		return true, nil
	}
	_, down := ask()
	return down == nil, err
}

// Downloads returns the last try for each other node.
func (w *Watch) Downloads() []servlet.Download {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.SortedFunc(maps.Values(w.downloads), func(a, b servlet.Download) int { return cmp.Compare(a.Node, b.Node) })
}
