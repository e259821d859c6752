package kerberos

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/dlclark/regexp2/v2"

	"gojn/internal/base/javaregexp"
	"gojn/internal/base/unsupported"
)

// A RuleMechanism determines how to treat a principal that no rule maps to a simple name
// (hadoop.security.auth_to_local.mechanism).
type RuleMechanism string

// The supported auth_to_local mechanisms.
const (
	Hadoop RuleMechanism = "hadoop" // reject the principal
	MIT    RuleMechanism = "mit"    // allow user names with / or @, as Hadoop 2.7 does
)

// NameRules is an immutable list of rules that map principals to user names (hadoop.security.auth_to_local).
type NameRules struct {
	rules        []rule
	mechanism    RuleMechanism
	defaultRealm string
}

type rule struct {
	text              string
	isDefault         bool
	components        int
	format            string
	match             *regexp2.Regexp // nil matches every name
	from              *regexp2.Regexp // nil if the rule has no substitution
	to                string
	replaceAll, lower bool
}

// ruleSyntax matches one rule, like Java's KerberosName.ruleParser.
var ruleSyntax = regexp.MustCompile(`^\s*((DEFAULT)|(RULE:\[(\d*):([^\]]*)](\(([^)]*)\))?(s/([^/]*)/([^/]*)/(g)?)?))/?(L)?`)

// ParseNameRules parses auth_to_local rules. The rule DEFAULT maps a principal in defaultRealm to its first component.
func ParseNameRules(text string, mechanism RuleMechanism, defaultRealm string) (*NameRules, error) {
	r := &NameRules{mechanism: mechanism, defaultRealm: defaultRealm}
	for rest := strings.TrimSpace(text); rest != ""; {
		m := ruleSyntax.FindStringSubmatch(rest)
		if m == nil {
			return nil, fmt.Errorf("Invalid rule: %s", rest) //nolint:staticcheck // Hadoop's message
		}
		rest = rest[len(m[0]):]
		next := rule{
			text:       strings.TrimSpace(m[0]),
			isDefault:  m[2] != "",
			format:     m[5],
			to:         m[10],
			replaceAll: m[11] != "",
			lower:      m[12] != "",
		}
		if !next.isDefault {
			var err error
			if next.components, err = strconv.Atoi(m[4]); err != nil {
				//nolint:staticcheck // Hadoop's message
				return nil, fmt.Errorf("Invalid rule: %s: the number of components is missing", next.text)
			}
			if m[6] != "" {
				next.match, err = javaregexp.Compile(m[7], true)
			}
			if err == nil && m[8] != "" {
				next.from, err = javaregexp.Compile(m[9], false)
			}
			if err != nil {
				return nil, unsupported.RuleExpression.Errorf("Invalid rule: %s: %w", next.text, err)
			}
		}
		r.rules = append(r.rules, next)
	}
	return r, nil
}

// ShortName returns the user name of a principal.
func (r *NameRules) ShortName(principal string) (string, error) {
	name, err := ParsePrincipal(principal)
	if err != nil {
		return "", err
	}
	parts := []string{name.Realm, name.Service}
	switch {
	case name.Host != "":
		parts = append(parts, name.Host)
	case name.Realm == "":
		return name.Service, nil
	}
	for _, rule := range r.rules {
		short, ok, err := rule.apply(parts, r)
		if err != nil {
			return "", err
		}
		if ok {
			return short, nil
		}
	}
	if r.mechanism == MIT {
		return principal, nil
	}
	return "", fmt.Errorf("No rules applied to %s", principal) //nolint:staticcheck // Hadoop's message
}

func (r rule) apply(parts []string, rules *NameRules) (short string, ok bool, err error) {
	switch {
	case r.isDefault:
		if parts[0] != rules.defaultRealm || rules.defaultRealm == "" {
			return "", false, nil
		}
		short = parts[1]
	case len(parts)-1 != r.components:
		return "", false, nil
	default:
		if short, err = r.expandFormat(parts); err != nil {
			return "", false, err
		}
		if r.match != nil {
			ok, err = r.match.MatchString(short)
			if !ok {
				return "", false, r.timeoutError(err)
			}
		}
		if r.from != nil {
			if short, err = r.replace(short); err != nil {
				return "", false, err
			}
		}
	}
	if rules.mechanism == Hadoop && strings.ContainsAny(short, "/@") {
		//nolint:staticcheck // Hadoop's message
		return "", false, fmt.Errorf("Non-simple name %s after auth_to_local rule %s", short, r.text)
	}
	if r.lower {
		short = strings.ToLower(short)
	}
	return short, true, nil
}

var formatParameter = regexp.MustCompile(`\$(\d*)`)

// expandFormat returns the rule's format string with each $n replaced by parts[n].
func (r rule) expandFormat(parts []string) (string, error) {
	var errFormat error
	text := formatParameter.ReplaceAllStringFunc(r.format, func(p string) string {
		n, err := strconv.Atoi(p[1:])
		if err != nil {
			errFormat = errors.New("bad format in username mapping in " + r.format)
			return ""
		}
		if n >= len(parts) {
			errFormat = fmt.Errorf("index %s from %s is outside of the valid range 0 to %d", p[1:], r.format, len(parts)-1)
			return ""
		}
		return parts[n]
	})
	return text, errFormat
}

// timeoutError replaces a regexp timeout error, which would quote the entire input, with an error that names the rule.
// It returns nil if err is nil.
func (r rule) timeoutError(err error) error {
	if err != nil {
		return fmt.Errorf("the auth_to_local rule %s takes too long for this name", r.text)
	}
	return nil
}

// replace applies the rule's substitution to name, like Java's Matcher.replaceFirst, or replaceAll if the rule has the
// g flag.
func (r rule) replace(name string) (string, error) {
	var out strings.Builder
	text := []rune(name)
	last := 0
	m, err := r.from.FindRunesMatch(text)
	for ; m != nil; m, err = r.from.FindNextMatch(m) {
		out.WriteString(string(text[last:m.RuneIndex]))
		last = m.RuneIndex + m.RuneLength
		if err := javaregexp.Expand(&out, r.to, m); err != nil {
			return "", err
		}
		if !r.replaceAll {
			break
		}
	}
	return out.String() + string(text[last:]), r.timeoutError(err)
}
