package monitor

import (
	"sync/atomic"
	"time"

	"gojn/internal/base/jmx"
)

// Reader returns a function that is like Beans, but whose averages cover the time since the function was last called.
// The function works on a copy of the counters, so it does not affect the intervals of m.Beans. It is not safe for
// concurrent use.
func (m *RPCMetrics) Reader() func(RPCGauges, time.Time) []jmx.Bean {
	clone := NewRPCMetrics(m.conf)
	return func(g RPCGauges, now time.Time) []jmx.Bean {
		counters := map[*atomic.Int64]*atomic.Int64{
			&clone.received:              &m.received,
			&clone.sent:                  &m.sent,
			&clone.backoffs:              &m.backoffs,
			&clone.slow:                  &m.slow,
			&clone.succeeded:             &m.succeeded,
			&clone.authentication.passed: &m.authentication.passed,
			&clone.authentication.failed: &m.authentication.failed,
			&clone.authorization.passed:  &m.authorization.passed,
			&clone.authorization.failed:  &m.authorization.failed,
		}
		for to, from := range counters {
			to.Store(from.Load())
		}
		clone.all.copyCounts(&m.all)
		clone.responses.copyCounts(&m.responses)
		for name, r := range m.methods {
			clone.methods[name].copyCounts(r)
		}
		m.classesMu.RLock()
		for name, r := range m.classes {
			clone.rateForClass(name).copyCounts(r)
		}
		m.classesMu.RUnlock()
		calls := clone.all.calls.Load() - clone.all.interval.calls
		length := max(now.Sub(clone.intervalStart), 1)
		clone.intervalStart = now.Add(-minInterval) // Force Beans to end the interval, however short it was.
		clone.Beans(g, now)
		clone.callsPerSecond = int64(float64(calls) / length.Seconds())
		return clone.Beans(g, now)
	}
}

func (r *callRate) copyCounts(from *callRate) {
	r.calls.Store(from.calls.Load())
	r.queueNanos.Store(from.queueNanos.Load())
	r.processingNanos.Store(from.processingNanos.Load())
}
