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

// selection has all that decides what one sink gets: the filters of the metrics system, of each source, and of the sink.
type selection struct {
	system, source filter            // of the names of sources
	bySource       map[string]within // "" is for the sources without keys of their own
	own            within
	context        []string // nil: all
}

// within are the filters of records and of their metrics.
type within struct{ record, metric filter }

func newWithin(c *config) within {
	return within{newFilter(c.subset("record.filter")), newFilter(c.subset("metric.filter"))}
}

// newSelection reads what holds for all sinks.
func newSelection(root *config) selection {
	sources := root.subset("source")
	s := selection{system: newFilter(root.subset("*.source.filter")), bySource: map[string]within{"": newWithin(sources)}}
	for name, c := range sources.instances() {
		s.bySource[name] = newWithin(c)
	}
	return s
}

func (s selection) forSink(sink *config) selection {
	s.source, s.own, s.context = newFilter(sink.subset("source.filter")), newWithin(sink), sink.list("context")
	return s
}

// apply removes from a record the metrics that the sink does not get, and reports whether the sink gets the record.
func (s selection) apply(r *jmx.Record) bool {
	name, _, isSystem := strings.Cut(r.Source, ",sub=") // the metrics system does not filter out its own source
	of, ok := s.bySource[name]
	if !ok {
		of = s.bySource[""]
	}
	if !isSystem && !s.system.accepts(r.Source) || !s.source.accepts(r.Source) || s.context != nil && s.context[0] != r.Tag("Context") {
		return false
	}
	for _, w := range []within{of, s.own} {
		if !w.record.accepts(r.Name) || !w.record.tags.accepts(r.Tags) {
			return false
		}
		r.Metrics = slices.DeleteFunc(r.Metrics, func(m jmx.Metric) bool { return !w.metric.accepts(m.Name) })
	}
	return true
}

// filter is Java's AbstractPatternFilter. The zero value accepts all.
type filter struct{ names, tags patterns }

// patterns are kept by the name of a tag; those for names are kept under "".
type patterns struct{ include, exclude map[string]*regexp2.Regexp }

func (f filter) accepts(name string) bool { return f.names.accepts([]jmx.Tag{{Value: name}}) }

// accepts prefers include to exclude. What matches neither is refused only if there is nothing but include. A match that takes too
// long lets nothing through.
func (p patterns) accepts(tags []jmx.Tag) bool {
	matches := func(by map[string]*regexp2.Regexp, ifTooLong bool) bool {
		return slices.ContainsFunc(tags, func(t jmx.Tag) bool {
			if by[t.Name] == nil || t.Null {
				return false
			}
			ok, err := by[t.Name].MatchString(t.Value)
			return ok || err != nil && ifTooLong
		})
	}
	return matches(p.include, false) || !matches(p.exclude, true) && (len(p.include) == 0 || len(p.exclude) > 0)
}

const filterPackage = "org.apache.hadoop.metrics2.filter."

var tagPattern = regexp.MustCompile(`^(\w+):(.*)$`)

// newFilter follows MetricsConfig.getFilter: defaults with * alone make no filter.
func newFilter(c *config) (f filter) {
	if len(c.keys()) == 0 {
		return f
	}
	class := cmp.Or(c.parent.text(c.prefix+".class", ""), filterPackage+"GlobFilter")
	if class != filterPackage+"GlobFilter" && class != filterPackage+"RegexFilter" {
		c.fail("class", fmt.Errorf("gojn has no filter %s: use Hadoop's GlobFilter or RegexFilter", class))
		return f
	}
	compile := func(key, pattern string) *regexp2.Regexp {
		if !c.mayCompile(pattern) {
			c.fail(key, errors.New("the filters have too many patterns"))
			return nil
		}
		expression := pattern
		if class == filterPackage+"GlobFilter" {
			expression = fromGlob(pattern)
		}
		re, err := javaregexp.Compile(expression, true)
		if err != nil {
			c.fail(key, fmt.Errorf("the pattern %q is wrong: %w", pattern, err))
		}
		return re
	}
	read := func(key string) (names, tags map[string]*regexp2.Regexp) {
		names, tags = map[string]*regexp2.Regexp{}, map[string]*regexp2.Regexp{}
		if pattern := c.text(key, ""); pattern != "" {
			names[""] = compile(key, pattern)
		}
		key += ".tags"
		for _, text := range c.list(key) {
			m := tagPattern.FindStringSubmatch(text)
			if m == nil {
				c.fail(key, errors.New("write TAG:PATTERN"))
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

// fromGlob makes a regular expression of a pattern of Hadoop's GlobPattern. That of a wrong pattern does not compile.
func fromGlob(glob string) string {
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
