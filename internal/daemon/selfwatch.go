package daemon

import (
	"context"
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

// selfWatchers find out what would fail the NameNode's next call, before that comes.
func (d *Daemon) selfWatchers(log *slog.Logger) []func(context.Context) {
	return []func(context.Context){
		func(ctx context.Context) { d.inspectAll(ctx, log) },
		func(ctx context.Context) { d.checkMembers(ctx, log) },
		func(ctx context.Context) { watchPauses(ctx, time.Now, log) },
	}
}

// inspect has all journals inspected, and waits for that unless a disk is slow.
func (d *Daemon) inspect() {
	_, _, _ = d.inspecting.Do("", func() (any, error) {
		time.Sleep(inspectPause - time.Since(d.inspected))
		d.inspectNow()
		d.inspected = time.Now()
		return nil, nil
	})
}

func (d *Daemon) inspectNow() {
	ends := map[<-chan struct{}]time.Time{}
	for _, j := range d.node.Journals() {
		done, began := d.node.Inspect(j, func(task func()) { go task() }) // it belongs to nobody: the node stops without it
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
func (d *Daemon) inspectAll(ctx context.Context, log *slog.Logger) {
	logged, opened := map[string]jnserver.JournalHealth{}, d.opener.done
	for {
		select {
		case <-time.After(inspectInterval):
		case <-opened:
			opened = nil
		case <-ctx.Done():
			return
		}
		d.inspect()
		for _, h := range d.node.Health() {
			if ctx.Err() == nil {
				logFindings(log.With("jid", h.JournalID), logged[h.JournalID], h)
				logged[h.JournalID] = h
			}
		}
	}
}

func logFindings(log *slog.Logger, was, now jnserver.JournalHealth) {
	switch {
	case was.DiskError == nil && now.DiskError != nil:
		log.Error("the disk of a journal takes no writes", "error", now.DiskError)
	case was.DiskError != nil && now.DiskError == nil:
		log.Info("the disk of a journal takes writes again")
	}
	switch {
	case now.OpenError != nil && errorText(was.OpenError) != now.OpenError.Error():
		log.Error("a journal or one of its small files cannot be read", "error", now.OpenError)
	case was.OpenError != nil && now.OpenError == nil:
		log.Info("the journal and its small files are read again")
	}
	if was.Newest.Name == "" && now.Newest.Name != "" {
		log.Error("the newest log segment is not on the disk as it was written", "name", now.Newest.Name, "reason", now.Newest.Reason)
	}
}
