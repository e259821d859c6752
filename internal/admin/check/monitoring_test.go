package check

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/daemon/listen"
	"gojn/internal/testing/nodetest"
)

// TestMonitoring: each warning of a start about monitoring is one line, and the port of the running agent is no obstacle.
func TestMonitoring(t *testing.T) {
	rulesFile := func(text string) string {
		name := filepath.Join(t.TempDir(), "rules.yaml")
		nodetest.WriteFile(t, name, text)
		return name
	}
	agent := "-javaagent:/no/jmx_prometheus_javaagent-1.0.1.jar=" + nodetest.Listen(t).Addr().String() + ":"
	for _, c := range []struct {
		agents []string
		sinks  string
		want   []string
	}{
		{nil, "", []string{"ok nothing ends"}},
		{[]string{agent + rulesFile("rules: []")}, "", []string{"ok port"}},
		{[]string{agent + rulesFile("rules: ["), "-agentlib:jdwp"}, "journalnode.sink.g.class=G",
			[]string{"warning the sink g", "warning -agentlib:jdwp", "warning " + listen.ExporterClosed}},
	} {
		m := newMachine(t)
		m.java(100, m.conf, []int{rpcPort})
		o := m.options()
		o.Agents = c.agents
		nodetest.WriteFile(t, filepath.Join(o.Conf.ConfDir, "hadoop-metrics2.properties"), c.sinks)
		all := runWith(t.Context(), o, m.proc)
		for _, want := range c.want {
			verdict, text, _ := strings.Cut(want, " ")
			got := slices.DeleteFunc(slices.Clone(all), func(f Finding) bool {
				return !strings.Contains(f.Text, text) || (f.Verdict == OK || f.Subject == "java") && f.Subject != "monitoring"
			})
			if len(got) != 1 || got[0].Subject != "monitoring" || got[0].Verdict != Verdict(verdict) {
				t.Errorf("%s: %v", want, got)
			}
		}
		if got := slices.DeleteFunc(all, func(f Finding) bool { return f.Subject != "monitoring" }); len(got) != len(c.want) {
			t.Errorf("%v, want %q", got, c.want)
		}
	}
}
