package daemon

import (
	"slices"
	"strings"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/log4j"
)

// logConfig returns how the node logs. conf is nil if the files of o cannot be read: then the log goes where the command line says.
func logConfig(conf *hadoopconf.Configuration, o hadoopconf.Options) logging.Config {
	if conf == nil {
		o.ConfDir, o.Files = "", nil
		var err error
		if conf, err = hadoopconf.Load(o); err != nil {
			return logging.Config{}
		}
	}
	byKeys, monitoring := hadoopconf.ReadLog(conf)
	if c, ok := log4j.Config(o, monitoring); ok {
		return withConsoleIfNeeded(c)
	}
	return byKeys.Config
}

// withConsoleIfNeeded adds the console if the root logger has only files that cannot be written. They still get the lines once they can.
func withConsoleIfNeeded(c logging.Config) logging.Config {
	appenders, usable := c.Appenders(), make(chan bool, 1)
	go func() {
		usable <- slices.ContainsFunc(appenders, func(a logging.Appender) bool {
			return a.OfRoot() && (a.File.Path == "" || a.File.CheckWritable() == nil)
		})
	}()
	select {
	case ok := <-usable:
		if ok {
			return c
		}
	case <-time.After(listTimeout): // the log's disk hangs
	}
	c.More = append(c.More, logging.Appender{Format: c.Format, Pattern: c.Pattern})
	return c
}

// logStartFailure logs why the node did not start. It reports whether a person should be told on standard error, too: not if the log
// goes there in a format for programs.
func logStartFailure(log *logging.Log, c logging.Config, err error) (tell bool) {
	log.Fatal("Failed to start journalnode: " + strings.ReplaceAll(err.Error(), "\n", " "))
	return !slices.ContainsFunc(c.Appenders(), func(a logging.Appender) bool {
		return a.OfRoot() && a.File.Path == "" && !a.Stdout && (a.Format == logging.JSON || a.Format == logging.Hadoop)
	})
}
