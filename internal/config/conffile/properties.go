package conffile

import (
	"fmt"
	"os"
	"strings"

	"gojn/storage/smallfile"
)

// Properties holds the keys and values of a file in java.util.Properties format.
type Properties map[string]string

const maxFileSize = 1 << 20

// ReadProperties parses the file at path as Java's Properties.load does. If the file is missing, the error matches
// fs.ErrNotExist.
//
// It returns a warning, even along with an error, if a byte order mark hides a key that the caller uses. A nil isUsed
// stands for all keys.
func ReadProperties(path string, isUsed func(key string) bool) (p Properties, warnings []string, err error) {
	text, err := readText(path)
	if err != nil {
		return nil, nil, err
	}
	p, err = smallfile.ParseProperties(text)
	warnings = byteOrderMarkWarnings(path, text, func(key string) bool {
		_, overridden := p[key] // by a later line
		return !overridden && (isUsed == nil || isUsed(key))
	})
	if err != nil {
		return nil, warnings, fmt.Errorf("%s: %w", path, err)
	}
	return p, warnings, nil
}

// readText returns the contents of a regular file of at most maxFileSize bytes. It rejects pipes and devices, which
// could block.
func readText(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return nil, fmt.Errorf("%s is not a regular file, or is larger than %d bytes", path, maxFileSize)
	}
	return os.ReadFile(path)
}

// An Expander substitutes the variables in property values, like log4j's OptionConverter.findAndSubst.
type Expander struct {
	Properties
	// System holds the system properties, which take precedence over Properties when a variable is expanded. They do
	// not override the key that is passed to Value.
	System map[string]string

	budget budget
}

// Err returns an error if an expansion has exceeded the size or depth limit. After that, Value always returns "".
func (e *Expander) Err() error { return e.budget.err }

// Value returns the untrimmed value of key with each ${name} expanded. An unknown name expands to the empty string. If
// a closing brace is missing, the value is returned unexpanded.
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
		if !found {
			return false
		}
		value, set := e.System[name]
		if !set {
			value = e.Properties[name]
		}
		if !e.expand(to, value, depth+1) {
			return false
		}
		text = after
	}
}
