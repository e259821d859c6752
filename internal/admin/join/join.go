package join

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"gojn/internal/admin"
)

// Fill formats the directory and fetches the segments, unless the running node has it open and does that itself. Each step is whole
// or not made, so that the node can start, or Fill go on, after an interruption.
func (p *Plan) Fill(ctx context.Context, progress admin.Progress, log *slog.Logger) (err error) {
	if p.self.Formatted {
		return nil
	}
	local, err := p.cluster.OpenLocal(p.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, local.Close()) }()
	if p.Format {
		if err := local.FormatLikePeer(p.info); err != nil {
			return err
		}
	}
	for _, n := range p.quorum.Nodes { // a writer that the others have fenced stays fenced
		if err := local.LearnPromise(n.Promised); err != nil {
			return err
		}
	}
	status, err := local.Fetch(ctx, p.quorum, progress, log)
	p.Fetched = status.Synced
	if left := status.Missing + status.Disputed; err == nil && left > 0 {
		err = fmt.Errorf("no node sent a good copy of %d of the segments: run 'journalnode fsck', and this command again", left)
	}
	return err
}

// Wait looks at the nodes until this one counts and has fetched what was written meanwhile, or until the deadline; at least once.
// changed is called with each new Next.
func (p *Plan) Wait(ctx context.Context, deadline time.Time, changed func(next string)) error {
	for before := ""; ; before = p.Next {
		status, err := p.cluster.StatusOf(ctx, p.quorum.Journal)
		if err != nil {
			return err
		}
		if done := p.update(status); done || time.Now().After(deadline) {
			return nil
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
func (p *Plan) update(status admin.Status) bool {
	var self admin.NodeStatus
	var all []admin.Node
	for _, n := range status.Nodes {
		if all = append(all, n.Node); n.Peer == p.self.Peer {
			self = n
		}
	}
	switch p.Counts, p.Next = self.InQuorum, ""; {
	case self.Reachable && self.Error != "":
		p.Next = "repair this node: " + self.Error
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
