package jmx

import (
	"fmt"
	"reflect"
	"strings"
)

// Record is a bean as the sinks of Hadoop's metrics system get it (Java MetricsRecord).
type Record struct {
	Source, Name string // such as Journal-ns1 and JournalNode
	Tags         []Tag
	Metrics      []Metric
}

// Tag is a text that describes a record.
type Tag struct {
	Name, Value string
	Null        bool
}

// Metric is a number of a record.
type Metric struct {
	Name, Value string // the value as Java's toString has it
	IsCounter   bool
}

// Records returns the records of those beans that are sources of Hadoop's metrics system.
func Records(beans []Bean) (all []Record) {
	for _, b := range beans {
		if !b.isMetrics() {
			continue
		}
		r := Record{Source: b.ModelerType, Name: recordName(b.ModelerType)}
		for _, a := range b.Attrs {
			if tag, ok := strings.CutPrefix(a.Name, "tag."); ok && a.Value == nil {
				r.Tags = append(r.Tags, Tag{tag, "null", true})
			} else if ok {
				r.Tags = append(r.Tags, Tag{tag, fmt.Sprint(a.Value), false})
			} else if text, kind := sample(a.Value); kind != "" {
				if v := reflect.ValueOf(a.Value); v.CanFloat() {
					text = javaFloat(v.Float(), v.Type().Bits())
				}
				r.Metrics = append(r.Metrics, Metric{a.Name, text, kind == "counter"})
			}
		}
		all = append(all, r)
	}
	return all
}

// Tag returns the value of a tag, or "" if it has none.
func (r *Record) Tag(name string) string {
	for _, t := range r.Tags {
		if t.Name == name && !t.Null {
			return t.Value
		}
	}
	return ""
}
