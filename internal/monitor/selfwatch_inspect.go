package monitor

import (
	"context"
	"log/slog"
	"time"

	"gojn/internal/base/taskrunner"
	"gojn/jnserver/health"
)

const (
	// inspectInterval is how often each journal's disk and files are inspected.
	inspectInterval = time.Second
	// inspectWait is how long /health waits for an inspection, measured from the inspection's start. After that,
	// /health reports the previous results.
	inspectWait = 200 * time.Millisecond
	// minInspectInterval is the minimum interval between inspections. Each inspection briefly takes the journal's write
	// lock, and any client can trigger one by requesting /health.
	minInspectInterval = 10 * time.Millisecond
)

// Inspect checks the disks and files of all open journals, and waits up to inspectWait for the results. Concurrent
// callers share one inspection.
func (w *SelfWatch) Inspect() {
	_, _, _ = w.inspecting.Do("", func() (any, error) {
		time.Sleep(minInspectInterval - time.Since(w.lastInspection))
		w.inspectNow()
		w.lastInspection = time.Now()
		return nil, nil
	})
}

func (w *SelfWatch) inspectNow() {
	var tasks []func()
	add := func(task func()) { tasks = append(tasks, task) }
	for _, dir := range w.cfg.EditsDirs {
		w.disks.startMeasurement(dir, add)
	}
	deadlines := map[<-chan struct{}]time.Time{}
	for _, j := range w.cfg.Node.Journals() {
		done, began := w.cfg.Node.Inspect(j, add)
		deadlines[done] = began.Add(inspectWait)
	}
	taskrunner.Run(tasks, func(f func()) { go f() }) // The tasks may hang, so shutdown does not wait for them.
	for done, limit := range deadlines {
		select {
		case <-done: // Avoid starting a timer, which would wake a thread.
			continue
		default:
		}
		select {
		case <-done:
		case <-time.After(time.Until(limit)):
		}
	}
}

// inspectLoop inspects the journals periodically until ctx is canceled, and logs faults as they appear and clear. A
// shortage of space is logged by the journal itself.
func (w *SelfWatch) inspectLoop(ctx context.Context) {
	logged := map[string]health.Journal{}
	opened := w.cfg.Opened
	for tick := time.Tick(inspectInterval); ; {
		select {
		case <-tick:
		case <-opened:
			opened = nil
		case <-ctx.Done():
			return
		}
		w.Inspect()
		for _, h := range w.cfg.Node.Health() {
			if ctx.Err() == nil {
				logHealthChanges(w.cfg.Logger, logged[h.JournalID], h)
				logged[h.JournalID] = h
			}
		}
	}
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
