package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/jmx"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/jmxexporter"
	"gojn/internal/monitor/unmonitored"
	"gojn/servlet"
)

const (
	// exporterClosed begins the warning for an exporter that cannot be served. Java's agent would end the JVM; a journal matters more.
	exporterClosed = "the port of the JMX exporter stays closed"
	// exporterConnections come out of fileDescriptors.
	exporterConnections = 32
)

var agentVersion = regexp.MustCompile(`^\d+(\.|$)`)

// exporterAgents returns the exporters that the key or else the JVM's options ask for, and warns of all other agents.
func (o Options) exporterAgents(m hadoopconf.Monitoring, log *slog.Logger) (agents []jmxexporter.Agent) {
	if m.ExporterVersion != "" && !agentVersion.MatchString(m.ExporterVersion) {
		log.Warn(fmt.Sprintf("gojn.jmx.exporter.version = '%s' is ignored: set a version such as 0.20.0", m.ExporterVersion))
		m.ExporterVersion = ""
	}
	add := func(from, argument, version string) {
		a, err := jmxexporter.ParseAgent(argument)
		if a.Version = version; err != nil {
			log.Warn(exporterClosed, "error", fmt.Errorf("%s: %w", from, err))
		} else if !slices.Contains(agents, a) {
			agents = append(agents, a)
		}
	}
	ofJar := ""
	for _, option := range slices.Compact(slices.Sorted(slices.Values(o.Agents))) { // Hadoop's scripts repeat options
		name, argument, _ := strings.Cut(option, "=")
		jar, isExporter := strings.CutPrefix(name, "-javaagent:")
		version := ""
		if isExporter {
			version, isExporter = jmxexporter.Identify(jar)
		}
		switch {
		case !isExporter:
			log.Warn(unmonitored.Agent(option))
			continue
		case version == "" && m.ExporterVersion == "":
			log.Warn("the version of " + jar + " is not known, so metrics have the names of 1.x: set gojn.jmx.exporter.version")
		}
		if ofJar = cmp.Or(ofJar, version); m.Exporter == "" {
			add(name, argument, cmp.Or(m.ExporterVersion, version))
		}
	}
	if m.Exporter != "" {
		add("gojn.jmx.exporter", m.Exporter, cmp.Or(m.ExporterVersion, ofJar))
	}
	return agents
}

// openExporters warns of all monitoring that ends, and calls opened with each exporter that can be served. With anyPort its listener
// is on a port that the system chooses.
func (o Options) openExporters(s *hadoopconf.JournalNode, beans func() []jmx.Bean, anyPort bool, log *slog.Logger,
	opened func(*jmxexporter.Exporter, net.Listener)) {
	for _, w := range unmonitored.Warnings(o.Conf, s.Monitoring) {
		log.Warn(w)
	}
	for _, a := range o.exporterAgents(s.Monitoring, log) {
		e, err := jmxexporter.New(a, o.Conf.System, beans, log)
		var l net.Listener
		switch address := (hadoopconf.SocketAddress{Host: a.Host, Port: a.Port}); {
		case err != nil:
		case a.Port != 0 && slices.ContainsFunc(portsOf(s), func(p port) bool { return p.address.Port == a.Port }):
			err = errors.New("it is one of the node's own ports")
		default:
			if anyPort {
				address.Port = 0
			}
			l, err = o.listen(address, 0, "-javaagent or gojn.jmx.exporter", httpInUse)
		}
		if err != nil {
			log.Warn(exporterClosed, "port", a.Port, "error", err, "remedy", "correct this and restart the node, or scrape /metrics on the HTTP port")
			continue
		}
		opened(e, l)
	}
}

// startExporters opens their ports, and returns what serves each until its context ends. Their failure does not stop the node.
func (o Options) startExporters(s *hadoopconf.JournalNode, beans func() []jmx.Bean, log *slog.Logger) (serve []func(context.Context)) {
	o.openExporters(s, beans, false, log, func(e *jmxexporter.Exporter, l net.Listener) {
		log.Info("the JMX exporter is up", "address", l.Addr().String(), "rules", e.File, "tls", e.TLS != nil)
		server := servlet.NewServer(servlet.ServerConfig{Handler: e, MaxConns: exporterConnections, Logger: logging.Named(log, logging.HTTPServer)})
		serve = append(serve, func(ctx context.Context) {
			defer server.Close() // waits for the one below
			defer context.AfterFunc(ctx, func() { _ = server.Close() })()
			var err error
			if e.TLS != nil {
				err = server.ServeTLS(l, e.TLS)
			} else {
				err = server.Serve(l)
			}
			if !errors.Is(err, http.ErrServerClosed) {
				log.Warn(exporterClosed, "port", e.Port, "error", err, "remedy", "restart the node")
			}
		})
	})
	return serve
}
