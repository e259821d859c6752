package check

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/admin/javanode"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/internal/monitor/jmxexporter"
	"gojn/internal/monitor/jvmonly"
	"gojn/internal/monitor/log4j"
)

// checkMonitoring warns about monitoring that would stop working under gojn. It reports the warnings that gojn would
// log at startup, and those that follow from the Java JournalNode's options. It opens exporters on ephemeral ports,
// because the running node's agent still occupies the configured port.
func (c *checker) checkMonitoring(ctx context.Context, s *subject) {
	r := c.nodeToReplace()
	var served []int
	exporters := daemon.Exporters{Conf: c.Conf, Agents: c.Agents, AnyPort: true}
	exporters.Open(c.settings, s.logger(), func(e *jmxexporter.Exporter, l net.Listener) {
		_ = l.Close() // opened only as a test
		before := len(s.findings())
		r.checkPort(ctx, s, Warning, hadoopconf.SocketAddress{Host: e.Host, Port: e.Port})
		served = append(served, e.Port)
		if len(s.findings()) == before {
			s.okf("gojn serves port %d in place of jmx_exporter, with the rules of %s", e.Port, e.File)
		}
	})
	c.checkOutputsWritable(s)
	switch {
	case r.isGojn:
	case !r.isJava():
		s.unexaminedf("the agents, JMX options and ports of a Java JournalNode were not examined: " +
			"if gojn is to replace a Java JournalNode, look for these settings in its hadoop-env.sh")
	default:
		agentPorts := c.checkJavaAgents(s, r.jvmOptions(), served)
		jmxPorts := c.checkJavaProperties(s, r)
		c.checkExtraJavaPorts(s, r, slices.Concat(served, agentPorts, jmxPorts))
	}
	if len(s.findings()) == 0 {
		s.okf("no unsupported monitoring is in use")
	}
}

// checkJavaAgents warns about the Java JournalNode's agents that gojn would not replace, and returns the ports of that
// node's jmx_exporter agents. The served argument lists the exporter ports that gojn would serve.
func (c *checker) checkJavaAgents(s *subject, options []string, served []int) (ports []int) {
	for _, option := range options {
		name, argument, _ := strings.Cut(option, "=")
		jar, isExporter := strings.CutPrefix(name, "-javaagent:")
		if isExporter {
			_, isExporter = jmxexporter.Identify(jar)
		}
		a, err := jmxexporter.ParseAgent(argument)
		switch {
		case isExporter && err == nil:
			ports = append(ports, a.Port)
			if !slices.Contains(served, a.Port) && !slices.Contains(c.Agents, option) {
				s.addf(Warning, "the Java JournalNode serves jmx_exporter on port %d, and gojn would not: "+
					"set gojn.jmx.exporter=%s, or start gojn with the same -javaagent (Hadoop's start scripts do that automatically)",
					a.Port, argument)
			}
		case jvmonly.AgentOption.MatchString(option):
			s.addf(Warning, "%s", jvmonly.AgentWarning(option))
		}
	}
	return ports
}

// checkJavaProperties warns about logging and monitoring that the Java JournalNode's system properties enable and gojn
// would not provide. It returns that node's JMX ports.
func (c *checker) checkJavaProperties(s *subject, r *runningNode) (ports []int) {
	theirs := r.properties()
	o := c.Conf
	m := c.settings.Monitoring
	o.System = theirs
	if r.config != nil && r.config.confDir != "" && !javanode.SameFile(r.config.confDir, o.ConfDir) {
		o.ConfDir = r.config.confDir
	}
	if logger := theirs[keyRootLogger]; logger != "" {
		if with, err := readSettings(c.Conf, hadoopconf.KV{Key: keyRootLogger, Value: logger}); err == nil {
			m = with.Monitoring
		}
		if m.Appender != c.settings.Monitoring.Appender && m.Appender != "" {
			s.addf(Warning, "the Java JournalNode logs to the appender %s, and gojn would not: "+
				"if something reads that log, start gojn with the same -Dhadoop.root.logger, "+
				"-Dhadoop.log.dir and -Dhadoop.log.file (Hadoop's start scripts do that automatically)", m.Appender)
		}
	}
	if m.UsePropertiesFiles {
		c.compareOutputs(s, r, o)
	}
	for _, w := range jvmonly.Warnings(o, m) {
		// gojn's own properties may have caused a similar warning. This one is better, because it describes the site's present log.
		if file, _, found := strings.Cut(w, log4j.NotApplied); found {
			s.withdraw(file + log4j.NotApplied)
		}
		s.addf(Warning, "%s", w)
	}
	for _, name := range []string{"port", "rmi.port", "local.port"} {
		if port, err := strconv.Atoi(theirs["com.sun.management.jmxremote."+name]); err == nil {
			ports = append(ports, port)
		}
	}
	return ports
}

const keyRootLogger = "hadoop.root.logger"

// checkExtraJavaPorts warns if the Java JournalNode listens on any port besides its RPC and HTTP(S) ports and the given
// ones.
func (c *checker) checkExtraJavaPorts(s *subject, r *runningNode, knownPorts []int) {
	if r.process == nil || r.process.InspectErr != nil || r.searchErr != nil {
		s.unexaminedf("the other ports of the Java JournalNode were not examined: list them as root with ss -ltnp")
		return
	}
	ports := daemon.Ports(c.settings)
	if r.config != nil {
		ports = append(ports, daemon.Ports(r.config.settings)...)
	}
	for _, p := range ports {
		knownPorts = append(knownPorts, p.Address.Port)
	}
	rest := slices.DeleteFunc(slices.Clone(r.process.ListenAddrs), func(a netip.AddrPort) bool {
		return slices.Contains(knownPorts, int(a.Port()))
	})
	if len(rest) > 0 {
		s.addf(Warning, "the Java JournalNode also listens on %s, perhaps for JMX or an agent, and gojn would not: "+
			"make sure that no client or monitoring tool connects there", joinAddresses(rest))
	}
}
