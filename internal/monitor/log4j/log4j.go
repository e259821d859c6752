// Package log4j reads what log4j.properties says of the root logger's log (Java org.apache.log4j.PropertyConfigurator), and finds what
// the node ignores of it.
package log4j

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gojn/internal/base/logging"
	"gojn/internal/base/missing"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/properties"
	"gojn/internal/config/value"
)

// file is a log4j.properties, with the system properties as variables.
type file struct {
	properties.Properties
	path     string
	warnings []string
}

// open finds the file as log4j does on the class path. The error satisfies fs.ErrNotExist if there is none.
func open(o hadoopconf.Options, m hadoopconf.Monitoring) (*file, error) {
	name := o.System["log4j.configuration"]
	path, absolute := strings.CutPrefix(name, "file:")
	if !absolute && o.ConfDir == "" {
		return nil, os.ErrNotExist
	} else if !absolute {
		if _, err := os.Stat(filepath.Join(o.ConfDir, "log4j.xml")); err == nil {
			name = cmp.Or(name, "log4j.xml")
		}
		path = filepath.Join(o.ConfDir, cmp.Or(name, "log4j.properties"))
	}
	path = filepath.Clean(path)
	p, err := properties.ReadFile(path)
	if err == nil && strings.HasSuffix(path, ".xml") {
		err = missing.Appenders.Errorf("%s is in XML, and only properties are read", path)
	}
	if err != nil {
		return nil, err
	}
	return newFile(path, p, o, m), nil
}

func newFile(path string, p properties.Properties, o hadoopconf.Options, m hadoopconf.Monitoring) *file {
	maps.Copy(p, m.LogVariables)
	maps.Copy(p, o.System)
	return &file{Properties: p, path: path}
}

func (f *file) warnf(format string, args ...any) {
	f.warnings = append(f.warnings, f.path+": "+missing.Appenders.Sprintf(format, args...))
}

// Config returns the log that log4j.properties describes. ok is false unless the site asks for that, and the root logger has an appender
// that gojn can be; Warnings then says why.
func Config(o hadoopconf.Options, m hadoopconf.Monitoring) (c logging.Config, ok bool) {
	if !m.AsInJava {
		return c, false
	}
	f, err := open(o, m)
	if err != nil {
		return c, false
	}
	c, appender := f.config()
	c.Format = cmp.Or(m.LogFormat, c.Format)
	return c, appender != ""
}

// The classes of the appenders that are built.
const (
	console     = "org.apache.log4j.ConsoleAppender"
	plainFile   = "org.apache.log4j.FileAppender"
	rollingFile = "org.apache.log4j.RollingFileAppender"
	dailyFile   = "org.apache.log4j.DailyRollingFileAppender"
)

// logger returns the level and the appenders of the logger that a key describes.
func (f *file) logger(key string) (level string, appenders []string) {
	parts := strings.Split(f.Expanded(key), ",")
	for i := range parts {
		parts[i] = strings.TrimSpace(parts[i])
	}
	return parts[0], parts[1:]
}

func (f *file) class(appender string) string { return f.Expanded("log4j.appender." + appender) }

// config returns the log of the root logger's first file, or else of its console, and the name of that appender; "" if there is none.
func (f *file) config() (c logging.Config, appender string) {
	root := "log4j.rootLogger"
	if _, set := f.Properties[root]; !set {
		root = "log4j.rootCategory"
	}
	level, appenders := f.logger(root)
	i := slices.IndexFunc(appenders, func(name string) bool {
		return slices.Contains([]string{plainFile, rollingFile, dailyFile}, f.class(name)) && f.options(name)["file"] != ""
	})
	if i < 0 {
		i = slices.IndexFunc(appenders, func(name string) bool { return f.class(name) == console })
	}
	if i < 0 {
		return c, ""
	}
	c = f.appender(appenders[i])
	c.Level, _ = f.level(root, level)
	if threshold, ok := f.level("log4j.threshold", f.Expanded("log4j.threshold")); ok && (c.Threshold == nil || threshold > c.Threshold.Level()) {
		c.Threshold = threshold
	}
	for _, key := range slices.Sorted(maps.Keys(f.Properties)) {
		if m := ownLogger.FindStringSubmatch(key); m != nil && m[1] != "" {
			text, _ := f.logger(key)
			if level, ok := f.level(key, text); ok {
				if c.Levels == nil {
					c.Levels = map[string]slog.Level{}
				}
				c.Levels[m[1]] = level
			}
		}
	}
	return c, appenders[i]
}

// level reads the level that a key has; ok is false if it names none.
func (f *file) level(key, text string) (level slog.Level, ok bool) {
	if slices.Contains([]string{"", "inherited", "null"}, strings.ToLower(text)) {
		return slog.LevelInfo, false
	}
	level, err := logging.ParseLevel(text)
	if err != nil {
		f.warnf("%s has the level %s, which is ignored: %v", key, text, err)
	}
	return level, err == nil
}

// options returns those of an appender, with their names in lower case.
func (f *file) options(appender string) map[string]string {
	options := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(f.Properties)) {
		if name, ok := strings.CutPrefix(key, "log4j.appender."+appender+"."); ok {
			options[strings.ToLower(name)] = f.Expanded(key)
		}
	}
	return options
}

// harmless are options, or options with values, that are obeyed or make no difference.
var harmless = []string{"file", "maxfilesize", "maxbackupindex", "datepattern", "target", "threshold", "layout", "layout.conversionpattern",
	"immediateflush", "bufferedio", "buffersize", "follow", "append=true", "encoding=utf-8", "encoding=utf8"}

// appender returns the log of an appender, with log4j's defaults.
func (f *file) appender(name string) logging.Config {
	options := f.options(name)
	c := logging.Config{Format: logging.Hadoop, Pattern: cmp.Or(options["layout.conversionpattern"], "%m%n")}
	if layout := options["layout"]; layout != "org.apache.log4j.PatternLayout" {
		f.warnf("the layout '%s' of the appender %s is not built: lines have Hadoop's usual pattern; set org.apache.log4j.PatternLayout, or "+
			"gojn.log.format to json", layout, name)
		c.Pattern = logging.HadoopPattern
	}
	for _, unbuilt := range logging.Unbuilt(c.Pattern, "") {
		f.warnf("%s in the pattern of the appender %s is not built, and is left out", unbuilt, name)
	}
	if threshold, ok := f.level("the appender "+name, options["threshold"]); ok {
		c.Threshold = threshold
	}
	for _, option := range slices.Sorted(maps.Keys(options)) {
		if !slices.Contains(harmless, option) && !slices.Contains(harmless, option+"="+strings.ToLower(options[option])) {
			f.warnf("the option %s of the appender %s is not built, and is ignored", option, name)
		}
	}
	if f.class(name) == console {
		c.Stdout = !strings.EqualFold(options["target"], "System.err")
	} else {
		c.File = f.logFile(name, options)
	}
	return c
}

func (f *file) logFile(appender string, options map[string]string) logging.File {
	file := logging.File{Path: filepath.Clean(options["file"]), MaxSize: math.MaxInt64}
	switch f.class(appender) {
	case dailyFile:
		file.Daily, file.DatePattern = true, options["datepattern"]
		if unbuilt := logging.Unbuilt("", file.DatePattern); len(unbuilt) > 0 {
			f.warnf("%s in the DatePattern of the appender %s is not built: there is a file for each day", unbuilt[0], appender)
			file.DatePattern = ""
		}
	case rollingFile:
		var errSize, errBackups error
		file.MaxSize, errSize = value.Positive(value.FileSize).Parse(cmp.Or(options["maxfilesize"], "10MB"))
		file.MaxBackups, errBackups = value.ParseInt(cmp.Or(options["maxbackupindex"], "1"))
		if err := cmp.Or(errSize, errBackups); err != nil {
			f.warnings = append(f.warnings, fmt.Sprintf("%s: MaxFileSize or MaxBackupIndex of the appender %s cannot be read (%v): "+
				"20 files of 256MB are kept", f.path, appender, err))
			file.MaxSize, file.MaxBackups = 256<<20, 20
		}
	}
	return file
}
