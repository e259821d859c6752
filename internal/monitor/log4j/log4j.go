// Package log4j reads the node's logging configuration from log4j.properties (Java
// org.apache.log4j.PropertyConfigurator), and warns about the settings that gojn ignores.
package log4j

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/logging"
	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
	"gojn/internal/config/hadoopconf"
)

// These limits bound the time and memory that a large configuration file can consume.
const (
	maxAppenders     = 16 // each appender needs its own queue
	maxWarnings      = 50
	maxPatternLength = 1 << 10 // in bytes; the pattern is applied to every log line
)

// A file is a parsed log4j.properties file. Its values may refer to Java system properties as variables.
type file struct {
	conffile.Expander
	keys     []string // sorted
	path     string
	warnings []string
}

// locate returns the path of the file that log4j would load if the configuration directory were the class path. It
// returns "" if neither that directory nor a file: URL is given.
func locate(o hadoopconf.Options) string {
	name := o.System["log4j.configuration"]
	if path, isURL := strings.CutPrefix(name, "file:"); isURL {
		return filepath.Clean(path)
	}
	if o.ConfDir == "" {
		return ""
	}
	if _, err := os.Stat(filepath.Join(o.ConfDir, "log4j.xml")); err == nil {
		name = cmp.Or(name, "log4j.xml")
	}
	return filepath.Join(o.ConfDir, cmp.Or(name, "log4j.properties"))
}

// open reads the log4j configuration file. If there is no such file, the error matches fs.ErrNotExist. The warnings
// concern a byte order mark, and may explain the error.
func open(o hadoopconf.Options, m hadoopconf.Monitoring) (f *file, warnings []string, err error) {
	path := locate(o)
	if path == "" {
		return nil, nil, os.ErrNotExist
	}
	p, warnings, err := conffile.ReadProperties(path, func(key string) bool { return isUsedKey(key, o, m) })
	if err != nil {
		return nil, warnings, err
	}
	if strings.HasSuffix(path, ".xml") {
		return nil, nil, unsupported.Appenders.Errorf("%s is in XML, but gojn reads only the properties format", path)
	}
	return newFile(path, p, o, m), warnings, nil
}

// isUsedKey reports whether a key in the file can affect a JournalNode. Other daemons' loggers cannot, and neither can
// a variable that a system property overrides.
func isUsedKey(key string, o hadoopconf.Options, m hadoopconf.Monitoring) bool {
	if strings.HasPrefix(key, "log4j.logger.") || strings.HasPrefix(key, "log4j.category.") {
		return nodeLoggerKey.MatchString(key)
	}
	overridden := o.System[key] != "" || m.LogVariables[key] != ""
	return strings.HasPrefix(key, "log4j.") || !overridden
}

func newFile(path string, p conffile.Properties, o hadoopconf.Options, m hadoopconf.Monitoring) *file {
	system := map[string]string{}
	maps.Copy(system, m.LogVariables)
	maps.Copy(system, o.System)
	return &file{
		Properties: p,
		System:     system,
		keys:       slices.Sorted(maps.Keys(p)),
		path:       path,
	}
}

// trimmedValue returns the value of key without surrounding white space. log4j trims all values except patterns.
func (f *file) trimmedValue(key string) string { return conffile.Trim(f.Value(key)) }

func (f *file) warnf(format string, args ...any) {
	if len(f.warnings) < maxWarnings {
		f.warnings = append(f.warnings, fmt.Sprintf("%s: %.2000s", f.path, unsupported.Appenders.Sprintf(format, args...)))
	}
}

// Config returns the logging configuration that log4j.properties describes. The ok result is false if
// gojn.compat.monitoring is off. It is also false if the file cannot be read or its variables cannot be expanded, in
// which case Warnings gives the reason.
func Config(o hadoopconf.Options, m hadoopconf.Monitoring) (c logging.Config, ok bool) {
	if !m.UsePropertiesFiles {
		return c, false
	}
	f, _, err := open(o, m)
	if err != nil {
		return c, false
	}
	c, _ = f.config(m.LogFormat)
	return c, f.Err() == nil
}

// nodeLoggerKey matches the property keys of the non-root loggers that a JournalNode writes to. The capture group is
// the logger's name.
var nodeLoggerKey = regexp.MustCompile(`^log4j\.(?:logger|category)\.(` +
	`org(?:\.apache(?:\.hadoop(?:\.hdfs)?)?)?|` + regexp.QuoteMeta(requestLogger) + `|` +
	`(?:SecurityLogger|org\.apache\.hadoop\.(?:hdfs\.qjournal|ipc|http|security))(?:\..*)?)$`)

// requestLogger is the name of the logger for Jetty's access log. gojn writes no access log.
const requestLogger = "http.requests.journal"

// A logger is the parsed definition of one log4j logger. The root logger's name is "".
type logger struct {
	key, name, level string
	appenders        []string
}

// loggers returns the root logger, followed by the other loggers in the file that apply to a JournalNode.
func (f *file) loggers() []logger {
	read := func(key, name string) logger {
		level, list, _ := strings.Cut(f.Value(key), ",")
		return logger{key, name, conffile.Trim(level), splitNames(list)}
	}
	root := "log4j.rootLogger"
	if _, set := f.Properties[root]; !set {
		root = "log4j.rootCategory"
	}
	all := []logger{read(root, "")}
	for _, key := range f.keys {
		if m := nodeLoggerKey.FindStringSubmatch(key); m != nil {
			all = append(all, read(key, m[1]))
		}
	}
	return all
}

// splitNames splits a comma-separated list of appender names and removes duplicates. It returns at most maxAppenders+1
// names, which is enough to detect that the limit was exceeded.
func splitNames(list string) (names []string) {
	for name := range strings.SplitSeq(list, ",") {
		name = conffile.Trim(name)
		if name != "" && len(names) <= maxAppenders && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// config returns the logging configuration and the names of its appenders. If the root logger has no supported
// appender, it gets a console appender with the name "". A non-empty format overrides the appenders' layouts.
func (f *file) config(format logging.Format) (c logging.Config, names []string) {
	var appenders []logging.Appender
	c.Levels = map[string]slog.Level{}
	for _, l := range f.loggers() {
		level, ok := f.level(l.key, l.level)
		if l.name == "" {
			c.Level = level
		} else if ok {
			c.Levels[l.name] = level
		}
		hasAppender := false
		for _, name := range l.appenders {
			canAdd := !slices.Contains(names, name) && l.name != requestLogger && len(names) < maxAppenders
			if canAdd && f.isSupported(name) {
				names = append(names, name)
				appenders = append(appenders, f.appender(name, format))
			}
			if i := slices.Index(names, name); i >= 0 {
				appenders[i].Loggers = append(appenders[i].Loggers, l.name)
				hasAppender = true
			}
		}
		if len(names) == 0 {
			f.warnf("the root logger has no supported console or file appender: the log goes to standard error")
			names = []string{""}
			appenders = []logging.Appender{{Format: format}}
		}
		// Honor additivity=false only if the logger has a supported appender. Otherwise its messages would be lost.
		if hasAppender && strings.EqualFold(f.trimmedValue("log4j.additivity."+l.name), "false") {
			c.NotAdditive = append(c.NotAdditive, l.name)
		}
	}
	c.Appender, c.OtherAppenders = appenders[0], appenders[1:]
	return c, names
}

// level parses text, the log level configured under key. The ok result is false if the level is unset, inherited or
// invalid. An invalid level also adds a warning.
func (f *file) level(key, text string) (level slog.Level, ok bool) {
	if slices.Contains([]string{"", "inherited", "null"}, strings.ToLower(text)) {
		return slog.LevelInfo, false
	}
	level, err := logging.ParseLevel(text)
	if err != nil && !hasQuotes(text) { // warnQuotes reports quotes
		f.warnf("%s has the level %s, which is ignored: %v", key, text, err)
	}
	return level, err == nil
}
