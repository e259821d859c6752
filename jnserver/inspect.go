package jnserver

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/fault"
	"gojn/jnserver/extension/inspect"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

const (
	// diskHangTimeout is how long an inspection may block before the disk is reported as hung. It is a fifth of the
	// NameNode's default write timeout.
	diskHangTimeout = 4 * time.Second
	// slowCallHangTimeout replaces diskHangTimeout while the inspection waits for a call that may have to read a long
	// segment or process every file.
	slowCallHangTimeout = 20 * time.Second
	// downloadHangTimeout replaces diskHangTimeout while the inspection waits for acceptRecovery, which may download
	// from another node. It equals the NameNode's default timeout for that call.
	downloadHangTimeout = 2 * time.Minute
	// testWriteInterval is the minimum time between a failed test write and the next one.
	testWriteInterval = 5 * time.Second
)

// An inspection holds the progress and the latest findings of the checks of a journal's directory. It is guarded by
// writerTracker.mu.
type inspection struct {
	inspect.Findings
	began             time.Time     // start of the running or most recent inspection
	running           chan struct{} // closed when the running inspection ends; nil if none is running
	diskProbed        bool          // the inspection has probed the disk and moved on to lock the journal
	testWriteFailedAt time.Time     // when a test write last failed
}

// Inspect checks a journal's disk and files and saves the findings for Health. The check may hang, so Inspect passes it
// to start, which should run it in the background. Inspect returns a channel that is closed when the inspection ends,
// and the time when it began. If an inspection is already running, Inspect returns its channel and time instead of
// starting another.
func (n *Node) Inspect(j *Journal, start func(task func())) (done <-chan struct{}, began time.Time) {
	w := n.writers
	w.mu.Lock()
	s := w.forJournal(j.ID())
	if s.inspection.running != nil {
		defer w.mu.Unlock()
		return s.inspection.running, s.inspection.began
	}
	running := make(chan struct{})
	began = w.clock.Now()
	problem := s.problem
	s.inspection.running = running
	s.inspection.began = began
	s.inspection.diskProbed = false
	trial := inspect.Trial{Allowed: began.Sub(s.inspection.testWriteFailedAt) >= testWriteInterval}
	if problem != nil {
		trial.Refused = problem.fileErr
	}
	w.mu.Unlock()
	start(func() {
		defer close(running)
		found := j.Inspect(trial, func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			s.inspection.diskProbed = true
		})
		w.mu.Lock()
		defer w.mu.Unlock()
		s.inspection.Findings = found
		s.inspection.running = nil
		if found.Tried && !found.Writable {
			s.inspection.testWriteFailedAt = w.clock.Now()
		}
		if found.Writable && trial.Refused != nil && s.problem == problem {
			s.problem = nil
		}
	})
	return running, began
}

// addTo adds the findings to h and found. The op argument names the call that is running in the journal, or is empty if the
// journal is idle.
func (in *inspection) addTo(h *health.Journal, found *problems, s *journal.Snapshot, op string, now time.Time) {
	h.Newest = damagedSegment(in.Newest)
	if !h.Formatted { // The journal may have been formatted since the inspection.
		h.MovedAside = in.MovedAside
	}
	if err := in.Denied; err != nil {
		found.denied = fault.SegmentDenied.Errorf("a segment cannot be served: %w; correct the file's owner or permissions", err)
	}
	elapsed := now.Sub(in.began)
	if in.running != nil && elapsed >= in.hangTimeout(op) {
		found.disk = fault.DiskFails.Errorf("the disk of %s hangs or is frozen: it has not responded for %s", s.Root,
			elapsed.Truncate(time.Second)).WithRemedy(s.Root)
	} else if in.Disk != nil {
		found.disk = fault.DiskFails.Errorf("%s cannot be written: %w. "+
			"Check the mount and the directory's owner and permissions, or replace the disk", s.Root, in.Disk)
	}
	found.open = cmp.Or(found.open, readFault(in.SmallFiles, s.Root))
	isNewest := func(b journal.BadSegment) bool { return b.First == in.Newest.First }
	if in.Newest.Name != "" && !slices.ContainsFunc(found.bad, isNewest) {
		found.bad = append(slices.Clip(found.bad), in.Newest)
	}
	for _, d := range s.Disputes {
		disputed := journal.BadSegment{First: d.First, Name: d.Name, Reason: d.Reason, Trust: journal.Damaged}
		found.bad = append(slices.Clip(found.bad), disputed)
	}
	longOversized := !in.Surplus.IsZero() && now.Sub(in.Surplus) > inspect.PurgeOverdueAfter
	h.PurgeOverdue = longOversized && now.Sub(h.LastPurge) > inspect.PurgeOverdueAfter
}

// hangTimeout returns how long the inspection may take before the disk is reported as hung, given that the call op is
// running in the journal.
func (in *inspection) hangTimeout(op string) time.Duration {
	if !in.diskProbed {
		return diskHangTimeout
	}
	switch op {
	case "", journal.OpJournal, journal.OpHeartbeat, journal.OpStart, journal.OpFinalize:
		return diskHangTimeout
	case journal.OpAccept:
		return downloadHangTimeout
	}
	return slowCallHangTimeout
}

// readFault converts an error from reading the journal at root, or one of its metadata files, into a fault with advice
// for the operator. It returns nil if err is nil.
func readFault(err error, root string) error {
	if err == nil {
		return nil
	}
	kind := fault.KindOfReadError(err)
	if f, ok := errors.AsType[fault.Fault](err); ok {
		kind = f.Kind
	} else if errors.Is(err, vfs.ErrLocked) || errors.Is(err, storage.ErrLostLock) {
		kind = fault.NoAccess
	}
	if empty, ok := errors.AsType[*smallfile.EmptyError](err); ok {
		// The Java-compatible message is a confusing way to report an empty file.
		err = fmt.Errorf("%s is empty", empty.Path)
	}
	f := kind.Errorf("%w", err)
	f.Text = javaerr.Plain(f.Text)
	return f.WithRemedy(root)
}

// removedSegments lists the finalized segments whose files disappeared while the node was running.
type removedSegments []storage.Segment

// add appends the vanished segments to r, except those that an operator appears to have purged manually to free space.
// A segment counts as purged if it is older than present[0], the oldest segment now on disk, provided that present[0]
// is finalized and is not itself a vanished segment that has since been restored.
func (r *removedSegments) add(vanished, present []storage.Segment) {
	firstSurvived := len(present) > 0 && !present[0].InProgress && !slices.Contains(vanished, present[0])
	for _, s := range vanished {
		purgedManually := firstSurvived && s.First <= present[0].First
		if !purgedManually {
			*r = append(*r, s)
		}
	}
}

// addTo removes from r the segments that have been restored or purged, and summarizes the rest in a single entry of
// found.bad.
func (r *removedSegments) addTo(found *problems, s *journal.Snapshot) {
	*r = slices.DeleteFunc(*r, func(gone storage.Segment) bool {
		i, found := slices.BinarySearchFunc(s.Segments, gone.First, func(o storage.Segment, tx storage.TxID) int {
			return cmp.Compare(o.First, tx)
		})
		restored := found && !s.Segments[i].InProgress
		purged := gone.Last < s.KeepFrom
		return restored || purged
	})
	if len(*r) == 0 {
		return
	}
	last := (*r)[len(*r)-1]
	reason := "the segment file was removed from the disk, and has not been downloaded from another node yet"
	if len(*r) > 1 {
		reason += fmt.Sprintf("; other segments also missing: %d", len(*r)-1)
	}
	others := slices.DeleteFunc(slices.Clone(found.bad), func(b journal.BadSegment) bool { return b.Name == last.Name })
	found.bad = append(others, journal.BadSegment{First: last.First, Name: last.Name, Reason: reason, Trust: journal.Missing})
}
