package rpcmetrics

import (
	"log/slog"
	"math"
	"sync"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/jnserver"
)

// SlowCalls logs calls that took much longer than others of their method (ipc.server.log.slow.rpc, Java Server.logSlowRpcCalls):
// more than three standard deviations above the mean, after the first 1,024 calls.
type SlowCalls struct {
	threshold time.Duration
	log       *slog.Logger

	mu      sync.Mutex
	methods map[string]*durations
}

const slowAfter = 1024

// durations are the number of calls of a method, the mean of their durations, and the sum of the squared differences from it.
type durations struct{ n, mean, squares float64 }

// NewSlowCalls logs no call that took threshold or less.
func NewSlowCalls(threshold time.Duration, log *slog.Logger) *SlowCalls {
	return &SlowCalls{threshold: threshold, log: logging.Named(log, logging.RPCServer), methods: make(map[string]*durations)}
}

// CallDone reports whether the call was slow.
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
		return false // the client has made up the name, which must not fill the map
	}
	took := float64(c.Processing)
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.methods[c.Method]
	if d == nil {
		d = &durations{}
		s.methods[c.Method] = d
	}
	slow := d.n > slowAfter && took > d.mean+3*math.Sqrt(d.squares/d.n) && c.Processing > s.threshold
	d.n++
	delta := took - d.mean
	d.mean += delta / d.n
	d.squares += delta * (took - d.mean)
	return slow
}
