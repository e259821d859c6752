// Package unmonitored finds what watches Java's node and cannot watch gojn: sinks of Hadoop's metrics system, remote JMX, and appenders
// of log4j. Each warning says what to use instead.
package unmonitored

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/missing"
	"gojn/internal/config/hadoopconf"
)

// Warnings returns one for each thing that ends. Hadoop's own files and scripts give none.
func Warnings(o hadoopconf.Options, m hadoopconf.Monitoring) []string {
	var remote []string
	if port := o.System["com.sun.management.jmxremote.port"]; port != "" {
		remote = []string{missing.RemoteJMX.Sprintf("-Dcom.sun.management.jmxremote.port has no effect, and port %s stays closed: "+
			"read the same beans from /jmx on the HTTP port, or set gojn.jmx.exporter for Prometheus", port)}
	}
	return slices.Concat(remote, sinks(o.ConfDir), appenders(o, m))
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

var sinkKey = regexp.MustCompile(`^journalnode\.sink\.([^.*]+)\..`)

// sinks follows MetricsConfig: only the first file counts, and a key with * is a default for the sinks that the node's own keys name.
func sinks(confDir string) (warnings []string) {
	for _, name := range []string{"hadoop-metrics2-journalnode.properties", "hadoop-metrics2.properties"} {
		path := inDir(confDir, name)
		p, err := readProperties(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return []string{fmt.Sprintf("cannot check for metrics sinks, which gojn does not support: %v", err)}
		}
		for _, key := range slices.Sorted(maps.Keys(p)) {
			m := sinkKey.FindStringSubmatch(key)
			if m == nil {
				continue
			}
			if class := cmp.Or(p["journalnode.sink."+m[1]+".class"], p["*.sink."+m[1]+".class"]); class != "" {
				warnings = append(warnings, missing.MetricsSinks.Sprintf("%s: the sink %s (%s) gets no metrics: "+
					"let the monitoring fetch /jmx, /prom or /metrics from the HTTP port", path, m[1], class))
			}
		}
		break
	}
	return slices.Compact(warnings)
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
	p, err := readProperties(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		path, p = "hadoop.root.logger", properties{"log4j.rootLogger": "${hadoop.root.logger}"}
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
		for _, name := range strings.Split(p.expanded(key), ",")[1:] { // after the level
			name = strings.TrimSpace(name)
			class := p.expanded("log4j.appender." + name)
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

// properties are those of a file of java.util.Properties, as far as names of classes and loggers need: escapes stay as they are.
type properties map[string]string

var (
	comment      = regexp.MustCompile(`(?m)^[ \t]*[#!].*$`)
	continuation = regexp.MustCompile(`\\\r?\n[ \t]*`)
	property     = regexp.MustCompile(`(?m)^[ \t]*([^\s=:]+)[ \t]*[=:]?(.*)$`)
	variable     = regexp.MustCompile(`\$\{[^}]*\}`)
)

const maxFileSize = 1 << 20

func readProperties(path string) (properties, error) {
	if info, err := os.Stat(path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return nil, fmt.Errorf("%s is not a regular file of at most %d bytes", path, maxFileSize)
	}
	text, err := os.ReadFile(path)
	p := properties{}
	for _, m := range property.FindAllSubmatch(continuation.ReplaceAll(comment.ReplaceAll(text, nil), nil), -1) {
		p[string(m[1])] = strings.TrimSpace(string(m[2]))
	}
	return p, err
}

// expanded is a value with ${key} replaced. Keys may refer to each other in a circle.
func (p properties) expanded(key string) string {
	text := p[key]
	for range 20 {
		at := variable.FindStringIndex(text)
		if at == nil {
			break
		}
		text = text[:at[0]] + p[text[at[0]+2:at[1]-1]] + text[at[1]:]
	}
	return text
}
