package hadoopconf

import (
	"slices"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
)

// A Property is a key with its unexpanded value and the place where it was set.
type Property struct {
	Key   string
	Value string // ${var} references are not expanded
	// Sources lists the contents of any <source> elements, followed by Hadoop's name for the origin of the value, such
	// as core-default.xml, hdfs-site.xml, the path of a -conf file, or "from command line".
	Sources []string
	Origin  string // file:line of the element, or the environment variable; empty for defaults and -D
	Final   bool
}

// Source returns the last element of p.Sources, or "" if there is none.
func (p Property) Source() string {
	if len(p.Sources) == 0 {
		return ""
	}
	return p.Sources[len(p.Sources)-1]
}

// IsDefault reports whether the value comes from core-default.xml or hdfs-default.xml rather than from the operator.
func (p Property) IsDefault() bool {
	return p.Origin == "" && (p.Source() == string(CoreDefault) || p.Source() == string(HDFSDefault))
}

// location returns the most precise description of where the property was set, for use in messages.
func (p Property) location() string {
	if p.Origin != "" {
		return p.Origin
	}
	return p.Source()
}

// A Configuration is an immutable, fully loaded set of properties, corresponding to
// org.apache.hadoop.conf.Configuration. Its exported methods also accept deprecated key names.
type Configuration struct {
	release   compat.Release
	props     map[string]Property
	siteProps map[string]Property // props before the -conf files and -D settings were applied
	finals    map[string]bool     // keys marked <final>, with or without a value
	warnings  []Warning
	env       func(string) (string, bool)
	system    map[string]string
	options   Options // options passed to Load, reused to read further files
	// coreEditsDir is the dfs.journalnode.edits.dir property of core-site.xml, which only some Hadoop releases honor;
	// see otherDirs. It is nil if the property is absent or final, or if the operator overrides it elsewhere.
	coreEditsDir *Property
}

// Warnings returns the warnings that Load produced. They may contain secrets, which ReadJournalNode redacts.
func (c *Configuration) Warnings() []Warning { return slices.Clone(c.warnings) }

// Property returns the unexpanded property for key and reports whether it exists.
func (c *Configuration) Property(key string) (p Property, ok bool) {
	p, ok = c.props[currentName(strings.TrimSpace(key))]
	p.Sources = slices.Clone(p.Sources)
	return p, ok
}

// Properties returns all properties, including those from Hadoop's defaults files, sorted by key.
func (c *Configuration) Properties() []Property {
	list := make([]Property, 0, len(c.props))
	for _, p := range c.props {
		p.Sources = slices.Clone(p.Sources)
		list = append(list, p)
	}
	slices.SortFunc(list, func(a, b Property) int { return strings.Compare(a.Key, b.Key) })
	return list
}

// CodeDefaults returns the default of each supported key that has one but is absent from c. Such defaults are defined
// in code rather than in one of Hadoop's defaults files.
func (c *Configuration) CodeDefaults() []Property {
	var list []Property
	for _, k := range Keys() {
		_, set := c.props[k.Name]
		isPattern := strings.ContainsAny(k.Name, "<*")
		if set || isPattern || k.Status != Obeyed {
			continue
		}
		if text := k.DefaultOf(c.release); text != "" {
			list = append(list, Property{Key: k.Name, Value: text, Sources: []string{"default"}})
		}
	}
	return list
}

// Get returns the untrimmed value of key with ${var} references expanded, like Configuration.get. The ok result reports
// whether the key exists. If expansion needs too many substitutions, as with a cycle of variables, Get returns a
// *KeyError.
func (c *Configuration) Get(key string) (value string, ok bool, err error) {
	p, ok := c.props[currentName(strings.TrimSpace(key))]
	if !ok {
		return "", false, nil
	}
	value, err = substitute(p.Value, c.lookupVariable)
	if err != nil {
		return "", true, &KeyError{Key: p.Key, Value: p.Value, Source: p.location(),
			Reason: err.Error(), Remedy: "remove the circular reference between these variables"}
	}
	return value, true, nil
}

// Trimmed is like Get but removes leading and trailing white space, as Configuration.getTrimmed does.
func (c *Configuration) Trimmed(key string) (text string, ok bool, err error) {
	text, ok, err = c.Get(key)
	return conffile.Trim(text), ok, err
}
