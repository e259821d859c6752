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
	"gojn/internal/config/conffile"
	"gojn/internal/config/hadoopconf"
)

// builtinProperties expresses in log4j's syntax how the node logs when it does not use log4j.properties. Only
// hadoop.root.logger and the hadoop.log.* keys apply in that case.
var builtinProperties = conffile.Properties{
	"hadoop.root.logger":                "INFO,console",
	"hadoop.log.maxfilesize":            "256MB",
	"hadoop.log.maxbackupindex":         "20",
	"log4j.rootLogger":                  "${hadoop.root.logger}",
	"log4j.appender.console":            consoleClass,
	"log4j.appender.RFA":                rollingFileClass,
	"log4j.appender.RFA.File":           "${hadoop.log.dir}/${hadoop.log.file}",
	"log4j.appender.RFA.MaxFileSize":    "${hadoop.log.maxfilesize}",
	"log4j.appender.RFA.MaxBackupIndex": "${hadoop.log.maxbackupindex}",
	"log4j.appender.DRFA":               dailyFileClass,
	"log4j.appender.DRFA.File":          "${hadoop.log.dir}/${hadoop.log.file}",
}

// Warnings returns a warning for each setting in log4j.properties that the node ignores. Hadoop's stock file causes no
// warnings if the node logs to a file.
func Warnings(o hadoopconf.Options, m hadoopconf.Monitoring) []string {
	builtin := newFile("hadoop.root.logger", builtinProperties, o, m)
	// Hadoop 2's scripts send every daemon's SecurityLogger to the RFAS appender. That needs no warning, since gojn
	// writes those messages to the main log.
	builtinAppenders := []string{m.Appender, "RFAS"}
	f, markWarnings, err := open(o, m)
	if errors.Is(err, fs.ErrNotExist) {
		builtin.warnIgnoredAppenders(builtinAppenders, m)
		builtin.warnQuotes()
		if m.UsePropertiesFiles {
			return append(builtin.warnings,
				hadoopconf.MonitoringKey+" is set, but there is no log4j.properties in the configuration directory")
		}
		return builtin.warnings
	}
	if err != nil {
		return append(markWarnings, ignoredFileWarning(err))
	}
	c, used := f.config("")
	if err := f.Err(); err != nil {
		return append(markWarnings, ignoredFileWarning(fmt.Errorf("%s: %w", f.path, err)))
	}
	if !m.UsePropertiesFiles {
		f.warnings = nil // The warnings so far concern a configuration that is not in use.
		if ignored := f.differences(c, used, builtin, m); len(ignored) > 0 {
			f.warnf(NotApplied+", including its %s: set %s=true to apply the file",
				strings.Join(ignored, ", "), hadoopconf.MonitoringKey)
		}
		used = builtinAppenders
	}
	f.warnIgnoredAppenders(used, m)
	f.warnQuotes()
	return append(markWarnings, f.warnings...)
}

// NotApplied follows the file's name in the warning that a valid log4j.properties is not applied. The rest of that warning depends on the
// system properties.
const NotApplied = "gojn ignores this file"

func ignoredFileWarning(err error) string {
	return fmt.Sprintf("the log4j configuration file is ignored (%v): "+
		"correct the file, or use hadoop.root.logger and gojn.log.format instead", err)
}

// mainAppender returns the root logger's first file appender and its index in c.Appenders(). If the root logger writes
// to no file, mainAppender returns its console appender instead.
func mainAppender(c logging.Config) (logging.Appender, int) {
	all := c.Appenders()
	i := max(0, slices.IndexFunc(all, func(a logging.Appender) bool { return a.AttachedToRoot() && a.File.Path != "" }))
	return all[i], i
}

// differences compares the main appender and log levels of c with the built-in configuration, and lists the settings
// that differ. The c and names arguments are the results of f.config.
func (f *file) differences(c logging.Config, names []string, builtin *file, m hadoopconf.Monitoring) (ignored []string) {
	main, i := mainAppender(c)
	if names[i] == "" {
		return nil
	}
	actual, _ := builtin.config("")
	actual.Appender, _ = mainAppender(actual)
	if m.LogFormat == "" && (main.Pattern != logging.HadoopPattern || actual.File.Path == "") {
		ignored = append(ignored, "layout "+cmp.Or(f.option(names[i], "layout.conversionPattern"), f.option(names[i], "layout")))
	}
	if levelsDiffer(c, main, actual.Level) {
		ignored = append(ignored, "levels")
	}
	switch {
	case main.File.Path == "":
	case main.File.Path != actual.File.Path:
		ignored = append(ignored, "file "+main.File.Path)
	case !sameRotation(main.File, actual.File):
		ignored = append(ignored, "rotation")
	}
	return ignored
}

// levelsDiffer reports whether c's logger levels or main appender threshold select different messages than the
// built-in level does.
func levelsDiffer(c logging.Config, main logging.Appender, builtin slog.Level) bool {
	for name, level := range c.Levels {
		setByScripts := name == "SecurityLogger" && level == slog.LevelInfo
		if level != builtin && !setByScripts {
			return true
		}
	}
	return c.Level != builtin || (main.Threshold != nil && main.Threshold.Level() > builtin)
}

func sameRotation(a, b logging.File) bool {
	now := time.Now()
	return a.Daily == b.Daily && a.MaxSize == b.MaxSize && a.MaxBackups == b.MaxBackups && a.Suffix(now) == b.Suffix(now)
}

// warnIgnoredAppenders adds a warning for each appender that is attached to one of the node's loggers but will receive
// no output. The used argument lists the appenders that gojn emulates.
func (f *file) warnIgnoredAppenders(used []string, m hadoopconf.Monitoring) {
	if m.Appender == "" && !m.UsePropertiesFiles { // An unsupported hadoop.root.logger is reported elsewhere.
		f.System["hadoop.root.logger"] = ""
	}
	seen := map[string]bool{"NullAppender": true, "EventCounter": true}
	for _, l := range f.loggers() {
		for _, name := range l.appenders {
			if seen[name] || slices.Contains(used, name) {
				continue
			}
			seen[name] = true
			class := f.class(name)
			if f.isQuotedName(name) || hasQuotes(class) { // warnQuotes reports these
				continue
			}
			layout := f.option(name, "layout")
			tooMany := len(used) >= maxAppenders && l.name != requestLogger && f.isSupported(name)
			if class != "" {
				name += " (" + class + ")"
			}
			switch {
			case strings.HasSuffix(class, ".NullAppender"), strings.HasSuffix(class, ".EventCounter"):
			case class == consoleClass && slices.Contains(used, "console"):
			case tooMany:
				f.warnf("the appender %s and any later ones are ignored: gojn writes to at most %d appenders", name, maxAppenders)
			case markupLayout.MatchString(layout):
				f.warnf("the appender %s is ignored: its layout %s is not supported, and plain text would corrupt the file",
					name, layout)
			case m.UsePropertiesFiles:
				f.warnf("the appender %s is ignored: gojn writes only to the console and to files, and has no access log; "+
					"forward the log with journald, rsyslog or a log shipper", name)
			default:
				f.warnf("the appender %s is ignored: gojn logs only to the console or to one file; "+
					"forward the log with journald, rsyslog or a log shipper", name)
			}
		}
	}
}
