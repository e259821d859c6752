// Package shell formats the shell commands that gojn's messages suggest to operators.
package shell

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

var plainWord = regexp.MustCompile(`^[\w./:@+-]+$`)

// Quote quotes text as a single bash word. It writes unprintable characters as $'\xNN' escapes, because gojn replaces
// raw unprintable characters in its output, which would change the suggested command.
func Quote(text string) string {
	switch {
	case plainWord.MatchString(text):
		return text
	case utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }):
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	word := []byte("$'")
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || c == '\'' || c == '\\' {
			word = fmt.Appendf(word, `\x%02x`, c)
		} else {
			word = append(word, c)
		}
	}
	return string(word) + "'"
}

// Cite puts quotation marks around command for use in a sentence. It uses single quotes, or double quotes if the
// command contains a single quote.
func Cite(command string) string {
	if strings.Contains(command, "'") {
		return `"` + command + `"`
	}
	return "'" + command + "'"
}

// Defuse writes the characters that substitute, connect or redirect commands as \xNN. It is for a user's text in a comment, which a pager
// may break into several lines.
func Defuse(text string) string {
	var defused []byte
	for _, c := range []byte(text) {
		if strings.IndexByte("$`|&;<>()", c) >= 0 {
			defused = fmt.Appendf(defused, `\x%02x`, c)
		} else {
			defused = append(defused, c)
		}
	}
	return string(defused)
}
