package krb5conf

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"gojn/internal/base/unsupported"
)

const (
	maxDepth = 10      // maximum nesting depth of included files
	maxBytes = 8 << 20 // maximum total size of all files
)

// A section holds the settings under a [heading] or inside a "name = { ... }" block.
type section struct {
	values   map[string][]string
	sections map[string]*section
}

func newSection() *section {
	return &section{values: map[string][]string{}, sections: map[string]*section{}}
}

// allValues returns all values of a key. The last element of path is the key, and the others name the enclosing
// sections.
func (s *section) allValues(path ...string) []string {
	for _, name := range path[:len(path)-1] {
		s = s.sections[name]
		if s == nil {
			return nil
		}
	}
	return s.values[path[len(path)-1]]
}

// firstValue returns the first value of the key at path, and reports whether the key is set.
func (s *section) firstValue(path ...string) (value string, set bool) {
	if values := s.allValues(path...); len(values) > 0 {
		return values[0], true
	}
	return "", false
}

// words returns all values of the key at path, split at white space and commas.
func (s *section) words(path ...string) []string {
	isSeparator := func(r rune) bool { return r == ',' || strings.ContainsRune(" \t\v\f", r) }
	return strings.FieldsFunc(strings.Join(s.allValues(path...), " "), isSeparator)
}

// A line is a nonblank, noncomment line of a file. Errors report its position but never its text, because the file
// could be a keytab that was named by mistake.
type line struct{ text, position string }

func (l line) syntaxError(what string) error { return fmt.Errorf("%s: %s", l.position, what) }

func trim(s string) string { return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' }) }

var (
	lineEnd          = regexp.MustCompile(`\r\n|\r|\n`)
	includeDirective = regexp.MustCompile(`^(include|includedir)[ \t]+([^=\s].*)$`)
	// includedFileName matches the names of the files that includedir reads.
	includedFileName = regexp.MustCompile(`^([A-Za-z0-9_-]+|[^.].*\.conf)$`)
	// sectionBoundary matches a heading or closing brace, optionally followed by a comment or by the "*" that marks a
	// section as final. MIT Kerberos allows these suffixes, but the JDK does not.
	sectionBoundary = regexp.MustCompile(`^(\[[^\]]*\]|\})\*?\s*([#;].*[^\]])?$`)
)

// A lineCollector collects the lines of a file and of the files that it includes.
type lineCollector struct {
	lines     []line
	totalSize int
}

// addFile appends the lines of the file at path and expands its include directives. Like the JDK, it ignores everything
// but these directives before the first heading. The JDK rejects directives after that heading, but addFile accepts
// them, as MIT Kerberos does.
func (f *lineCollector) addFile(path string, depth int) error {
	if depth > maxDepth {
		return unsupported.FileSize.Errorf("%s: includes are nested more than %d deep", path, maxDepth)
	}
	text, err := f.readFile(path)
	if err != nil {
		return err
	}
	var heading line
	for i, text := range lineEnd.Split(strings.TrimPrefix(text, "\ufeff"), -1) {
		l := line{trim(text), fmt.Sprintf("%s, line %d", path, i+1)}
		if m := sectionBoundary.FindStringSubmatch(l.text); m != nil && !strings.Contains(l.text, "=") {
			l.text = m[1]
		}
		switch m := includeDirective.FindStringSubmatch(l.text); {
		case l.text == "" || l.text[0] == '#' || l.text[0] == ';':
		case m != nil && (heading.text == "" || !strings.Contains(l.text, "=")):
			if err := f.include(m[2], m[1] == "includedir", depth+1); err != nil {
				return fmt.Errorf("%s: %w", l.position, err)
			}
			if heading.text != "" {
				f.lines = append(f.lines, heading)
			}
		case l.text[0] == '[':
			heading = l
			f.lines = append(f.lines, l)
		case heading.text != "":
			f.lines = append(f.lines, l)
		}
	}
	return nil
}

func (f *lineCollector) readFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	b, err := io.ReadAll(io.LimitReader(file, maxBytes+1))
	// Charge an extra 1 KiB per file, so that the limit also bounds the number of empty files.
	f.totalSize += len(b) + 1<<10
	if f.totalSize > maxBytes {
		return "", unsupported.FileSize.Errorf("%s: krb5.conf and its included files total more than %d bytes", path, maxBytes)
	}
	return string(b), err
}

func (f *lineCollector) include(path string, isDir bool, depth int) error {
	if !isDir {
		return f.addFile(path, depth)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !includedFileName.MatchString(e.Name()) {
			continue
		}
		name := filepath.Join(path, e.Name())
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			continue
		}
		if err := f.addFile(name, depth); err != nil {
			return err
		}
	}
	return nil
}

// normalizeLines normalizes lines to the forms "key = value", "name = {" and "}". It rewrites a heading as the end of
// the previous block and the start of a new block.
func normalizeLines(lines []line) ([]line, error) {
	var out []line
	for _, l := range lines {
		switch l.text[0] {
		case '[':
			name, ok := strings.CutSuffix(l.text[1:], "]")
			if !ok || trim(name) == "" {
				return nil, l.syntaxError("a section header must be a name in brackets")
			}
			if len(out) > 0 {
				out = append(out, line{"}", out[len(out)-1].position})
			}
			out = append(out, line{trim(name) + " = {", l.position})
		case '{': // continues the previous line, which exists because the first line is always a heading
			out[len(out)-1].text += " {"
			if l.text != "{" {
				out = append(out, line{trim(l.text[1:]), l.position})
			}
		default:
			out = append(out, l)
		}
	}
	if len(out) > 0 {
		out = append(out, line{"}", out[len(out)-1].position})
	}
	return out, nil
}

// parse builds the tree of sections and returns its root. Headings with the same name are merged. If two blocks in a
// section have the same name, such as two definitions of a realm, the second is ignored.
func parse(lines []line) (*section, error) {
	lines, err := normalizeLines(lines)
	if err != nil {
		return nil, err
	}
	open := []*section{newSection()}
	for _, l := range lines {
		in := open[len(open)-1]
		key, value, assigns := strings.Cut(l.text, "=")
		key = trim(key)
		value = unquote(value)
		switch {
		case l.text == "}" && len(open) == 1:
			return nil, l.syntaxError("more braces are closed than were opened")
		case l.text == "}":
			open = open[:len(open)-1]
		case !assigns:
			return nil, l.syntaxError("not of the form key = value")
		case value == "{":
			open = append(open, in.openSubsection(key, len(open) == 1))
		case in.sections[key] == nil:
			in.values[key] = append(in.values[key], value)
		}
	}
	if len(open) > 1 {
		return nil, lines[len(lines)-1].syntaxError("a brace is not closed")
	}
	return open[0], nil
}

func (s *section) openSubsection(name string, heading bool) *section {
	if heading {
		name = strings.ToLower(name)
	}
	known := s.sections[name]
	if known != nil && heading {
		return known
	}
	fresh := newSection()
	if known == nil && s.values[name] == nil {
		s.sections[name] = fresh
	}
	return fresh
}

func unquote(s string) string {
	s = trim(s)
	if len(s) >= 2 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0] {
		return trim(s[1 : len(s)-1])
	}
	return s
}
