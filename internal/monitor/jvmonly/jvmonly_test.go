package jvmonly

import (
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

func TestWarnings(t *testing.T) {
	for _, c := range []struct {
		name    string
		defines string
		want    []string
	}{
		{"nothing", "", nil},
		{"remote JMX", "com.sun.management.jmxremote.port=8004", []string{"port 8004 stays closed"}},
		{"appenders", "hadoop.root.logger=INFO,RFA,console,SYSLOG", []string{"appender console", "appender SYSLOG"}},
	} {
		o := hadoopconf.Options{ConfDir: t.TempDir(), System: map[string]string{}}
		for define := range strings.FieldsSeq(c.defines) {
			key, value, _ := strings.Cut(define, "=")
			o.System[key], o.Defines = value, append(o.Defines, hadoopconf.KV{Key: key, Value: value})
		}
		conf, err := hadoopconf.Load(o)
		nodetest.Must(t, err)
		settings, _, err := hadoopconf.ReadJournalNode(conf)
		nodetest.Must(t, err)
		got := Warnings(o, settings.Monitoring)
		for i := range max(len(got), len(c.want)) {
			if len(got) != len(c.want) || !strings.Contains(got[i], c.want[i]) {
				t.Errorf("%s: %q, want %q", c.name, got, c.want)
				break
			}
		}
	}
}
