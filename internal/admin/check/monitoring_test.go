package check

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/internal/monitor/log4j"
	"gojn/internal/testing/nodetest"
)

// TestMonitoring: each startup warning about monitoring becomes one finding, and an exporter passes the check even
// though its port is still in use.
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
		{nil, "", []string{"ok no unsupported monitoring is in use"}},
		{[]string{agent + rulesFile("rules: []")}, "", []string{"ok port"}},
		{[]string{agent + rulesFile("rules: ["), "-agentlib:jdwp"}, "journalnode.sink.g.class=G",
			[]string{"warning the sink g", "warning -agentlib:jdwp", "warning " + daemon.ExporterClosedMessage}},
	} {
		m := newFakeMachine(t)
		m.addJavaNode(100, m.conf, []int{rpcPort})
		o := m.options()
		o.Agents = c.agents
		nodetest.WriteFile(t, filepath.Join(o.Conf.ConfDir, "hadoop-metrics2.properties"), c.sinks)
		all := runWithProc(t.Context(), o, m.proc)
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

// TestLogAndMetricsFiles: the check warns once if a log or metrics file would move or cannot be written. Passing the
// suggested options removes the warning about the log.
func TestLogAndMetricsFiles(t *testing.T) {
	m, logs := newFakeMachine(t), t.TempDir()
	m.addJavaNode(100, m.conf, []int{rpcPort}, "-Dhadoop.log.dir="+logs, "-Dhadoop.log.file=jn.log")
	nodetest.WriteFile(t, m.conf+"/log4j.properties", "hadoop.log.dir=.\nlog4j.rootLogger=INFO,F\nlog4j.appender.F=org.apache.log4j.FileAppender\n"+
		"log4j.appender.F.layout=org.apache.log4j.PatternLayout\nlog4j.appender.F.File=${hadoop.log.dir}/${hadoop.log.file}")
	o := m.options()
	want := func(text string) {
		t.Helper()
		got := slices.DeleteFunc(runWithProc(t.Context(), o, m.proc), func(f Finding) bool { return f.Subject != "monitoring" })
		if len(got) != 1 || !strings.Contains(got[0].Text, text) {
			t.Errorf("%v, want %q", got, text)
		}
	}
	t.Chdir(t.TempDir())
	o.Conf.Env = func(string) (string, bool) { return "", false }
	notApplied := slices.DeleteFunc(runWithProc(t.Context(), o, m.proc), func(f Finding) bool { return !strings.Contains(f.Text, log4j.NotApplied) })
	if len(notApplied) != 1 || !strings.Contains(notApplied[0].Text, logs+"/jn.log") {
		t.Errorf("%v, want one warning, which names the Java JournalNode's log", notApplied)
	}
	o.Conf.Defines = []hadoopconf.KV{{Key: hadoopconf.MonitoringKey, Value: "true"}}
	want("start gojn with -Dhadoop.log.dir=" + logs + " -Dhadoop.log.file=jn.log")
	o.Conf.Defines = append(o.Conf.Defines, hadoopconf.KV{Key: "hadoop.log.dir", Value: logs}, hadoopconf.KV{Key: "hadoop.log.file", Value: "jn.log"})
	want("no unsupported monitoring is in use")
	for name, text := range map[string]string{logs + "/missing/m.out": "m.out cannot be written", logs: "is a directory", "m.out": "writes metrics to /m.out"} {
		nodetest.WriteFile(t, m.conf+"/hadoop-metrics2.properties", "*.class=org.apache.hadoop.metrics2.sink.FileSink\njournalnode.sink.f.filename="+name)
		want(text)
	}
}
