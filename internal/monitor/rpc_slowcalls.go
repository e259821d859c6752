package monitor

import (
	"log/slog"
	"math"
	"sync"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/jnserver"
)

// SlowCalls logs calls whose duration is more than three standard deviations above the mean for their method
// (ipc.server.log.slow.rpc, Java Server.logSlowRpcCalls). It logs nothing for a method until it has seen more than
// 1,024 calls to it.
type SlowCalls struct {
	threshold time.Duration
	log       *slog.Logger

	mu      sync.Mutex
	methods map[string]*durationStats
}

const slowCallMinSamples = 1024

// durationStats holds the running statistics of a method's call durations for Welford's algorithm: the count, the mean,
// and the sum of squared deviations.
type durationStats struct{ n, mean, squares float64 }

// NewSlowCalls returns a SlowCalls that logs only calls that take longer than threshold.
func NewSlowCalls(threshold time.Duration, log *slog.Logger) *SlowCalls {
	return &SlowCalls{
		threshold: threshold,
		log:       logging.Named(log, logging.RPCServer),
		methods:   make(map[string]*durationStats),
	}
}

// CallDone records a completed call, logs it if it was slow, and reports whether it was slow.
func (s *SlowCalls) CallDone(c hadooprpc.CallInfo) bool {
	slow := s.isSlow(c)
	if slow {
		s.log.Warn("slow RPC", "method", c.Method, "jid", jnserver.JournalOf(c.Key), "client", c.Remote,
			"took_ms", c.Processing.Milliseconds(), "queued_ms", c.Queue.Milliseconds())
	}
	return slow
}

func (s *SlowCalls) isSlow(c hadooprpc.CallInfo) bool {
	if !c.Resolved {
		return false // Clients must not be able to fill the map with unknown method names.
	}
	took := float64(c.Processing)
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.methods[c.Method]
	if d == nil {
		d = &durationStats{}
		s.methods[c.Method] = d
	}
	slow := d.n > slowCallMinSamples && took > d.mean+3*math.Sqrt(d.squares/d.n) && c.Processing > s.threshold
	d.n++
	delta := took - d.mean
	d.mean += delta / d.n
	d.squares += delta * (took - d.mean)
	return slow
}
