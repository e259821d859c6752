package daemon

import (
	"log/slog"
	"net"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/jmx"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor"
	"gojn/jnserver"
)

// rpcStallTimeout is how long a client may pause in the middle of an RPC message. The active NameNode is allowed
// ipc.server.purge.interval if that is longer, so that it survives a long garbage collection.
const rpcStallTimeout = 2 * time.Minute

// newRPCServer creates the RPC server. Some settings need translating, because zero selects the default in
// hadooprpc.Config but is a literal value in Hadoop's configuration.
func newRPCServer(
	s *hadoopconf.JournalNode, node *jnserver.Node, metrics *monitor.RPCMetrics, log *slog.Logger,
) *hadooprpc.Server {
	server := &hadooprpc.Server{
		MaxFrame:         s.RPC.MaxDataLength,
		MaxResponseWarn:  max(1, s.RPC.MaxResponseWarn), // like 0 in Hadoop, 1 logs every response
		Handlers:         s.HandlerCount,
		MaxConnections:   s.RPC.MaxConnections,
		IdleThreshold:    limitOrDisabled(s.RPC.IdleThreshold),
		KillMax:          limitOrDisabled(s.RPC.IdleKillMax), // Hadoop effectively treats 0 as no limit
		MaxIdleTime:      s.RPC.MaxIdleTime,
		IdleScanInterval: s.RPC.IdleScanInterval,
		PurgeInterval:    s.RPC.PurgeInterval,
		StallTimeout:     rpcStallTimeout,
		Logger:           logging.Named(log, logging.RPCServer),
	}
	if limit, err := descriptorLimit(); err == nil {
		server.MakeRoomAt = maxRPCConnections(limit)
	}
	server.Observer = metrics.Observer()
	if s.RPC.LogSlow {
		slow := monitor.NewSlowCalls(s.RPC.LogSlowThreshold, log)
		server.Observer.CallDone = func(c hadooprpc.CallInfo) {
			metrics.CallDone(c)
			if slow.CallDone(c) {
				metrics.SlowCall()
			}
		}
	}
	for _, p := range node.Protocols() {
		server.Register(p)
	}
	return server
}

// limitOrDisabled returns n if it is positive, and otherwise -1, which disables a limit in hadooprpc.Config.
func limitOrDisabled(n int) int {
	if n <= 0 {
		return -1
	}
	return n
}

// newRPCMetrics creates the RPC server's metrics for all methods that node serves.
func newRPCMetrics(
	s *hadoopconf.JournalNode, node *jnserver.Node, hostName string, began time.Time,
) *monitor.RPCMetrics {
	conf := monitor.RPCMetricsConfig{Release: s.Release, HostName: hostName, Started: began}
	for _, p := range node.Protocols() {
		for name := range p.Methods {
			conf.Methods = append(conf.Methods, name)
		}
	}
	return monitor.NewRPCMetrics(conf)
}

// rpcBeans returns the Hadoop-compatible JMX beans of the RPC server.
func (d *Daemon) rpcBeans() []jmx.Bean {
	port := 0
	if a, ok := d.rpcAddr.(*net.TCPAddr); ok {
		port = a.Port
	}
	return d.rpcMetrics.Beans(monitor.RPCGauges{Port: port, Stats: d.rpc.Stats(), Users: d.rpc.Users()}, time.Now())
}
