package selfwatch

import (
	"log/slog"
	"sync/atomic"
	"time"

	"gojn/jnserver/journal"

	core "gojn/internal/core/journal"
)

// longCall is from when on a call is logged while it lasts.
const longCall = time.Second

// callWatch logs calls that a disk holds up, while it does: a disk that hangs for good never ends them.
type callWatch struct {
	journals func() []*journal.Journal
	log      *slog.Logger
	calls    atomic.Pointer[map[string]lastingCall] // by journal id; replaced by look only
}

// lastingCall is a call that changes a journal, as long as it is seen.
type lastingCall struct {
	op       string
	number   uint64 // see journal.Running
	since    time.Time
	next     time.Duration // how long it may last until it is reported, again
	report   bool          // now
	reported bool          // now or before
}

func newCallWatch(journals func() []*journal.Journal, log *slog.Logger) *callWatch {
	w := &callWatch{journals: journals, log: log}
	w.calls.Store(&map[string]lastingCall{})
	return w
}

// look notes which calls run, and then logs: the log may wait for the same disk.
func (w *callWatch) look(now time.Time) {
	before, after := *w.calls.Load(), map[string]lastingCall{}
	for _, j := range w.journals() {
		if op, number := j.Running(); number != 0 {
			after[j.ID()] = before[j.ID()].seen(op, number, now)
		}
	}
	w.calls.Store(&after)
	for jid, c := range before {
		if c.reported && after[jid].number != c.number {
			w.log.Info("the call that took long has ended", "jid", jid, "op", c.op, "lasted_ms", now.Sub(c.since).Milliseconds())
		}
	}
	for jid, c := range after {
		if c.report {
			w.log.Warn(c.text(), "jid", jid, "op", c.op, "lasts_ms", now.Sub(c.since).Milliseconds())
		}
	}
}

// seen returns what is known of the call that runs now, if c is what was known of the journal's last one. A call is reported after
// 1 s, 10 s, and then each minute.
func (c lastingCall) seen(op string, number uint64, now time.Time) lastingCall {
	if c.number != number {
		return lastingCall{op: op, number: number, since: now, next: longCall}
	}
	if c.report = now.Sub(c.since) >= c.next; c.report {
		c.reported = true
		switch {
		case c.next < 10*time.Second:
			c.next = 10 * time.Second
		case c.next < time.Minute:
			c.next = time.Minute
		default:
			c.next += time.Minute
		}
	}
	return c
}

func (c lastingCall) text() string {
	if c.op == core.OpAccept {
		return "a call has not ended yet: the disk is slow or hangs, or the node that a segment is downloaded from"
	}
	return "a call has not ended yet: the disk is slow or hangs"
}

// lasts is how long the call has been seen that changes a journal, 0 if there is none.
func (w *callWatch) lasts(jid string) time.Duration {
	if c, ok := (*w.calls.Load())[jid]; ok {
		return time.Since(c.since)
	}
	return 0
}
