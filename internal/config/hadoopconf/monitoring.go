package hadoopconf

import (
	"gojn/internal/base/logging"
	"gojn/internal/config/value"
)

var monitoringKeys = &section{title: "Monitoring"}

// MonitoringKey is the key by which a site has its log4j.properties and hadoop-metrics2.properties obeyed.
const MonitoringKey = "gojn.compat.monitoring"

var (
	asInJava = newKey(monitoringKeys, Key{Name: MonitoringKey, Default: "false",
		Doc: "`true`: the log [follows log4j.properties](log.md#by-log4jproperties), and metrics go to " +
			"[the sinks of hadoop-metrics2.properties](monitoring.md#sinks). Otherwise the node warns of what it ignores in these files."}, value.Boolean)
	jmxExporter = newKey(monitoringKeys, Key{Name: "gojn.jmx.exporter",
		Doc: "`[HOST:]PORT:RULES`: serve that port [as jmx_exporter's agent does](monitoring.md#in-place-of-jmx_exporter) with the file RULES. " +
			"It takes the place of that agent's `-javaagent` option."}, value.Text)
	jmxExporterVersion = newKey(monitoringKeys, Key{Name: "gojn.jmx.exporter.version",
		Doc: "The agent's version, such as 0.20.0, because 0.x and 1.x name metrics differently. The default is the version of the " +
			"`-javaagent` jar, or else 1.x."},
		value.Text)
)

// Monitoring is what takes the place of the agents and appenders of Java's node.
type Monitoring struct {
	AsInJava                  bool   // MonitoringKey is set
	Exporter, ExporterVersion string // as they are written
	// Appender is the one that gojn takes of hadoop.root.logger without log4j.properties, "" if the value is wrong.
	Appender     string
	LogFormat    logging.Format    // "" unless the site has chosen one
	LogVariables map[string]string // what ${name} in log4j.properties finds first
}

func (r *reader) monitoring() Monitoring {
	m := Monitoring{AsInJava: asInJava.read(r), Exporter: jmxExporter.read(r), ExporterVersion: jmxExporterVersion.read(r), Appender: console,
		LogFormat: logging.Format(logFormat.read(r)), LogVariables: r.logVariables()}
	if text, set, _ := r.Get(rootLogger.Name); set { // log reports what is wrong with it
		to, _ := parseRootLogger(text)
		m.Appender = to.appender
	}
	return m
}
