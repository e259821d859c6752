package hadoopconf

import (
	"gojn/internal/base/logging"
	"gojn/internal/config/conffile"
)

var monitoringKeys = &section{title: "Monitoring"}

// MonitoringKey is the key that makes gojn apply log4j.properties and hadoop-metrics2.properties.
const MonitoringKey = "gojn.compat.monitoring"

var (
	compatMonitoring = newKey(monitoringKeys, Key{
		Name: MonitoringKey, Default: "false",
		Doc: "`true`: the log [follows log4j.properties](log.md#by-log4jproperties), and metrics go to [the sinks of " +
			"hadoop-metrics2.properties](exporters.md#sinks). Otherwise the node warns of what it ignores in these " +
			"files.",
	}, conffile.Boolean)
	jmxExporter = newKey(monitoringKeys, Key{
		Name: "gojn.jmx.exporter",
		Doc: "`[HOST:]PORT:RULES`: serve that port [as jmx_exporter's agent " +
			"does](exporters.md#in-place-of-jmx_exporter) with the file RULES. It takes the place of that agent's " +
			"`-javaagent` option.",
	}, conffile.Text)
	jmxExporterVersion = newKey(monitoringKeys, Key{
		Name: "gojn.jmx.exporter.version",
		Doc: "The agent's version, such as 0.20.0, because 0.x and 1.x name metrics differently. The default is the " +
			"version of the `-javaagent` jar, or else 1.x.",
	}, conffile.Text)
)

// Monitoring configures gojn's replacements for the Java JournalNode's monitoring agents and log appenders.
type Monitoring struct {
	UsePropertiesFiles        bool   // whether log4j.properties and hadoop-metrics2.properties apply
	Exporter, ExporterVersion string // unparsed values of gojn.jmx.exporter and gojn.jmx.exporter.version
	// Appender is the appender that hadoop.root.logger selects when log4j.properties is not applied. It is empty if the
	// key's value is invalid.
	Appender     string
	LogFormat    logging.Format    // empty unless gojn.log.format is set
	LogVariables map[string]string // system properties for expanding ${name} in log4j.properties
}

func (r *reader) monitoring() Monitoring {
	m := Monitoring{
		UsePropertiesFiles: compatMonitoring.read(r),
		Exporter:           jmxExporter.read(r),
		ExporterVersion:    jmxExporterVersion.read(r),
		Appender:           console,
		LogFormat:          logging.Format(logFormat.read(r)),
		LogVariables:       r.logVariables(),
	}
	if text, set, _ := r.Get(rootLogger.Name); set { // r.log handles invalid values
		root, _ := parseRootLogger(text)
		m.Appender = root.appender
	}
	return m
}
