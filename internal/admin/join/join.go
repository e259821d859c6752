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

// Fill formats the journal's directory, if necessary, and downloads the missing segments. It does nothing if the
// running node has the formatted journal open, since downloading segments is then the node's job. Each step is atomic,
// so after an interruption the node can start or Fill can be run again.
func (p *Plan) Fill(ctx context.Context, progress admin.Progress, log *slog.Logger) error {
	if p.self.Formatted {
		return nil
	}
	// A running node locks a new directory as soon as a client asks for the journal. So build the directory under
	// another path, and rename it afterwards.
	root := p.Dir
	fsys := p.cluster.FS
	edits := filepath.Dir(p.Dir)
	if _, err := fsys.Stat(p.Dir); errors.Is(err, os.ErrNotExist) {
		root = filepath.Join(edits, ".joining", p.Journal)
	}
	local, err := p.cluster.OpenLocal(root)
	if err != nil {
		return err
	}
	err = p.fill(ctx, local, progress, log)
	if root == p.Dir || errors.Is(err, vfs.ErrLocked) { // ErrLocked means that another join command is using root
		return err
	}
	if local.Snapshot().Info == p.info {
		err = errors.Join(err, fsys.Rename(root, p.Dir), fsys.SyncDir(edits))
	}
	err = errors.Join(err, fsys.RemoveAll(root))
	_ = fsys.Remove(filepath.Dir(root)) // fails harmlessly if another journal is being built there
	return err
}

// fill formats the local journal if necessary, records the other nodes' promised epochs, and downloads the segments. It
// closes local before returning.
func (p *Plan) fill(ctx context.Context, local *admin.Local, progress admin.Progress, log *slog.Logger) (err error) {
	defer func() { err = errors.Join(err, local.Close()) }()
	if p.Format && local.Snapshot().Info != p.info { // an interrupted join may have formatted the journal already
		if err := local.FormatLikePeer(p.info); err != nil {
			return err
		}
	}
	for _, n := range p.quorum.Nodes { // a NameNode that other nodes have fenced must be fenced here too
		if err := local.LearnPromise(n.Promised); err != nil {
			return err
		}
	}
	result, err := local.Fetch(ctx, p.quorum, progress, log)
	p.Fetched = result.Synced
	if left := result.Missing + result.Disputed; err == nil && left > 0 {
		err = fmt.Errorf("%d of the segments could not be downloaded intact from any node: "+
			"run 'journalnode fsck', then run this command again", left)
	}
	return err
}

// Wait polls the nodes until the local node is in the quorum and, if sync is enabled, has fetched the segments written
// in the meantime. It stops at the deadline, but always polls at least once. While waiting, it calls changed with each
// new value of p.Next. If roller is not nil, Wait uses it to roll the edit log.
func (p *Plan) Wait(ctx context.Context, deadline time.Time, roller *status.Roller, changed func(next string)) error {
	isSelf := func(n diagnose.Node) bool { return n.Peer == p.self.Peer }
	announced := ""
	for {
		d, err := status.Diagnose(ctx, p.cluster, p.quorum.Journal)
		if err != nil {
			return err
		}
		done := p.update(d)
		if done || time.Now().After(deadline) {
			return nil
		}
		rolled := roller != nil && roller.Roll(ctx, []diagnose.Diagnosis{d}, isSelf)
		if rolled {
			p.Next = announced
			continue
		}
		if p.Next != announced {
			changed(p.Next)
			announced = p.Next
		}
		if err := admin.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// update sets p.InQuorum and p.Next from a diagnosis, and reports whether there is nothing left to wait for.
func (p *Plan) update(d diagnose.Diagnosis) bool {
	var self diagnose.Node
	var all []admin.Node
	for _, n := range d.Nodes {
		all = append(all, n.Node)
		if n.Peer == p.self.Peer {
			self = n
		}
	}
	p.InQuorum = self.InQuorum
	p.Next = ""
	switch {
	case self.Reachable && self.Error != "":
		p.Next = "run 'journalnode status', because the state of this node is not known: " + self.Error
	case !p.InQuorum:
		p.Next = nextStep(self.Node, all)
	case len(self.Gaps) == 0:
		return true
	case p.cluster.Settings.Sync.Enabled:
		p.Next = "the node is downloading txids " + admin.FormatRanges(self.Gaps)
	default:
		p.Next = "txids " + admin.FormatRanges(self.Gaps) + " will not be copied to this node unless dfs.journalnode.enable.sync is true"
		return true
	}
	return false
}
