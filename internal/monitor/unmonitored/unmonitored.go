// Package unmonitored finds what watches Java's node and cannot watch gojn: sinks of Hadoop's metrics system, remote JMX, and appenders
// of log4j. Each warning says what to use instead.
package unmonitored

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/missing"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/properties"
)

// Warnings returns one for each thing that ends. Hadoop's own files and scripts give none.
func Warnings(o hadoopconf.Options, m hadoopconf.Monitoring) []string {
	var remote []string
	if port := o.System["com.sun.management.jmxremote.port"]; port != "" {
		remote = []string{missing.RemoteJMX.Sprintf("-Dcom.sun.management.jmxremote.port has no effect, and port %s stays closed: "+
			"read the same beans from /jmx on the HTTP port, or set gojn.jmx.exporter for Prometheus", port)}
	}
	return slices.Concat(remote, sinks(o, m), appenders(o, m))
}

// AgentOption matches an option that loads an agent into a JVM.
var AgentOption = regexp.MustCompile(`^-(javaagent:|agentlib:|agentpath:|Xrun)`)

// Agent is the warning for an option that loads an agent. It leaves out the agent's arguments, which may hold a secret.
func Agent(option string) string {
	name, _, _ := strings.Cut(option, "=")
	if strings.HasPrefix(name, "-javaagent:") {
		return missing.JVMAgents.Sprintf("%s has no effect, as gojn is no JVM: read /metrics or /jmx on the HTTP port; if it is jmx_exporter, set gojn.jmx.exporter", name)
	}
	return missing.JVMAgents.Sprintf("%s has no effect, as gojn is no JVM: /stacks on the HTTP port shows what the node does, /metrics where its time goes", name)
}

// ownLogger matches the loggers of log4j that get lines of a JournalNode.
var ownLogger = regexp.MustCompile(`^log4j\.(?:rootLogger|rootCategory|(?:logger|category)\.(?:` +
	`org(?:\.apache(?:\.hadoop(?:\.hdfs)?)?)?|http\.requests\.journal|` +
	`(?:SecurityLogger|org\.apache\.hadoop\.(?:hdfs\.qjournal|ipc|http|security))(?:\..*)?))$`)

func appenders(o hadoopconf.Options, m hadoopconf.Monitoring) (warnings []string) {
	path := inDir(o.ConfDir, "log4j.properties")
	if named := o.System["log4j.configuration"]; strings.HasPrefix(named, "file:") {
		path = filepath.Clean(strings.TrimPrefix(named, "file:"))
	} else if named != "" {
		path = inDir(o.ConfDir, named)
	}
	p, err := properties.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		path, p = "hadoop.root.logger", properties.Properties{"log4j.rootLogger": "${hadoop.root.logger}"}
	case err != nil:
		return []string{fmt.Sprintf("cannot check for log appenders that gojn does not support: %v", err)}
	case strings.HasSuffix(path, ".xml"):
		return []string{path + " is not read, and its appenders get no lines: set hadoop.root.logger and gojn.log.format"}
	}
	maps.Copy(p, o.System)
	if m.Appender == "" { // the key has a warning of its own
		p["hadoop.root.logger"] = ""
	} else if m.RootLogger != "" {
		p["hadoop.root.logger"] = m.RootLogger
	}
	// RFAS is where the scripts of Hadoop 2 send the SecurityLogger of each daemon.
	seen := []string{"", m.Appender, "NullAppender", "EventCounter", "RFAS"}
	for _, key := range slices.Sorted(maps.Keys(p)) {
		if !ownLogger.MatchString(key) {
			continue
		}
		for _, name := range strings.Split(p.Expanded(key), ",")[1:] { // after the level
			name = strings.TrimSpace(name)
			class := p.Expanded("log4j.appender." + name)
			kind := class[strings.LastIndex(class, ".")+1:]
			if slices.Contains(seen, name) || kind == "NullAppender" || kind == "EventCounter" || kind == "ConsoleAppender" && m.Appender == "console" {
				continue
			}
			if seen = append(seen, name); class != "" {
				name += " (" + class + ")"
			}
			warnings = append(warnings, missing.Appenders.Sprintf("%s: the appender %s gets no lines: gojn has one log, on standard error or in the file "+
				"of hadoop.root.logger; let journald, rsyslog or a log shipper pass it on", path, name))
		}
	}
	return warnings
}

// inDir is the path of a file in the configuration directory; without one, of no file.
func inDir(confDir, name string) string {
	if confDir == "" {
		return ""
	}
	return filepath.Join(confDir, name)
}
