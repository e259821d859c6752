// Package metricsinks sends the node's metrics to the sinks configured in hadoop-metrics2.properties. It emulates
// Hadoop's GraphiteSink, StatsDSink and FileSink.
package metricsinks

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
	"gojn/internal/config/hadoopconf"
)

const sinkPackage = "org.apache.hadoop.metrics2.sink."

// Read parses the metrics configuration. It returns the usable sinks, unopened, and a warning for each unusable one. If
// enabled is false, no sink is usable. A sink without a class is skipped without a warning. Read also warns about a
// byte order mark that hides a setting.
func Read(o hadoopconf.Options, enabled bool) (sinks []*Sink, warnings []string) {
	path, lists, warnings, err := readConfigFile(o)
	maps.DeleteFunc(lists, func(key string, _ []string) bool {
		return !strings.HasPrefix(key, "journalnode.") && !strings.HasPrefix(key, "*.")
	})
	root := &config{lists: lists, prefix: "journalnode"}
	if err := cmp.Or(err, root.checkSize()); err != nil {
		return nil, append(warnings, fmt.Sprintf("cannot read %s, so its sinks get no metrics: %v", path, err))
	}
	all := root.subset("sink").instances()
	timer := timerMillis(all)
	sharedFilters := sync.OnceValue(func() selection { return newSelection(root) })
	for _, name := range slices.Sorted(maps.Keys(all)) {
		c := all[name]
		class := c.stringValue("class", "")
		if class == "" {
			continue
		}
		problem := fmt.Sprintf("%s: the sink %s (%s) gets no metrics: ", path, name, class)
		newOutput := outputsByClass[class]
		switch {
		case strings.ContainsAny(class, `"'`):
			warnings = append(warnings, problem+"the quotes become a part of the class name, as in Java; remove the quotes")
			continue
		case newOutput == nil:
			warnings = append(warnings, unsupported.MetricsSinks.Sprintf(
				"%s%s supports only Hadoop's GraphiteSink, StatsDSink and FileSink; "+
					"use one of these, or scrape /jmx, /prom or /metrics on the HTTP port", problem,
				hadoopconf.MonitoringKey))
			continue
		case !enabled:
			warnings = append(warnings, problem+"set "+hadoopconf.MonitoringKey+" to true")
			continue
		}
		s := &Sink{name: name, output: newOutput(c), period: c.period(timer), selection: sharedFilters().forSink(c)}
		if class == sinkPackage+"FileSink" {
			s.File = c.stringValue("filename", "")
		}
		if err := cmp.Or(c.err, root.err); err != nil {
			warnings = append(warnings, problem+err.Error())
		} else {
			sinks = append(sinks, s)
		}
	}
	return sinks, warnings
}

// These limits bound memory use. A wildcard setting applies to every sink and source, so even a small file could
// produce a very large number of filters.
const (
	maxInstances     = 64 // applies separately to sinks and to sources
	maxSettingsBytes = 64 << 10
	// maxPatternBytes limits the total size of all filter patterns. Each pattern is charged its length plus
	// patternOverhead.
	maxPatternBytes = 128 << 10
	patternOverhead = 100
)

func (c *config) checkSize() error {
	size := 0
	for key, values := range c.lists {
		size += len(key) + len(strings.Join(values, ","))
	}
	if size > maxSettingsBytes ||
		len(c.subset("sink").instances()) > maxInstances ||
		len(c.subset("source").instances()) > maxInstances {
		return fmt.Errorf("the file has more than %d KiB of settings for the JournalNode, or more than %d sinks or sources",
			maxSettingsBytes>>10, maxInstances)
	}
	return nil
}

// chargePattern adds a filter pattern to the file's running total, and reports whether the total is still within
// maxPatternBytes.
func (c *config) chargePattern(pattern string) bool {
	for c.parent != nil {
		c = c.parent
	}
	c.patternBytes += len(pattern) + patternOverhead
	return c.patternBytes <= maxPatternBytes
}

// readConfigFile reads hadoop-metrics2-journalnode.properties or, if that does not exist, hadoop-metrics2.properties
// (Java MetricsConfig.loadFirst).
func readConfigFile(o hadoopconf.Options) (path string, lists conffile.Lists, warnings []string, err error) {
	if o.ConfDir == "" {
		return "", nil, nil, nil
	}
	for _, name := range []string{"hadoop-metrics2-journalnode.properties", "hadoop-metrics2.properties"} {
		path = filepath.Join(o.ConfDir, name)
		lists, warnings, err = conffile.ReadLists(path, isUsedKey, o.SinkVariables())
		if !errors.Is(err, fs.ErrNotExist) {
			return path, lists, warnings, err
		}
	}
	return "", nil, nil, nil
}

// daemonKey matches the keys that configure one daemon's metrics, and captures the daemon's name.
var daemonKey = regexp.MustCompile(`^(\w+)\.(?:sink\.|source\.|\*\.|period$)`)

// isUsedKey reports whether key can affect a JournalNode, as a setting, an include or a variable.
func isUsedKey(key string) bool {
	m := daemonKey.FindStringSubmatch(key)
	return m == nil || m[1] == "journalnode"
}

// A config is a view of the properties that share a key prefix (Java MetricsConfig).
type config struct {
	lists  conffile.Lists
	parent *config
	prefix string
	// err describes the first invalid value. Errors in a sink's settings are stored in that sink's config. Errors in
	// the sources' settings affect all sinks, and are stored in the root.
	err          error
	isSink       bool
	patternBytes int // bytes charged against maxPatternBytes; used only in the root
}

func (c *config) subset(prefix string) *config {
	return &config{lists: c.lists, parent: c, prefix: strings.ToLower(prefix)}
}

func (c *config) path() string {
	if c.parent == nil {
		return c.prefix
	}
	return c.parent.path() + "." + c.prefix
}

func (c *config) fail(key string, err error) {
	err = fmt.Errorf("%s.%s: %w", c.path(), key, err)
	for !c.isSink && c.parent != nil {
		c = c.parent
	}
	c.err = cmp.Or(c.err, err)
}

// keys returns the keys under c's prefix, with the prefix removed. Inherited wildcard defaults are not included.
func (c *config) keys() (keys []string) {
	prefix := c.path() + "."
	for key := range c.lists {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			keys = append(keys, rest)
		}
	}
	return keys
}

var instanceKey = regexp.MustCompile(`^([^.*]+)\..`)

// instances returns the config of each sink or source under c, keyed by name. As in Hadoop, an instance's values are
// looked up under its lowercased name.
func (c *config) instances() map[string]*config {
	all := map[string]*config{}
	for _, key := range c.keys() {
		if m := instanceKey.FindStringSubmatch(key); m != nil {
			all[m[1]] = c.subset(m[1])
			all[m[1]].isSink = c.prefix == "sink"
		}
	}
	return all
}

// lookUp returns the values of key, or nil if it is unset. At each level of the hierarchy, it tries the level's prefix
// first and then the wildcard "*".
func (c *config) lookUp(key string) []string {
	for _, key := range []string{c.prefix + "." + key, "*." + strings.TrimPrefix(key, "*.")} {
		values := c.lists[key]
		if c.parent != nil {
			values = c.parent.lookUp(key)
		}
		if values != nil {
			return values
		}
	}
	return nil
}

// unresolvedVariable matches an unexpanded variable that a JVM might have resolved, such as ${sys:java.version}.
var unresolvedVariable = regexp.MustCompile(`\$\{\w+:[^}]*\}`)

func (c *config) list(key string) []string {
	values := c.lookUp(key)
	if v := unresolvedVariable.FindString(strings.Join(values, ",")); v != "" {
		c.fail(key, fmt.Errorf("the variable %s has no value", v))
	}
	return values
}

// stringValue returns the value of key, or the given default if key is unset. If the value is a list, the first element
// is used, as in Hadoop.
func (c *config) stringValue(key, fallback string) string {
	if values := c.list(key); values != nil {
		return values[0]
	}
	return fallback
}

func (c *config) positiveInt(key, fallback string, limit int64) int64 {
	text := c.stringValue(key, fallback)
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 1 || n > limit {
		c.fail(key, fmt.Errorf("%q is not a number from 1 to %d", text, limit))
		return 1
	}
	return n
}

func (c *config) periodMillis() int64 {
	return 1000 * c.positiveInt("period", "10", math.MaxInt32/1000)
}

// timerMillis returns the period of the single timer that Hadoop uses for all sinks, which is the greatest common
// divisor of their periods. The periodMillis key affects only this timer.
func timerMillis(sinks map[string]*config) (timer int64) {
	for _, c := range sinks {
		timer = gcd(timer, c.positiveInt("periodMillis", strconv.FormatInt(c.periodMillis(), 10), math.MaxInt32))
	}
	return timer
}

// period returns the sink's effective period. Hadoop sends metrics only on timer ticks that are multiples of the sink's
// configured period (Java MetricsSinkAdapter.putMetrics), so the result is the least common multiple of the two
// periods.
func (c *config) period(timer int64) time.Duration {
	own := c.periodMillis()
	return time.Duration(min(own/gcd(own, timer)*timer, math.MaxInt32)) * time.Millisecond
}

func gcd(a, b int64) int64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}
