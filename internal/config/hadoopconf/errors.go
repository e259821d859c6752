package hadoopconf

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"gojn/internal/config/redact"
)

// KeyError is a value with which the JournalNode does not start (exit code 255).
type KeyError struct {
	Key     string
	Value   string // with variables replaced
	Source  string // where it was set, "" if unknown
	Reason  string
	Remedy  string
	Refused bool  // the value is valid and asks for something that gojn does not have and must not ignore
	Err     error // the cause, may be nil
}

// Error is one line: key, value, source, reason, remedy.
func (e *KeyError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s = '%s'", e.Key, e.Value)
	if e.Source != "" {
		fmt.Fprintf(&b, " (%s)", e.Source)
	}
	b.WriteString(": " + e.Reason)
	if e.Remedy != "" {
		b.WriteString("; " + e.Remedy)
	}
	return oneLine(b.String())
}

// Unwrap returns the cause.
func (e *KeyError) Unwrap() error { return e.Err }

// Warning is what an operator should know about the configuration although the node starts.
type Warning struct {
	Key    string // "" if the warning is about a file or the command line
	Value  string
	Source string
	Text   string
}

// String is one line: key, value, source, text.
func (w Warning) String() string {
	if w.Key == "" {
		return oneLine(w.Text)
	}
	s := fmt.Sprintf("%s = '%s'", w.Key, w.Value)
	if w.Source != "" {
		s += " (" + w.Source + ")"
	}
	return oneLine(s + ": " + w.Text)
}

// oneLine replaces line ends in a message, and shows invisible characters, such as the no-break space of text copied from a web
// page, as \u00a0.
func oneLine(s string) string {
	var b strings.Builder
	for _, r := range s {
		switch {
		case r < ' ' || r == 0x7f:
			b.WriteByte(' ')
		case isInvisible(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

func isInvisible(r rune) bool {
	return r >= 0x80 && (unicode.IsSpace(r) || unicode.In(r, unicode.Cc, unicode.Cf))
}

// redact removes the values of keys that /conf hides, such as passwords, from what will be logged.
func (r *reader) redact() {
	patterns, _, _ := r.Get(redact.PatternsKey)
	hidden := redact.New(patterns)
	for i := range r.warnings {
		if w := &r.warnings[i]; w.Value != "" && hidden.Sensitive(w.Key) {
			w.Value, w.Text = redact.Text, strings.ReplaceAll(w.Text, w.Value, redact.Text)
		}
	}
	for _, err := range r.errs {
		var bad *KeyError
		if errors.As(err, &bad) && bad.Value != "" && hidden.Sensitive(bad.Key) {
			bad.Value, bad.Reason = redact.Text, strings.ReplaceAll(bad.Reason, bad.Value, redact.Text)
		}
	}
}
