package ldapgroups

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"gojn/internal/config/hadoopconf"
)

var (
	// comparison matches one comparison in a filter, such as uid={0}, without its parentheses.
	comparison = regexp.MustCompile(`(?s)[^\s()&|!](?:\\.|[^\\()])*`)
	hexEscape  = regexp.MustCompile(`\\[[:xdigit:]]{2}`)
	// escapeOrPlaceholder matches an escape sequence, or a placeholder such as {0}.
	escapeOrPlaceholder = regexp.MustCompile(hexEscape.String() + `|(?s)\\.|\{\d+\}`)
)

// formatFilter converts pattern to an RFC 4515 filter, substituting the escaped arguments for {0}, {1} and so on. If
// arguments is nil, placeholders are left unchanged. Like JNDI, it tolerates missing outer parentheses, spaces between
// the parts, and LDAPv2 escapes such as \*.
func formatFilter(pattern string, arguments []string) (string, error) {
	if !strings.HasPrefix(pattern, "(") {
		pattern = "(" + pattern + ")"
	}
	if err := checkSize(pattern, arguments); err != nil {
		return "", err
	}
	var filter strings.Builder
	structure := func(text string) { filter.WriteString(strings.Join(strings.Fields(text), "")) }
	end := 0
	for _, at := range comparison.FindAllStringIndex(pattern, -1) {
		structure(pattern[end:at[0]])
		end = at[1]
		attribute, value, ok := strings.Cut(pattern[at[0]:end], "=")
		inParentheses := strings.HasSuffix(filter.String(), "(") && strings.HasPrefix(pattern[end:], ")")
		if !ok || !inParentheses || strings.Contains(attribute, "{") {
			return "", fmt.Errorf("the filter %s has the part '%s', which is not of the form (attribute=value)",
				pattern, pattern[at[0]:end])
		}
		value, err := fillPlaceholders(value, arguments)
		if err != nil {
			return "", fmt.Errorf("the filter %s %w", pattern, err)
		}
		filter.WriteString(attribute + "=" + value)
	}
	structure(pattern[end:])
	if _, err := ldap.CompileFilter(filter.String()); err != nil {
		return "", fmt.Errorf("the filter %s cannot be parsed: %w", pattern, err)
	}
	return filter.String(), nil
}

// checkSize rejects a filter whose length or nesting would use too much memory. The arguments may come from the server,
// and the encoder copies a value once for each enclosing operator.
func checkSize(pattern string, arguments []string) error {
	const maxDepth = 32
	size := len(pattern) + strings.Count(pattern, "{")*len(strings.Join(arguments, ""))
	depth, deepest := 0, 0
	for _, r := range escapeOrPlaceholder.ReplaceAllString(pattern, "") {
		switch r {
		case '(':
			depth++
		case ')':
			depth = max(0, depth-1)
		}
		deepest = max(deepest, depth)
	}
	if size > maxResponseBytes || deepest > maxDepth {
		return fmt.Errorf("the filter %.100s is longer than %d MiB, or nested more than %d deep", pattern, maxResponseBytes>>20, maxDepth)
	}
	return nil
}

// fillPlaceholders substitutes arguments for the placeholders in value, and converts LDAPv2 escapes to the RFC 4515
// form.
func fillPlaceholders(value string, arguments []string) (filled string, err error) {
	filled = escapeOrPlaceholder.ReplaceAllStringFunc(value, func(text string) string {
		switch {
		case hexEscape.MatchString(text):
			return text
		case text[0] == '\\': // LDAPv2 escape
			return ldap.EscapeFilter(text[1:])
		case arguments == nil:
			return text
		}
		n, errNumber := strconv.Atoi(text[1 : len(text)-1])
		if errNumber != nil || n >= len(arguments) {
			err = fmt.Errorf("uses the placeholder %s, which has no value", text)
			return ""
		}
		return ldap.EscapeFilter(arguments[n])
	})
	return filled, err
}

// checkFilters validates the user and group filters. The error joins one *hadoopconf.KeyError per invalid filter.
func checkFilters(conf hadoopconf.LDAP) error {
	check := func(key hadoopconf.Setting, pattern string, arguments int) error {
		if _, err := formatFilter(pattern, slices.Repeat([]string{"value"}, arguments)); err != nil {
			return &hadoopconf.KeyError{
				Key:    key.Key,
				Value:  key.Value,
				Source: key.Source,
				Reason: err.Error(),
				Remedy: "set a filter like (objectClass=top)",
			}
		}
		return nil
	}
	pattern, attributes := search{LDAP: &conf}.groupPattern()
	return errors.Join(check(conf.UserFilter, conf.UserFilter.Value, 1), check(conf.GroupFilter, pattern, len(attributes)))
}
