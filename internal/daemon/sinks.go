package daemon

import (
	"context"
	"log/slog"
	"strconv"
	"time"

	"gojn/internal/base/jmx"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor"
	"gojn/internal/monitor/metricsinks"
)

// startSinks starts publishing metrics to the sinks in hadoop-metrics2.properties, if gojn.compat.monitoring is
// enabled. The sinks run until ctx is canceled, but shutdown does not wait for them. Each sink has its own averages, so
// publishing does not reset the averages in /jmx.
func (d *Daemon) startSinks(
	ctx context.Context, o Options, s *hadoopconf.JournalNode, conf *hadoopconf.Configuration, log *slog.Logger,
) {
	if !s.Monitoring.UsePropertiesFiles {
		return
	}
	sinks, _ := metricsinks.Read(o.Conf, true) // openExporters logs the warnings
	port, _ := strconv.Atoi(portOf(d.rpcAddr))
	for _, sink := range sinks {
		process := &jmx.Process{
			Name:      "JournalNode",
			Hostname:  d.info.HostName,
			Started:   d.startTime,
			SessionID: s.HTTP.MetricsSession,
			LogLines:  func() jmx.LogLines { return jmx.LogLines(logging.FromLogger(log).Counts()) },
		}
		rpc := d.rpcMetrics.Reader()
		beans := d.means.Reader(func() []jmx.Bean {
			gauges := monitor.RPCGauges{Port: port, Stats: d.rpc.Stats(), Users: d.rpc.Users()}
			return d.beansWithRPC(process, s.HTTP, rpc(gauges, time.Now()))
		})
		go sink.Run(ctx, beans, conf, log)
	}
}
