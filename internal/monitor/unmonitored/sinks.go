package unmonitored

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"

	"gojn/internal/base/missing"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/properties"
)

var sinkKey = regexp.MustCompile(`^journalnode\.sink\.([^.*]+)\..`)

// sinks follows MetricsConfig: only the first file counts, and a key with * is a default for the sinks that the node's own keys name.
func sinks(o hadoopconf.Options, _ hadoopconf.Monitoring) (warnings []string) {
	for _, name := range []string{"hadoop-metrics2-journalnode.properties", "hadoop-metrics2.properties"} {
		path := inDir(o.ConfDir, name)
		p, err := properties.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return []string{fmt.Sprintf("cannot check for metrics sinks, which gojn does not support: %v", err)}
		}
		for _, key := range slices.Sorted(maps.Keys(p)) {
			m := sinkKey.FindStringSubmatch(key)
			if m == nil {
				continue
			}
			if class := cmp.Or(p["journalnode.sink."+m[1]+".class"], p["*.sink."+m[1]+".class"]); class != "" {
				warnings = append(warnings, missing.MetricsSinks.Sprintf("%s: the sink %s (%s) gets no metrics: "+
					"let the monitoring fetch /jmx, /prom or /metrics from the HTTP port", path, m[1], class))
			}
		}
		break
	}
	return slices.Compact(warnings)
}
