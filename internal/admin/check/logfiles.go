package check

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gojn/internal/admin/javanode"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/log4j"
	"gojn/internal/monitor/metricsinks"
	"gojn/storage/vfs"
)

// outputFiles holds the paths of the files that a node's loggers and metrics sinks write.
type outputFiles struct{ logs, sinks []string }

// findOutputFiles returns the files that a node with the working directory dir would write. The logging configuration
// comes from log4j.properties if the node uses that file, and from fallback otherwise.
func findOutputFiles(o hadoopconf.Options, m hadoopconf.Monitoring, fallback logging.Config, dir string) (files outputFiles) {
	add := func(list *[]string, path string) {
		if filepath.IsAbs(path) {
			*list = append(*list, path)
		} else if path != "" {
			*list = append(*list, filepath.Join(dir, path))
		}
	}
	log, obeyed := log4j.Config(o, m)
	if !obeyed {
		log = fallback
	}
	for _, a := range log.Appenders() {
		add(&files.logs, a.File.Path)
	}
	sinks, _ := metricsinks.Read(o, m.UsePropertiesFiles) // the warnings are reported elsewhere
	for _, sink := range sinks {
		add(&files.sinks, sink.File)
	}
	return files
}

func (c *checker) gojnOutputFiles() outputFiles {
	dir, _ := os.Getwd() // on error, the paths stay relative
	return findOutputFiles(c.Conf, c.settings.Monitoring, c.settings.Log.Config, dir)
}

// checkOutputsWritable warns about log and metrics files that gojn could not write. A logger creates a missing
// directory, but a metrics sink does not.
func (c *checker) checkOutputsWritable(s *subject) {
	try := func(what, path string, errDir error) {
		if err := cmp.Or(logging.File{Path: path}.CheckWritable(), errDir); err != nil {
			s.addf(Warning, "the %s %s cannot be written (%v): %s", what, path, err,
				vfs.MountRemedy(err, filepath.Dir(path), "create its directory, and let the service user write there"))
		}
	}
	own := c.gojnOutputFiles()
	for _, path := range own.logs {
		try("log file", path, nil)
	}
	for _, path := range own.sinks {
		_, err := os.Stat(filepath.Dir(path))
		try("metrics file", path, err)
	}
}

// logOptions lists the system properties with which Hadoop's scripts choose where logs are written.
var logOptions = []string{
	keyRootLogger, "hadoop.security.logger", "hadoop.log.dir", "hadoop.log.file", "hadoop.id.str", "log4j.configuration",
}

// compareOutputs warns about files that the Java JournalNode writes and gojn would not. The options o hold the Java
// node's configuration directory and system properties.
func (c *checker) compareOutputs(s *subject, r *runningNode, o hadoopconf.Options) {
	// If /jmx did not supply the JVM's built-in properties, assume that they have the same values as for gojn.
	jvmDefaults := maps.Clone(c.settings.Monitoring.LogVariables)
	maps.DeleteFunc(jvmDefaults, func(name, _ string) bool { return strings.HasPrefix(name, "hadoop.") })
	dir := o.System["user.dir"]
	if r.process != nil {
		dir = cmp.Or(dir, r.process.Dir)
	}
	theirs := findOutputFiles(o, hadoopconf.Monitoring{UsePropertiesFiles: true, LogVariables: jvmDefaults}, logging.Config{}, dir)
	own := c.gojnOutputFiles()

	var options []string
	for _, name := range logOptions {
		if value := o.System[name]; value != "" && value != c.settings.Monitoring.LogVariables[name] {
			options = append(options, "-D"+name+"="+value)
		}
	}
	logRemedy := "use absolute paths in log4j.properties, and start gojn with the -D options that its variables need"
	if len(options) > 0 {
		logRemedy = "start gojn with " + strings.Join(options, " ") + " (under systemd, add the options to JOURNALNODE_ARGS)"
	}
	compare := func(what string, theirs, own []string, remedy string) {
		for _, path := range theirs {
			if !slices.ContainsFunc(own, func(other string) bool { return javanode.SameFile(path, other) }) {
				s.addf(Warning, "the Java JournalNode writes %s to %s, and gojn would write to %s: %s",
					what, path, cmp.Or(strings.Join(own, " and "), "no file"), remedy)
			}
		}
	}
	compare("a log", theirs.logs, own.logs, logRemedy)
	compare("metrics", theirs.sinks, own.sinks, "use an absolute path in hadoop-metrics2.properties")
}
