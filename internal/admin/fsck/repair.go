package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/owner"
	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/extension/offline"
	"gojn/storage"
	"gojn/storage/vfs"
)

// A Repair holds the options for repairing a directory.
type Repair struct {
	// Cluster gives access to the other nodes. It may be nil.
	Cluster *admin.Cluster
	// FS contains the directory. If nil, it defaults to Cluster.FS or else to the operating system's file system.
	FS vfs.FS
	// From lists additional sources of segments, such as NameNode directories and backups.
	From []Source
	// DryRun computes the plan without executing it. AcceptLoss permits steps that may lose edits. WentBack declares
	// that the directory was restored from an old copy.
	DryRun, AcceptLoss, WentBack bool
	// ZKFCsStopped is set if the operator has passed diagnose.ConfirmZKFCs.
	ZKFCsStopped bool
	// HistoryOf names the node whose edit log replaces the local one where the two diverge.
	HistoryOf string
	// LastTxID, if not 0, is where that edit log ends. Later segments are discarded, on the node named by HistoryOf too.
	LastTxID storage.TxID
	Progress admin.Progress
	// Show is called with the plan before its first step runs.
	Show func(Report)
	// Warn, if not nil, is called before Show with each risk that does not stop the repair.
	Warn func(string)
}

// Directory repairs the journal in root and then checks it again. Its JournalNode, whether gojn or Java, must be
// stopped. Each step is atomic and the vote is restored last, so after an interruption the node can start or the repair
// can be run again.
func (o Repair) Directory(ctx context.Context, root string) (_ Report, err error) {
	o.FS = cmp.Or(o.FS, localFS(o.Cluster))
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	ctx = context.WithValue(ctx, abortKey{}, abort)
	defer func() {
		if errors.Is(err, fs.ErrPermission) {
			err = fmt.Errorf("%w; %s", err, owner.Remedy(o.FS, root))
		}
	}()
	var m *offline.Dir
	if !o.DryRun {
		if m, err = o.lock(root); err != nil {
			return Report{}, err
		}
		defer func() { err = errors.Join(err, m.Close()) }()
	}
	d, err := readDirectory(ctx, o.FS, root, o.Progress)
	if err != nil {
		return Report{}, err
	}
	p := &plan{Repair: o, dir: d, view: newClusterView(ctx, o.Cluster, d, !o.DryRun)}
	defer func() { p.tail.close() }()
	found := d.fullReport(p.view)
	p.build(ctx)
	p.checkNameNodes(ctx)
	if ctx.Err() != nil {
		return Report{}, context.Cause(ctx)
	}
	for _, s := range p.steps {
		found.Plan = append(found.Plan, s.text)
	}
	o.Show(found)
	if o.DryRun || len(p.steps) == 0 {
		return p.finish(found), nil
	}
	for _, s := range p.steps {
		if err := context.Cause(ctx); err != nil {
			return Report{}, err
		}
		if err := s.do(ctx, m); err != nil {
			return Report{}, fmt.Errorf("%s: %w; fix the cause, and run the command again", s.text, err)
		}
	}
	r, err := checkDirectory(ctx, o.FS, o.Cluster, root, o.Progress)
	r.addRepaired(found.Findings)
	r.Plan = found.Plan
	r.Kept = m.Kept()
	r.Next = p.next
	return p.finish(r), err
}

func (o Repair) lock(root string) (*offline.Dir, error) {
	if err := owner.Check(o.FS, root); err != nil {
		return nil, err
	}
	var m *offline.Dir
	err := owner.RemoveForeignLock(o.FS, root)
	if err == nil {
		m, err = offline.Lock(o.FS, root, jnserver.LockOwner(), time.Now())
	}
	if errors.Is(err, vfs.ErrLocked) {
		return nil, fmt.Errorf("a running node has %s open: %s", root, fault.StopSafely)
	}
	return m, err
}

// finish adds the plan's refusals to r, and replaces any advice to run the repair that was just attempted.
func (p *plan) finish(r Report) Report {
	r.Next = p.next
	if p.DryRun {
		r.Next = nil
	}
	for i := range r.Findings {
		switch f := &r.Findings[i]; {
		case f.Repaired || p.DryRun || f.Problem == Unchecked:
		case slices.ContainsFunc(p.refused.Findings, func(refusal Finding) bool { return refusal.Range == f.Range || p.canceled }):
			f.Next = ""
		case f.Problem == Damaged && f.Range == storage.Range{} && p.AcceptLoss:
			f.Next = "start this node, and run the same repair on each of the other nodes"
		case f.Repairable():
			f.Reason += "; no reachable node or --from path has an intact copy"
			f.Next = adviceNoCopy
		}
	}
	r.Findings = append(r.Findings, p.refused.Findings...)
	for _, refusal := range p.rejected.Findings { // mention a rejected file only if it could have fixed a finding
		wouldFix := func(f Finding) bool {
			return !f.Repaired && f.Range.First <= refusal.Range.Last && refusal.Range.First <= f.Range.Last
		}
		if slices.ContainsFunc(r.Findings, wouldFix) {
			r.Findings = append(r.Findings, refusal)
		}
	}
	return r
}
