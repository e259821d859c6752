package daemon

import (
	"slices"
	"strings"

	"gojn/internal/config/hadoopconf"
	"gojn/servlet"
)

// confProperties returns the entries of /conf: every key that is set, plus the defaults of the other keys that the node
// reads.
func confProperties(conf *hadoopconf.Configuration) []servlet.Property {
	all := append(conf.Properties(), conf.CodeDefaults()...)
	slices.SortFunc(all, func(a, b hadoopconf.Property) int { return strings.Compare(a.Key, b.Key) })
	var list []servlet.Property
	redactor := conf.Redactor()
	for _, p := range all {
		entry := servlet.Property{Name: p.Key, Redacted: true, Final: p.Final, Resource: p.Source()}
		if value, shown := redactor.Value(p.Key, p.Value); shown {
			entry.Raw, entry.Value, entry.Redacted = p.Value, value, false
		}
		list = append(list, entry)
	}
	return list
}
