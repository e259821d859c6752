// Package rpcmetrics counts what the RPC server does and shows it as Hadoop's beans RpcActivityForPort<port> and
// RpcDetailedActivityForPort<port> (Java org.apache.hadoop.ipc.metrics.RpcMetrics and RpcDetailedMetrics).
package rpcmetrics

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

// Config is what the beans show besides what was counted.
type Config struct {
	Release  compat.Release
	Methods  []string  // the names on the wire of the server's methods; others are counted, but not by name
	HostName string    // tag.Hostname
	Started  time.Time // when the first interval begins
}

// maxClasses bounds the classes of failures that are counted by name; a JournalNode has about thirty.
const maxClasses = 100

// Metrics counts. Its methods may be called from any goroutine. A call of a known method or class takes no lock that another waits
// for, and no memory.
type Metrics struct {
	conf Config

	received, sent atomic.Int64 // bytes
	backoffs, slow atomic.Int64
	authentication outcomes
	authorization  outcomes
	all            rate             // of all calls
	answers        rate             // of all answers, with the time to write them
	succeeded      atomic.Int64     // calls
	methods        map[string]*rate // by the name on the wire; never changed
	classesMu      sync.RWMutex     // guards classes, not the rates in it
	classes        map[string]*rate // failed calls by the simple name of their Java class

	intervalMu sync.Mutex // guards what is below, and interval of every rate
	since      time.Time  // when the last interval ended
	perSecond  int64      // calls in it
}

type outcomes struct{ passed, failed atomic.Int64 }

func (o *outcomes) add(err error) {
	if err != nil {
		o.failed.Add(1)
	} else {
		o.passed.Add(1)
	}
}

// New returns a Metrics that has counted nothing.
func New(c Config) *Metrics {
	m := &Metrics{conf: c, methods: map[string]*rate{}, classes: map[string]*rate{}, since: c.Started}
	for _, name := range []string{"getProtocolVersions", "getProtocolSignature"} {
		m.methods[name] = &rate{} // every server has these; Java shows them after their first call
	}
	for _, name := range c.Methods {
		m.methods[name] = &rate{listed: true}
	}
	return m
}

// Observer returns the functions by which the server reports to m.
func (m *Metrics) Observer() hadooprpc.Observer {
	return hadooprpc.Observer{
		Received: func(n int) { m.received.Add(int64(n)) },
		Sent:     func(n int) { m.sent.Add(int64(n)) },
		CallDone: m.CallDone,
		CallSent: m.CallSent,

		Authenticated: func(_ string, _ net.Addr, err error) { m.authentication.add(err) },
		Authorized:    func(_ string, _ net.Addr, err error) { m.authorization.add(err) },
	}
}

// CallDone counts a call that has its answer. One that failed counts under the name of its Java class, not of its method (Java
// ProtobufRpcEngine2.Server.call); one that was refused because the server is too busy is a backoff and nothing else.
func (m *Metrics) CallDone(c hadooprpc.CallInfo) {
	if errors.Is(c.Err, hadooprpc.ErrTooBusy) {
		m.backoffs.Add(1)
		return
	}
	r := m.methods[c.Method]
	if c.Err != nil {
		r = m.class(c.ErrorClass)
	} else {
		m.succeeded.Add(1)
	}
	if r != nil {
		r.add(c.Queue, c.Processing)
	}
	m.all.add(c.Queue, c.Processing)
}

// CallSent takes the time in which an answer was written.
func (m *Metrics) CallSent(c hadooprpc.CallInfo) { m.answers.add(0, c.Answer) }

// SlowCall counts a call that was logged as slow (ipc.server.log.slow.rpc).
func (m *Metrics) SlowCall() { m.slow.Add(1) }

// class returns where failures of a Java class are counted, nil if there are too many classes.
func (m *Metrics) class(name string) *rate {
	name = name[strings.LastIndexAny(name, ".$")+1:]
	m.classesMu.RLock()
	r := m.classes[name]
	m.classesMu.RUnlock()
	if r != nil {
		return r
	}
	m.classesMu.Lock()
	defer m.classesMu.Unlock()
	if r = m.classes[name]; r != nil {
		return r
	}
	if len(m.classes) >= maxClasses || name == "" {
		return nil
	}
	r = &rate{}
	m.classes[name] = r
	return r
}

// rate counts calls and their times (Java MutableRate).
type rate struct {
	calls, queued, took atomic.Int64 // the times are sums in nanoseconds
	listed              bool         // 3.x shows it before its first call

	interval interval // guarded by Metrics.intervalMu
}

func (r *rate) add(queued, took time.Duration) {
	r.queued.Add(int64(queued))
	r.took.Add(int64(took))
	r.calls.Add(1) // last: a reader may see times without their call, but no call without its times
}

// interval has the mean times of a rate's last interval, in milliseconds with fractions. Java counts whole ones, by which most
// calls of a writer would take 0.
type interval struct {
	calls, queued, took        int64 // of the rate when the interval ended
	queue, processing, overall float64
}

// endInterval computes the means of the calls since the last one. Without calls they are 0, or with keep as they were.
func (r *rate) endInterval(keep bool) {
	calls, queued, took := r.calls.Load(), r.queued.Load(), r.took.Load()
	i := &r.interval
	switch n := float64(calls-i.calls) * float64(time.Millisecond); {
	case n > 0:
		i.queue, i.processing = float64(queued-i.queued)/n, float64(took-i.took)/n
		i.overall = i.queue + i.processing
	case !keep:
		i.queue, i.processing, i.overall = 0, 0, 0
	}
	i.calls, i.queued, i.took = calls, queued, took
}
