package unmonitored

import (
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

// likeStock has the kinds of lines that Hadoop's own log4j.properties has.
const likeStock = `hadoop.root.logger=INFO,console
log4j.rootLogger=${hadoop.root.logger}, EventCounter
hadoop.security.logger=INFO,NullAppender
log4j.category.SecurityLogger=${hadoop.security.logger}
log4j.logger.org.apache.hadoop.hdfs.server.namenode.FSNamesystem.audit=INFO,RFAAUDIT
log4j.logger.http.requests.s3gateway=INFO,requests
log4j.logger.org.apache.hadoop.ipc=WARN
#log4j.logger.org.apache.hadoop=INFO,off
`

func TestWarnings(t *testing.T) {
	const metrics, own, log4j = "hadoop-metrics2.properties", "hadoop-metrics2-journalnode.properties", "log4j.properties"
	type files = map[string]string
	for _, c := range []struct {
		name    string
		files   files
		defines string
		want    []string
	}{
		{"no files", nil, "", nil},
		{"stock", files{metrics: "*.sink.file.class=a.FileSink\n*.period=10\n#journalnode.sink.file.filename=x", log4j: likeStock},
			"hadoop.root.logger=INFO,RFA hadoop.security.logger=INFO,RFAS com.sun.management.jmxremote.ssl=false", nil},
		{"sinks", files{metrics: "*.sink.g.class=a.Ganglia\njournalnode.sink.g.servers=x\r\njournalnode.sink.g.period=1\n" +
			" journalnode.sink.k.class : \\\n  a.Kafka\njournalnode.sink.none.x=1\nnamenode.sink.n.class=a.N"}, "",
			[]string{"sink g (a.Ganglia)", "sink k (a.Kafka)"}},
		{"the node's own file comes first", files{metrics: "journalnode.sink.a.class=A", own: "journalnode.sink.b.class=B"}, "", []string{own + ": the sink b"}},
		{"remote JMX", nil, "com.sun.management.jmxremote.port=8004", []string{"port 8004 stays closed"}},
		{"in the key", nil, "hadoop.root.logger=INFO,RFA,console,SYSLOG", []string{"appender console", "appender SYSLOG"}},
		{"the key has its own warning", files{log4j: likeStock}, "hadoop.root.logger=INFO,SYSLOG", nil},
		{"in the file", files{log4j: likeStock + "log4j.rootLogger=${hadoop.root.logger},K\nlog4j.appender.K=a.Kafka\n" +
			"log4j.logger.org.apache.hadoop.hdfs.qjournal=INFO,K,Q"}, "hadoop.security.logger=INFO,DRFAS",
			[]string{"appender DRFAS", "appender K (a.Kafka)", "appender Q"}},
		{"other names", files{"my.properties": "log4j.rootLogger=INFO, OUT, FILE\nlog4j.appender.OUT=org.apache.log4j.ConsoleAppender"},
			"log4j.configuration=file:DIR/my.properties", []string{"appender FILE"}},
		{"a circle", files{log4j: "a=${a}${a}\nlog4j.rootLogger=${a}"}, "", nil},
	} {
		o := hadoopconf.Options{ConfDir: t.TempDir(), System: map[string]string{}}
		for name, text := range c.files {
			nodetest.WriteFile(t, filepath.Join(o.ConfDir, name), text)
		}
		for _, define := range strings.Fields(strings.ReplaceAll(c.defines, "DIR", o.ConfDir)) {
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
