package admin

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"gojn/internal/admin/owner"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/jnserver/syncer"
	"gojn/storage"
)

// A Progress function receives the number of segments processed so far and the total. In the last call, done equals
// total.
type Progress func(done, total int)

// A Local is a journal on this machine that a command has opened. It locks and modifies the directory with the same
// code as a running node.
type Local struct {
	*jnserver.Journal
	cluster *Cluster
	peers   *polledPeers
	log     *slog.Logger // set by Fetch
}

// LocalDirs returns the local directories of the selected journals whose list of nodes includes the local node. The
// directories need not exist.
func (c *Cluster) LocalDirs(ctx context.Context) ([]string, error) {
	var dirs []string
	for _, j := range c.Journals {
		listed, err := c.peers.All(ctx, j)
		if err != nil {
			return nil, err
		}
		q := Quorum{Journal: j}
		for _, peer := range listed {
			q.Nodes = append(q.Nodes, Node{Peer: peer})
		}
		selves, err := c.Self(ctx, q)
		if err != nil {
			return nil, err
		}
		if len(selves) > 0 {
			dirs = append(dirs, c.LocalDir(j))
		}
	}
	return dirs, nil
}

// localJournals returns the journals for which the local node has a directory. That is more reliable than finding the node in
// a list, which may have an alias. The lists decide only between journals with the same ID, of which one is another cluster's.
func (c *Cluster) localJournals(ctx context.Context, all []peers.Journal) []peers.Journal {
	listsSelf := func(j peers.Journal) bool {
		others, err := c.peers.Of(ctx, j)
		return err == nil && len(others.Peers) < others.Nodes
	}
	return slices.DeleteFunc(slices.Clone(all), func(j peers.Journal) bool {
		isLocalNamesake := func(other peers.Journal) bool {
			return other != j && other.ID == j.ID && listsSelf(other) && !listsSelf(j)
		}
		return !c.hasLocalDir(j.ID) || slices.ContainsFunc(all, isLocalNamesake)
	})
}

// hasLocalDir reports whether one of the local edits directories may contain journal jid.
func (c *Cluster) hasLocalDir(jid string) bool {
	return slices.ContainsFunc(c.Settings.UsedDirs(), func(dir string) bool {
		_, err := c.FS.Stat(filepath.Join(dir, jid, "current"))
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// LocalDir returns the directory in which the local node would store journal j.
func (c *Cluster) LocalDir(j peers.Journal) string {
	return filepath.Join(c.Settings.DirFor(j.Nameservice), j.ID)
}

// OpenLocal opens the journal in root, an absolute path that need not exist. The error wraps vfs.ErrLocked if another
// process, such as a running node, has the journal open.
func (c *Cluster) OpenLocal(root string) (*Local, error) {
	l := &Local{cluster: c, peers: &polledPeers{Peers: c.peers}, log: slog.New(slog.DiscardHandler)}
	env := jnserver.Env{FS: c.FS, Clock: Clock{}, Fetcher: c.Fetcher(), Holders: l.peers, CurrentPerm: c.Settings.EditsDirPerm,
		LockOwner: jnserver.LockOwner(), Events: l.logAltered}
	err := owner.RemoveForeignLock(c.FS, root)
	if err != nil {
		return l, err
	}
	l.Journal, err = jnserver.OpenJournal(env, filepath.Base(root), root)
	return l, err
}

func (l *Local) logAltered(_ string, e journal.Event) {
	if a, ok := e.(journal.FileAltered); ok && !a.Routine {
		l.log.Warn("a file with edits was altered", "path", a.Path, "what", a.What, "reason", a.Reason)
	}
}

// Clock provides the system time to a journal that a command opens.
type Clock struct{}

// Now returns the current time.
func (Clock) Now() time.Time { return time.Now() }

// Fetch downloads, from the nodes in q, the segments that are missing locally or known to be corrupt. It logs problems
// with the downloaded copies, and any local files that they replace.
func (l *Local) Fetch(ctx context.Context, q Quorum, progress Progress, log *slog.Logger) (syncer.Status, error) {
	l.peers.quorum = q
	l.log = log
	s := syncer.New(syncer.Config{Peers: l.peers, Fetcher: l.cluster.Fetcher(),
		Bandwidth: l.cluster.Settings.Sync.Bandwidth, Logger: log})
	done := make(chan error)
	go func() { done <- s.Once(ctx, l.Journal) }()
	for {
		select {
		case err := <-done:
			progress(0, 0)
			return s.Status()[0], err
		case <-time.After(100 * time.Millisecond):
			for _, status := range s.Status() {
				progress(int(status.Synced), int(status.Synced)+status.Missing)
			}
		}
	}
}

// polledPeers uses the results of an earlier poll to answer queries from the syncer and from segment repair, without
// contacting the nodes again. It supplies a committed txid even for Hadoop 2.7 nodes, which do not report one.
type polledPeers struct {
	*peers.Peers
	quorum Quorum
}

func (o *polledPeers) Of(context.Context, peers.Journal) (peers.List, error) {
	list := peers.List{Nodes: len(o.quorum.Nodes)}
	for _, n := range o.quorum.Nodes {
		if n.Listed && n.Formatted {
			list.Peers = append(list.Peers, n.Peer)
		}
	}
	if len(list.Peers) == 0 {
		return list, errors.New("cannot get the list of segments from any other node: run 'journalnode status'")
	}
	return list, nil
}

func (o *polledPeers) Manifest(_ context.Context, peer peers.Peer, _ peers.Journal, _ storage.TxID) (peers.Manifest, error) {
	i := slices.IndexFunc(o.quorum.Nodes, func(n Node) bool { return n.Peer == peer })
	n := o.quorum.Nodes[i]
	return peers.Manifest{Segments: n.Segments, Committed: o.quorum.Committed(), URL: n.URL}, nil
}

// Holders returns the nodes that may have the segment starting at first. It avoids RPC, which a secure cluster denies
// to operators.
func (o *polledPeers) Holders(
	_ context.Context, jid string, info storage.StorageInfo, first storage.TxID,
) (list []quorum.Holder, _ int, _ error) {
	for _, n := range o.quorum.Nodes {
		if !n.Listed || !n.Formatted {
			continue
		}
		download := peers.SegmentRequest{JournalID: jid, First: first, StorageInfo: &info, Want: peers.EvenDamaged}
		h := quorum.Holder{Node: n.Address, URL: n.URL + download.Path()}
		if i := slices.IndexFunc(n.Segments, func(r storage.Range) bool { return r.First == first }); i >= 0 {
			h.Finalized = true
			h.Last = n.Segments[i].Last
		}
		list = append(list, h)
	}
	return list, 0, nil
}
