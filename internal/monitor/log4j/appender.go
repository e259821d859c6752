package log4j

import (
	"cmp"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/logging"
	"gojn/internal/config/conffile"
)

// These are the supported appender classes.
const (
	consoleClass     = "org.apache.log4j.ConsoleAppender"
	fileClass        = "org.apache.log4j.FileAppender"
	rollingFileClass = "org.apache.log4j.RollingFileAppender"
	dailyFileClass   = "org.apache.log4j.DailyRollingFileAppender"
)

const appenderPrefix = "log4j.appender."

func (f *file) class(appender string) string { return f.trimmedValue(appenderPrefix + appender) }

// optionKey returns the property key for an appender option such as layout.conversionPattern. As in log4j, the last
// component may begin with an uppercase or a lowercase letter.
func (f *file) optionKey(appender, option string) string {
	key := appenderPrefix + appender + "." + option
	if _, set := f.Properties[key]; set {
		return key
	}
	return recaseLastComponent(key, strings.ToUpper)
}

// recaseLastComponent applies convert to the first letter of the last dot-separated component of key.
func recaseLastComponent(key string, convert func(string) string) string {
	at := strings.LastIndexByte(key, '.') + 1
	end := min(at+1, len(key))
	return key[:at] + convert(key[at:end]) + key[end:]
}

func (f *file) option(appender, option string) string {
	return f.trimmedValue(f.optionKey(appender, option))
}

// markupLayout matches XML and HTML layouts, whose log files would be corrupted by a line of plain text.
var markupLayout = regexp.MustCompile(`(?i)xml|html`)

// isSupported reports whether gojn can emulate the named appender.
func (f *file) isSupported(appender string) bool {
	switch f.class(appender) {
	case consoleClass:
		return true
	case fileClass, rollingFileClass, dailyFileClass:
		return f.option(appender, "file") != "" && !markupLayout.MatchString(f.option(appender, "layout"))
	}
	return false
}

// appender returns the settings of a supported appender, using log4j's defaults for unset options.
func (f *file) appender(name string, format logging.Format) logging.Appender {
	a := logging.Appender{Format: cmp.Or(format, logging.Hadoop), Pattern: f.pattern(name)}
	for _, key := range []string{"log4j.threshold", f.optionKey(name, "threshold")} {
		threshold, ok := f.level(key, f.trimmedValue(key))
		if ok && (a.Threshold == nil || threshold > a.Threshold.Level()) {
			a.Threshold = threshold
		}
	}
	f.warnIgnoredOptions(name)
	if f.class(name) == consoleClass {
		a.Stdout = !strings.EqualFold(f.option(name, "target"), "System.err")
	} else {
		a.File = f.logFile(name)
	}
	return a
}

func (f *file) pattern(appender string) string {
	pattern := cmp.Or(f.Value(f.optionKey(appender, "layout.conversionPattern")), "%m%n")
	if layout := f.option(appender, "layout"); layout != "org.apache.log4j.PatternLayout" {
		f.warnf("the layout '%s' of the appender %s is not supported: Hadoop's default pattern is used; "+
			"set the layout to org.apache.log4j.PatternLayout, or set gojn.log.format to json", layout, appender)
		return logging.HadoopPattern
	}
	if len(pattern) > maxPatternLength {
		f.warnf("the pattern of the appender %s is longer than %d bytes: Hadoop's default pattern is used", appender, maxPatternLength)
		return logging.HadoopPattern
	}
	for _, conversion := range logging.UnsupportedSpecifiers(pattern, "") {
		f.warnf("%s in the pattern of the appender %s is not supported, and is left out", conversion, appender)
	}
	return pattern
}

// acceptedOptions lists the appender options that need no warning, because gojn honors them or they make no difference.
// An entry of the form option=value covers only that value.
var acceptedOptions = []string{"file", "maxFileSize", "maxBackupIndex", "datePattern",
	"target", "threshold", "layout", "layout.conversionPattern",
	"immediateFlush", "bufferedIO", "bufferSize", "follow", "append=true", "encoding=utf-8", "encoding=utf8"}

func (f *file) warnIgnoredOptions(appender string) {
	prefix := appenderPrefix + appender + "."
	for _, key := range f.keys {
		option, ok := strings.CutPrefix(key, prefix)
		if !ok {
			continue
		}
		option = recaseLastComponent(option, strings.ToLower)
		if slices.Contains(acceptedOptions, option) {
			continue
		}
		withValue := option + "=" + strings.ToLower(f.trimmedValue(key))
		if !slices.Contains(acceptedOptions, withValue) {
			f.warnf("the option %s of the appender %s is not supported, and is ignored", option, appender)
		}
	}
}

func (f *file) logFile(appender string) logging.File {
	file := logging.File{Path: filepath.Clean(f.option(appender, "file")), MaxSize: math.MaxInt64}
	switch f.class(appender) {
	case dailyFileClass:
		pattern := f.Value(f.optionKey(appender, "datePattern"))
		file.Daily = true
		file.DatePattern = pattern[:min(len(pattern), maxPatternLength)] // A longer pattern could not yield a valid file name.
		if unsupported := logging.UnsupportedSpecifiers("", file.DatePattern); len(unsupported) > 0 {
			f.warnf("%s in the DatePattern of the appender %s is not supported: the log is rotated daily", unsupported[0], appender)
			file.DatePattern = ""
		}
	case rollingFileClass:
		var errSize, errBackups error
		file.MaxSize, errSize = conffile.Positive(conffile.FileSize).Parse(cmp.Or(f.option(appender, "maxFileSize"), "10MB"))
		file.MaxBackups, errBackups = conffile.ParseInt(cmp.Or(f.option(appender, "maxBackupIndex"), "1"))
		if err := cmp.Or(errSize, errBackups); err != nil {
			f.warnf("MaxFileSize or MaxBackupIndex of the appender %s is invalid (%v): using MaxFileSize=256MB and MaxBackupIndex=20",
				appender, err)
			file.MaxSize = 256 << 20
			file.MaxBackups = 20
		}
	}
	return file
}
