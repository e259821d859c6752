package jmxexporter

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/dlclark/regexp2/v2"
	"go.yaml.in/yaml/v3"

	"gojn/internal/base/javaregexp"
	"gojn/internal/base/jmx"
)

// file is the YAML structure of a rules file. A nil list means that the key is absent, which differs from an empty
// list.
type file struct {
	LowerNames   bool                `yaml:"lowercaseOutputName"`
	LowerLabels  bool                `yaml:"lowercaseOutputLabelNames"`
	Include      []string            `yaml:"includeObjectNames"`
	Exclude      []string            `yaml:"excludeObjectNames"`
	Whitelist    []string            `yaml:"whitelistObjectNames"`
	Blacklist    []string            `yaml:"blacklistObjectNames"`
	ExcludeJVM   bool                `yaml:"excludeJvmMetrics"`
	IncludeAttrs map[string][]string `yaml:"includeObjectNameAttributes"`
	ExcludeAttrs map[string][]string `yaml:"excludeObjectNameAttributes"`
	Rules        []rule              `yaml:"rules"`
	Server       yaml.Node           `yaml:"httpServer"`
	Other        map[string]any      `yaml:",inline"`
}

// A rule converts the bean attributes that match its pattern to samples. Only the first matching rule applies to an
// attribute.
type rule struct {
	Pattern   *string           `yaml:"pattern"`
	Name      *string           `yaml:"name"` // nil selects the default name and labels; "" drops the sample
	Value     string            `yaml:"value"`
	Factor    string            `yaml:"valueFactor"`
	Help      *string           `yaml:"help"`
	Labels    map[string]string `yaml:"labels"`
	Type      string            `yaml:"type"`
	SnakeCase bool              `yaml:"attrNameSnakeCase"`
	Cache     bool              `yaml:"cache"` // if set, the pattern is matched without the attribute's value

	pattern *regexp2.Regexp
	factor  float64
}

// rules is a rules file whose patterns and bean names have been compiled.
type rules struct {
	file
	include, exclude           []jmx.Name
	includeAttrs, excludeAttrs []attrFilter
}

type attrFilter struct {
	beans jmx.Name
	attrs []string
}

// unsupportedKeys maps each unsupported key of the rules file to the advice given in its warning.
var unsupportedKeys = map[string]string{
	"hostPort":                 "the exporter serves only this node's own beans",
	"jmxUrl":                   "the exporter serves only this node's own beans",
	"openTelemetry":            "configure the collector to scrape the exporter's port",
	"metricCustomizers":        "define these labels and metrics in the rules section instead",
	"inferCounterTypeFromName": "set type in each rule",
}

func (r *rules) warnings() (list []string) {
	for _, key := range slices.Sorted(maps.Keys(unsupportedKeys)) {
		if v := r.Other[key]; v != nil && v != false && v != "" {
			list = append(list, key+" has no effect: "+unsupportedKeys[key])
		}
	}
	return list
}

func parseRules(text []byte) (*rules, error) {
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return nil, err
	}
	removeDuplicateKeys(&root)
	r := &rules{}
	if err := root.Decode(&r.file); err != nil {
		return nil, err
	}
	if r.Rules == nil {
		r.Rules = []rule{{}}
	}
	for i := range r.Rules {
		if err := r.Rules[i].compile(); err != nil {
			return nil, fmt.Errorf("rule %d: %w", i+1, err)
		}
	}
	exclude := firstNonNil(r.Exclude, r.Blacklist)
	if r.ExcludeJVM {
		exclude = append(exclude, "java.lang:*")
	}
	var errs [4]error
	r.include, errs[0] = parseNames(firstNonNil(r.Include, r.Whitelist, []string{"*:*"}))
	r.exclude, errs[1] = parseNames(exclude)
	r.includeAttrs, errs[2] = parseFilters(r.IncludeAttrs)
	r.excludeAttrs, errs[3] = parseFilters(r.ExcludeAttrs)
	return r, errors.Join(errs[:]...)
}

// removeDuplicateKeys removes all but the last occurrence of each duplicate mapping key, as the Java agent's YAML
// parser does. The Go parser would reject duplicates.
func removeDuplicateKeys(n *yaml.Node) {
	for _, child := range n.Content {
		removeDuplicateKeys(child)
	}
	if n.Kind != yaml.MappingNode {
		return
	}
	last := map[string]*yaml.Node{}
	for pair := range slices.Chunk(n.Content, 2) {
		last[pair[0].Value] = pair[0]
	}
	var kept []*yaml.Node
	for pair := range slices.Chunk(n.Content, 2) {
		if last[pair[0].Value] == pair[0] {
			kept = append(kept, pair...)
		}
	}
	n.Content = kept
}

func (r *rule) compile() (err error) {
	if r.factor, err = strconv.ParseFloat(strings.TrimSpace(r.Factor), 64); err != nil {
		r.factor = 1
	}
	switch {
	case r.Name == nil && (r.Labels != nil || r.Help != nil):
		return errors.New("a rule with labels or help needs a name")
	case r.Pattern == nil && (r.Name != nil || r.Value != ""):
		return errors.New("a rule with a name or a value needs a pattern")
	case r.Pattern == nil:
		return nil
	}
	r.pattern, err = javaregexp.Compile(".*(?:"+*r.Pattern+").*", true)
	return err
}

func firstNonNil(lists ...[]string) []string {
	for _, l := range lists {
		if l != nil {
			return l
		}
	}
	return nil
}

func parseNames(texts []string) (names []jmx.Name, err error) {
	for _, text := range texts {
		name, err := jmx.ParseName(text)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}

func parseFilters(byBean map[string][]string) (filters []attrFilter, err error) {
	for text, attrs := range byBean {
		name, err := jmx.ParseName(text)
		if err != nil {
			return nil, err
		}
		filters = append(filters, attrFilter{name, attrs})
	}
	return filters, nil
}

func (r *rules) includesBean(bean jmx.Name) bool {
	matches := func(n jmx.Name) bool { return n.Match(bean) }
	return slices.ContainsFunc(r.include, matches) && !slices.ContainsFunc(r.exclude, matches)
}

func (r *rules) includesAttr(bean jmx.Name, attr string) bool {
	applies := func(f attrFilter) bool { return f.beans.Match(bean) }
	lists := func(f attrFilter) bool { return applies(f) && slices.Contains(f.attrs, attr) }
	if slices.ContainsFunc(r.excludeAttrs, lists) {
		return false
	}
	return slices.ContainsFunc(r.includeAttrs, lists) || !slices.ContainsFunc(r.includeAttrs, applies)
}
