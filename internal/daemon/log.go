package daemon

import (
	"strings"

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
		return c
	}
	return byKeys.Config
}

// logStartFailure logs why the node did not start. It reports whether a person should be told on standard error, too: not if the log
// goes there in a format for programs.
func logStartFailure(log *logging.Log, c logging.Config, err error) (tell bool) {
	log.Fatal("Failed to start journalnode: " + strings.ReplaceAll(err.Error(), "\n", " "))
	return c.File.Path != "" || c.Stdout || c.Format == "" || c.Format == logging.Text
}
