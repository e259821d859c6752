package jmx

import (
	"errors"
	"fmt"
	"strings"
)

// ErrMalformedName is wrapped by all errors from ParseName. It corresponds to Java's MalformedObjectNameException.
var ErrMalformedName = errors.New("malformed object name")

// A Name is a parsed javax.management.ObjectName, which consists of a domain and key properties. It may be a pattern.
// In the domain and in values, "*" matches any string and "?" matches any single character. A "*" element in the
// property list allows additional properties.
type Name struct {
	domain           string
	props            []property
	allowsExtraProps bool // the property list contains "*", so a matching name may have more properties
}

type property struct {
	key, value string
	quoted     bool
}

// ParseName parses an ObjectName. As in Java, the empty string is equivalent to "*:*".
func ParseName(s string) (Name, error) {
	if s == "" {
		s = "*:*"
	}
	domain, list, found := strings.Cut(s, ":")
	switch {
	case !found:
		return Name{}, malformedNameError(s, "the domain part is missing")
	case strings.ContainsRune(domain, '\n'):
		return Name{}, malformedNameError(s, "the domain contains a newline")
	case list == "":
		return Name{}, malformedNameError(s, "the key properties are missing")
	}
	n := Name{domain: domain}
	for rest, more := list, true; more; {
		if rest == "*" && !n.allowsExtraProps {
			n.allowsExtraProps = true
			return n, nil
		}
		if strings.HasPrefix(rest, "*,") && !n.allowsExtraProps {
			n.allowsExtraProps = true
			rest = rest[2:]
			continue
		}
		p, tail, hasTail, err := parseProperty(rest)
		if err != nil {
			return Name{}, malformedNameError(s, err.Error())
		}
		if _, dup := n.value(p.key); dup {
			return Name{}, malformedNameError(s, "the key "+p.key+" is repeated")
		}
		n.props = append(n.props, p)
		rest, more = tail, hasTail
	}
	return n, nil
}

// parseProperty parses "key=value" at the start of s. If a comma follows, more is true and tail is the text after the
// comma.
func parseProperty(s string) (p property, tail string, more bool, err error) {
	eq := strings.IndexByte(s, '=')
	if eq <= 0 {
		return p, "", false, errors.New("a key property has no key or no value")
	}
	p.key = s[:eq]
	if strings.ContainsAny(p.key, ",:*?\n") {
		return p, "", false, fmt.Errorf("invalid character in key %q", p.key)
	}
	s = s[eq+1:]
	if strings.HasPrefix(s, `"`) {
		end := closingQuote(s)
		if end < 0 {
			return p, "", false, errors.New("unterminated quoted value")
		}
		p.value = s[:end+1]
		p.quoted = true
		s = s[end+1:]
		if s != "" && s[0] != ',' {
			return p, "", false, errors.New("text after a quoted value")
		}
		tail = strings.TrimPrefix(s, ",")
		more = s != ""
	} else {
		p.value, tail, more = strings.Cut(s, ",")
		if p.value == "" || strings.ContainsAny(p.value, "=:\"\n") {
			return p, "", false, fmt.Errorf("invalid value %q", p.value)
		}
	}
	return p, tail, more, nil
}

// closingQuote returns the index of the quote that closes the quoted value at the start of s, or -1 if the value is
// unterminated. A backslash escapes the next character.
func closingQuote(s string) int {
	for i := 1; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case '"':
			return i
		case '\n':
			return -1
		}
	}
	return -1
}

func malformedNameError(name, why string) error {
	return fmt.Errorf("%w %q: %s", ErrMalformedName, name, why)
}

// Match reports whether name, which has no wildcards, matches the pattern n (Java ObjectName.apply). The order of the
// properties does not matter.
func (n Name) Match(name Name) bool {
	if !wildmatch(n.domain, name.domain, false) {
		return false
	}
	if len(n.props) > len(name.props) || (!n.allowsExtraProps && len(n.props) != len(name.props)) {
		return false
	}
	for _, p := range n.props {
		v, ok := name.value(p.key)
		if !ok || !wildmatch(p.value, v, p.quoted) {
			return false
		}
	}
	return true
}

func (n Name) value(key string) (string, bool) {
	for _, p := range n.props {
		if p.key == key {
			return p.value, true
		}
	}
	return "", false
}

// wildmatch reports whether text matches pattern, in which "*" and "?" are wildcards. If quoted is set, a backslash
// escapes a wildcard. It runs in O(len(pattern)*len(text)) time.
func wildmatch(pattern, text string, quoted bool) bool {
	p, t := []rune(pattern), []rune(text)
	pi, ti := 0, 0
	star, mark := -1, 0
	for ti < len(t) {
		if pi < len(p) {
			switch c := p[pi]; {
			case c == '*':
				star, mark = pi, ti
				pi++
				continue
			case quoted && c == '\\' && pi+1 < len(p) && (p[pi+1] == '*' || p[pi+1] == '?'):
				// An escaped wildcard matches only the same escape sequence in text.
				if ti+1 < len(t) && t[ti] == '\\' && t[ti+1] == p[pi+1] {
					pi, ti = pi+2, ti+2
					continue
				}
			case c == '?' || c == t[ti]:
				pi, ti = pi+1, ti+1
				continue
			}
		}
		if star < 0 {
			return false
		}
		mark++
		pi, ti = star+1, mark
	}
	for pi < len(p) && p[pi] == '*' {
		pi++
	}
	return pi == len(p)
}
