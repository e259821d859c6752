// Package jmxexporter does what the Java agent of Prometheus's jmx_exporter does: it makes metrics of management beans by the rules of
// a YAML file, and answers scrapes. The names are those of io.prometheus.jmx.JmxCollector, in its versions 0.x and 1.x.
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

// Agent is what the command line says of an exporter.
type Agent struct {
	Host    string
	Port    int
	File    string // with the rules
	Version string // of Java's agent; "": unknown, which counts as 1.x
}

// isOld reports whether the names are those of 0.x.
func (a Agent) isOld() bool { return a.Version == "0" || strings.HasPrefix(a.Version, "0.") }

var agentArgument = regexp.MustCompile(`^(?:([\w.-]+|\[.+\]):)?(\d{1,5}):(.+)$`)

// ParseAgent reads the agent's argument, [HOST:]PORT:RULES.
func ParseAgent(argument string) (Agent, error) {
	m := agentArgument.FindStringSubmatch(argument)
	if m == nil {
		return Agent{}, errors.New("write [HOST:]PORT:RULES, as in 9404:/etc/hadoop/journalnode.yaml")
	}
	port, err := strconv.ParseUint(m[2], 10, 16)
	if err != nil {
		return Agent{}, fmt.Errorf("there is no port %s", m[2])
	}
	return Agent{Host: cmp.Or(strings.Trim(m[1], "[]"), "0.0.0.0"), Port: int(port), File: m[3]}, nil
}

var (
	versionInName     = regexp.MustCompile(`jmx_prometheus_javaagent\D{0,2}(\d+(?:\.\d+)+)`)
	versionInManifest = regexp.MustCompile(`(?m)^Implementation-Version: (\d\S*)`)
)

// Identify reports whether a jar is jmx_exporter's agent, and its version if that is known. Sites rename the jar or link to it, and
// on gojn's machine it may be gone.
func Identify(jar string) (version string, is bool) {
	if m := manifest(jar); strings.Contains(m, "\nPremain-Class: io.prometheus.jmx.") {
		if found := versionInManifest.FindStringSubmatch(m); found != nil {
			return found[1], true
		}
		is = true
	}
	target, _ := os.Readlink(jar)
	for _, name := range []string{filepath.Base(target), filepath.Base(jar)} {
		if found := versionInName.FindStringSubmatch(name); found != nil {
			return found[1], true
		}
		is = is || strings.Contains(name, "jmx_prometheus_javaagent")
	}
	return "", is
}

// manifest returns the manifest of a jar, or "" if it cannot be read.
func manifest(jar string) string {
	if _, err := statFile(jar); err != nil {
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

// statFile refuses what is not a regular file: opening a pipe would wait.
func statFile(name string) (os.FileInfo, error) {
	info, err := os.Stat(name)
	if err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	return info, err
}
