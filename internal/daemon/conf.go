package daemon

import (
	"slices"
	"strings"

	"gojn/internal/config/hadoopconf"
	"gojn/servlet"
)

// properties is the configuration as /conf shows it: what is set, and the default of every other key that the node reads. A value
// whose variables cannot be replaced is shown as written.
func properties(conf *hadoopconf.Configuration) []servlet.Property {
	all := append(conf.Properties(), conf.CodeDefaults()...)
	slices.SortFunc(all, func(a, b hadoopconf.Property) int { return strings.Compare(a.Key, b.Key) })
	var list []servlet.Property
	for _, p := range all {
		value, set, err := conf.Get(p.Key)
		if !set || err != nil {
			value = p.Value
		}
		list = append(list, servlet.Property{Name: p.Key, Raw: p.Value, Value: value, Final: p.Final, Resource: p.Source()})
	}
	return list
}
