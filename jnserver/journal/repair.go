package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gojn/internal/cluster/quorum"
	"gojn/storage"
	"gojn/storage/editlog"
)

// A segment that cannot be trusted is repaired from the copies of other nodes. That needs no writer, and changes no epoch and no
// record of a recovery that is not over. The journal's lock is held to begin and to install, not while other nodes are asked.
// Package quorum decides which copies count.

const (
	// recoveryRepair is how long a recovery waits for a repair: less than the 120 s of dfs.qjournal.prepare-recovery.timeout.ms.
	recoveryRepair = 100 * time.Second
	// idleRepair is how long any other repair may take.
	idleRepair = time.Hour
	// A writer goes on when a majority has promised its epoch. For the other nodes a cut waits so many pauses.
	promisePause, promisePauses = 250 * time.Millisecond, 20
)

type (
	// SegmentRepaired is a segment whose file was replaced by one that is whole up to Last. Filled transactions came from the nodes
	// From.
	SegmentRepaired struct {
		Name   string
		Last   storage.TxID
		Filled int64
		From   string
	}
	// SegmentCut is a segment in progress that has lost what it had after Last, for Reason. Kept is the name of the old file.
	SegmentCut struct {
		Name, Kept string
		Last       storage.TxID
		Reason     string
	}
	// RepairFailed is a segment that stays as it is for now.
	RepairFailed struct {
		Name string
		Err  error
	}
)

func (SegmentRepaired) event() {}
func (SegmentCut) event()      {}
func (RepairFailed) event()    {}

// errNotPromised is a cut that waits for nodes to promise the recovery's epoch.
var errNotPromised = errors.New("the recovery has not reached all nodes")

// Repair tries once to repair the segment at first, if it is one of Snapshot.Bad and there are Env.Holders. fetcher downloads the
// copies; nil: Env.Fetcher does. The error is also in BadSegment.NotRepaired.
func (j *Journal) Repair(ctx context.Context, first storage.TxID, fetcher SegmentFetcher) error {
	if fetcher == nil {
		fetcher = j.env.Fetcher
	}
	ctx, cancel := j.within(ctx, idleRepair)
	defer cancel()
	return j.noteRepair(first, j.repair(ctx, first, 0, fetcher))
}

// repairForRecovery is Repair for the recovery of that epoch, which waits for it.
func (j *Journal) repairForRecovery(ctx context.Context, first storage.TxID, epoch storage.Epoch) {
	ctx, cancel := j.within(ctx, recoveryRepair)
	defer cancel()
	err := j.repair(ctx, first, epoch, j.env.Fetcher)
	for n := 0; n < promisePauses && errors.Is(err, errNotPromised) && j.env.Within != nil; n++ {
		pause, cancel := j.env.Within(ctx, promisePause)
		<-pause.Done()
		cancel()
		err = j.repair(ctx, first, epoch, j.env.Fetcher)
	}
	_ = j.noteRepair(first, err) // the answer to the recovery has it
}

// noteRepair records why a segment is not repaired. If it was replaced meanwhile, that is no error.
func (j *Journal) noteRepair(first storage.TxID, err error) error {
	if err == nil {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	i := slices.IndexFunc(j.trust.bad, func(b BadSegment) bool { return b.First == first })
	if i < 0 {
		return nil
	}
	if !j.closed.Load() && !errors.Is(err, context.Canceled) {
		j.trust.bad = slices.Clone(j.trust.bad)
		j.trust.bad[i].NotRepaired = err
		j.publish()
		j.emit(RepairFailed{Name: j.trust.bad[i].Name, Err: err})
	}
	return err
}

// repairing is one attempt to repair a segment.
type repairing struct {
	*gathering
	segment storage.Segment
	gone    bool          // it is finalized, and has no file
	epoch   storage.Epoch // of the recovery that waits, 0 if none does
	// end is where the segment must end, InvalidTxID if only its file can tell.
	end storage.TxID
}

// replacement is the file that will take the place of the damaged one.
type replacement struct {
	merge editlog.Merge
	editlog.Merged
	finalize bool       // the damaged one is in progress, and this one finalized
	cut      quorum.Cut // Yes: it may lack transactions that the damaged one had
}

// repair is one attempt. It does nothing for a segment that can be trusted.
func (j *Journal) repair(ctx context.Context, first storage.TxID, epoch storage.Epoch, fetcher SegmentFetcher) (err error) {
	if j.env.Holders == nil {
		return nil
	}
	r := &repairing{epoch: epoch}
	var files *storage.Repair
	var own quorum.Holder
	var info storage.StorageInfo
	err = j.withLockSilent(opSync, func() (err error) {
		if files != nil { // the call begins again
			j.endRepair(files)
		}
		if files, err = j.beginRepair(first, r); files != nil {
			own, info = j.ownCopy(r), j.dir.Info()
		}
		return err
	})
	if files == nil {
		return err
	}
	defer func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.endRepair(files)
	}()
	if err != nil {
		return err
	}
	if epoch == 0 && j.besideNamesake() {
		return errors.New("a format was undone here, and other nodes may still have the journal that it made: start a NameNode")
	}
	if r.gathering, err = j.newGathering(files, first, own, fetcher); err != nil {
		return err
	}
	with, err := r.find(ctx, info)
	if err == nil {
		err = files.Build(with.merge, with.Last)
	}
	if err != nil {
		return r.explain(err)
	}
	return j.withLockSilent(opSync, func() error { return j.install(r, with) })
}

// beginRepair fills in what is known here of a segment. It returns nil if there is nothing to repair.
func (j *Journal) beginRepair(first storage.TxID, r *repairing) (*storage.Repair, error) {
	if err := j.checkUsable(); err != nil {
		return nil, err
	}
	seg, here, err := j.find(first)
	bad, isBad := j.trust.of(first)
	if err != nil || !isBad || j.open != nil && j.open.first == first {
		return nil, err
	}
	if !here {
		seg, _ = storage.ParseSegmentName(bad.Name)
	}
	r.segment, r.gone, r.end = seg, !here && !seg.InProgress, seg.Last
	if seg.InProgress {
		record, accepted, err := j.paxos(first)
		if err != nil {
			return nil, err
		}
		if had, ok := j.trust.written[first]; accepted {
			r.end = record.End
		} else if ok {
			r.end = had.last
		}
	}
	return storage.NewRepair(j.dir, seg, r.epoch != 0)
}

// endRepair removes the files of a repair. What that fails at, the next download removes.
func (j *Journal) endRepair(files *storage.Repair) {
	if files.End() == nil && !j.closed.Load() {
		_ = j.dir.ClearSync()
	}
}

// ownCopy is Holder with what only the lock's owner knows.
func (j *Journal) ownCopy(r *repairing) quorum.Holder {
	own := j.Holder(r.segment.First)
	own.Had = max(own.Had, r.end)
	if !r.segment.InProgress {
		own.Finalized, own.Last = true, r.segment.Last
	}
	return own
}

// find gathers copies until there is a replacement.
func (r *repairing) find(ctx context.Context, info storage.StorageInfo) (with replacement, err error) {
	if r.All[0].End() != storage.InvalidTxID && r.Contents[0].GoesOnAfter(r.end) {
		return with, fmt.Errorf("%w: %s has txid %d, although it ends at %d", storage.ErrDisputed, r.segment.Name, r.end+1, r.end)
	}
	limit := idleRepair
	if r.epoch != 0 {
		limit = recoveryRepair
	}
	filled, err := r.gather(ctx, info, limit, func() (_ bool, err error) {
		with.merge, with.Merged, err = r.Merge(0, r.end)
		return with.Complete, err
	})
	if filled || err != nil {
		return with, err
	}
	for _, i := range r.Decided(r.epoch != 0) {
		merge, merged, err := r.Merge(i, r.All[i].End())
		if merged.Complete || err != nil {
			decided := quorum.Cut{Verdict: quorum.Yes, Reason: r.All[i].Node + " has the copy that a writer has decided on"}
			return replacement{merge: merge, Merged: merged, finalize: r.All[i].Finalized, cut: decided}, err
		}
	}
	if with.cut = r.MayCut(with.Last, with.End, r.epoch); with.cut.Verdict == quorum.Yes {
		return with, nil
	}
	if with.cut.Soon {
		r.problems = append(r.problems, errNotPromised)
	}
	if r.epoch != 0 && r.segment.InProgress {
		r.problems = append(r.problems, errors.New("it is not cut off: "+with.cut.Reason))
	}
	return with, lacks(with.Last + 1)
}

// install puts the replacement in place, unless something that it was decided by has changed meanwhile.
func (j *Journal) install(r *repairing, with replacement) error {
	if err := j.checkUsable(); err != nil {
		return err
	}
	first, cuts := r.segment.First, with.cut.Verdict == quorum.Yes
	was, now := r.All[0], j.ownCopy(r)
	if _, bad := j.trust.of(first); !bad || j.open != nil && j.open.first == first || now.End() != was.End() ||
		cuts && (now.Promised != was.Promised || now.Had != was.Had) {
		return fmt.Errorf("%w: a writer has come meanwhile", storage.ErrSyncSkipped)
	}
	name, keep := r.segment.Name, storage.SuffixStale
	if with.finalize || r.gone {
		download := r.files.AsFinalized(with.Last)
		refused, aside, err := j.dir.PromoteSynced([]*storage.SyncDownload{download})
		if now, _, _ := j.dir.Find(first); now != download.Segment { // else only what follows the rename has failed
			return errors.Join(append(refused, err, storage.ErrSyncSkipped)...)
		}
		j.setAside(aside)
		name, cuts = download.Name, false
	} else {
		if r.files.Proof = with.cut.Reason; !cuts {
			r.files.Proof, keep = "it has all that can be read of that file, and copies of the same history fill the holes", ""
		} else if with.cut.Torn {
			keep = storage.SuffixTorn
		}
		if err := r.files.Install(keep); err != nil {
			return err
		}
	}
	if cuts {
		j.emit(SegmentCut{Name: name, Kept: name + keep, Last: with.Last, Reason: with.cut.Reason})
	} else {
		j.emit(SegmentRepaired{Name: name, Last: with.Last, Filled: with.Filled, From: r.sources()})
	}
	j.repaired(first, with.Last, with.finalize || !r.segment.InProgress)
	return nil
}

// repaired records a segment whose file is whole up to last now.
func (j *Journal) repaired(first, last storage.TxID, finalized bool) {
	switch {
	case finalized:
		j.fetched(first, last)
	case last < first:
		j.trust.forget(first)
		if j.highestIn == first {
			j.setHighest(storage.InvalidTxID, first-1)
		}
	default:
		j.trust.forget(first)
		j.trust.written[first] = written{last: last}
		if j.highestIn == first || last >= j.highest {
			j.setHighest(first, last)
		}
	}
	j.emit(SegmentTrusted{First: first, End: last})
}
