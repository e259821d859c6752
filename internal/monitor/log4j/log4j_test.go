package log4j_test

import (
	"fmt"
	"log/slog"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/log4j"
	"gojn/internal/testing/nodetest"
)

// stockProperties is a representative sample of the settings in Hadoop's stock log4j.properties.
const stockProperties = `hadoop.root.logger=INFO,console
hadoop.log.dir=.
hadoop.log.file=hadoop.log
hadoop.log.maxfilesize=256MB
hadoop.log.maxbackupindex=20
log4j.rootLogger=${hadoop.root.logger}, EventCounter
log4j.threshold=ALL
log4j.appender.RFA=org.apache.log4j.RollingFileAppender
log4j.appender.RFA.File=${hadoop.log.dir}/${hadoop.log.file}
log4j.appender.RFA.MaxFileSize=${hadoop.log.maxfilesize}
log4j.appender.RFA.MaxBackupIndex=${hadoop.log.maxbackupindex}
log4j.appender.RFA.layout=org.apache.log4j.PatternLayout
log4j.appender.RFA.layout.ConversionPattern=%d{ISO8601} %p %c: %m%n
log4j.appender.DRFA=org.apache.log4j.DailyRollingFileAppender
log4j.appender.DRFA.File=${hadoop.log.dir}/${hadoop.log.file}
log4j.appender.DRFA.DatePattern=.yyyy-MM-dd
log4j.appender.DRFA.layout=org.apache.log4j.PatternLayout
log4j.appender.DRFA.layout.ConversionPattern=%d{ISO8601} %p %c: %m%n
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.target=System.err
log4j.appender.console.layout=org.apache.log4j.PatternLayout
log4j.appender.console.layout.ConversionPattern=%d{ISO8601} %p %c{2}: %m%n
hadoop.security.logger=INFO,NullAppender
log4j.category.SecurityLogger=${hadoop.security.logger}
log4j.logger.org.apache.hadoop.hdfs.server.namenode.FSNamesystem.audit=WARN,RFAAUDIT
log4j.logger.http.requests.s3gateway=INFO,requests
#log4j.logger.org.apache.hadoop=INFO,off
`

const (
	enableLog4j   = hadoopconf.MonitoringKey + "=true "
	scriptDefines = "hadoop.log.dir=/logs hadoop.log.file=jn.log hadoop.root.logger=INFO,RFA "
)

// loadSettings returns the settings of a node that has text as its log4j.properties and defines as its -D options. If
// text is empty, the file is not created.
func loadSettings(t *testing.T, text, defines string) (hadoopconf.Options, hadoopconf.Monitoring) {
	t.Helper()
	o := hadoopconf.Options{ConfDir: t.TempDir(), System: map[string]string{}}
	if text != "" {
		nodetest.WriteFile(t, filepath.Join(o.ConfDir, "log4j.properties"), text)
	}
	nodetest.WriteFile(t, filepath.Join(o.ConfDir, "other.xml"), "<log4j:configuration/>")
	for define := range strings.FieldsSeq(strings.ReplaceAll(defines, "DIR", o.ConfDir)) {
		key, value, _ := strings.Cut(define, "=")
		o.System[key], o.Defines = value, append(o.Defines, hadoopconf.KV{Key: key, Value: value})
	}
	conf, err := hadoopconf.Load(o)
	nodetest.Must(t, err)
	_, m := hadoopconf.ReadLog(conf)
	return o, m
}

// TestConfig: each logger gets its configured console and file appenders, with log4j's defaults applied and Hadoop's
// variables expanded.
func TestConfig(t *testing.T) {
	const own = "log4j.appender.F=org.apache.log4j.RollingFileAppender\nlog4j.appender.F.file=/a//b.log \nlog4j.appender.F.layout=org.apache.log4j.PatternLayout\n"
	root, all := []string{""}, slog.Level(math.MinInt32)
	inFile := func(file logging.File) logging.Appender {
		return logging.Appender{Format: logging.Hadoop, Pattern: logging.HadoopPattern, File: file, Threshold: all, Loggers: root}
	}
	stock := func(appenders ...logging.Appender) logging.Config {
		return logging.Config{Appender: appenders[0], OtherAppenders: appenders[1:], Levels: map[string]slog.Level{"SecurityLogger": slog.LevelInfo}}
	}
	console := logging.Appender{Format: logging.Hadoop, Pattern: "%d{ISO8601} %p %c{2}: %m%n", Threshold: all, Loggers: root}
	asJSON := inFile(logging.File{Path: "/logs/jn.log", MaxSize: 256 << 20, MaxBackups: 20})
	asJSON.Format = logging.JSON
	ownFile := logging.File{Path: "/a/b.log", MaxSize: 10 << 20, MaxBackups: 1}
	audited := stock(console, logging.Appender{Format: logging.Hadoop, Pattern: "%m\n", File: ownFile, Threshold: all, Loggers: []string{"SecurityLogger"}})
	audited.NotAdditive = []string{"SecurityLogger"}
	const xml, alone = "log4j.appender.RFA.layout=org.apache.log4j.xml.XMLLayout", "log4j.additivity.SecurityLogger=false\n"
	for _, c := range []struct {
		text, defines string
		want          logging.Config
	}{
		{stockProperties + "hadoop.log.maxfilesize=1KB", scriptDefines + "hadoop.log.maxbackupindex=3", stock(inFile(logging.File{Path: "/logs/jn.log", MaxSize: 1 << 10, MaxBackups: 3}))},
		{stockProperties, scriptDefines + "hadoop.root.logger=INFO,console,DRFA",
			stock(console, inFile(logging.File{Path: "/logs/jn.log", Daily: true, DatePattern: ".yyyy-MM-dd", MaxSize: math.MaxInt64}))},
		{stockProperties, scriptDefines + "gojn.log.format=json", stock(asJSON)},
		{stockProperties + xml, scriptDefines + "hadoop.root.logger=INFO,RFA,console", stock(console)},
		{stockProperties + xml, scriptDefines, stock(logging.Appender{})},
		{stockProperties + alone + own + `log4j.appender.F.layout.ConversionPattern=%m\n`, "hadoop.security.logger=INFO,F", audited},
		{stockProperties + alone, "", stock(console)},
		{own + "log4j.rootCategory=${level}, K, F\nlog4j.appender.F.Threshold=DEBUG\nlog4j.threshold=TRACE\nlog4j.logger.org.apache.hadoop.ipc=DEBUG\nlog4j.logger.org=INHERITED",
			"level=warn", logging.Config{Format: logging.Hadoop, Pattern: "%m%n", File: ownFile, Threshold: slog.LevelDebug, Loggers: root,
				Level: slog.LevelWarn, Levels: map[string]slog.Level{"org.apache.hadoop.ipc": slog.LevelDebug}}},
		{"log4j.rootLogger=INFO,out\nlog4j.appender.out=org.apache.log4j.ConsoleAppender", "",
			logging.Config{Format: logging.Hadoop, Pattern: logging.HadoopPattern, Stdout: true, Loggers: root}},
		{"log4j.rootLogger=WARN,K\nlog4j.appender.K=a.Kafka", scriptDefines, logging.Config{Level: slog.LevelWarn}},
	} {
		got, ok := log4j.Config(loadSettings(t, c.text, enableLog4j+c.defines))
		if diff := cmp.Diff(c.want, got, cmpopts.EquateEmpty()); !ok || diff != "" {
			t.Errorf("%s: %t, -want +got\n%s", c.defines, ok, diff)
		}
		if _, ok := log4j.Config(loadSettings(t, c.text, c.defines)); ok {
			t.Errorf("%s: the file is obeyed without the key", c.defines)
		}
	}
	for _, text := range []string{"", "log4j.rootLogger=${log4j.rootLogger}"} {
		if _, ok := log4j.Config(loadSettings(t, text, enableLog4j)); ok {
			t.Errorf("%q is obeyed", text)
		}
	}
}

// TestWarnings: every ignored logging setting causes a warning, which suggests hadoopconf.MonitoringKey if enabling
// that key would help.
func TestWarnings(t *testing.T) {
	const rfa = "\nlog4j.appender.RFA."
	many, definitions := "log4j.rootLogger=INFO", ""
	for i := range 17 {
		many += fmt.Sprintf(",A%d", i+1)
		definitions += fmt.Sprintf("\nlog4j.appender.A%d=org.apache.log4j.FileAppender\nlog4j.appender.A%[1]d.File=/%[1]d.log"+
			"\nlog4j.appender.A%[1]d.layout=org.apache.log4j.PatternLayout", i+1)
	}
	for _, c := range []struct {
		name, text, defines string
		want                []string
	}{
		{"17 appenders", many + definitions, enableLog4j, []string{"A17 (org.apache.log4j.FileAppender) and any later ones are ignored: gojn writes to at most 16"}},
		{"no file", "", "", nil},
		{"no file for the key", "", enableLog4j, []string{"there is no log4j.properties"}},
		{"stock", stockProperties, scriptDefines + "hadoop.security.logger=INFO,RFAS", nil},
		{"stock by days", stockProperties, scriptDefines + "hadoop.root.logger=DEBUG,DRFA", nil},
		{"stock and obeyed", stockProperties, enableLog4j + scriptDefines, nil},
		{"stock on the console", stockProperties, "", []string{"its layout %d{ISO8601} %p %c{2}: %m%n: set " + hadoopconf.MonitoringKey + "=true"}},
		{"a chosen format", stockProperties, "gojn.log.format=text", nil},
		{"a pattern", stockProperties + rfa + "layout.ConversionPattern=%Y %m%n", scriptDefines, []string{"its layout %Y %m%n: set"}},
		{"a level and a size", stockProperties + "log4j.logger.org.apache.hadoop.ipc=WARN\nhadoop.log.maxfilesize=1GB", scriptDefines, []string{"its levels, rotation: set"}},
		{"a file", stockProperties + rfa + "File=/other.log", scriptDefines, []string{"its file /other.log: set"}},
		{"what is not supported", stockProperties + rfa + "layout.ConversionPattern=%Y %m%n" + rfa + "Append=false" + rfa + "Encoding=UTF-8" + rfa + "MaxFileSize=big" +
			"\nlog4j.logger.org=LOUD", enableLog4j + scriptDefines, []string{"%Y in the pattern", "option append", "is invalid", "level LOUD"}},
		{"another layout", stockProperties + rfa + "layout=a.JSON", enableLog4j + scriptDefines, []string{"layout 'a.JSON'"}},
		{"weeks", stockProperties + "log4j.appender.DRFA.DatePattern=.yyyy-ww", enableLog4j + scriptDefines + "hadoop.root.logger=INFO,DRFA", []string{"field ww in the DatePattern"}},
		{"no appender", stockProperties + "log4j.appender.K=a.Kafka", enableLog4j + "hadoop.root.logger=INFO,K", []string{"no supported console or file appender", "appender K (a.Kafka)"}},
		{"appenders in the key", "", "hadoop.root.logger=INFO,RFA,console,SYSLOG", []string{"appender console", "appender SYSLOG"}},
		{"the key has its own warning", stockProperties, "hadoop.root.logger=INFO,SYSLOG", nil},
		{"appenders in the file", stockProperties + "log4j.rootLogger=${hadoop.root.logger},K\nlog4j.appender.K=a.Kafka\n" +
			"log4j.logger.org.apache.hadoop.hdfs.qjournal=INFO,K,Q", scriptDefines + "hadoop.security.logger=INFO,DRFAS", []string{"appender K (a.Kafka)", "appender DRFAS", "appender Q"}},
		{"XML", stockProperties, enableLog4j + "log4j.configuration=file:DIR/other.xml", []string{"other.xml is in XML"}},
		{"a circle", "a=${a}${a}\nlog4j.rootLogger=${a}", "", []string{"circular reference"}},
		{"a circle that is not used", stockProperties + "a=${a}", enableLog4j + scriptDefines, nil},
		{"an audit file that is not described", stockProperties, enableLog4j + scriptDefines + "hadoop.security.logger=INFO,RFAS", []string{"appender RFAS is ignored"}},
		{"a file in XML", stockProperties + rfa + "layout=org.apache.log4j.xml.XMLLayout", enableLog4j + scriptDefines, []string{"goes to standard error", "XMLLayout is not supported"}},
	} {
		got := log4j.Warnings(loadSettings(t, c.text, c.defines))
		for i := range max(len(got), len(c.want)) {
			if len(got) != len(c.want) || !strings.Contains(got[i], c.want[i]) {
				t.Errorf("%s: %q, want %q", c.name, got, c.want)
				break
			}
		}
	}
}

func TestSystemPropertiesOverrideTheFile(t *testing.T) {
	o, m := loadSettings(t, "level=INFO\nlog4j.rootLogger=${level}", enableLog4j)
	o.System["level"] = "ERROR"
	if c, _ := log4j.Config(o, m); c.Level != slog.LevelError {
		t.Errorf("the level is %v", c.Level)
	}
}
