package jmxexporter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/dlclark/regexp2/v2"

	"gojn/internal/base/javaregexp"
	"gojn/internal/base/jmx"
)

// These are the recognized values of a rule's type. Any other value produces an untyped metric.
const (
	gauge   = "GAUGE"
	counter = "COUNTER"
)

type labels = map[string]string

// A sample is one metric value in a scrape response.
type sample struct {
	name, kind, help string
	labels           labels
	value            float64
	source           string // the text that the rule matched
}

var errSlowPattern = errors.New("matching its pattern timed out")

// samples applies the rules to beans. On error, it also returns the samples that it was able to produce.
func (r *rules) samples(ctx context.Context, beans []jmx.Bean) (all []sample, firstErr error) {
	for _, b := range beans {
		name, err := jmx.ParseName(b.Name)
		if err != nil || !r.includesBean(name) { // A JVM would not register a bean with a malformed name.
			continue
		}
		for attr := range b.Scalars() {
			topLevelName := attr.Name
			if len(attr.Parents) > 0 {
				topLevelName = attr.Parents[0]
			}
			if !r.includesAttr(name, topLevelName) {
				continue
			}
			s, err := r.sample(ctx, name, attr)
			if errors.Is(err, errSlowPattern) || ctx.Err() != nil {
				return all, cmp.Or(err, context.Cause(ctx))
			}
			firstErr = cmp.Or(firstErr, err)
			if err == nil && s.name != "" {
				all = append(all, s)
			}
		}
	}
	return all, firstErr
}

// sample applies the first rule that matches attr. The result has an empty name if the attribute is not to be exported.
func (r *rules) sample(ctx context.Context, bean jmx.Name, attr jmx.Scalar) (sample, error) {
	var properties []string
	for key, value := range bean.Properties() {
		properties = append(properties, key+"="+value)
	}
	prefix := bean.Domain() + "<" + strings.Join(properties, ", ") + "><" + strings.Join(attr.Parents, ", ") + ">"
	snake := snakeCase(attr.Name)
	for i := 0; i < len(r.Rules) && ctx.Err() == nil; i++ {
		rule := &r.Rules[i]
		attr := attr // Copy attr so that changes do not affect the next rule.
		if rule.SnakeCase {
			attr.Name = snake
		}
		if rule.Cache {
			attr.Text = "<cache>"
		}
		m := match{text: prefix + attr.Name + ": " + attr.Text}
		if rule.pattern != nil {
			m.groups, m.err = rule.pattern.FindStringMatch(m.text)
			if m.err != nil {
				return sample{}, fmt.Errorf("rule %d: %w", i+1, errSlowPattern)
			}
			if m.groups == nil {
				continue
			}
		}
		s := r.apply(rule, &m, bean, attr)
		if m.err != nil {
			return sample{}, fmt.Errorf("rule %d: %w", i+1, m.err)
		}
		return s, nil
	}
	return sample{}, nil
}

// A match holds the result of matching a rule's pattern against text, and the first error from expanding a template
// with the captured groups.
type match struct {
	text   string
	groups *regexp2.Match
	err    error
}

func (m *match) expand(template string) string {
	var out strings.Builder
	m.err = cmp.Or(m.err, javaregexp.Expand(&out, template, m.groups))
	return out.String()
}

func (r *rules) apply(rule *rule, m *match, bean jmx.Name, attr jmx.Scalar) sample {
	s := sample{
		kind:   rule.Type,
		labels: labels{},
		value:  attr.Number,
		source: m.text,
		help:   "An attribute of a bean in " + bean.Domain() + ".",
	}
	switch {
	case rule.Value != "":
		n, err := strconv.ParseFloat(strings.TrimSpace(m.expand(rule.Value)), 64)
		if err != nil {
			return sample{}
		}
		s.value = n * rule.factor
	case attr.IsNumber:
		s.value *= rule.factor
	case !attr.IsBool:
		return sample{}
	}
	label := func(name, value string) {
		// The Java agent allows colons in label names, but Prometheus would reject the whole response.
		name = safeName(strings.ReplaceAll(name, ":", "_"), r.LowerLabels)
		if name != "" && value != "" {
			s.labels[name] = strings.ToValidUTF8(value, "\uFFFD")
		}
	}
	if rule.Name == nil {
		parts := []string{bean.Domain()}
		for key, value := range bean.Properties() {
			if len(parts) == 1 {
				parts = append(parts, value)
			} else {
				label(key, value)
			}
		}
		s.name = safeName(strings.Join(slices.Concat(parts, attr.Parents, []string{attr.Name}), "_"), r.LowerNames)
		return s
	}
	s.name = safeName(m.expand(*rule.Name), r.LowerNames)
	if rule.Help != nil {
		s.help = strings.ToValidUTF8(m.expand(*rule.Help), "\uFFFD")
	}
	for _, name := range slices.Sorted(maps.Keys(rule.Labels)) {
		label(m.expand(name), m.expand(rule.Labels[name]))
	}
	return s
}

var invalidNameChars = regexp.MustCompile(`[^a-zA-Z0-9:]+`)

// safeName converts name to a valid Prometheus metric name (Java JmxCollector.safeName).
func safeName(name string, lower bool) string {
	name = invalidNameChars.ReplaceAllString(name, "_")
	if name != "" && unicode.IsDigit(rune(name[0])) {
		name = "_" + name
	}
	if lower {
		return strings.ToLower(name)
	}
	return name
}

// snakeCase converts name to snake_case without splitting runs of capitals (Java JmxCollector.toSnakeAndLowerCase).
func snakeCase(name string) string {
	var out strings.Builder
	inWord := false
	for _, c := range name {
		if inWord && unicode.IsUpper(c) {
			out.WriteByte('_')
		}
		out.WriteRune(unicode.ToLower(c))
		inWord = !unicode.IsUpper(c) && c != '_'
	}
	return out.String()
}

var reservedSuffixes = regexp.MustCompile(`(.)(?:_total|_created|_bucket|_info)+$`)

// renameFor1x applies the naming conventions of jmx_exporter 1.x. It strips the suffixes that OpenMetrics reserves and
// appends _total to counters. Samples that share a name become untyped if their types differ, and get an _objectname
// label if their labels are not unique.
func renameFor1x(samples []sample) {
	byName := map[string][]*sample{}
	for i := range samples {
		name := reservedSuffixes.ReplaceAllString(samples[i].name, "$1")
		byName[name] = append(byName[name], &samples[i])
	}
	for name, family := range byName {
		kind := family[0].kind
		distinct := map[string]bool{}
		for _, s := range family {
			distinct[labelsKey(s.labels)] = true
			if s.kind != kind {
				kind = ""
			}
		}
		if kind == counter {
			name += "_total"
		}
		for _, s := range family {
			s.name = name
			s.kind = kind
			if len(distinct) < len(family) {
				s.labels["_objectname"] = strings.ToValidUTF8(s.source[:strings.LastIndex(s.source, ":")], "\uFFFD")
			}
		}
	}
}

// labelsKey returns a string that identifies a label set. It relies on fmt printing maps in key order.
func labelsKey(l labels) string { return fmt.Sprintf("%q", l) }
