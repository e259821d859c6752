package hadoopconf

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// A KeyError describes a configuration value that prevents the JournalNode from starting (exit code 255).
type KeyError struct {
	Key     string
	Value   string // variables are expanded, unless expansion itself failed
	Source  string // where the value was set; empty if unknown
	Reason  string
	Remedy  string
	Refused bool  // the value is valid, but needs an unsupported feature that is unsafe to ignore
	Err     error // underlying error; may be nil
}

// Error formats the key, value, source, reason, and remedy as a single line.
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

// Unwrap returns the underlying error.
func (e *KeyError) Unwrap() error { return e.Err }

// A Warning describes a configuration problem that does not prevent the node from starting.
type Warning struct {
	Key    string // "" if the warning is about a file or the command line
	Value  string
	Source string
	Text   string
}

// String formats the key, value, source, and text as a single line.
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

// oneLine replaces newlines and other ASCII control characters in s with spaces. It escapes invisible non-ASCII
// characters, so that a no-break space copied from a web page appears as \u00a0.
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

// redact removes sensitive values, such as passwords, from the recorded warnings and errors. It hides the same keys as
// /conf.
func (r *reader) redact() {
	redactor := r.Redactor()
	for i := range r.warnings {
		w := &r.warnings[i]
		redactor.redact(w.Key, &w.Value, &w.Text)
	}
	for _, err := range r.errs {
		if bad, ok := errors.AsType[*KeyError](err); ok {
			redactor.redact(bad.Key, &bad.Value, &bad.Reason)
		}
	}
}
