package daemon

import (
	"log/slog"
	"net"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/jmx"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/rpcmetrics"
	"gojn/jnserver"
)

// frameStall is how long a client may pause within a frame. The writer of a journal, a NameNode in a long garbage collection, has
// ipc.server.purge.interval.
const frameStall = 2 * time.Minute

// newRPCServer makes the RPC server. In hadooprpc.Config zero means a default, in Hadoop's keys it is a value.
func newRPCServer(
	s *hadoopconf.JournalNode, node *jnserver.Node, metrics *rpcmetrics.Metrics, log *slog.Logger,
) *hadooprpc.Server {
	server := &hadooprpc.Server{Config: hadooprpc.Config{
		MaxFrame:         s.RPC.MaxDataLength,
		MaxResponseWarn:  max(1, s.RPC.MaxResponseWarn), // no answer is as short: 0 logs each
		Handlers:         s.HandlerCount,
		MaxConnections:   s.RPC.MaxConnections,
		IdleThreshold:    orNone(s.RPC.IdleThreshold),
		KillMax:          orNone(s.RPC.IdleKillMax), // Java counts up to it and never gets to 0: no limit
		MaxIdleTime:      s.RPC.MaxIdleTime,
		IdleScanInterval: s.RPC.IdleScanInterval,
		PurgeInterval:    s.RPC.PurgeInterval,
		StallTimeout:     frameStall,
		Logger:           logging.Named(log, logging.RPCServer),
	}}
	if limit, err := descriptorLimit(); err == nil {
		server.MakeRoomAt = maxRPCConnections(limit)
	}
	server.Observer = metrics.Observer()
	if s.RPC.LogSlow {
		slow := rpcmetrics.NewSlowCalls(s.RPC.LogSlowThreshold, log)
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

// orNone is for limits that are off at 0 and below.
func orNone(n int) int {
	if n <= 0 {
		return -1
	}
	return n
}

// newRPCMetrics makes what counts the calls of the RPC server.
func newRPCMetrics(s *hadoopconf.JournalNode, node *jnserver.Node, hostName string, began time.Time) *rpcmetrics.Metrics {
	conf := rpcmetrics.Config{Release: s.Release, HostName: hostName, Started: began}
	for _, p := range node.Protocols() {
		for name := range p.Methods {
			conf.Methods = append(conf.Methods, name)
		}
	}
	return rpcmetrics.New(conf)
}

// rpcBeans are Hadoop's beans of the RPC server.
func (d *Daemon) rpcBeans() []jmx.Bean {
	port := 0
	if a, ok := d.rpcAddr.(*net.TCPAddr); ok {
		port = a.Port
	}
	return d.metrics.Beans(rpcmetrics.Gauges{Port: port, Stats: d.rpc.Stats(), Users: d.rpc.Users()}, time.Now())
}
