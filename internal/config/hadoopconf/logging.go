package hadoopconf

import (
	"cmp"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gojn/internal/base/logging"
	"gojn/internal/config/conffile"
)

var logKeys = &section{
	title: "Log",
	intro: "Hadoop's scripts pass the keys `hadoop.root.logger` and `hadoop.log.*` with `-D`. " +
		"With `" + MonitoringKey + "` they are the variables of log4j.properties.",
}

var (
	logFormat = newKey(logKeys, Key{
		Name: "gojn.log.format",
		Doc: "`text`: `time= level= msg=` and details. `json`: an object on each line. `hadoop`: the layout of " +
			"Hadoop's log4j.properties. The default is `hadoop` for a file, and otherwise `text`.",
	}, conffile.OneOf(string(logging.Text), string(logging.JSON), string(logging.Hadoop)))
	rootLogger = newKey(logKeys, Key{
		Name: "hadoop.root.logger", Default: "INFO,console", ReadLater: true,
		Doc: "Log level and appender. `console`: standard error. `RFA`: a file that is rotated by size. `DRFA`: a " +
			"file that is rotated daily.",
	}, conffile.NewFormat(parseRootLogger, "set a level and an appender (console, RFA or DRFA), as in INFO,RFA"))
	logDir = newKey(logKeys, Key{
		Name: "hadoop.log.dir",
		Doc:  "Directory of the log file. The default is `HADOOP_LOG_DIR`, or else `HADOOP_HOME`/logs.",
	}, conffile.Text)
	logFile = newKey(logKeys, Key{
		Name: "hadoop.log.file",
		Doc:  "Name of the log file. The default is hadoop-USER-journalnode-HOST.log.",
	}, conffile.Text)
	logFileSize = newKey(logKeys, Key{
		Name: "hadoop.log.maxfilesize", Default: "256MB", ReadLater: true,
		Doc: "`RFA`: the size at which the file is rotated, in bytes or with KB, MB or GB.",
	}, conffile.Positive(conffile.FileSize))
	logBackups = newKey(logKeys, Key{
		Name: "hadoop.log.maxbackupindex", Default: "20", ReadLater: true,
		Doc: "`RFA`: how many rotated files are kept.",
	}, conffile.Integer)
	logsServed = newKey(logKeys, Key{
		Name: "hadoop.http.logs.enabled", Default: "true", File: CoreDefault, In27: NotIn27,
		Doc: "`/logs` serves the log directory. With `hadoop.security.authorization`, only administrators have " +
			"access.",
	}, conffile.Boolean)
	logAliases = newKey(logKeys, Key{
		Name: "hadoop.jetty.logs.serve.aliases", Default: "true", File: CoreDefault,
		Doc: "`/logs` follows symbolic links to files in the same directory.",
	}, conffile.Boolean)
)

// Log configures the node's log and the /logs endpoint.
type Log struct {
	logging.Config
	ServedDir      string // directory that /logs serves; if empty, no files are served
	FollowSymlinks bool   // whether /logs follows symbolic links
}

// ReadLog returns the log and monitoring settings. It ignores errors, so that logging can be set up even if the
// configuration is invalid. ReadJournalNode reports the errors.
func ReadLog(c *Configuration) (Log, Monitoring) {
	r := &reader{Configuration: c}
	return r.log(), r.monitoring()
}

func (r *reader) log() Log {
	var l Log
	l.Format = logging.Format(logFormat.read(r))
	if compatMonitoring.read(r) {
		// Use a separate reader, whose warnings and errors are discarded. With log4j.properties in effect, an unknown
		// appender or a missing log directory may be defined in that file.
		r = &reader{Configuration: r.Configuration}
	}
	root := rootLogger.read(r)
	l.Level = root.level
	if root.appender == console {
		return l
	}
	dir := logDir.read(r)
	if dir == "" {
		dir = r.system["hadoop.log.dir"]
	}
	if dir == "" {
		r.warn(rootLogger.Key, "no log directory is configured: the log goes to standard error; set hadoop.log.dir")
		return l
	}
	l.File = logging.File{
		Path:       filepath.Join(dir, r.logFileName()),
		Daily:      root.appender == dailyFile,
		MaxSize:    logFileSize.read(r),
		MaxBackups: logBackups.read(r),
	}
	if l.Format == "" {
		l.Format = logging.Hadoop
	}
	if logsServed.read(r) {
		l.ServedDir = dir
		l.FollowSymlinks = logAliases.read(r)
	}
	return l
}

func (r *reader) logFileName() string {
	host, _ := os.Hostname()
	return cmp.Or(logFile.read(r), "hadoop-"+r.system["hadoop.id.str"]+"-journalnode-"+host+".log")
}

// logVariables returns the system properties that Hadoop's scripts would give to log4j.
func (r *reader) logVariables() map[string]string {
	variables := maps.Clone(r.system)
	for _, k := range append([]Key{{Name: "hadoop.security.logger"}}, logKeys.keys...) {
		if r.isSet(k.Name) {
			text, _, _ := r.Trimmed(k.Name) // r.log handles invalid values
			variables[k.Name] = text
		}
	}
	variables[logFile.Name] = r.logFileName()
	return variables
}

// These are the appenders in Hadoop's log4j.properties that daemons use for the root logger.
const (
	console     = "console"
	rollingFile = "RFA"
	dailyFile   = "DRFA"
)

type levelAndAppender struct {
	level    slog.Level
	appender string
}

// parseRootLogger parses a value of the form LEVEL,APPENDER. If several appenders are listed, it selects the first that
// gojn supports, since others, such as EventCounter, only supplement the main appender.
func parseRootLogger(s string) (l levelAndAppender, err error) {
	parts := strings.Split(s, ",")
	for i := range parts {
		parts[i] = conffile.Trim(parts[i])
	}
	l.level, err = logging.ParseLevel(parts[0])
	if err != nil {
		return l, err
	}
	known := slices.IndexFunc(parts, func(p string) bool { return p == console || p == rollingFile || p == dailyFile })
	if known < 1 {
		return l, conffile.DefaultError("no supported appender is listed")
	}
	l.appender = parts[known]
	return l, nil
}
