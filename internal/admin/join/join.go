package join

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/status"
	"gojn/storage/vfs"
)

// Fill formats the directory and fetches the segments, unless the running node has it open and does that itself. Each step is whole
// or not made, so that the node can start, or Fill go on, after an interruption.
func (p *Plan) Fill(ctx context.Context, progress admin.Progress, log *slog.Logger) error {
	if p.self.Formatted {
		return nil
	}
	// A running node locks a new directory as soon as a client asks for the journal, so that one is made out of its sight.
	fsys, edits, root := p.cluster.FS, filepath.Dir(p.Dir), p.Dir
	if _, err := fsys.Stat(p.Dir); errors.Is(err, os.ErrNotExist) {
		root = filepath.Join(edits, ".joining", p.Journal)
	}
	local, err := p.cluster.OpenLocal(root)
	if err != nil {
		return err
	}
	err = p.fill(ctx, local, progress, log)
	if root == p.Dir || errors.Is(err, vfs.ErrLocked) { // by another join
		return err
	}
	if local.Snapshot().Info == p.info {
		err = errors.Join(err, fsys.Rename(root, p.Dir), fsys.SyncDir(edits))
	}
	err = errors.Join(err, fsys.RemoveAll(root))
	_ = fsys.Remove(filepath.Dir(root)) // unless another journal is in it
	return err
}

// fill closes local.
func (p *Plan) fill(ctx context.Context, local *admin.Local, progress admin.Progress, log *slog.Logger) (err error) {
	defer func() { err = errors.Join(err, local.Close()) }()
	if p.Format && local.Snapshot().Info != p.info { // a join that was killed may have done it
		if err := local.FormatLikePeer(p.info); err != nil {
			return err
		}
	}
	for _, n := range p.quorum.Nodes { // a writer that the others have fenced stays fenced
		if err := local.LearnPromise(n.Promised); err != nil {
			return err
		}
	}
	result, err := local.Fetch(ctx, p.quorum, progress, log)
	p.Fetched = result.Synced
	if left := result.Missing + result.Disputed; err == nil && left > 0 {
		err = fmt.Errorf("no node sent a good copy of %d of the segments: run 'journalnode fsck', and this command again", left)
	}
	return err
}

// Wait looks at the nodes until this one counts and has fetched what was written meanwhile, or until the deadline; at least once.
// changed is called with each new Next. roller may be nil.
func (p *Plan) Wait(ctx context.Context, deadline time.Time, roller *status.Roller, changed func(next string)) error {
	for before := ""; ; before = p.Next {
		d, err := status.Diagnose(ctx, p.cluster, p.quorum.Journal)
		if err != nil {
			return err
		}
		if done := p.update(d); done || time.Now().After(deadline) {
			return nil
		}
		if roller != nil && roller.Roll(ctx, []diagnose.Diagnosis{d}, func(n diagnose.Node) bool { return n.Peer == p.self.Peer }) {
			p.Next = before // not said
			continue
		}
		if p.Next != before {
			changed(p.Next)
		}
		if err := admin.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// update reports whether there is nothing more to wait for.
func (p *Plan) update(d diagnose.Diagnosis) bool {
	var self diagnose.Node
	var all []admin.Node
	for _, n := range d.Nodes {
		if all = append(all, n.Node); n.Peer == p.self.Peer {
			self = n
		}
	}
	switch p.Counts, p.Next = self.InQuorum, ""; {
	case self.Reachable && self.Error != "":
		p.Next = "run 'journalnode status', because the state of this node is not known: " + self.Error
	case !p.Counts:
		p.Next = next(self.Node, all, p.Journal)
	case len(self.Gaps) == 0:
		return true
	case p.cluster.Settings.Sync.Enabled:
		p.Next = "the node fetches txids " + admin.ListRanges(self.Gaps)
	default:
		p.Next = "txids " + admin.ListRanges(self.Gaps) + " stay on other nodes only, unless dfs.journalnode.enable.sync is true"
		return true
	}
	return false
}
