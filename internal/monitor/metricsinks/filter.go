package metricsinks

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dlclark/regexp2/v2"

	"gojn/internal/base/javaregexp"
	"gojn/internal/base/jmx"
)

// A selection determines which metrics one sink receives. It combines the filters of the metrics system, of each
// source, and of the sink.
type selection struct {
	system, source filter                   // system-wide and per-sink filters on source names
	bySource       map[string]recordFilters // the "" entry applies to sources without their own settings
	sink           recordFilters
	context        []string // the first element is the only context accepted; nil accepts all
}

// recordFilters pairs a filter on records with a filter on the metrics in those records.
type recordFilters struct{ record, metric filter }

func newRecordFilters(c *config) recordFilters {
	return recordFilters{newFilter(c.subset("record.filter")), newFilter(c.subset("metric.filter"))}
}

// newSelection reads the filters that apply to all sinks.
func newSelection(root *config) selection {
	sources := root.subset("source")
	s := selection{
		system:   newFilter(root.subset("*.source.filter")),
		bySource: map[string]recordFilters{"": newRecordFilters(sources)},
	}
	for name, c := range sources.instances() {
		s.bySource[name] = newRecordFilters(c)
	}
	return s
}

func (s selection) forSink(sink *config) selection {
	s.source = newFilter(sink.subset("source.filter"))
	s.sink = newRecordFilters(sink)
	s.context = sink.list("context")
	return s
}

// apply reports whether the sink should receive record r, and removes from r the metrics that are filtered out.
func (s selection) apply(r *jmx.Record) bool {
	// Only the source that describes the metrics system itself has ",sub=" in its name. It is exempt from the
	// system-wide filter.
	name, _, isSystem := strings.Cut(r.Source, ",sub=")
	sourceFilters, ok := s.bySource[name]
	if !ok {
		sourceFilters = s.bySource[""]
	}
	if !isSystem && !s.system.accepts(r.Source) {
		return false
	}
	if !s.source.accepts(r.Source) {
		return false
	}
	if s.context != nil && s.context[0] != r.Tag("Context") {
		return false
	}
	for _, w := range []recordFilters{sourceFilters, s.sink} {
		if !w.record.accepts(r.Name) || !w.record.tags.accepts(r.Tags) {
			return false
		}
		r.Metrics = slices.DeleteFunc(r.Metrics, func(m jmx.Metric) bool { return !w.metric.accepts(m.Name) })
	}
	return true
}

// A filter accepts or rejects names and tags by pattern (Java AbstractPatternFilter). The zero value accepts
// everything.
type filter struct{ names, tags patterns }

// patterns holds include and exclude patterns, keyed by tag name. A pattern for source, record or metric names has the
// key "".
type patterns struct{ include, exclude map[string]*regexp2.Regexp }

func (f filter) accepts(name string) bool { return f.names.accepts([]jmx.Tag{{Value: name}}) }

// accepts reports whether tags pass the filter. Include patterns take precedence over exclude patterns. Tags that match
// neither are accepted unless the filter has only include patterns. A timeout counts as a match for an exclude pattern
// and as a mismatch for an include pattern.
func (p patterns) accepts(tags []jmx.Tag) bool {
	matches := func(byTag map[string]*regexp2.Regexp, onTimeout bool) bool {
		return slices.ContainsFunc(tags, func(t jmx.Tag) bool {
			if byTag[t.Name] == nil || t.Null {
				return false
			}
			ok, err := byTag[t.Name].MatchString(t.Value)
			return ok || (err != nil && onTimeout)
		})
	}
	if matches(p.include, false) {
		return true
	}
	if matches(p.exclude, true) {
		return false
	}
	includeOnly := len(p.include) > 0 && len(p.exclude) == 0
	return !includeOnly
}

const filterPackage = "org.apache.hadoop.metrics2.filter."

var tagPattern = regexp.MustCompile(`^(\w+):(.*)$`)

// newFilter builds the filter configured under c (Java MetricsConfig.getFilter). If c has no keys of its own, wildcard
// defaults are ignored and the filter accepts everything.
func newFilter(c *config) (f filter) {
	if len(c.keys()) == 0 {
		return f
	}
	class := cmp.Or(c.parent.stringValue(c.prefix+".class", ""), filterPackage+"GlobFilter")
	if class != filterPackage+"GlobFilter" && class != filterPackage+"RegexFilter" {
		c.fail("class", fmt.Errorf("gojn does not support the filter %s: use Hadoop's GlobFilter or RegexFilter", class))
		return f
	}
	compile := func(key, pattern string) *regexp2.Regexp {
		if !c.chargePattern(pattern) {
			c.fail(key, fmt.Errorf("the include and exclude patterns of this file exceed gojn's limit of %d KiB in all, where each pattern "+
				"counts %d bytes more than its length: shorten or remove some", maxPatternBytes>>10, patternOverhead))
			return nil
		}
		expression := pattern
		if class == filterPackage+"GlobFilter" {
			expression = globToRegexp(pattern)
		}
		re, err := javaregexp.Compile(expression, true)
		if err != nil {
			c.fail(key, fmt.Errorf("the pattern %q is invalid: %w", pattern, err))
		}
		return re
	}
	read := func(key string) (names, tags map[string]*regexp2.Regexp) {
		names, tags = map[string]*regexp2.Regexp{}, map[string]*regexp2.Regexp{}
		if pattern := c.stringValue(key, ""); pattern != "" {
			names[""] = compile(key, pattern)
		}
		key += ".tags"
		for _, text := range c.list(key) {
			m := tagPattern.FindStringSubmatch(text)
			if m == nil {
				c.fail(key, errors.New("expected TAG:PATTERN"))
				break
			}
			tags[m[1]] = compile(key, m[2])
			if tags[m[1]] == nil {
				break
			}
		}
		return names, tags
	}
	f.names.include, f.tags.include = read("include")
	f.names.exclude, f.tags.exclude = read("exclude")
	return f
}

var globPart = regexp.MustCompile(`(?s)\\.|\[[!^]?|.`)

// globToRegexp converts a Hadoop GlobPattern to a regular expression. An invalid glob yields an expression that fails
// to compile.
func globToRegexp(glob string) string {
	groups := 0
	return "(?s)" + globPart.ReplaceAllStringFunc(glob, func(part string) string {
		switch {
		case part == "*":
			return ".*"
		case part == "?":
			return "."
		case part == "[!":
			return "[^"
		case part == "{":
			groups++
			return "(?:"
		case part == "," && groups > 0:
			return "|"
		case part == "}" && groups > 0:
			groups--
			return ")"
		case len(part) == 1 && strings.Contains(".$()|+^", part):
			return `\` + part
		}
		return part
	})
}
