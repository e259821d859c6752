// Package javaregexp implements the pattern and replacement syntax of java.util.regex.
//
// It is tested through its callers, mainly internal/security/kerberos and internal/monitor/jmxexporter.
package javaregexp

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/dlclark/regexp2/v2"
)

// matchTimeout limits the duration of a single match. Lookahead requires a backtracking engine, and clients control the
// input.
const matchTimeout = time.Second

// Compile compiles an expression in the syntax of java.util.regex.Pattern. If whole is set, the expression must match
// the entire input. Character classes are translated first, because regexp2 implements the syntax of .NET.
func Compile(java string, whole bool) (*regexp2.Regexp, error) {
	t := &translator{rest: java}
	var out strings.Builder
	for t.rest != "" && t.err == nil {
		if t.consume("[") {
			out.WriteString(t.class())
		} else {
			text, _ := t.atom()
			out.WriteString(text)
		}
	}
	if t.err != nil {
		return nil, t.err
	}
	text := out.String()
	if whole {
		text = `\A(?:` + text + `)\z`
	}
	re, err := regexp2.Compile(text, regexp2.OptionMaintainCaptureOrder())
	if err != nil {
		return nil, err
	}
	re.MatchTimeout = matchTimeout
	return re, nil
}

// asciiClasses defines the named character classes that match only ASCII characters in Java.
var asciiClasses = map[string]string{
	"d": `0-9`, "w": `a-zA-Z_0-9`, "s": ` \t-\r`, "Lower": `a-z`, "Upper": `A-Z`, "ASCII": `\x00-\x7F`, "Alpha": `a-zA-Z`, "Digit": `0-9`,
	"Alnum": `a-zA-Z0-9`, "Punct": `!-/:-@\[-\x60{-~`, "Graph": `!-~`, "Print": ` -~`, "Blank": ` \t`, "Cntrl": `\x00-\x1F\x7F`,
	"XDigit": `0-9a-fA-F`, "Space": ` \t-\r`,
}

// unicodeCategories maps Java's character property names to Unicode categories.
var unicodeCategories = map[string]string{
	"javaLowerCase": "Ll", "javaUpperCase": "Lu", "javaDigit": "Nd", "javaLetter": "L",
	"Alphabetic": "L", "Letter": "L", "Lowercase": "Ll", "Uppercase": "Lu",
}

var atomPattern = regexp.MustCompile(`(?s)^(?:` +
	`\\Q(.*?)(?:\\E|$)` + // group 1 is quoted text
	`|\\([pP])(?:\{(\w+)\}|(\w))` + // groups 2 to 4 are a property, such as \p{Alpha} or \PL
	`|\\([dwsDWS])` + // group 5 is a predefined class
	`|(\\x[0-9a-fA-F]{2}|\\u[0-9a-fA-F]{4}|\\0[0-7]{1,2}|\\?.))`) // group 6 is any other escape or character

// A translator converts a Java expression to the syntax of regexp2.
type translator struct {
	rest string
	err  error
}

func (t *translator) consume(prefix string) (found bool) {
	t.rest, found = strings.CutPrefix(t.rest, prefix)
	return found
}

// atom translates the next character, escape sequence or \Q...\E quotation. The isClass result reports whether text is
// a bracketed character class.
func (t *translator) atom() (text string, isClass bool) {
	m := atomPattern.FindStringSubmatch(t.rest)
	t.rest = t.rest[len(m[0]):]
	not := ""
	if m[2] == "P" || m[5] != strings.ToLower(m[5]) {
		not = "^"
	}
	name := m[3] + m[4] + strings.ToLower(m[5])
	switch known := strings.TrimPrefix(name, "Is"); {
	case m[6] != "":
		return m[6], false
	case name == "":
		return quote(m[1]), false
	case asciiClasses[name] != "":
		return "[" + not + asciiClasses[name] + "]", true
	case unicodeCategories[known] != "":
		return fmt.Sprintf(`[%s\p{%s}]`, not, unicodeCategories[known]), true
	default:
		return fmt.Sprintf(`[%s\p{%s}]`, not, known), true
	}
}

// quote escapes text so that it matches literally, even inside a character class.
func quote(text string) string { return strings.ReplaceAll(regexp.QuoteMeta(text), "-", `\-`) }

// class translates a character class whose opening bracket has been consumed. Java allows classes to be nested and to
// be intersected with &&, which class emulates with lookahead.
func (t *translator) class() string {
	negated := t.consume("^")
	var all, anyOf []string // the operands of &&, and the alternatives in the current operand
	plain := ""
	endUnion := func() {
		if plain != "" {
			anyOf = append(anyOf, "["+plain+"]")
		}
		if len(anyOf) > 0 {
			all = append(all, "(?="+strings.Join(anyOf, "|")+")")
		}
		anyOf = nil
		plain = ""
	}
	for first := true; first || !t.consume("]"); first = false {
		switch {
		case t.rest == "":
			t.err = errors.New("a bracket is not closed")
			return ""
		case t.consume("&&"):
			endUnion()
		case t.consume("["):
			anyOf = append(anyOf, t.class())
		default:
			if text, isClass := t.atom(); isClass {
				anyOf = append(anyOf, text)
			} else if text == "^" || text == "]" {
				plain += `\` + text
			} else {
				plain += text
			}
		}
	}
	endUnion()
	if negated {
		return `(?:(?!` + strings.Join(all, "") + `)[\s\S])`
	}
	return `(?:` + strings.Join(all, "") + `[\s\S])`
}

// Expand expands template for the match m and appends the result to out, like Java's Matcher.appendReplacement. In the
// template, $1 and ${name} refer to groups, and a backslash escapes the next character.
func Expand(out *strings.Builder, template string, m *regexp2.Match) error {
	groups := m.Groups()
	for i := 0; i < len(template); i++ {
		switch c := template[i]; {
		case c == '\\' && i+1 < len(template):
			i++
			out.WriteByte(template[i])
		case c == '\\':
			return errors.New("character to be escaped is missing")
		case c != '$':
			out.WriteByte(c)
		case strings.HasPrefix(template[i:], "${"):
			name, _, closed := strings.Cut(template[i+2:], "}")
			group := m.GroupByName(name)
			if !closed || group == nil {
				return fmt.Errorf("No group with name {%s}", name) //nolint:staticcheck // matches Java's message
			}
			out.WriteString(group.String())
			i += len(name) + 2
		default:
			digits, n := 0, 0
			for _, d := range template[i+1:] {
				if d < '0' || d > '9' {
					break
				}
				next := n*10 + int(d-'0')
				if digits > 0 && next >= len(groups) {
					break
				}
				n = next
				digits++
			}
			if digits == 0 {
				return errors.New("Illegal group reference: group index is missing") //nolint:staticcheck // matches Java's message
			}
			if n >= len(groups) {
				return fmt.Errorf("No group %d", n) //nolint:staticcheck // matches Java's message
			}
			out.WriteString(groups[n].String())
			i += digits
		}
	}
	return nil
}
