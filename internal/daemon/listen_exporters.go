package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/jmx"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/jmxexporter"
	"gojn/internal/monitor/jvmonly"
)

// ExporterClosedMessage is the warning logged when a JMX exporter cannot be served. The Java agent would terminate the JVM,
// but gojn keeps running because the journals matter more than the metrics.
const ExporterClosedMessage = "the JMX exporter is not running"

// Exporters opens the ports that the jmx_exporter Java agent would serve in a Java JournalNode.
type Exporters struct {
	Conf    hadoopconf.Options
	Agents  []string // JVM options that load an agent, such as -javaagent:...
	Beans   func() []jmx.Bean
	Network Network
	AnyPort bool // listen on ephemeral ports, because a running node may hold the configured ports
}

var agentVersion = regexp.MustCompile(`^\d+(\.|$)`)

// agents returns the exporter configured by gojn.jmx.exporter or, if that key is not set, the exporters in the JVM
// options. It logs a warning for every Java agent other than jmx_exporter.
func (o Exporters) agents(m hadoopconf.Monitoring, log *slog.Logger) (agents []jmxexporter.Agent) {
	if m.ExporterVersion != "" && !agentVersion.MatchString(m.ExporterVersion) {
		log.Warn(fmt.Sprintf("gojn.jmx.exporter.version = '%s' is ignored: set a version such as 0.20.0", m.ExporterVersion))
		m.ExporterVersion = ""
	}
	add := func(from, argument, version string) {
		a, err := jmxexporter.ParseAgent(argument)
		a.Version = version
		if err != nil {
			log.Warn(ExporterClosedMessage, "error", fmt.Errorf("%s: %w", from, err))
		} else if !slices.Contains(agents, a) {
			agents = append(agents, a)
		}
	}
	jarVersion := ""
	options := slices.Compact(slices.Sorted(slices.Values(o.Agents))) // Hadoop's scripts repeat options
	for _, option := range options {
		name, argument, _ := strings.Cut(option, "=")
		jar, isExporter := strings.CutPrefix(name, "-javaagent:")
		version := ""
		if isExporter {
			version, isExporter = jmxexporter.Identify(jar)
		}
		switch {
		case !isExporter:
			log.Warn(jvmonly.AgentWarning(option))
			continue
		case version == "" && m.ExporterVersion == "":
			log.Warn("the version of " + jar + " is not known, so metrics are named as in jmx_exporter 1.x: set gojn.jmx.exporter.version")
		}
		jarVersion = cmp.Or(jarVersion, version)
		if m.Exporter == "" {
			add(name, argument, cmp.Or(m.ExporterVersion, version))
		}
	}
	if m.Exporter != "" {
		add("gojn.jmx.exporter", m.Exporter, cmp.Or(m.ExporterVersion, jarVersion))
	}
	return agents
}

// Open listens on the port of each configured exporter and passes the exporter and its listener to opened. It logs a
// warning for each exporter that cannot be served, and for each monitoring setting that gojn ignores.
func (o Exporters) Open(s *hadoopconf.JournalNode, log *slog.Logger, opened func(*jmxexporter.Exporter, net.Listener)) {
	for _, w := range jvmonly.Warnings(o.Conf, s.Monitoring) {
		log.Warn(w)
	}
	for _, a := range o.agents(s.Monitoring, log) {
		e, l, err := o.openAgent(s, a, log)
		if err != nil {
			log.Warn(ExporterClosedMessage, "port", a.Port, "error", err,
				"remedy", "correct this and restart the node, or scrape /metrics on the HTTP port")
			continue
		}
		opened(e, l)
	}
}

// openAgent creates the exporter for one agent and listens on its port.
func (o Exporters) openAgent(
	s *hadoopconf.JournalNode, a jmxexporter.Agent, log *slog.Logger,
) (*jmxexporter.Exporter, net.Listener, error) {
	e, err := jmxexporter.New(a, o.Conf.System, o.Beans, log)
	if err != nil {
		return nil, nil, err
	}
	samePort := func(p Port) bool { return p.Address.Port == a.Port }
	if a.Port != 0 && slices.ContainsFunc(Ports(s), samePort) {
		return nil, nil, errors.New("the JournalNode already uses this port for RPC, HTTP or HTTPS")
	}
	address := hadoopconf.SocketAddress{Host: a.Host, Port: a.Port}
	if o.AnyPort {
		address.Port = 0
	}
	l, err := Port{Address: address, configKeys: "-javaagent or gojn.jmx.exporter"}.Open(o.Network)
	return e, l, err
}
