package properties_test

import (
	"testing"

	"gojn/internal/config/properties"
)

// TestExpanded: variables are replaced within each other, and a circle ends.
func TestExpanded(t *testing.T) {
	p := properties.Properties{"a": "${b}/${unset}c", "b": "${d}", "d": "x", "circle": "${circle}${circle}"}
	if got := p.Expanded("a"); got != "x/c" || p.Expanded("circle") == "" {
		t.Errorf("got %q", got)
	}
}
