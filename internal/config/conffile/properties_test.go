package conffile_test

import (
	"testing"

	"gojn/internal/config/conffile"
)

// TestExpander: variables are expanded recursively, system properties take precedence, values are not trimmed, and a
// cycle is an error.
func TestExpander(t *testing.T) {
	e := conffile.Expander{Properties: conffile.Properties{"a": "${b}/${unset}c\n", "b": "${d}", "d": "y", "circle": "${circle}${circle}"},
		System: map[string]string{"d": "x"}}
	if a, d := e.Value("a"), e.Value("d"); a != "x/c\n" || d != "y" || e.Err() != nil {
		t.Errorf("got %q and %q, %v", a, d, e.Err())
	}
	if got := e.Value("circle"); got != "" || e.Err() == nil {
		t.Errorf("a circle: %q, %v", got, e.Err())
	}
}
