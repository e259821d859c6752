package value

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/width"
)

// The parsers accept what the getters of Hadoop's Configuration accept.

// ParseInt reads an int as Configuration.getInt: decimal, or hexadecimal after 0x, with a sign, 32 bits.
func ParseInt(s string) (int, error) {
	n, err := parseJavaInteger(s, 32)
	return int(n), err
}

// ParseLong reads a long as Configuration.getLong: as ParseInt, 64 bits.
func ParseLong(s string) (int64, error) { return parseJavaInteger(s, 64) }

func parseJavaInteger(s string, bits int) (int64, error) {
	digits, base := width.Narrow.String(Trim(s)), 10 // Chinese and Japanese keyboards type ５ for 5
	rest, negative := strings.CutPrefix(digits, "-")
	if hex, ok := strings.CutPrefix(strings.Replace(rest, "0X", "0x", 1), "0x"); ok {
		digits, base = hex, 16
		if negative {
			digits = "-" + hex
		}
	}
	n, err := strconv.ParseInt(digits, base, bits)
	if errors.Is(err, strconv.ErrRange) {
		return 0, fmt.Errorf("number out of range (%d bits)", bits)
	}
	if err != nil {
		return 0, errors.New("not a whole number")
	}
	return n, nil
}

// ParseLongBytes reads a size as Configuration.getLongBytes: decimal, with an optional k, m, g, t, p or e, which are
// powers of 1024.
func ParseLongBytes(s string) (int64, error) {
	s = Trim(s)
	if s == "" {
		return 0, errors.New("empty")
	}
	shift := 0
	if last := s[len(s)-1]; last < '0' || last > '9' {
		i := strings.IndexByte("kmgtpe", last|0x20)
		if i < 0 {
			return 0, fmt.Errorf("Invalid size prefix '%c' in '%s'. Allowed prefixes are k, m, g, t, p, e"+ //nolint:staticcheck // Hadoop's words
				"(case insensitive)", last, s)
		}
		shift, s = 10*(i+1), s[:len(s)-1]
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if errors.Is(err, strconv.ErrRange) || n > math.MaxInt64>>shift || n < math.MinInt64>>shift {
		return 0, fmt.Errorf("%s does not fit in a Long", s)
	}
	if err != nil {
		return 0, errors.New("not a whole number with at most one of k, m, g, t, p, e after it")
	}
	return n << shift, nil
}

// saturate is n units, or the longest duration of that sign.
func saturate(n int64, unit time.Duration) time.Duration {
	switch d := time.Duration(n) * unit; {
	case n == 0 || d/unit == time.Duration(n):
		return d
	case n > 0:
		return math.MaxInt64
	default:
		return math.MinInt64
	}
}

// parseBool reads true or false in any case. For every other word Configuration.getBoolean takes the default.
func parseBool(s string) (bool, error) {
	s = Trim(s)
	if strings.EqualFold(s, "true") || strings.EqualFold(s, "false") {
		return strings.EqualFold(s, "true"), nil
	}
	return false, DefaultError("neither true nor false")
}

// parseBandwidth reads a size with a suffix, as 3.x does, or a plain long, hexadecimal included, as 2.7 does. 0 or less is 0.
func parseBandwidth(s string) (int64, error) {
	n, err := ParseLong(s)
	if err != nil {
		n, err = ParseLongBytes(s)
	}
	return max(0, n), err
}

var listSeparator = regexp.MustCompile(`[ \t\n\v\f\r]*[,\n][ \t\n\v\f\r]*`)

// ParseStrings splits a list at commas and newlines and trims its items (Configuration.getTrimmedStrings). Empty items remain,
// except at the end, as in Java's split.
func ParseStrings(s string) []string {
	s = Trim(s)
	if s == "" {
		return nil
	}
	items := listSeparator.Split(s, -1)
	for len(items) > 0 && items[len(items)-1] == "" {
		items = items[:len(items)-1]
	}
	return items
}

// ParseStringSet is ParseStrings without empty and repeated items (Configuration.getTrimmedStringCollection).
func ParseStringSet(s string) []string {
	var set []string
	seen := map[string]bool{"": true}
	for _, item := range ParseStrings(s) {
		if !seen[item] {
			seen[item] = true
			set = append(set, item)
		}
	}
	return set
}

// SplitACL divides "user1,user2 group1,group2": users up to the first blank, then groups (Java AccessControlList). Every text is
// valid; an empty one, or a blank, allows no user.
func SplitACL(text string) (users, groups string) {
	users, groups, _ = strings.Cut(text, " ")
	return users, groups
}

// ParseACL reads the two parts of an access list. * in the place of either allows all users.
func ParseACL(userText, groupText string) (users, groups []string, all bool) {
	if Trim(userText) == "*" || Trim(groupText) == "*" {
		return nil, nil, true
	}
	return ParseStringSet(userText), ParseStringSet(groupText), false
}

// parseFileSize is log4j's OptionConverter.toFileSize.
func parseFileSize(s string) (int64, error) {
	s = strings.ToUpper(Trim(s))
	unit := int64(1)
	for i, suffix := range []string{"KB", "MB", "GB"} {
		if number, ok := strings.CutSuffix(s, suffix); ok {
			s, unit = number, 1<<(10*(i+1))
		}
	}
	n, err := ParseLong(Trim(s))
	if err == nil && n > 1<<62/unit {
		err = DefaultError("too large")
	}
	return n * unit, err
}
