package hadoopconf

import (
	"slices"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/config/value"
)

// Property is one property of a Configuration as it was set.
type Property struct {
	Key   string
	Value string // with ${var} as written
	// Sources are what <source> elements say, and then where the value is from, by Hadoop's names: core-default.xml, hdfs-site.xml,
	// the path of a -conf file, "from command line".
	Sources []string
	Origin  string // file:line of the element, or the environment variable; empty for defaults and -D
	Final   bool
}

// Source is the last of Sources.
func (p Property) Source() string {
	if len(p.Sources) == 0 {
		return ""
	}
	return p.Sources[len(p.Sources)-1]
}

// IsDefault reports whether the value is a default of core-default.xml or hdfs-default.xml, and not the operator's.
func (p Property) IsDefault() bool {
	return p.Origin == "" && (p.Source() == string(CoreDefault) || p.Source() == string(HDFSDefault))
}

// where is Source with the line, for messages.
func (p Property) where() string {
	if p.Origin != "" {
		return p.Origin
	}
	return p.Source()
}

// Configuration is Hadoop's org.apache.hadoop.conf.Configuration with all files read. It does not change. Keys may have their
// deprecated names.
type Configuration struct {
	release  compat.Release
	props    map[string]Property
	site     map[string]Property // without -conf and -D
	finals   map[string]bool     // keys that <final> closed, with a value or without
	warnings []Warning
	env      func(string) (string, bool)
	system   map[string]string
	options  Options // that it was loaded with, for Resource
	// coreEditsDir is dfs.journalnode.edits.dir if only core-site.xml sets it, and not as final.
	coreEditsDir *Property
}

// Warnings returns the warnings of Load. They may contain secrets, which ReadJournalNode removes.
func (c *Configuration) Warnings() []Warning { return slices.Clone(c.warnings) }

// Property returns a property as it was set; ok is false if it is not set.
func (c *Configuration) Property(key string) (p Property, ok bool) {
	p, ok = c.props[currentName(strings.TrimSpace(key))]
	p.Sources = slices.Clone(p.Sources)
	return p, ok
}

// Properties returns all properties, with the defaults of Hadoop's files, sorted by key.
func (c *Configuration) Properties() []Property {
	list := make([]Property, 0, len(c.props))
	for _, p := range c.props {
		p.Sources = slices.Clone(p.Sources)
		list = append(list, p)
	}
	slices.SortFunc(list, func(a, b Property) int { return strings.Compare(a.Key, b.Key) })
	return list
}

// CodeDefaults returns the defaults of keys that are not set, and whose defaults no file of Hadoop has but only code.
func (c *Configuration) CodeDefaults() []Property {
	var list []Property
	for _, k := range Keys() {
		_, set := c.props[k.Name]
		if text := k.DefaultOf(c.release); !set && k.Status == Obeyed && text != "" && !strings.ContainsAny(k.Name, "<*") {
			list = append(list, Property{Key: k.Name, Value: text, Sources: []string{"default"}})
		}
	}
	return list
}

// Get returns a value with ${var} replaced, not trimmed (Configuration.get); ok is false if the key is not set. The error is a
// *KeyError: variables that refer to each other.
func (c *Configuration) Get(key string) (value string, ok bool, err error) {
	p, ok := c.props[currentName(strings.TrimSpace(key))]
	if !ok {
		return "", false, nil
	}
	value, err = c.substitute(p.Value)
	if err != nil {
		return "", true, &KeyError{Key: p.Key, Value: p.Value, Source: p.where(),
			Reason: err.Error(), Remedy: "remove the loop between these variables"}
	}
	return value, true, nil
}

// Trimmed is Get without surrounding blanks (Configuration.getTrimmed).
func (c *Configuration) Trimmed(key string) (text string, ok bool, err error) {
	text, ok, err = c.Get(key)
	return value.Trim(text), ok, err
}
