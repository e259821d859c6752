package main

import (
	"log/slog"
	"slices"
	"strings"

	"gojn/internal/daemon"
	"gojn/internal/monitor/jps"
	"gojn/storage/vfs"
)

// asJVM returns what jps shows of a JVM with these arguments. listed is false unless they are those of Hadoop's scripts, and if they
// hide a JVM from jps.
func asJVM(args []string) (p jps.Process, listed bool) {
	at := slices.Index(args, javaMainClass)
	options := args[:max(at, 0)]
	on := map[string]bool{"UsePerfData": true}
	for _, option := range options {
		if flag, ok := strings.CutPrefix(option, "-XX:"); ok && flag != "" {
			on[flag[1:]] = flag[0] == '+'
		}
	}
	return jps.Process{Command: strings.Join(args[len(options):], " "), Options: strings.Join(options, " "), Version: version},
		slices.Contains(options, "-Dproc_journalnode") && on["UsePerfData"] && !on["PerfDisableSharedMem"]
}

// listInJps has jps list the node at once, so that no script starts another while this one opens its journals. A failure is logged when
// the start has a log, which it first hands to OpenFileSystem.
func listInJps(p jps.Process, o *daemon.Options) (remove func()) {
	logs, open := make(chan *slog.Logger, 1), o.OpenFileSystem
	o.OpenFileSystem = func(log *slog.Logger) (vfs.FS, error) {
		logs <- log
		return open(log)
	}
	return jps.List(p, func(err error) { (<-logs).Warn("jps will not list this node", "error", err) })
}
