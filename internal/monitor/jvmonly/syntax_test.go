package jvmonly

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/log4j"
	"gojn/internal/monitor/metricsinks"
	"gojn/internal/testing/nodetest"
)

const (
	logFile     = "log4j.properties"
	metricsFile = "hadoop-metrics2.properties"

	mark     = "\ufeff"
	validLog = "log4j.rootLogger=WARN,C\nlog4j.appender.C=org.apache.log4j.ConsoleAppender\n" +
		"log4j.appender.C.layout=org.apache.log4j.PatternLayout\n"
	validSink = "journalnode.sink.f.class=org.apache.hadoop.metrics2.sink.FileSink\n"
)

// TestMarkAndQuoteWarnings: a byte order mark or quotes cause one warning if they hide a setting, and otherwise none.
func TestMarkAndQuoteWarnings(t *testing.T) {
	widen := func(ascii string) string { return strings.Join(strings.Split(ascii, ""), "\x00") }
	for _, c := range []struct{ name, file, text, want string }{
		{"mark before the root logger", logFile, mark + validLog, `"log4j.rootLogger", is ignored, as in Java; save the file as UTF-8`},
		{"mark before a variable", logFile, mark + " level = INFO\r\n" + validLog, `first key, "level"`},
		{"mark before a sink", metricsFile, mark + validSink, `first key, "journalnode.sink.f.class"`},
		{"mark before a default", "hadoop-metrics2-journalnode.properties", mark + "*.period=5", `first key, "*.period"`},
		{"mark in an included file", "included", mark + validSink, "included: the file begins with a byte order mark"},
		{"mark before a continued comment", logFile, mark + "# a\\\n" + validLog, "is read as a setting"},
		{"mark before a comment with an escape", logFile, mark + "# C:\\users\\me\n" + validLog, "is read as a setting"},
		{"UTF-16LE log", logFile, "\xff\xfe" + widen(validLog) + "\x00", "UTF-16"},
		{"UTF-16BE log", logFile, "\xfe\xff\x00" + widen("# a\n"+validLog), "UTF-16"},
		{"UTF-16LE sink", metricsFile, "\xff\xfe" + widen(validSink) + "\x00", "UTF-16"},
		{"UTF-16BE sink", metricsFile, "\xfe\xff\x00" + widen(validSink), "UTF-16"},
		{"mark alone", logFile, mark, ""},
		{"mark before a comment", logFile, mark + "# License\n" + validLog, ""},
		{"mark before a blank line", metricsFile, mark + "\r\n" + validSink, ""},
		{"mark before a repeated key", logFile, mark + validLog + validLog, ""},
		{"mark before an overridden variable", logFile, mark + "hadoop.log.dir=.\n" + validLog, ""},
		{"mark before an unrelated logger", logFile, mark + "log4j.logger.com.example=WARN\n" + validLog, ""},
		{"mark before an unrelated sink", metricsFile, mark + "namenode.sink.f.class=a.B\n" + validSink, ""},

		{"quoted logger", logFile, validLog + `log4j.rootLogger="INFO,C"`, `log4j.rootLogger="INFO,C": the quotes become`},
		{"quoted level", logFile, validLog + `log4j.logger.org='DEBUG'`, "; remove the quotes"},
		{"quoted appender", logFile, validLog + `log4j.rootLogger=INFO,"C"`, "appender name"},
		{"quoted variable", logFile, validLog + "v='INFO'\nlog4j.rootLogger=${v},C", "the variable in ${v},C"},
		{"quoted threshold", logFile, validLog + `log4j.threshold="ALL"`, "log4j.threshold="},
		{"quoted appender threshold", logFile, validLog + `log4j.appender.C.Threshold="WARN"`, "C.Threshold="},
		{"quoted appender class", logFile, validLog + `log4j.appender.C="a.B"`, "class name"},
		{"quoted sink class", metricsFile, `journalnode.sink.f.class="a.B"`, "class name, as in Java; remove the quotes"},
		{"quoted pattern", logFile, validLog + `log4j.appender.C.layout.ConversionPattern="%m"%n`, ""},
		{"appender defined with quotes", logFile, strings.NewReplacer(",C", ",'C'", "appender.C", "appender.'C'").Replace(validLog), ""},
		{"quoted unrelated settings", logFile, validLog + "log4j.logger.com.example='WARN'\nlog4j.appender.X='a.B'", ""},
		{"quoted unrelated sink", metricsFile, `namenode.sink.f.class="a.B"`, ""},
	} {
		o := hadoopconf.Options{ConfDir: t.TempDir(), System: map[string]string{"hadoop.log.dir": "/logs"}}
		nodetest.WriteFile(t, filepath.Join(o.ConfDir, metricsFile), "includeoptional=included")
		nodetest.WriteFile(t, filepath.Join(o.ConfDir, c.file), c.text)
		for _, applied := range []bool{false, true} {
			got := Warnings(o, hadoopconf.Monitoring{UsePropertiesFiles: applied, Appender: "console"})
			got = slices.DeleteFunc(got, func(w string) bool {
				return !strings.Contains(w, "byte order mark") && !strings.Contains(w, "the quotes")
			})
			wantCount := 1
			if c.want == "" {
				wantCount = 0
			}
			if len(got) != wantCount || !strings.Contains(strings.Join(got, ""), c.want) {
				t.Errorf("%s, applied %t: %q, want %q", c.name, applied, got, c.want)
			}
		}
	}
}

// TestMarkAndQuotesAreNotStripped: as in Java, the affected settings are lost, and the rest of the file applies.
func TestMarkAndQuotesAreNotStripped(t *testing.T) {
	o := hadoopconf.Options{ConfDir: t.TempDir()}
	nodetest.WriteFile(t, filepath.Join(o.ConfDir, logFile), mark+"log4j.logger.org=ERROR\nlog4j.logger.org.apache='ERROR'\n"+validLog)
	c, ok := log4j.Config(o, hadoopconf.Monitoring{UsePropertiesFiles: true})
	if !ok || len(c.Levels) != 0 || c.Level.String() != "WARN" {
		t.Errorf("got %+v, %t; want only the root logger's level", c, ok)
	}
	nodetest.WriteFile(t, filepath.Join(o.ConfDir, metricsFile), mark+validSink+strings.Replace(validSink, ".f.", ".g.", 1))
	if sinks, _ := metricsinks.Read(o, true); len(sinks) != 1 {
		t.Errorf("got %d sinks, want only the second", len(sinks))
	}
}
