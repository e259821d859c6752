// Package jvmonly warns about monitoring settings that work with the Java JournalNode but not with gojn: remote JMX,
// JVM agents, and unsupported metrics sinks and log4j settings. The warnings suggest alternatives.
package jvmonly

import (
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/log4j"
	"gojn/internal/monitor/metricsinks"
)

// Warnings returns a warning for each monitoring setting that gojn ignores. A daemon started with Hadoop's stock files
// and scripts gets no warnings.
func Warnings(o hadoopconf.Options, m hadoopconf.Monitoring) []string {
	var remote []string
	if port := o.System["com.sun.management.jmxremote.port"]; port != "" {
		remote = []string{unsupported.RemoteJMX.Sprintf("-Dcom.sun.management.jmxremote.port has no effect, and port %s stays closed: "+
			"read the same beans from /jmx on the HTTP port, or set gojn.jmx.exporter for Prometheus", port)}
	}
	_, sinks := metricsinks.Read(o, m.UsePropertiesFiles)
	return slices.Concat(remote, sinks, log4j.Warnings(o, m))
}

// AgentOption matches an option that loads an agent into a JVM.
var AgentOption = regexp.MustCompile(`^-(javaagent:|agentlib:|agentpath:|Xrun)`)

// AgentWarning returns the warning for a JVM option that loads an agent. The warning omits the agent's arguments, which may
// contain a secret.
func AgentWarning(option string) string {
	name, _, _ := strings.Cut(option, "=")
	if strings.HasPrefix(name, "-javaagent:") {
		return unsupported.JVMAgents.Sprintf("%s has no effect, as gojn does not run on a JVM: "+
			"read /metrics or /jmx on the HTTP port; if the agent is jmx_exporter, set gojn.jmx.exporter", name)
	}
	return unsupported.JVMAgents.Sprintf("%s has no effect, as gojn does not run on a JVM: "+
		"use /stacks on the HTTP port for a thread dump, and /metrics for timings", name)
}
