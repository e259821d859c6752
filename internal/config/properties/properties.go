// Package properties reads the files of java.util.Properties, such as log4j.properties.
package properties

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Properties are the keys and values of a file. Values have no blanks around them.
type Properties map[string]string

const maxFileSize = 1 << 20

// ReadFile reads a file. It opens no pipe or device. The error satisfies fs.ErrNotExist for a missing file.
func ReadFile(path string) (Properties, error) {
	if info, err := os.Stat(path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return nil, fmt.Errorf("%s is not a regular file of at most %d bytes", path, maxFileSize)
	}
	text, err := os.ReadFile(path)
	return Parse(text), err
}

var (
	// line is a comment, or a property with the lines that continue it.
	line         = regexp.MustCompile(`(?s)[#!][^\n]*|(?:\\.|[^\s\\])(?:\\.|[^\n\\])*`)
	continuation = regexp.MustCompile(`(?s)\\\n[ \t\f]*|\\.`)
	property     = regexp.MustCompile(`(?s)^((?:\\.|[^\s=:\\])*)\s*[=:]?(.*)`)
	escape       = regexp.MustCompile(`(?s)\\(?:u[[:xdigit:]]{4}|.)`)
	lineEnds     = strings.NewReplacer("\r\n", "\n", "\r", "\n")
)

// Parse reads a text as Properties.load does; the last value of a key counts. Unlike Java it takes valid UTF-8 as that, and only other
// bytes as ISO-8859-1.
func Parse(data []byte) Properties {
	text := strings.TrimPrefix(string(data), "\ufeff")
	if !utf8.Valid(data) {
		runes := make([]rune, len(data))
		for i, b := range data {
			runes[i] = rune(b)
		}
		text = string(runes)
	}
	p := Properties{}
	for _, l := range line.FindAllString(lineEnds.Replace(text), -1) {
		if l[0] == '#' || l[0] == '!' {
			continue
		}
		m := property.FindStringSubmatch(continuation.ReplaceAllStringFunc(l, func(s string) string {
			if s[1] == '\n' {
				return ""
			}
			return s
		}))
		p[unescape(m[1])] = strings.TrimSpace(unescape(m[2]))
	}
	return p
}

func unescape(text string) string {
	return escape.ReplaceAllStringFunc(text, func(s string) string {
		if len(s) == len(`\u0000`) || strings.Contains("tnrf", s[1:]) {
			if r, _, _, err := strconv.UnquoteChar(s, 0); err == nil {
				return string(r)
			}
		}
		return s[1:]
	})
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
