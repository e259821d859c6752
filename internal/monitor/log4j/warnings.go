package log4j

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/properties"
)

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

// Warnings returns a warning for each setting in log4j.properties that the node ignores. Hadoop's own file gives none for a log in a file.
func Warnings(o hadoopconf.Options, m hadoopconf.Monitoring) []string {
	own := newFile("hadoop.root.logger", byKeys, o, m)
	// RFAS is where the scripts of Hadoop 2 send the SecurityLogger of each daemon. Its lines are in the main log.
	withoutFile := []string{m.Appender, "RFAS"}
	f, err := open(o, m)
	if errors.Is(err, fs.ErrNotExist) {
		own.warnOfAppenders(withoutFile, m)
		if m.AsInJava {
			return append(own.warnings, hadoopconf.MonitoringKey+" is set, and there is no log4j.properties in the configuration directory")
		}
		return own.warnings
	} else if err != nil {
		return notObeyed(err)
	}
	c, used := f.config("")
	if err := f.Err(); err != nil {
		return notObeyed(fmt.Errorf("%s: %w", f.path, err))
	}
	if !m.AsInJava {
		f.warnings = nil // they are about a log that is not written
		if ignored := f.differences(c, used, own, m); len(ignored) > 0 {
			f.warnf("the log does not have its %s: set %s=true if something reads that log", strings.Join(ignored, ", "), hadoopconf.MonitoringKey)
		}
		used = withoutFile
	}
	f.warnOfAppenders(used, m)
	return f.warnings
}

func notObeyed(err error) []string {
	return []string{fmt.Sprintf("log4j's file is not obeyed, and its appenders get no lines (%v): set hadoop.root.logger and gojn.log.format", err)}
}

// mainAppender returns the root logger's first file, or else its console, with its index.
func mainAppender(c logging.Config) (logging.Appender, int) {
	all := c.Appenders()
	i := max(0, slices.IndexFunc(all, func(a logging.Appender) bool { return a.OfRoot() && a.File.Path != "" }))
	return all[i], i
}

// differences lists the settings in which the file's main log differs from the log that own describes. names are the names of c's appenders.
func (f *file) differences(c logging.Config, names []string, own *file, m hadoopconf.Monitoring) (ignored []string) {
	main, i := mainAppender(c)
	if names[i] == "" {
		return nil
	}
	usual, _ := own.config("")
	usual.Appender, _ = mainAppender(usual)
	if m.LogFormat == "" && (main.Pattern != logging.HadoopPattern || usual.File.Path == "") {
		ignored = append(ignored, "layout "+cmp.Or(f.option(names[i], "layout.conversionPattern"), f.option(names[i], "layout")))
	}
	if hasOtherLevels(c, main, usual.Level) {
		ignored = append(ignored, "levels")
	}
	switch {
	case main.File.Path == "":
	case main.File.Path != usual.File.Path:
		ignored = append(ignored, "file "+main.File.Path)
	case !sameRotation(main.File, usual.File):
		ignored = append(ignored, "rotation")
	}
	return ignored
}

// hasOtherLevels reports whether a logger or the main appender of c selects other lines than the usual level does.
func hasOtherLevels(c logging.Config, main logging.Appender, usual slog.Level) bool {
	for name, level := range c.Levels {
		setByScripts := name == "SecurityLogger" && level == slog.LevelInfo
		if level != usual && !setByScripts {
			return true
		}
	}
	return c.Level != usual || main.Threshold != nil && main.Threshold.Level() > usual
}

func sameRotation(a, b logging.File) bool {
	now := time.Now()
	return a.Daily == b.Daily && a.MaxSize == b.MaxSize && a.MaxBackups == b.MaxBackups && a.Suffix(now) == b.Suffix(now)
}

// warnOfAppenders warns of the appenders of the node's loggers, except those that the node's log stands for.
func (f *file) warnOfAppenders(used []string, m hadoopconf.Monitoring) {
	if m.Appender == "" && !m.AsInJava { // the key has a warning of its own
		f.System["hadoop.root.logger"] = ""
	}
	seen := map[string]bool{"NullAppender": true, "EventCounter": true}
	for _, l := range f.loggers() {
		for _, name := range l.appenders {
			if seen[name] || slices.Contains(used, name) {
				continue
			}
			seen[name] = true
			class, layout := f.class(name), f.option(name, "layout")
			if class != "" {
				name += " (" + class + ")"
			}
			switch {
			case strings.HasSuffix(class, ".NullAppender"), strings.HasSuffix(class, ".EventCounter"):
			case class == console && slices.Contains(used, "console"):
			case markupLayout.MatchString(layout):
				f.warnf("the appender %s gets no lines: its layout %s is not supported, and plain text would corrupt the file", name, layout)
			case m.AsInJava:
				f.warnf("the appender %s gets no lines: gojn writes only to the console and to files, and has no access log; let journald, "+
					"rsyslog or a log shipper pass the log on", name)
			default:
				f.warnf("the appender %s gets no lines: gojn has one log, on the console or in a file; let journald, rsyslog or a log shipper "+
					"pass it on", name)
			}
		}
	}
}
