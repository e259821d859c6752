package check

import (
	"net"

	"gojn/internal/daemon/listen"
	"gojn/internal/monitor/jmxexporter"
)

// monitoring has the warnings of a start about monitoring that ends. The agent of the running node keeps its port.
func (c *checker) monitoring(s *subject) {
	listen.Exporters{Conf: c.Conf, Agents: c.Agents, AnyPort: true}.Open(c.settings, s.log(), func(e *jmxexporter.Exporter, l net.Listener) {
		_ = l.Close() // nobody knows its port
		s.okf("port %d is served as by jmx_exporter, with the rules of %s", e.Port, e.File)
	})
	if len(s.findings()) == 0 {
		s.okf("nothing ends")
	}
}
