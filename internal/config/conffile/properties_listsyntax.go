package conffile

import (
	"cmp"
	"fmt"
	"iter"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
)

// This file implements the syntax of commons-configuration (PropertiesConfiguration.PropertiesReader), which differs
// from that of java.util.Properties. Lines are trimmed at both ends, comments may appear between continuation lines,
// and a value retains the backslash of an unknown escape such as \d. Hadoop reads the file in the JVM's default
// charset, which is assumed to be UTF-8.

// propertyLines yields each property as one line, with its continuation lines joined. A property that continues past
// the end of the file is dropped.
func propertyLines(data []byte) iter.Seq[string] {
	return func(yield func(string) bool) {
		var joined strings.Builder
		for line := range strings.FieldsFuncSeq(string(data), func(r rune) bool { return r == '\n' || r == '\r' }) {
			line = Trim(line)
			switch {
			case line == "" || line[0] == '#' || line[0] == '!':
			case isContinued(line):
				joined.WriteString(line[:len(line)-1])
			default:
				if !yield(joined.String() + line) {
					return
				}
				joined.Reset()
			}
		}
	}
}

// isContinued reports whether line ends in a backslash that is not itself escaped.
func isContinued(line string) bool {
	backslashes := len(line) - len(strings.TrimRight(line, `\`))
	return backslashes%2 == 1
}

// keyAndSeparator matches a key and the separator that follows it. The key ends at the first unescaped '=', ':', or
// white space.
var keyAndSeparator = regexp.MustCompile(`^((?:[^\s\v\\=:]|\\.)*)[\s\v]*[=:]?`)

func parseLine(line string) (key, text string, err error) {
	m := keyAndSeparator.FindStringSubmatch(line)
	key, errKey := unescape(Trim(m[1]), func(rune) bool { return true })
	isQuotedInValue := func(r rune) bool { return strings.ContainsRune(`:#=!\'"`, r) }
	text, errText := unescape(Trim(line[len(m[0]):]), isQuotedInValue)
	return key, text, cmp.Or(errKey, errText)
}

var controlEscapes = map[rune]rune{'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// unescape decodes Java's Unicode and control character escapes in text. A backslash before any other character c is
// removed if isQuoted(c) is true, and retained otherwise.
func unescape(text string, isQuoted func(rune) bool) (string, error) {
	const unicodeLength = len(`\u0000`)
	var units []uint16
	for rest := []rune(text); len(rest) > 0; {
		r, length := rest[0], 1
		switch {
		case r != '\\':
			// A trailing backslash is retained in a value. In a key, where isQuoted(' ') is true, it escaped a space
			// that has since been trimmed, and the next case drops it.
		case len(rest) == 1 && !isQuoted(' '):
		case len(rest) == 1, rest[1] == 'u' && len(rest) < unicodeLength: // Java drops an incomplete escape at the end
			return string(utf16.Decode(units)), nil
		case rest[1] == 'u':
			unit, err := strconv.ParseUint(string(rest[2:unicodeLength]), 16, 16)
			if err != nil {
				return "", fmt.Errorf("%s is not a valid Unicode escape", string(rest[:unicodeLength]))
			}
			r, length = rune(unit), unicodeLength
		case controlEscapes[rest[1]] != 0:
			r, length = controlEscapes[rest[1]], 2
		case isQuoted(rest[1]):
			r, length = rest[1], 2
		}
		if utf16.IsSurrogate(r) { // one half of a surrogate pair written as two \u escapes
			units = append(units, uint16(r))
		} else {
			units = utf16.AppendRune(units, r)
		}
		rest = rest[length:]
	}
	return string(utf16.Decode(units)), nil
}

// splitList yields the trimmed, comma-separated elements of text. As in DefaultListDelimiterHandler, a backslash
// escapes a comma or another backslash, even though text has already been unescaped once.
func splitList(text string) iter.Seq[string] {
	return func(yield func(string) bool) {
		var element []byte
		for i := 0; i < len(text); i++ {
			if text[i] == ',' {
				if !yield(Trim(string(element))) {
					return
				}
				element = element[:0]
				continue
			}
			if strings.HasPrefix(text[i:], `\,`) || strings.HasPrefix(text[i:], `\\`) {
				i++
			}
			element = append(element, text[i])
		}
		yield(Trim(string(element)))
	}
}
