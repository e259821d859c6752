package monitor

import (
	"log/slog"
	"sync/atomic"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/journal"
)

// slowCallThreshold is how long a call may run before the first warning is logged.
const slowCallThreshold = time.Second

// A callWatch logs slow journal calls while they are still running, since a call that is blocked on a hung disk may
// never finish.
type callWatch struct {
	journals func() []*jnserver.Journal
	log      *slog.Logger
	calls    atomic.Pointer[map[string]runningCall] // keyed by journal ID; the map is replaced, never modified
}

// A runningCall tracks a call that is modifying a journal.
type runningCall struct {
	op        string
	number    uint64        // identifies the call; see journal.Journal.Running
	since     time.Time     // when the call was first observed
	warnAfter time.Duration // running time at which the next warning is due
	warnNow   bool          // whether the current check should log a warning
	warned    bool          // whether any check, including the current one, has called for a warning
}

func newCallWatch(journals func() []*jnserver.Journal, log *slog.Logger) *callWatch {
	w := &callWatch{journals: journals, log: log}
	w.calls.Store(&map[string]runningCall{})
	return w
}

// check records which calls are running and logs the slow ones. It publishes the calls before logging, because the log
// may be on the same hung disk.
func (w *callWatch) check(now time.Time) {
	before := *w.calls.Load()
	after := map[string]runningCall{}
	for _, j := range w.journals() {
		if op, number := j.Running(); number != 0 {
			after[j.ID()] = before[j.ID()].observe(op, number, now)
		}
	}
	w.calls.Store(&after)
	for jid, c := range before {
		if c.warned && after[jid].number != c.number {
			w.log.Info("the slow call has finished", "jid", jid, "op", c.op, "lasted_ms", now.Sub(c.since).Milliseconds())
		}
	}
	for jid, c := range after {
		if c.warnNow {
			w.log.Warn(c.warningText(), "jid", jid, "op", c.op, "lasts_ms", now.Sub(c.since).Milliseconds())
		}
	}
}

// observe returns the updated record of the journal's running call, given c, the record from the previous check. A
// warning is due after one second, after ten seconds, and then every minute.
func (c runningCall) observe(op string, number uint64, now time.Time) runningCall {
	if c.number != number {
		return runningCall{op: op, number: number, since: now, warnAfter: slowCallThreshold}
	}
	c.warnNow = now.Sub(c.since) >= c.warnAfter
	if c.warnNow {
		c.warned = true
		switch {
		case c.warnAfter < 10*time.Second:
			c.warnAfter = 10 * time.Second
		case c.warnAfter < time.Minute:
			c.warnAfter = time.Minute
		default:
			c.warnAfter += time.Minute
		}
	}
	return c
}

func (c runningCall) warningText() string {
	if c.op == journal.OpAccept {
		return "a call has not ended yet: either the disk or a segment download from another node is slow or hangs"
	}
	return "a call has not ended yet: the disk is slow or hangs"
}

// runningTime returns the time since the journal's running call was first observed, or 0 if no call is running.
func (w *callWatch) runningTime(jid string) time.Duration {
	if c, ok := (*w.calls.Load())[jid]; ok {
		return time.Since(c.since)
	}
	return 0
}
