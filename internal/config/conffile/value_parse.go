package conffile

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

// ParseInt parses a signed 32-bit integer, like Configuration.getInt. The number is decimal, or hexadecimal with a 0x
// prefix.
func ParseInt(s string) (int, error) {
	n, err := parseJavaInteger(s, 32)
	return int(n), err
}

// ParseLong is like ParseInt but parses a 64-bit integer, as Configuration.getLong does.
func ParseLong(s string) (int64, error) { return parseJavaInteger(s, 64) }

func parseJavaInteger(s string, bits int) (int64, error) {
	digits := width.Narrow.String(Trim(s)) // accept full-width digits from Chinese and Japanese keyboards
	base := 10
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

// ParseLongBytes parses a size, like Configuration.getLongBytes. The size is a decimal number with an optional suffix
// k, m, g, t, p, or e that denotes a power of 1024.
func ParseLongBytes(s string) (int64, error) {
	s = Trim(s)
	if s == "" {
		return 0, errors.New("empty")
	}
	shift := 0
	if last := s[len(s)-1]; last < '0' || last > '9' {
		i := strings.IndexByte("kmgtpe", last|0x20)
		if i < 0 {
			//nolint:staticcheck // Hadoop's words
			return 0, fmt.Errorf("Invalid size prefix '%c' in '%s'. Allowed prefixes are k, m, g, t, p, e"+
				"(case insensitive)", last, s)
		}
		shift = 10 * (i + 1)
		s = s[:len(s)-1]
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if errors.Is(err, strconv.ErrRange) || n > math.MaxInt64>>shift || n < math.MinInt64>>shift {
		return 0, fmt.Errorf("%s does not fit in a Long", s)
	}
	if err != nil {
		return 0, errors.New("not a whole number with an optional size suffix")
	}
	return n << shift, nil
}

// saturatingDuration returns n*unit, clamped to the range of time.Duration.
func saturatingDuration(n int64, unit time.Duration) time.Duration {
	switch d := time.Duration(n) * unit; {
	case n == 0 || d/unit == time.Duration(n):
		return d
	case n > 0:
		return math.MaxInt64
	default:
		return math.MinInt64
	}
}

// parseBool parses "true" or "false", ignoring case. Anything else is a DefaultError, because Configuration.getBoolean
// falls back to the default.
func parseBool(s string) (bool, error) {
	s = Trim(s)
	if strings.EqualFold(s, "true") || strings.EqualFold(s, "false") {
		return strings.EqualFold(s, "true"), nil
	}
	return false, DefaultError("neither true nor false")
}

// parseBandwidth parses either a size with a suffix, as Hadoop 3.x does, or a decimal or hexadecimal integer, as 2.7
// does. It returns 0 for a negative value.
func parseBandwidth(s string) (int64, error) {
	n, err := ParseLong(s)
	if err != nil {
		n, err = ParseLongBytes(s)
	}
	return max(0, n), err
}

var listSeparator = regexp.MustCompile(`[ \t\n\v\f\r]*[,\n][ \t\n\v\f\r]*`)

// ParseStrings splits a list at commas and newlines and trims each item, like Configuration.getTrimmedStrings. As in
// Java's String.split, empty items are dropped only at the end of the list.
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

// ParseStringSet is like ParseStrings but drops empty and duplicate items, as Configuration.getTrimmedStringCollection
// does.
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

// SplitACL splits an ACL of the form "user1,user2 group1,group2" at the first space, like Java's AccessControlList. Any
// string is a valid ACL. An empty string or a single space allows nobody.
func SplitACL(text string) (users, groups string) {
	users, groups, _ = strings.Cut(text, " ")
	return users, groups
}

// ParseACL parses the user and group parts of an ACL. If either part is "*", the ACL allows everyone and all is true.
func ParseACL(userText, groupText string) (users, groups []string, all bool) {
	if Trim(userText) == "*" || Trim(groupText) == "*" {
		return nil, nil, true
	}
	return ParseStringSet(userText), ParseStringSet(groupText), false
}

// parseFileSize parses a size with an optional KB, MB, or GB suffix, like log4j's OptionConverter.toFileSize.
func parseFileSize(s string) (int64, error) {
	s = strings.ToUpper(Trim(s))
	unit := int64(1)
	for i, suffix := range []string{"KB", "MB", "GB"} {
		if number, ok := strings.CutSuffix(s, suffix); ok {
			s = number
			unit = 1 << (10 * (i + 1))
		}
	}
	n, err := ParseLong(Trim(s))
	if err == nil && n > 1<<62/unit {
		err = DefaultError("too large")
	}
	return n * unit, err
}
