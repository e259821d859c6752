package daemon

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

func TestExporterAgents(t *testing.T) {
	const jar = "-javaagent:/no/jmx_prometheus_javaagent"
	for _, c := range []struct {
		options, key, version, want string
		warnings                    int
	}{
		{jar + "-0.20.0.jar=1:r " + jar + "-0.20.0.jar=1:r", "", "", "[{0.0.0.0 1 r 0.20.0}]", 0},
		{jar + "-0.20.0.jar=1:r", "h:2:k", "", "[{h 2 k 0.20.0}]", 0},
		{jar + "-0.20.0.jar=1:r", "", "new", "[{0.0.0.0 1 r 0.20.0}]", 1},
		{jar + ".jar=1:r", "", "", "[{0.0.0.0 1 r }]", 1},
		{jar + ".jar=1:r", "", "0.16", "[{0.0.0.0 1 r 0.16}]", 0},
		{jar + "-1.1.0.jar=r", "", "", "[]", 1},
		{"-javaagent:/no/a.jar=password=secret -agentlib:jdwp=x -agentlib:jdwp=x", "", "", "[]", 2},
	} {
		log := nodetest.NewLog()
		got := Exporters{Agents: strings.Fields(c.options)}.agents(hadoopconf.Monitoring{Exporter: c.key, ExporterVersion: c.version}, logging.NewLogger(log))
		if fmt.Sprint(got) != c.want || len(log.Matching("level=WARN")) != c.warnings || strings.Contains(log.Text(), "secret") {
			t.Errorf("%+v: %v\n%s", c, got, log.Text())
		}
	}
}
