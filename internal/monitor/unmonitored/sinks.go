package unmonitored

import (
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/metricsinks"
)

// sinks warns of each sink that gets no metrics.
func sinks(o hadoopconf.Options, m hadoopconf.Monitoring) []string {
	_, warnings := metricsinks.Read(o, m.AsInJava)
	return warnings
}
