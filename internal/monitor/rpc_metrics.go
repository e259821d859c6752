package monitor

import (
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/compat"
)

// RPCMetricsConfig holds the settings of a Metrics.
type RPCMetricsConfig struct {
	Release  compat.Release
	Methods  []string  // wire names of the server's methods, each of which gets its own attributes
	HostName string    // value of the tag.Hostname attribute
	Started  time.Time // start of the first averaging interval
}

// maxExceptionClasses limits the number of exception classes that are counted individually. A JournalNode uses about
// thirty.
const maxExceptionClasses = 100

// RPCMetrics accumulates the statistics of an RPC server. Its methods are safe for concurrent use. Recording a call does
// not allocate or take an exclusive lock, unless the call failed with an exception class that is not being counted yet.
type RPCMetrics struct {
	conf RPCMetricsConfig

	received, sent atomic.Int64 // bytes
	backoffs, slow atomic.Int64
	authentication outcomes
	authorization  outcomes
	all            callRate             // all calls, whether successful or failed
	responses      callRate             // all responses, and the time taken to write them
	succeeded      atomic.Int64         // number of successful calls
	methods        map[string]*callRate // successful calls by method name; the map is fixed after NewRPCMetrics
	classesMu      sync.RWMutex         // guards classes, not the rates in it
	classes        map[string]*callRate // failed calls by the simple name of their Java exception class

	intervalMu     sync.Mutex // guards the fields below and the interval field of every callRate
	intervalStart  time.Time  // when the last interval ended
	callsPerSecond int64      // calls per second in the last interval
}

type outcomes struct{ passed, failed atomic.Int64 }

func (o *outcomes) add(err error) {
	if err != nil {
		o.failed.Add(1)
	} else {
		o.passed.Add(1)
	}
}

// NewRPCMetrics returns an RPCMetrics with all counters at zero.
func NewRPCMetrics(c RPCMetricsConfig) *RPCMetrics {
	m := &RPCMetrics{conf: c, methods: map[string]*callRate{}, classes: map[string]*callRate{}, intervalStart: c.Started}
	for _, name := range []string{"getProtocolVersions", "getProtocolSignature"} {
		m.methods[name] = &callRate{} // Every server has these methods, but Hadoop lists them only once called.
	}
	for _, name := range c.Methods {
		m.methods[name] = &callRate{alwaysListed: true}
	}
	return m
}

// Observer returns the callbacks through which the RPC server updates m.
func (m *RPCMetrics) Observer() hadooprpc.Observer {
	return hadooprpc.Observer{
		Received: func(n int) { m.received.Add(int64(n)) },
		Sent:     func(n int) { m.sent.Add(int64(n)) },
		CallDone: m.CallDone,
		CallSent: m.CallSent,

		Authenticated: func(_ string, _ net.Addr, err error) { m.authentication.add(err) },
		Authorized:    func(_ string, _ net.Addr, err error) { m.authorization.add(err) },
	}
}

// CallDone records a completed call. A failed call is counted under its Java exception class instead of its method
// (Java ProtobufRpcEngine2.Server.call). A call that was rejected because the server is too busy is counted only as a
// backoff.
func (m *RPCMetrics) CallDone(c hadooprpc.CallInfo) {
	if errors.Is(c.Err, hadooprpc.ErrTooBusy) {
		m.backoffs.Add(1)
		return
	}
	r := m.methods[c.Method]
	if c.Err != nil {
		r = m.rateForClass(c.ErrorClass)
	} else {
		m.succeeded.Add(1)
	}
	if r != nil {
		r.add(c.Queue, c.Processing)
	}
	m.all.add(c.Queue, c.Processing)
}

// CallSent records how long it took to write a call's response.
func (m *RPCMetrics) CallSent(c hadooprpc.CallInfo) { m.responses.add(0, c.Answer) }

// SlowCall counts a call that was logged as slow (ipc.server.log.slow.rpc).
func (m *RPCMetrics) SlowCall() { m.slow.Add(1) }

// rateForClass returns the counters for the named Java exception class, creating them if necessary. It returns nil if
// the simple name is empty or a new class would exceed maxExceptionClasses.
func (m *RPCMetrics) rateForClass(name string) *callRate {
	name = name[strings.LastIndexAny(name, ".$")+1:]
	m.classesMu.RLock()
	r := m.classes[name]
	m.classesMu.RUnlock()
	if r != nil {
		return r
	}
	m.classesMu.Lock()
	defer m.classesMu.Unlock()
	r = m.classes[name]
	if r != nil {
		return r
	}
	if len(m.classes) >= maxExceptionClasses || name == "" {
		return nil
	}
	r = &callRate{}
	m.classes[name] = r
	return r
}

// A callRate accumulates the number of calls and their durations (Java MutableRate).
type callRate struct {
	calls, queueNanos, processingNanos atomic.Int64 // the durations are totals in nanoseconds
	alwaysListed                       bool         // whether Hadoop 3 lists the method even before its first call

	interval interval // guarded by RPCMetrics.intervalMu
}

func (r *callRate) add(queued, took time.Duration) {
	r.queueNanos.Add(int64(queued))
	r.processingNanos.Add(int64(took))
	r.calls.Add(1) // Count the call last, so that a reader never sees it without its durations.
}

// An interval holds a callRate's mean durations over the last completed interval, in fractional milliseconds. Hadoop
// measures whole milliseconds, which would round most journal calls down to 0.
type interval struct {
	calls, queueNanos, processingNanos     int64 // the callRate's totals at the end of the interval
	meanQueue, meanProcessing, meanOverall float64
}

// endInterval computes the mean durations of the calls since the previous interval ended. If there were no calls, it
// resets the means to 0, unless keep is set.
func (r *callRate) endInterval(keep bool) {
	calls, queued, took := r.calls.Load(), r.queueNanos.Load(), r.processingNanos.Load()
	i := &r.interval
	switch n := float64(calls-i.calls) * float64(time.Millisecond); {
	case n > 0:
		i.meanQueue = float64(queued-i.queueNanos) / n
		i.meanProcessing = float64(took-i.processingNanos) / n
		i.meanOverall = i.meanQueue + i.meanProcessing
	case !keep:
		i.meanQueue, i.meanProcessing, i.meanOverall = 0, 0, 0
	}
	i.calls, i.queueNanos, i.processingNanos = calls, queued, took
}
