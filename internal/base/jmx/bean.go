// Package jmx has Java's management beans: named lists of attributes, ObjectName patterns that select them, the JSON of Hadoop's
// org.apache.hadoop.jmx.JMXJsonServlet, and the text of its Prometheus sink. It also makes the beans that a Java process has about
// itself.
package jmx

// Bean is one management bean.
type Bean struct {
	// Name is an ObjectName without wildcards, such as "Hadoop:service=JournalNode,name=JournalNodeInfo".
	Name string
	// ModelerType is the Java class, or for metrics the record's name ("Journal-ns1"). Monitoring agents need it.
	ModelerType string
	// Attrs are printed in this order.
	Attrs []Attr
}

// Attr is one attribute of a Bean. Value may be nil, a string, a bool, a number, a slice, Attrs, or a fmt.Stringer; anything else
// is printed as a string by fmt.Sprint.
type Attr struct {
	Name  string
	Value any
}

// Attrs is an object as the value of an attribute (Java's CompositeData).
type Attrs []Attr

// Counter is a number of what has happened since the start. Hadoop's metrics distinguish it from gauges, which Prometheus reads;
// JSON does not.
type Counter int64

// attr returns the value of an attribute.
func (b *Bean) attr(name string) (any, bool) {
	for _, a := range b.Attrs {
		if a.Name == name {
			return a.Value, true
		}
	}
	return nil, false
}

// isMetrics reports whether b is a source of Hadoop's metrics system: each has a context.
func (b *Bean) isMetrics() bool {
	_, ok := b.attr("tag.Context")
	return ok
}
