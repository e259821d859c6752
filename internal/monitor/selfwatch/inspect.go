package selfwatch

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"gojn/jnserver"
)

const (
	// inspectInterval is how often each journal's disk and files are looked at.
	inspectInterval = time.Second
	// inspectWait is how long after its begin /health waits for an inspection. It then answers with what the last one found.
	inspectWait = 200 * time.Millisecond
	// inspectPause is the least time between two inspections. Each takes the writer's lock for a moment, and anybody may ask for /health.
	inspectPause = 10 * time.Millisecond
)

// Inspect has all journals inspected, and waits for that unless a disk is slow.
func (w *Watch) Inspect() {
	_, _, _ = w.inspecting.Do("", func() (any, error) {
		time.Sleep(inspectPause - time.Since(w.inspected))
		w.inspectNow()
		w.inspected = time.Now()
		return nil, nil
	})
}

func (w *Watch) inspectNow() {
	ends := map[<-chan struct{}]time.Time{}
	for _, j := range w.cfg.Node.Journals() {
		done, began := w.cfg.Node.Inspect(j, func(task func()) { go task() }) // it belongs to nobody: the node stops without it
		ends[done] = began.Add(inspectWait)
	}
	for done, limit := range ends {
		select {
		case <-done:
		case <-time.After(time.Until(limit)):
		}
	}
}

// inspectAll inspects the journals until ctx ends, and logs what begins and ends. A journal logs its space itself.
func (w *Watch) inspectAll(ctx context.Context) {
	logged, opened := map[string]jnserver.JournalHealth{}, w.cfg.Opened
	for {
		select {
		case <-time.After(inspectInterval):
		case <-opened:
			opened = nil
		case <-ctx.Done():
			return
		}
		w.Inspect()
		for _, h := range w.cfg.Node.Health() {
			if ctx.Err() == nil {
				logFindings(w.cfg.Logger.With("jid", h.JournalID), logged[h.JournalID], h)
				logged[h.JournalID] = h
			}
		}
	}
}

func logFindings(log *slog.Logger, was, now jnserver.JournalHealth) {
	fault := log.Error
	if now.Unused {
		fault = log.Warn
	}
	switch {
	case was.DiskError == nil && now.DiskError != nil:
		fault("the disk of a journal takes no writes", "error", now.DiskError)
	case was.DiskError != nil && now.DiskError == nil:
		log.Info("the disk of a journal takes writes again")
	}
	switch {
	case now.OpenError != nil && fmt.Sprint(was.OpenError) != now.OpenError.Error():
		fault("a journal or one of its small files cannot be read", "error", now.OpenError)
	case was.OpenError != nil && now.OpenError == nil:
		log.Info("the journal and its small files are read again")
	}
	if was.Newest.Name == "" && now.Newest.Name != "" {
		fault("the newest log segment is not on the disk as it was written", "name", now.Newest.Name, "reason", now.Newest.Reason)
	}
}
