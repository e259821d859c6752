package properties

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Lists are the keys of a file as Apache's commons-configuration reads them: commas separate values, and a repeated key adds more.
type Lists map[string][]string

// Files may include each other in a circle, and so may variables.
const maxIncludes, maxVariables = 32, 20

// ReadLists reads a file with those that it includes. A variable is a key, or else a name that outside knows, such as env:HOME; an unknown
// variable stays as it is. The error satisfies fs.ErrNotExist only if the first file is missing.
func ReadLists(path string, outside func(name string) (string, bool)) (Lists, error) {
	r := listReader{lists: Lists{}, outside: outside}
	if err := r.read(path); err != nil {
		return nil, err
	}
	expanded := Lists{}
	for key, values := range r.lists {
		for _, v := range values {
			expanded[key] = append(expanded[key], r.expand(v))
		}
	}
	return expanded, nil
}

type listReader struct {
	lists    Lists
	outside  func(string) (string, bool)
	includes int
}

func (r *listReader) read(path string) error {
	text, err := readText(path)
	if err != nil {
		return err
	}
	for _, l := range line.FindAllString(lineEnds.Replace(strings.TrimPrefix(string(text), "\ufeff")), -1) {
		if l[0] == '#' || l[0] == '!' {
			continue
		}
		m := property.FindStringSubmatch(continued.ReplaceAllString(l, "$1"))
		key, values := unescape(m[1]), split(m[2])
		optional := strings.EqualFold(key, "includeoptional")
		if !optional && !strings.EqualFold(key, "include") {
			r.lists[key] = append(r.lists[key], values...)
			continue
		}
		for _, name := range values {
			if name = strings.TrimPrefix(r.expand(name), "file:"); !filepath.IsAbs(name) {
				name = filepath.Join(filepath.Dir(path), name)
			}
			if r.includes++; r.includes > maxIncludes {
				return fmt.Errorf("more than %d files are included", maxIncludes)
			}
			switch err := r.read(name); {
			case !errors.Is(err, os.ErrNotExist) && err != nil:
				return err
			case err != nil && !optional:
				return fmt.Errorf("%s includes %s, which does not exist", path, name)
			}
		}
	}
	return nil
}

// The escapes of a value decide where its list is split, so the lines are not read by smallfile.ParseProperties, which replaces them.
var (
	lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	// line is a comment, or a property with the lines that continue it.
	line      = regexp.MustCompile(`(?s)[#!][^\n]*|(?:\\.|[^\s\\])(?:\\.|[^\n\\])*`)
	property  = regexp.MustCompile(`(?s)^((?:\\.|[^\s=:\\])*)\s*[=:]?(.*)`)
	escape    = regexp.MustCompile(`(?s)\\(?:u[[:xdigit:]]{4}|.)`)
	continued = regexp.MustCompile(`(?s)\\\n[ \t\f]*|(\\.)`)
	// valueEscape leaves the backslash before other characters, as in \d.
	valueEscape = regexp.MustCompile(`\\(?:u[[:xdigit:]]{4}|[tnrf:#=!\\'"])`)
	element     = regexp.MustCompile(`(?s)((?:\\.|[^,])*),`)
	listEscape  = regexp.MustCompile(`\\([,\\])`)
)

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

func split(text string) (values []string) {
	for _, m := range element.FindAllStringSubmatch(valueEscape.ReplaceAllStringFunc(text, unescape)+" ,", -1) {
		values = append(values, strings.TrimSpace(listEscape.ReplaceAllString(m[1], "$1")))
	}
	return values
}

func (r *listReader) expand(text string) string {
	for range maxVariables {
		var value string
		found := variable.FindAllString(text, -1)
		i := slices.IndexFunc(found, func(v string) (known bool) {
			name := v[2 : len(v)-1]
			if values := r.lists[name]; len(values) > 0 {
				value = values[0]
				return true
			}
			value, known = r.outside(name)
			return known
		})
		if i < 0 {
			break
		}
		text = strings.Replace(text, found[i], value, 1)
	}
	return text
}
