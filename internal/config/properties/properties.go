// Package properties reads the files of properties in a configuration directory: log4j.properties and hadoop-metrics2.properties.
package properties

import (
	"fmt"
	"os"
	"regexp"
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

var variable = regexp.MustCompile(`\$\{[^}]*\}`)

// Expanded returns a value with each ${key} replaced, by nothing if the key is not set (log4j's OptionConverter.findAndSubst). Keys may
// refer to each other in a circle.
func (p Properties) Expanded(key string) string {
	text := p[key]
	for range 20 {
		at := variable.FindStringIndex(text)
		if at == nil {
			break
		}
		text = text[:at[0]] + p[text[at[0]+2:at[1]-1]] + text[at[1]:]
	}
	return strings.TrimSpace(text)
}
