package rpcmetrics

import (
	"sync/atomic"
	"time"

	"gojn/internal/base/jmx"
)

// Reader returns a function like Beans, for one goroutine, whose averages are of the time since its last call. It works on a copy of the
// counts, so it ends no interval of Beans.
func (m *Metrics) Reader() func(Gauges, time.Time) []jmx.Bean {
	own := New(m.conf)
	return func(g Gauges, now time.Time) []jmx.Bean {
		for to, from := range map[*atomic.Int64]*atomic.Int64{
			&own.received: &m.received, &own.sent: &m.sent, &own.backoffs: &m.backoffs, &own.slow: &m.slow, &own.succeeded: &m.succeeded,
			&own.authentication.passed: &m.authentication.passed, &own.authentication.failed: &m.authentication.failed,
			&own.authorization.passed: &m.authorization.passed, &own.authorization.failed: &m.authorization.failed,
		} {
			to.Store(from.Load())
		}
		own.all.copyCounts(&m.all)
		own.answers.copyCounts(&m.answers)
		for name, r := range m.methods {
			own.methods[name].copyCounts(r)
		}
		m.classesMu.RLock()
		for name, r := range m.classes {
			own.class(name).copyCounts(r)
		}
		m.classesMu.RUnlock()
		calls, length := own.all.calls.Load()-own.all.interval.calls, max(now.Sub(own.since), 1)
		own.since = now.Add(-minInterval) // so that Beans ends the interval, however short it was
		own.Beans(g, now)
		own.perSecond = int64(float64(calls) / length.Seconds())
		return own.Beans(g, now)
	}
}

func (r *rate) copyCounts(from *rate) {
	r.calls.Store(from.calls.Load())
	r.queued.Store(from.queued.Load())
	r.took.Store(from.took.Load())
}
