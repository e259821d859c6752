package main

import (
	"errors"
	"os"
	"path/filepath"

	"gojn/internal/admin"
)

// defaultConfDir is the configuration directory of the systemd unit. The tests set it with the linker's -X flag.
var defaultConfDir = "/etc/hadoop/conf"

// errNoLocalJournal begins the error of a command that has found the configured edits directories empty.
var errNoLocalJournal = errors.New("no journal")

// withDefaultConf wraps a read-only command. If the command was given no configuration and fails for that reason, it runs again
// with defaultConfDir. A command that changes something must not guess its cluster, so that excludes --roll and --repair.
func withDefaultConf(do func(*tool) error) func(*tool) error {
	return func(t *tool) error {
		err := do(t)
		lacksConf := errors.Is(err, admin.ErrNoJournals) || errors.Is(err, errNoLocalJournal)
		if !lacksConf || t.hasConf() || t.Bool("roll") || t.Bool("repair") {
			return err
		}
		if _, missing := os.Stat(filepath.Join(defaultConfDir, "hdfs-site.xml")); missing != nil {
			return err
		}
		t.notef("note: reading the site files in %s, because neither --config nor HADOOP_CONF_DIR is set", defaultConfDir)
		t.conf.ConfDir = defaultConfDir
		return do(t)
	}
}

// hasConf reports whether the command line or HADOOP_CONF_DIR specifies any configuration.
func (a arguments) hasConf() bool {
	return a.conf.ConfDir != "" || len(a.conf.Files) > 0 || len(a.conf.Defines) > 0
}
