package monitor

import (
	"context"
	"log/slog"
	"time"

	"gojn/internal/base/taskrunner"
	"gojn/jnserver"
	"gojn/jnserver/health"
)

const (
	// inspectInterval is how often the disks and some journals are inspected.
	inspectInterval = time.Second
	// While no inspection hangs or finds a fault, the journals take turns: each interval has a fifth of them, and at least four.
	inspectTurns, minInspected = 5, 4
	// inspectWait is how long /health waits for an inspection, measured from the inspection's start. After that,
	// /health reports the previous results.
	inspectWait = 200 * time.Millisecond
	// minInspectInterval is the minimum interval between inspections. Each inspection briefly takes the journal's write
	// lock, and any client can trigger one by requesting /health.
	minInspectInterval = 10 * time.Millisecond
)

// Inspect checks the disks and the files of the selected open journals, and waits up to inspectWait for the results. Concurrent
// callers share one inspection.
func (w *SelfWatch) Inspect(only jnserver.Selection) {
	if len(w.cfg.Node.JournalsOf(only)) == 0 {
		only = jnserver.AllJournals // Clients can send arbitrary IDs, which must not be remembered.
	}
	_, _, _ = w.inspecting.Do(string(only), func() (any, error) {
		if last, found := w.lastInspection.Load(only); found {
			time.Sleep(minInspectInterval - time.Since(last.(time.Time)))
		}
		w.inspectNow(w.cfg.Node.JournalsOf(only))
		w.lastInspection.Store(only, time.Now())
		return nil, nil
	})
}

// inspectNow reports whether all inspections have ended in time.
func (w *SelfWatch) inspectNow(journals []*jnserver.Journal) (ended bool) {
	var tasks []func()
	add := func(task func()) { tasks = append(tasks, task) }
	for _, dir := range w.cfg.EditsDirs {
		w.disks.startMeasurement(dir, add)
	}
	deadlines := map[<-chan struct{}]time.Time{}
	for _, j := range journals {
		done, began := w.cfg.Node.Inspect(j, add)
		deadlines[done] = began.Add(inspectWait)
	}
	taskrunner.Run(tasks, func(f func()) { go f() }) // The tasks may hang, so shutdown does not wait for them.
	ended = true
	for done, limit := range deadlines {
		select {
		case <-done: // Avoid starting a timer, which would wake a thread.
			continue
		default:
		}
		select {
		case <-done:
		case <-time.After(time.Until(limit)):
			ended = false
		}
	}
	return ended
}

// inspectLoop inspects the journals periodically until ctx is canceled, and logs faults as they appear and clear. A
// shortage of space is logged by the journal itself.
func (w *SelfWatch) inspectLoop(ctx context.Context) {
	logged := map[string]health.Journal{}
	opened := w.cfg.Opened
	healthy := false
	for tick, turn := time.Tick(inspectInterval), 0; ; turn++ {
		select {
		case <-tick:
		case <-opened:
			opened = nil
			healthy = false
		case <-ctx.Done():
			return
		}
		journals := w.cfg.Node.Journals()
		if healthy {
			journals = journalsOfTurn(journals, turn)
		}
		healthy = w.inspectNow(journals)
		for _, h := range w.cfg.Node.Health() {
			healthy = healthy && (h.Unused || len(h.Faults) == 0)
			if ctx.Err() == nil {
				logHealthChanges(w.cfg.Logger, logged[h.JournalID], h)
				logged[h.JournalID] = h
			}
		}
	}
}

func journalsOfTurn[T any](all []T, turn int) []T {
	if len(all) <= minInspected {
		return all
	}
	size := max(minInspected, (len(all)+inspectTurns-1)/inspectTurns)
	first := turn % ((len(all) + size - 1) / size) * size
	return all[first:min(first+size, len(all))]
}

func logHealthChanges(log *slog.Logger, was, now health.Journal) {
	logFault := log.Error
	if now.Unused {
		logFault = log.Warn
	}
	switch {
	case was.DiskError == "" && now.DiskError != "":
		logFault("the disk of a journal takes no writes", "jid", now.JournalID, "error", now.DiskError)
	case was.DiskError != "" && now.DiskError == "":
		log.Info("the disk of a journal is writable again", "jid", now.JournalID)
	}
	switch {
	case now.OpenError != "" && was.OpenError != now.OpenError:
		logFault("a journal or one of its small files cannot be read", "jid", now.JournalID, "error", now.OpenError)
	case was.OpenError != "" && now.OpenError == "":
		log.Info("the journal and its metadata files are readable again", "jid", now.JournalID)
	}
	if was.Newest.Name == "" && now.Newest.Name != "" {
		logFault("the newest log segment is not on the disk as it was written",
			"jid", now.JournalID, "name", now.Newest.Name, "reason", now.Newest.Reason)
	}
}
