package log4j

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/properties"
)

// ownLogger matches the keys of the loggers that get lines of a JournalNode. Its group is the name, except for the root logger.
var ownLogger = regexp.MustCompile(`^log4j\.(?:rootLogger|rootCategory|(?:logger|category)\.(` +
	`org(?:\.apache(?:\.hadoop(?:\.hdfs)?)?)?|http\.requests\.journal|` +
	`(?:SecurityLogger|org\.apache\.hadoop\.(?:hdfs\.qjournal|ipc|http|security))(?:\..*)?))$`)

// byKeys describes the log that the node has without log4j.properties, by the keys hadoop.root.logger and hadoop.log.*.
var byKeys = properties.Properties{
	"hadoop.root.logger":                "INFO,console",
	"hadoop.log.maxfilesize":            "256MB",
	"hadoop.log.maxbackupindex":         "20",
	"log4j.rootLogger":                  "${hadoop.root.logger}",
	"log4j.appender.console":            console,
	"log4j.appender.RFA":                rollingFile,
	"log4j.appender.RFA.File":           "${hadoop.log.dir}/${hadoop.log.file}",
	"log4j.appender.RFA.MaxFileSize":    "${hadoop.log.maxfilesize}",
	"log4j.appender.RFA.MaxBackupIndex": "${hadoop.log.maxbackupindex}",
	"log4j.appender.DRFA":               dailyFile,
	"log4j.appender.DRFA.File":          "${hadoop.log.dir}/${hadoop.log.file}",
}

// Warnings returns one for each thing in log4j.properties that the node ignores. Hadoop's own file gives none for a log in a file.
func Warnings(o hadoopconf.Options, m hadoopconf.Monitoring) []string {
	own := newFile("hadoop.root.logger", maps.Clone(byKeys), o, m)
	f, err := open(o, m)
	if errors.Is(err, fs.ErrNotExist) {
		if own.warnOfAppenders(m.Appender, m); m.AsInJava {
			return append(own.warnings, hadoopconf.MonitoringKey+" is set, and there is no log4j.properties in the configuration directory")
		}
		return own.warnings
	} else if err != nil {
		return []string{fmt.Sprintf("log4j's file is not obeyed, and its appenders get no lines (%v): set hadoop.root.logger and gojn.log.format", err)}
	}
	c, appender := f.config()
	switch {
	case !m.AsInJava:
		f.warnings = nil // they are about a log that is not written
		if ignored := differences(c, own, m); appender != "" && len(ignored) > 0 {
			f.warnf("the log does not have its %s: set %s=true if something reads that log", strings.Join(ignored, ", "), hadoopconf.MonitoringKey)
		}
		appender = m.Appender
	case appender == "":
		f.warnf("the root logger has no console or file appender that is built: the log follows hadoop.root.logger")
		appender = m.Appender
	}
	f.warnOfAppenders(appender, m)
	return f.warnings
}

// differences names what a log has, and that of own has not.
func differences(c logging.Config, own *file, m hadoopconf.Monitoring) (ignored []string) {
	usual, _ := own.config()
	if m.LogFormat == "" && (c.Pattern != logging.HadoopPattern || usual.File.Path == "") {
		ignored = append(ignored, "layout "+c.Pattern)
	}
	differs := func(level slog.Level) bool { return level != usual.Level }
	// Hadoop's scripts always give the SecurityLogger a level.
	maps.DeleteFunc(c.Levels, func(name string, level slog.Level) bool { return name == "SecurityLogger" && level == slog.LevelInfo })
	if differs(c.Level) || slices.ContainsFunc(slices.Collect(maps.Values(c.Levels)), differs) || c.Threshold != nil && c.Threshold.Level() > usual.Level {
		ignored = append(ignored, "levels")
	}
	now := time.Now()
	if a, b := c.File, usual.File; a.Path != "" && a.Path != b.Path {
		ignored = append(ignored, "file "+a.Path)
	} else if a.Path != "" && (a.Daily != b.Daily || a.MaxSize != b.MaxSize || a.MaxBackups != b.MaxBackups || a.Suffix(now) != b.Suffix(now)) {
		ignored = append(ignored, "rotation")
	}
	return ignored
}

// warnOfAppenders warns of the appenders of the node's loggers, except the one that the node's log stands for.
func (f *file) warnOfAppenders(used string, m hadoopconf.Monitoring) {
	if m.Appender == "" && !m.AsInJava { // the key has a warning of its own
		f.Properties["hadoop.root.logger"] = ""
	}
	// RFAS is where the scripts of Hadoop 2 send the SecurityLogger of each daemon.
	seen := []string{"", used, "NullAppender", "EventCounter", "RFAS"}
	for _, key := range slices.Sorted(maps.Keys(f.Properties)) {
		if !ownLogger.MatchString(key) {
			continue
		}
		_, appenders := f.logger(key)
		for _, name := range appenders {
			class := f.class(name)
			kind := class[strings.LastIndex(class, ".")+1:]
			if slices.Contains(seen, name) || kind == "NullAppender" || kind == "EventCounter" || class == console && used == "console" {
				continue
			}
			if seen = append(seen, name); class != "" {
				name += " (" + class + ")"
			}
			f.warnf("the appender %s gets no lines: gojn has one log, on the console or in a file; let journald, rsyslog or a log shipper "+
				"pass it on", name)
		}
	}
}
