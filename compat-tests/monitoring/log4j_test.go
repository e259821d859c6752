package monitoring

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/ldapsite"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// siteLog4j is a customized log4j.properties. Its variables come from JAVA_TOOL_OPTIONS for the Java JournalNode, and
// from the site files for gojn.
const siteLog4j = `log4j.rootLogger=INFO, SITE
log4j.logger.org.apache.hadoop.hdfs.qjournal.server.JournalNode=WARN
log4j.appender.SITE=org.apache.log4j.RollingFileAppender
log4j.appender.SITE.File=${hadoop.log.dir}/site.log
log4j.appender.SITE.MaxFileSize=200
log4j.appender.SITE.MaxBackupIndex=999
log4j.appender.SITE.layout=org.apache.log4j.PatternLayout
log4j.appender.SITE.layout.ConversionPattern=%d{ISO8601} - %-5p [%t:%C{1}@%L] (%F:%M) %c{1} - %m%n
`

// shipperPattern parses the layout of siteLog4j as a log shipper would. Its groups capture the level and the logger.
var shipperPattern = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} - (INFO |WARN |ERROR) ` +
	`\[[^\]]+:[\w$]+@\d+\] \([\w. -]+:[a-zA-Z$_<][\w$>]*\) (\w+) - `)

// TestLog4j: with the same log4j.properties, gojn and the Java JournalNode write and rotate the same file, with the
// same levels and layout.
func TestLog4j(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		start := func(name string, kind hadoop.Kind, keys hadoop.Properties) (*hadoop.JournalNode, string) {
			logs := filepath.Join(site.Dir, name+"-logs")
			j := must(site.JournalNode(name, kind, harness.Binary(t), keys.With(hadoop.Properties{"hadoop.log.dir": logs})))(t)
			check(t, os.WriteFile(filepath.Join(j.ConfDir(), "log4j.properties"), []byte(siteLog4j), 0o644))
			j.Under = []string{"env", "JAVA_TOOL_OPTIONS=-Dhadoop.log.dir=" + logs}
			check(t, j.Start(ctx))
			writer := &wire.Writer{Nodes: []string{j.RPC}, Reach: []int{0}, Journal: hadoop.JournalID, Namespace: nodeset.Namespace}
			check(t, writer.Format(ctx))
			check(t, j.Stop())
			return j, logs
		}
		for _, kind := range []hadoop.Kind{harness.KindUnderTest(), hadoop.Java} {
			_, logs := start("log-"+string(kind), kind, hadoop.Properties{"gojn.compat.monitoring": "true"})
			files := must(filepath.Glob(filepath.Join(logs, "site.log*")))(t)
			entries, stopped := 0, false
			for _, name := range files {
				for line := range strings.Lines(string(must(os.ReadFile(name))(t))) {
					m := shipperPattern.FindStringSubmatch(line)
					if m == nil && (kind == hadoop.Ours || strings.HasPrefix(line, "20")) ||
						m != nil && m[1] == "INFO " && m[2] == "JournalNode" {
						t.Errorf("%s has the line %q", kind, line)
					} else if m != nil {
						entries, stopped = entries+1, stopped || m[1] == "ERROR" && strings.Contains(line, " - RECEIVED SIGNAL 15: SIGTERM")
					}
				}
			}
			t.Logf("%s: the shipper's pattern matches %d entries in %d files", kind, entries, len(files))
			if len(files) < 2 || entries < 3 || !stopped {
				t.Errorf("%s has %d entries in %q, and that of the stop: %t", kind, entries, files, stopped)
			}
		}
		if j, logs := start("log-without-key", hadoop.Ours, nil); !harness.IsControlRun() {
			warning := regexp.MustCompile(`level=WARN .*layout.*levels, file .*gojn.compat.monitoring=true`)
			if _, err := os.Stat(logs); err == nil || !warning.MatchString(j.FullLog()) {
				t.Errorf("without the key the file is obeyed, or there is no warning:\n%s", j.Tail(20))
			}
		}
	})
}

// severalAppenders configures console and file appenders as Kubernetes operators do, plus an XML file and an audit
// file.
const severalAppenders = `log4j.rootLogger=INFO, XML, FILE, CONSOLE
log4j.category.SecurityLogger=INFO,RFAS
log4j.additivity.SecurityLogger=false
log4j.appender.XML=org.apache.log4j.FileAppender
log4j.appender.XML.File=DIR/log.xml
log4j.appender.XML.layout=org.apache.log4j.xml.XMLLayout
log4j.appender.FILE=org.apache.log4j.FileAppender
log4j.appender.FILE.File=DIR/log
log4j.appender.FILE.layout=org.apache.log4j.PatternLayout
log4j.appender.FILE.layout.ConversionPattern=file %m\n
log4j.appender.CONSOLE=org.apache.log4j.ConsoleAppender
log4j.appender.CONSOLE.layout=org.apache.log4j.PatternLayout
log4j.appender.CONSOLE.layout.ConversionPattern=console %m%n
log4j.appender.RFAS=org.apache.log4j.RollingFileAppender
log4j.appender.RFAS.File=DIR/SecurityAuth-${user.name}.audit
log4j.appender.RFAS.layout=org.apache.log4j.PatternLayout
`

// TestLog4j_Appenders: gojn and the Java JournalNode write to the console, the log file, and the audit file, and
// neither writes plain text to the XML file.
func TestLog4j_Appenders(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		for _, n := range g.Nodes {
			dir := t.TempDir()
			check(t, n.Configure(hadoop.Properties{"gojn.compat.monitoring": "true", "hadoop.security.authorization": "true"}))
			properties := strings.ReplaceAll(severalAppenders, "DIR", dir)
			check(t, os.WriteFile(filepath.Join(n.ConfDir(), "log4j.properties"), []byte(properties), 0o644))
			check(t, n.Start(ctx))
			g.IsAdmitted(n, "ann")
			check(t, n.Stop())
			read := func(name string) string { text, _ := os.ReadFile(filepath.Join(dir, name)); return string(text) }
			const admitted = "Authorization successful for ann"
			for what, ok := range map[string]bool{
				"the console":    strings.Contains(n.FullLog(), "\nconsole RECEIVED SIGNAL"),
				"the file":       strings.Contains(read("log"), "\nfile RECEIVED SIGNAL") && !strings.Contains(read("log"), admitted),
				"the audit file": strings.HasPrefix(read("SecurityAuth-"+harness.Superuser(t)+".audit"), admitted),
				"the XML file":   strings.HasPrefix(read("log.xml")+"<", "<"),
			} {
				if !ok {
					t.Errorf("%s: %s is wrong", n.Name, what)
				}
			}
		}
	})
}
