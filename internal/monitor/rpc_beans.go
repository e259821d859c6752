package monitor

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/compat"
	"gojn/internal/base/jmx"
)

// minInterval is the shortest interval over which Beans computes averages. It is the default period of Hadoop's metrics
// system (Java MetricsSourceAdapter.updateJmxCache).
const minInterval = 10 * time.Second

// RPCGauges holds the current values that the RPC server supplies for the beans.
type RPCGauges struct {
	Port  int // the server's listening port
	Stats hadooprpc.Stats
	Users map[string]int // number of open connections per user
}

// Beans returns the RpcActivityForPort<port> and RpcDetailedActivityForPort<port> beans, the former with its attributes
// in Hadoop's order. Counts are current. Averages are in milliseconds and cover the last completed interval. A call to
// Beans ends the current interval if that interval is at least ten seconds old.
func (m *RPCMetrics) Beans(g RPCGauges, now time.Time) []jmx.Bean {
	m.classesMu.RLock()
	classes := maps.Clone(m.classes)
	m.classesMu.RUnlock()
	m.intervalMu.Lock()
	defer m.intervalMu.Unlock()
	if length := now.Sub(m.intervalStart); length >= minInterval {
		m.intervalStart = now
		m.callsPerSecond = int64(float64(m.all.calls.Load()-m.all.interval.calls) / length.Seconds())
		keep := compat.Hadoop2RPCMetrics.In(m.conf.Release)
		m.all.endInterval(keep)
		m.responses.endInterval(keep)
		for _, rates := range []map[string]*callRate{m.methods, classes} {
			for _, r := range rates {
				r.endInterval(keep)
			}
		}
	}
	return []jmx.Bean{m.activityBean(g), m.detailedActivityBean(g, classes)}
}

func bean(name, port string, attrs ...[]jmx.Attr) jmx.Bean {
	name += port
	return jmx.Bean{Name: "Hadoop:service=JournalNode,name=" + name, ModelerType: name, Attrs: slices.Concat(attrs...)}
}

// activityBean returns the RpcActivityForPort bean (Java RpcMetrics). Some attributes are always 0, because gojn never
// makes a call wait to be queued or wait for a namesystem lock, never defers or requeues a call, and never disconnects
// a client on backoff.
func (m *RPCMetrics) activityBean(g RPCGauges) jmx.Bean {
	port := strconv.Itoa(g.Port)
	calls := m.all.calls.Load()
	means := m.all.interval
	tags := []jmx.Attr{{Name: "tag.port", Value: port}}
	if !compat.Hadoop2RPCMetrics.In(m.conf.Release) {
		tags = append(tags, jmx.Attr{Name: "tag.serverName", Value: "QJournalProtocolService"})
	}
	tags = append(tags, []jmx.Attr{
		{Name: "tag.Context", Value: "rpc"},
		{Name: "tag.NumOpenConnectionsPerUser", Value: connectionsPerUserJSON(g.Users)},
		{Name: "tag.Hostname", Value: m.conf.HostName},
	}...)
	gauges := []jmx.Attr{
		{Name: "NumOpenConnections", Value: g.Stats.Connections},
		{Name: "CallQueueLength", Value: g.Stats.Queued},
		{Name: "NumDroppedConnections", Value: g.Stats.Refused},
	}
	received := jmx.Attr{Name: "ReceivedBytes", Value: counterValue(&m.received)}
	sent := jmx.Attr{Name: "SentBytes", Value: counterValue(&m.sent)}
	outcomes := []jmx.Attr{
		{Name: "RpcAuthenticationFailures", Value: counterValue(&m.authentication.failed)},
		{Name: "RpcAuthenticationSuccesses", Value: counterValue(&m.authentication.passed)},
		{Name: "RpcAuthorizationFailures", Value: counterValue(&m.authorization.failed)},
		{Name: "RpcAuthorizationSuccesses", Value: counterValue(&m.authorization.passed)},
	}
	queue := jmx.Ops("RpcQueueTime", calls, means.meanQueue)
	processing := jmx.Ops("RpcProcessingTime", calls, means.meanProcessing)
	slow := jmx.Attr{Name: "RpcSlowCalls", Value: counterValue(&m.slow)}
	backoff := jmx.Attr{Name: "RpcClientBackoff", Value: counterValue(&m.backoffs)}
	if compat.Hadoop2RPCMetrics.In(m.conf.Release) {
		return bean("RpcActivityForPort", port, tags, []jmx.Attr{received, sent}, queue, processing, outcomes,
			[]jmx.Attr{slow, backoff}, gauges)
	}
	return bean("RpcActivityForPort", port, tags, jmx.Ops("DeferredRpcProcessingTime", 0, 0), []jmx.Attr{received}, outcomes,
		[]jmx.Attr{{Name: "RpcCallSuccesses", Value: counterValue(&m.succeeded)}, backoff,
			{Name: "RpcClientBackoffDisconnected", Value: jmx.Counter(0)}},
		jmx.Ops("RpcEnQueueTime", calls, 0), jmx.Ops("RpcLockWaitTime", calls, 0), processing, queue,
		[]jmx.Attr{{Name: "RpcRequeueCalls", Value: jmx.Counter(0)}},
		jmx.Ops("RpcResponseTime", calls, m.responses.interval.meanProcessing),
		[]jmx.Attr{slow, sent, {Name: "NumInProcessHandler", Value: g.Stats.Running}, {Name: "TotalRequests", Value: calls},
			{Name: "TotalRequestsPerSecond", Value: m.callsPerSecond}}, gauges)
}

// detailedActivityBean returns the RpcDetailedActivityForPort bean (Java RpcDetailedMetrics), with attributes for each
// method and then each exception class, sorted by name. Hadoop 2.7 lists only those that have occurred. Hadoop 3 lists
// every protocol method, in Deferred, Overall and unprefixed variants.
func (m *RPCMetrics) detailedActivityBean(g RPCGauges, classes map[string]*callRate) jmx.Bean {
	var deferred, overall, plain []jmx.Attr
	show := func(name string, r *callRate, failed bool) {
		calls := r.calls.Load()
		name = strings.ToUpper(name[:1]) + name[1:]
		if compat.Hadoop2RPCMetrics.In(m.conf.Release) {
			if calls > 0 {
				plain = append(plain, jmx.Ops(name, calls, r.interval.meanProcessing)...)
			}
			return
		}
		if calls == 0 && !r.alwaysListed {
			return
		}
		if !failed {
			deferred = append(deferred, jmx.Ops("Deferred"+name, 0, 0)...)
		}
		overall = append(overall, jmx.Ops("Overall"+name, calls, r.interval.meanOverall)...)
		plain = append(plain, jmx.Ops(name, calls, r.interval.meanProcessing)...)
	}
	for _, name := range slices.Sorted(maps.Keys(m.methods)) {
		show(name, m.methods[name], false)
	}
	for _, name := range slices.Sorted(maps.Keys(classes)) {
		show(name, classes[name], true)
	}
	port := strconv.Itoa(g.Port)
	tags := []jmx.Attr{
		{Name: "tag.port", Value: port},
		{Name: "tag.Context", Value: "rpcdetailed"},
		{Name: "tag.Hostname", Value: m.conf.HostName},
	}
	return bean("RpcDetailedActivityForPort", port, tags, deferred, overall, plain)
}

func counterValue(n *atomic.Int64) jmx.Counter { return jmx.Counter(n.Load()) }

// maxUsers limits the number of users listed in the bean, because clients can send arbitrary user names.
const maxUsers = 200

// connectionsPerUserJSON encodes the connection count per user as a JSON object (Java
// Server.getNumOpenConnectionsPerUser). It includes only the maxUsers users with the most connections.
func connectionsPerUserJSON(users map[string]int) string {
	shown := users
	if len(users) > maxUsers {
		names := slices.SortedFunc(maps.Keys(users), func(a, b string) int {
			return cmp.Or(cmp.Compare(users[b], users[a]), strings.Compare(a, b))
		})
		shown = make(map[string]int, maxUsers)
		for _, name := range names[:maxUsers] {
			shown[name] = users[name]
		}
	}
	clipped := make(map[string]int, len(shown))
	for name, n := range shown {
		clipped[hadooprpc.ShownName(name)] += n
	}
	var text strings.Builder
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	if enc.Encode(clipped) != nil { // Encoding a map[string]int cannot fail.
		return "{}"
	}
	return strings.TrimSuffix(text.String(), "\n")
}
