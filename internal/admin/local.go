package admin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage/vfs"
	"gojn/syncer"
)

// Progress is told how many of all segments are done. Its last call has done == total.
type Progress func(done, total int)

// Local is a journal's directory on this machine, locked and changed by the same code as in a running node.
type Local struct {
	*journal.Journal
	cluster *Cluster
	offers  *offers
	log     *slog.Logger // of Fetch
}

// CheckOwner returns an error unless dir belongs to this user: the node might not be able to open what another one writes.
func CheckOwner(fsys vfs.FS, dir string) error {
	info, err := fsys.Stat(dir)
	if err != nil {
		return err
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && int(stat.Uid) != os.Geteuid() {
		return fmt.Errorf("%s belongs to user id %d: run the command as that user", dir, stat.Uid)
	}
	return nil
}

// OpenLocal opens the journal in root, an absolute path that need not exist. The error wraps vfs.ErrLocked if a node has it open.
func (c *Cluster) OpenLocal(root string) (*Local, error) {
	l := &Local{cluster: c, offers: &offers{Peers: c.peers}, log: slog.New(slog.DiscardHandler)}
	env := journal.Env{FS: c.FS, Clock: Clock{}, Fetcher: c.Fetcher(), Holders: l.offers, CurrentPerm: c.Settings.EditsDirPerm,
		LockOwner: jnserver.LockOwner(), Events: l.logAltered}
	var err error
	l.Journal, err = journal.OpenJournal(env, filepath.Base(root), root)
	return l, err
}

func (l *Local) logAltered(_ string, e journal.Event) {
	if a, ok := e.(journal.FileAltered); ok && !a.Routine {
		l.log.Warn("a file with edits was altered", "path", a.Path, "what", a.What, "reason", a.Reason)
	}
}

// Clock is this machine's, for a journal that a command opens.
type Clock struct{}

// Now is time.Now.
func (Clock) Now() time.Time { return time.Now() }

// Fetch gets the segments that are missing or known to be damaged here from the nodes of q. log gets what is wrong with copies,
// and what they replace.
func (l *Local) Fetch(ctx context.Context, q Quorum, progress Progress, log *slog.Logger) (syncer.Status, error) {
	l.offers.quorum, l.log = q, log
	s := syncer.New(syncer.Config{Peers: l.offers, Fetcher: l.cluster.Fetcher(),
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

// offers gives the syncer and repairs what the nodes have answered already, with a committed txid also for those of 2.x.
type offers struct {
	*peers.Peers
	quorum Quorum
}

func (o *offers) Of(context.Context, peers.Journal) (peers.List, error) {
	list := peers.List{Nodes: len(o.quorum.Nodes)}
	for _, n := range o.quorum.Nodes {
		if n.Listed && n.Formatted {
			list.Peers = append(list.Peers, n.Peer)
		}
	}
	if len(list.Peers) == 0 {
		return list, errors.New("no other node lists its segments: see 'journalnode status'")
	}
	return list, nil
}

func (o *offers) Manifest(_ context.Context, peer peers.Peer, _ peers.Journal, _ storage.TxID) (peers.Manifest, error) {
	n := o.quorum.Nodes[slices.IndexFunc(o.quorum.Nodes, func(n Node) bool { return n.Peer == peer })]
	return peers.Manifest{Segments: n.Segments, Committed: o.quorum.Committed(), URL: n.URL}, nil
}

// Holders needs no RPC, which a secure cluster refuses to an operator.
func (o *offers) Holders(_ context.Context, jid string, info storage.StorageInfo, first storage.TxID) (list []quorum.Holder, _ int, _ error) {
	for _, n := range o.quorum.Nodes {
		if !n.Listed || !n.Formatted {
			continue
		}
		h := quorum.Holder{Node: n.Address, URL: n.URL + peers.Download{JournalID: jid, First: first, Of: &info, Want: peers.EvenDamaged}.Page()}
		if i := slices.IndexFunc(n.Segments, func(r storage.Range) bool { return r.First == first }); i >= 0 {
			h.Finalized, h.Last = true, n.Segments[i].Last
		}
		list = append(list, h)
	}
	return list, 0, nil
}
