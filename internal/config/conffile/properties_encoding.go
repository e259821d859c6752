package conffile

import (
	"bytes"
	"fmt"
	"strings"
)

// byteOrderMarkWarnings returns a warning if data, the contents of the file at path, begins with a byte order mark that
// does harm. Java does not skip the mark, and neither does gojn, so it becomes a part of the first key. A UTF-8 mark is
// harmless before a blank line, an ordinary comment, or a key for which matters returns false. A nil matters accepts
// every key.
func byteOrderMarkWarnings(path string, data []byte, matters func(key string) bool) []string {
	warning := func(problem string) []string {
		return []string{path + ": " + problem + ", as in Java; save the file as UTF-8 without a byte order mark"}
	}
	if bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff")) {
		return warning("the file begins with a UTF-16 byte order mark (BOM), and all settings in a UTF-16 file are ignored")
	}
	rest, marked := bytes.CutPrefix(data, []byte("\ufeff"))
	if !marked {
		return nil
	}
	if end := bytes.IndexAny(rest, "\r\n"); end >= 0 {
		rest = rest[:end]
	}
	line := strings.TrimSpace(string(rest))
	key, _, err := parseLine(line)
	switch {
	case line == "":
	case line[0] == '#' || line[0] == '!':
		// The comment is parsed as a property, so it can contain an invalid escape or swallow the next line.
		if err != nil || isContinued(line) {
			return warning("the file begins with a byte order mark (BOM), so the comment on its first line is read as a setting")
		}
	case matters == nil || matters(key):
		return warning(fmt.Sprintf("the file begins with a byte order mark (BOM), so its first key, %.200q, is ignored", key))
	}
	return nil
}
