package hadoopconf

import "gojn/internal/config/value"

var monitoringKeys = &section{title: "Monitoring"}

var (
	jmxExporter = newKey(monitoringKeys, Key{Name: "gojn.jmx.exporter",
		Doc: "`[HOST:]PORT:RULES`: serve that port [as jmx_exporter's agent does](monitoring.md#in-place-of-jmx_exporter) with the file RULES. " +
			"It takes the place of that agent's `-javaagent` option."}, value.Text)
	jmxExporterVersion = newKey(monitoringKeys, Key{Name: "gojn.jmx.exporter.version",
		Doc: "The agent's version, such as 0.20.0: 0.x and 1.x have different names. Without a value that of the jar in `-javaagent`, else 1.x."},
		value.Text)
)

// Monitoring is what takes the place of the agents and appenders of Java's node.
type Monitoring struct {
	Exporter, ExporterVersion string // as they are written
	// RootLogger is hadoop.root.logger, "" if it is not set. Appender is the one that gojn takes of it, "" if the value is wrong.
	RootLogger, Appender string
}

func (r *reader) monitoring() Monitoring {
	m := Monitoring{Exporter: jmxExporter.read(r), ExporterVersion: jmxExporterVersion.read(r), Appender: console}
	if text, set, _ := r.Get(rootLogger.Name); set { // log reports what is wrong with it
		to, _ := parseRootLogger(text)
		m.RootLogger, m.Appender = text, to.appender
	}
	return m
}
