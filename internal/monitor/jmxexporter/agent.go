// Package jmxexporter emulates the Java agent of Prometheus's jmx_exporter. It converts management beans to metrics
// according to the rules in a YAML file, and serves the metrics over HTTP. Metric names match those of
// io.prometheus.jmx.JmxCollector, version 0.x or 1.x.
package jmxexporter

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// An Agent holds the command-line settings of an exporter.
type Agent struct {
	Host    string
	Port    int
	File    string // path of the YAML rules file
	Version string // version of the Java agent to emulate; empty means 1.x
}

// isVersion0 reports whether the exporter uses the metric names of jmx_exporter 0.x.
func (a Agent) isVersion0() bool { return a.Version == "0" || strings.HasPrefix(a.Version, "0.") }

var agentArgument = regexp.MustCompile(`^(?:([\w.-]+|\[.+\]):)?(\d{1,5}):(.+)$`)

// ParseAgent parses the Java agent's argument, which has the form [HOST:]PORT:RULES.
func ParseAgent(argument string) (Agent, error) {
	m := agentArgument.FindStringSubmatch(argument)
	if m == nil {
		return Agent{}, errors.New("expected [HOST:]PORT:RULES, as in 9404:/etc/hadoop/journalnode.yaml")
	}
	port, err := strconv.ParseUint(m[2], 10, 16)
	if err != nil {
		return Agent{}, fmt.Errorf("port %s is out of range", m[2])
	}
	return Agent{Host: cmp.Or(strings.Trim(m[1], "[]"), "0.0.0.0"), Port: int(port), File: m[3]}, nil
}

var (
	versionInName     = regexp.MustCompile(`jmx_prometheus_javaagent\D{0,2}(\d+(?:\.\d+)+)`)
	versionInManifest = regexp.MustCompile(`(?m)^Implementation-Version: (\d\S*)`)
)

// Identify reports whether jar is the path of the jmx_exporter agent, and returns its version if known. It checks the
// manifest, the symlink target and the file name, because the jar may have been renamed, may be a symlink, or may no
// longer exist on this machine.
func Identify(jar string) (version string, isExporter bool) {
	if m := manifest(jar); strings.Contains(m, "\nPremain-Class: io.prometheus.jmx.") {
		if found := versionInManifest.FindStringSubmatch(m); found != nil {
			return found[1], true
		}
		isExporter = true
	}
	target, _ := os.Readlink(jar)
	for _, name := range []string{filepath.Base(target), filepath.Base(jar)} {
		if found := versionInName.FindStringSubmatch(name); found != nil {
			return found[1], true
		}
		isExporter = isExporter || strings.Contains(name, "jmx_prometheus_javaagent")
	}
	return "", isExporter
}

// manifest returns the manifest of a jar, or "" if it cannot be read.
func manifest(jar string) string {
	if _, err := statRegularFile(jar); err != nil {
		return ""
	}
	archive, err := zip.OpenReader(jar)
	if err != nil {
		return ""
	}
	defer archive.Close()
	f, err := archive.Open("META-INF/MANIFEST.MF")
	if err != nil {
		return ""
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, 64<<10))
	return string(text)
}

// statRegularFile is like os.Stat, but returns an error for anything other than a regular file, since opening a pipe
// would block.
func statRegularFile(name string) (os.FileInfo, error) {
	info, err := os.Stat(name)
	if err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	return info, err
}
