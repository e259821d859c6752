package log4j

import (
	"slices"
	"strings"
)

func hasQuotes(text string) bool { return strings.ContainsAny(text, `"'`) }

// warnQuotes warns about quotes in the levels, appender names and appender classes of the node's loggers. A properties
// file has no quoting, so the quotes become a part of the value.
func (f *file) warnQuotes() {
	var appenders []string
	for _, l := range f.loggers() {
		if hasQuotes(l.level) || slices.ContainsFunc(l.appenders, f.isQuotedName) {
			f.warnIfQuoted(l.key, "level or appender name")
		}
		for _, name := range l.appenders {
			if len(appenders) < maxAppenders && !slices.Contains(appenders, name) {
				appenders = append(appenders, name)
			}
		}
	}
	f.warnIfQuoted("log4j.threshold", "level")
	for _, name := range appenders {
		f.warnIfQuoted(appenderPrefix+name, "class name")
		f.warnIfQuoted(f.optionKey(name, "threshold"), "level")
	}
}

// isQuotedName reports whether an appender's name contains quotes, and no appender is defined under that exact name.
func (f *file) isQuotedName(appender string) bool {
	return hasQuotes(appender) && f.class(appender) == ""
}

func (f *file) warnIfQuoted(key, what string) {
	text := f.trimmedValue(key)
	if !hasQuotes(text) {
		return
	}
	remedy := "remove the quotes"
	if unexpanded := f.Properties[key]; !hasQuotes(unexpanded) {
		remedy += " from the value of the variable in " + unexpanded
	}
	f.warnf("%s=%.200s: the quotes become a part of the %s, as in Java, so it is not recognized; %s", key, text, what, remedy)
}
