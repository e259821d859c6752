// Package properties reads the files of properties in a configuration directory: log4j.properties and hadoop-metrics2.properties.
package properties

import (
	"fmt"
	"os"
	"strings"

	"gojn/storage/smallfile"
)

// Properties are the keys and values of a file of java.util.Properties.
type Properties map[string]string

const maxFileSize = 1 << 20

// ReadFile reads a file as Properties.load does. The error satisfies fs.ErrNotExist for a missing file.
func ReadFile(path string) (Properties, error) {
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	p, err := smallfile.ParseProperties(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

// readText opens no pipe or device.
func readText(path string) ([]byte, error) {
	if info, err := os.Stat(path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return nil, fmt.Errorf("%s is not a regular file of at most %d bytes", path, maxFileSize)
	}
	return os.ReadFile(path)
}

// Expander replaces the variables in Properties as log4j does (OptionConverter.findAndSubst).
type Expander struct {
	Properties
	// System has the system properties, which a variable finds first. They are not keys of the file.
	System map[string]string

	budget budget
}

// Err reports that a limit was passed. From then on all values are empty.
func (e *Expander) Err() error { return e.budget.err }

// Value returns the value of a key with each ${name} replaced, by nothing if the name is not set. It is not trimmed. If a closing brace is
// missing, the value stays as it is.
func (e *Expander) Value(key string) string {
	var text strings.Builder
	closed := e.expand(&text, e.Properties[key], 0)
	switch {
	case e.Err() != nil:
		return ""
	case !closed:
		return e.Properties[key]
	}
	return text.String()
}

func (e *Expander) expand(to *strings.Builder, text string, depth int) (closed bool) {
	if !e.budget.spend(text, depth) {
		return false
	}
	for {
		before, rest, found := strings.Cut(text, "${")
		to.WriteString(before)
		if !found {
			return true
		}
		name, after, found := strings.Cut(rest, "}")
		value, set := e.System[name]
		if !set {
			value = e.Properties[name]
		}
		if !found || !e.expand(to, value, depth+1) {
			return false
		}
		text = after
	}
}
