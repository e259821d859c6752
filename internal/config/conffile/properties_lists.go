package conffile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Lists maps each key of a properties file to its values. As in Apache commons-configuration 2, commas separate values,
// and repeating a key appends to its list.
type Lists map[string][]string

const maxIncludes = 32

// ReadLists reads the file at path and the files that it includes, and expands their variables. A variable is first
// passed to lookupExternal, which resolves names such as env:HOME, and is then looked up as a key. Unknown variables
// are left unchanged. The error matches fs.ErrNotExist only if path itself is missing.
//
// Like ReadFile, it also returns a warning for each file whose byte order mark hides a key that the caller uses.
func ReadLists(path string, isUsed func(key string) bool, lookupExternal func(name string) (string, bool)) (Lists, []string, error) {
	r := listReader{lists: Lists{}, isUsed: isUsed, lookupExternal: lookupExternal}
	if err := r.read(path); err != nil {
		return nil, r.warnings, err
	}
	expanded := Lists{}
	for key, values := range r.lists {
		for _, v := range values {
			expanded[key] = append(expanded[key], r.expand(v))
		}
	}
	if r.budget.err != nil {
		return nil, r.warnings, r.budget.err
	}
	return expanded, r.warnings, nil
}

type listReader struct {
	lists          Lists
	warnings       []string
	isUsed         func(key string) bool
	lookupExternal func(string) (string, bool)
	includes       int
	budget         budget
}

func (r *listReader) read(path string) error {
	data, err := readText(path)
	if err != nil {
		return err
	}
	r.warnings = append(r.warnings, byteOrderMarkWarnings(path, data, r.isUsed)...)
	for line := range propertyLines(data) {
		key, value, err := parseLine(line)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		optional := strings.EqualFold(key, "includeoptional")
		isInclude := optional || strings.EqualFold(key, "include")
		r.budget.spend(key, 0)
		for element := range splitList(value) {
			if !r.budget.spend(element, 0) {
				return r.budget.err
			}
			if !isInclude {
				r.lists[key] = append(r.lists[key], element)
				continue
			}
			if err := r.include(path, r.expand(element), optional); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *listReader) include(from, name string, optional bool) error {
	name = strings.TrimPrefix(name, "file:")
	if !filepath.IsAbs(name) {
		name = filepath.Join(filepath.Dir(from), name)
	}
	r.includes++
	if r.includes > maxIncludes {
		return fmt.Errorf("more than %d files are included", maxIncludes)
	}
	err := r.read(name)
	switch {
	case !errors.Is(err, os.ErrNotExist):
		return err
	case !optional:
		return fmt.Errorf("%s includes %s, which does not exist", from, name)
	}
	return nil
}

// expand substitutes ${name} and ${name:-default} in text, and turns $${name} into a literal ${name}, like
// StringSubstitutor in commons-text.
func (r *listReader) expand(text string) string {
	var expanded strings.Builder
	r.expandInto(&expanded, text, 0)
	return expanded.String()
}

func (r *listReader) expandInto(to *strings.Builder, text string, depth int) {
	end := strings.LastIndexByte(text, '}') + 1 // no variable can begin after the last closing brace
	text, tail := text[:end], text[end:]
	start := to.Len()
	for {
		before, rest, found := strings.Cut(text, "${")
		to.WriteString(before)
		if !found {
			to.WriteString(tail)
			return
		}
		if strings.HasSuffix(to.String()[start:], "$") { // a $ escapes the variable, even if it came from a substitution
			text = text[len(before)+1:]
			continue
		}
		var variable string
		variable, text, _ = strings.Cut(rest, "}")
		value, known := r.valueOf(variable)
		if !known {
			to.WriteString("${" + variable + "}")
		} else if r.budget.spend(value, depth) {
			r.expandInto(to, value, depth+1)
		}
	}
}

func (r *listReader) valueOf(variable string) (value string, known bool) {
	name, fallback, hasFallback := strings.Cut(variable, ":-")
	if strings.Contains(name, "${") {
		name = variable
		hasFallback = false
	}
	if value, known := r.lookupExternal(name); known {
		return value, true
	}
	if values := r.lists[name]; len(values) > 0 {
		return values[0], true
	}
	return fallback, hasFallback
}
