// Package repair rebuilds a damaged, missing, or unverified segment from the copies on other nodes. The Java
// JournalNode has no equivalent.
//
// A repair needs no NameNode, and never changes an epoch or the record of an unfinished recovery. Except in Refill, it
// holds the journal's lock only to begin and to finish, and not while it queries other nodes. Package quorum decides
// which copies may be used, and package fetch manages the files.
//
// fsck repairs a stopped node with the same [CopySet].
package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/extension/formatcopy"
	"gojn/jnserver/journal"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/editlog"
)

const (
	// recoveryRepairTimeout is how long a recovery waits for a repair. It is below the 120-second default of
	// dfs.qjournal.prepare-recovery.timeout.ms.
	recoveryRepairTimeout = 100 * time.Second
	// backgroundRepairTimeout is the timeout for a repair for which no recovery is waiting.
	backgroundRepairTimeout = time.Hour
	// A NameNode proceeds once a majority has promised its epoch, but truncating a segment can require the promises of
	// all nodes. These constants control the retries while the remaining promises arrive.
	promiseRetryDelay = 250 * time.Millisecond
	maxPromiseRetries = 20
)

// errNotPromised means that a segment cannot be truncated until all nodes have promised the recovery's epoch.
var errNotPromised = errors.New("the recovery has not reached all nodes")

// A Repairer repairs the segments of one journal. It implements journal.Repairs and is safe for concurrent use.
type Repairer struct {
	journal   journal.Access
	dir       storage.Access
	downloads *fetch.Downloads
	copies    *formatcopy.Copies
	holders   Holders
}

// New returns a Repairer for the journal. If holders is nil, the Repairer repairs nothing and only responds to other
// nodes.
func New(j journal.Access, d storage.Access, downloads *fetch.Downloads, copies *formatcopy.Copies, holders Holders) *Repairer {
	return &Repairer{j, d, downloads, copies, holders}
}

// Repair makes one attempt to repair the segment that starts at txid first, if it is listed in Snapshot.Bad. It
// downloads copies with fetcher, or with Env.Fetcher if fetcher is nil. A failure is also recorded in
// BadSegment.NotRepaired.
func (p *Repairer) Repair(ctx context.Context, first storage.TxID, fetcher journal.SegmentFetcher) error {
	if fetcher == nil {
		fetcher = p.journal.Env().Fetcher
	}
	ctx, cancel := p.journal.Within(ctx, backgroundRepairTimeout)
	defer cancel()
	err := p.repair(ctx, first, 0, fetcher)
	return p.recordFailure(first, err)
}

// ForRecovery is like Repair, but runs while the recovery with the given epoch is waiting. It has a shorter timeout,
// and may truncate transactions that provably were never acknowledged.
func (p *Repairer) ForRecovery(ctx context.Context, first storage.TxID, epoch storage.Epoch) {
	env := p.journal.Env()
	ctx, cancel := p.journal.Within(ctx, recoveryRepairTimeout)
	defer cancel()
	err := p.repair(ctx, first, epoch, env.Fetcher)
	for n := 0; n < maxPromiseRetries && errors.Is(err, errNotPromised) && env.Within != nil; n++ {
		pause, cancel := env.Within(ctx, promiseRetryDelay)
		<-pause.Done()
		cancel()
		err = p.repair(ctx, first, epoch, env.Fetcher)
	}
	_ = p.recordFailure(first, err) // the response to the NameNode includes the recorded error
}

// recordFailure records err as the reason why a segment was not repaired, and returns it. It returns nil instead if the
// segment no longer needs a repair.
func (p *Repairer) recordFailure(first storage.TxID, err error) error {
	if err == nil {
		return nil
	}
	p.journal.Hold(func() {
		if !p.journal.IsUntrusted(first) {
			err = nil
		} else if !p.journal.Closed() && !errors.Is(err, context.Canceled) {
			p.journal.NotRepaired(first, err)
		}
	})
	return err
}

// attempt holds the state of one attempt to repair a segment.
type attempt struct {
	*collector
	segment *journal.Untrusted
	epoch   storage.Epoch // epoch of the waiting recovery, or 0 if there is none
}

// A replacement describes the file that will replace the damaged file.
type replacement struct {
	merge editlog.Merge
	editlog.Merged
	finalize bool       // a finalized file replaces an in-progress file
	cut      quorum.Cut // if the verdict is Yes, transactions of the damaged file may be dropped
}

// repair makes one attempt to repair a segment. It does nothing unless the segment is damaged, missing, or unverified.
func (p *Repairer) repair(ctx context.Context, first storage.TxID, epoch storage.Epoch, fetcher journal.SegmentFetcher) (err error) {
	if p.holders == nil {
		return nil
	}
	r := &attempt{epoch: epoch}
	var files *fetch.Replacement
	var own quorum.Holder
	var info storage.StorageInfo
	err = p.journal.Change(func() (err error) {
		if files != nil { // Change is retrying this function
			p.endRepair(files)
		}
		files, err = p.beginRepair(first, r)
		if files != nil {
			own = p.localCopy(r)
			info = p.dir.Info()
		}
		return err
	})
	if files == nil {
		return err
	}
	defer p.journal.Hold(func() { p.endRepair(files) })
	if err != nil {
		return err
	}
	if epoch == 0 && p.copies.NamespaceAmbiguous(p.journal.Published().Writer) {
		return errors.New("a format was undone here, and other nodes may still have the journal that it made: run 'journalnode status'")
	}
	r.collector, err = p.newCollector(files, first, own, fetcher)
	if err != nil {
		return err
	}
	repl, err := r.findReplacement(ctx, info)
	if err != nil {
		return r.withProblems(err)
	}
	if err := files.Build(repl.merge, repl.Last); err != nil {
		return r.withProblems(err)
	}
	return p.journal.Change(func() error { return p.install(r, repl) })
}

// beginRepair sets r.segment and prepares the files for the repair. It returns nil if there is nothing to repair.
func (p *Repairer) beginRepair(first storage.TxID, r *attempt) (_ *fetch.Replacement, err error) {
	if err := p.journal.CheckUsable(); err != nil {
		return nil, err
	}
	r.segment, err = p.journal.FindUntrusted(first)
	if r.segment == nil {
		return nil, err
	}
	return p.downloads.BeginReplacement(r.segment.Segment, r.epoch != 0)
}

// endRepair removes the temporary files of a repair. It ignores errors, because leftover files are removed when
// edits.sync/ is next cleared.
func (p *Repairer) endRepair(files *fetch.Replacement) {
	if files.End() == nil {
		_ = p.downloads.ClearSync()
	}
}

// localCopy is like Holder, but adds the segment's expected end, which is available only under the journal's lock.
func (p *Repairer) localCopy(r *attempt) quorum.Holder {
	own := p.Holder(r.segment.First)
	own.Had = max(own.Had, r.segment.End)
	if !r.segment.InProgress {
		own.Finalized = true
		own.Last = r.segment.Last
	}
	return own
}

// findReplacement collects copies and chooses a replacement. It prefers to fill the damaged parts of the local file.
// Failing that, it takes a copy that a NameNode has finalized or chosen in a recovery. As a last resort, it truncates
// the local file if that is provably safe.
func (r *attempt) findReplacement(ctx context.Context, info storage.StorageInfo) (repl replacement, err error) {
	if r.All[0].End() != storage.InvalidTxID && r.Contents[0].GoesOnAfter(r.segment.End) {
		return repl, fmt.Errorf("%w: %s has txid %d, although it ends at %d",
			storage.ErrDisputed, r.segment.Name, r.segment.End+1, r.segment.End)
	}
	limit := backgroundRepairTimeout
	if r.epoch != 0 {
		limit = recoveryRepairTimeout
	}
	filled, err := r.collect(ctx, info, limit, func() (_ bool, err error) {
		repl.merge, repl.Merged, err = r.Merge(0, r.segment.End)
		return repl.Complete, err
	})
	if filled || err != nil {
		return repl, err
	}
	for _, i := range r.ReplacementCandidates(r.epoch != 0) {
		merge, merged, err := r.Merge(i, r.All[i].End())
		if merged.Complete || err != nil {
			decided := quorum.Cut{Verdict: quorum.Yes, Reason: r.All[i].Node + " has the copy that a NameNode finalized or recovered"}
			return replacement{merge: merge, Merged: merged, finalize: r.All[i].Finalized, cut: decided}, err
		}
	}
	repl.cut = r.MayTruncate(repl.Last, repl.End, r.epoch)
	if repl.cut.Verdict == quorum.Yes {
		return repl, nil
	}
	if repl.cut.AwaitsPromises {
		r.problems = append(r.problems, errNotPromised)
	}
	if r.epoch != 0 && r.segment.InProgress {
		r.problems = append(r.problems, errors.New("it is not cut off: "+repl.cut.Reason))
	}
	return repl, missingTxError(repl.Last + 1)
}

// install installs the replacement, unless the local state on which it was based has changed. The caller must hold the
// journal's lock.
func (p *Repairer) install(r *attempt, repl replacement) error {
	if err := p.journal.CheckUsable(); err != nil {
		return err
	}
	first := r.segment.First
	truncates := repl.cut.Verdict == quorum.Yes
	was := r.All[0]
	now := p.localCopy(r)
	truncationOutdated := truncates && (now.Promised != was.Promised || now.Had != was.Had)
	if !p.journal.IsUntrusted(first) || now.End() != was.End() || truncationOutdated {
		return fmt.Errorf("%w: a NameNode has called in the meantime", fetch.ErrSyncSkipped)
	}
	name := r.segment.Name
	backupSuffix := storage.SuffixStale
	if repl.finalize || r.segment.Gone {
		download := r.files.AsFinalized(repl.Last)
		refused, aside, err := p.downloads.PromoteSynced([]*fetch.Download{download})
		// If the segment is in the index, the repair has succeeded even if a step after the rename failed.
		if indexed, _, _ := p.dir.Find(first); indexed != download.Segment {
			return errors.Join(append(refused, err, fetch.ErrSyncSkipped)...)
		}
		p.journal.Superseded(aside)
		name = download.Name
		truncates = false
	} else {
		r.files.Proof = repl.cut.Reason
		if !truncates {
			r.files.Proof = "the new file contains every readable transaction of the corrupt file, and the rest from matching copies"
			backupSuffix = ""
		} else if repl.cut.Torn {
			backupSuffix = storage.SuffixTorn
		}
		if err := r.files.Install(backupSuffix); err != nil {
			return err
		}
	}
	if truncates {
		p.journal.Emit(journal.SegmentCut{Name: name, Kept: name + backupSuffix, Last: repl.Last, Reason: repl.cut.Reason})
	} else {
		p.journal.Emit(journal.SegmentRepaired{Name: name, Last: repl.Last, Filled: repl.Filled, From: r.sources()})
	}
	if repl.finalize || !r.segment.InProgress {
		p.journal.Arrived(first, repl.Last)
	} else {
		p.journal.Repaired(first, repl.Last)
	}
	p.journal.Emit(journal.SegmentTrusted{First: first, End: repl.Last})
	return nil
}

// Refill rewrites a damaged segment that a recovery downloaded from url, taking the unreadable transactions from the
// local copy or from other nodes. The caller must hold the journal's lock.
func (p *Repairer) Refill(ctx context.Context, d *storage.Download, accept journal.SegmentState, url string) error {
	seg, found, err := p.dir.Find(accept.Start)
	if err != nil {
		return err
	}
	if !found {
		seg = storage.Segment{First: accept.Start, InProgress: true, Name: storage.InProgressName(accept.Start)}
	}
	files, err := p.downloads.BeginReplacement(seg, true)
	if err != nil {
		return err
	}
	defer p.endRepair(files)
	g, err := p.newCollector(files, accept.Start, p.Holder(accept.Start), p.journal.Env().Fetcher)
	if err != nil {
		return err
	}
	var moveErr error
	content, err := files.Receive(func(w io.Writer) { moveErr = d.MoveTo(w) })
	if err := cmp.Or(err, moveErr); err != nil {
		return err
	}
	base := g.Add(quorum.Holder{Node: url, Finalized: !accept.InProgress, Last: accept.End}, content)
	var merge editlog.Merge
	var merged editlog.Merged
	ctx, cancel := p.journal.Within(ctx, journal.OtherSources)
	defer cancel()
	filled, err := g.collect(ctx, p.dir.Info(), journal.OtherSources, func() (_ bool, err error) {
		merge, merged, err = g.Merge(base, accept.End)
		return merged.Complete, err
	})
	if !filled {
		return g.withProblems(cmp.Or(err, missingTxError(merged.Last+1)))
	}
	damage := fmt.Errorf("the downloaded segment was corrupt, and has been repaired with %d transactions from other nodes", merged.Filled)
	p.journal.Emit(journal.SourceFailed{State: accept, From: url, Err: damage})
	_, err = merge.To(d)
	return err
}
