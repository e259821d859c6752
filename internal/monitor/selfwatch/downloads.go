package selfwatch

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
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

// downloadCheck checks that segments can be downloaded from the other nodes before a recovery needs one: names, ports, tickets or
// certificates may be wrong. It asks each for a segment that does not exist.
type downloadCheck struct {
	peers   *peers.Peers
	fetcher *servlet.Fetcher
	log     *slog.Logger

	mu   sync.Mutex
	last map[peers.Peer]servlet.Download
}

func newDownloadCheck(others *peers.Peers, fetcher *servlet.Fetcher, log *slog.Logger) *downloadCheck {
	return &downloadCheck{peers: others, fetcher: fetcher, log: log, last: map[peers.Peer]servlet.Download{}}
}

func (c *downloadCheck) run(ctx context.Context) {
	for wait := downloadCheckDelay; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		wait = downloadCheckInterval
		if !c.checkAll(ctx) {
			wait = downloadCheckRetry
		}
	}
}

// checkAll checks each node once, for its first journal, and reports whether all that are up have served.
func (c *downloadCheck) checkAll(ctx context.Context) bool {
	journals, _ := c.peers.Journals() // the syncer logs what is wrong with the keys
	results := map[peers.Peer]servlet.Download{}
	ok := true
	for _, j := range journals {
		list, err := c.peers.Of(ctx, j)
		if err != nil { // the configuration is wrong
			continue
		}
		for _, peer := range list.Peers {
			if _, checked := results[peer]; checked {
				continue
			}
			reachable, err := c.check(ctx, peer, j)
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
	c.mu.Lock()
	before := c.last
	c.last = results
	c.mu.Unlock()
	for peer, now := range results {
		switch last := before[peer]; {
		case now.Error != "" && (last.Error == "" || now.Reachable != last.Reachable): // the text may have a port or a time in it
			c.log.Warn("segments cannot be downloaded from another node, which a recovery may need", "peer", peer, "error", now.Error)
		case now.Error == "" && last.Error != "":
			c.log.Info("segments can be downloaded from the other node again", "peer", peer)
		}
	}
	return ok
}

// check asks a node again after a failure: it may just have stopped.
func (c *downloadCheck) check(ctx context.Context, peer peers.Peer, j peers.Journal) (reachable bool, err error) {
	ask := func() (peers.State, error) {
		ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
		defer cancel()
		return c.peers.JournalState(ctx, peer, j)
	}
	state, err := ask()
	if err != nil {
		return false, err
	}
	trying, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	if err = c.fetcher.Try(trying, state.URL+peers.Download{JournalID: j.ID, First: peers.NoSegment}.Page()); err == nil {
		return true, nil
	}
	_, down := ask()
	return down == nil, err
}

// results are for /health.
func (c *downloadCheck) results() []servlet.Download {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.SortedFunc(maps.Values(c.last), func(a, b servlet.Download) int { return cmp.Compare(a.Node, b.Node) })
}
