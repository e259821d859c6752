package properties_test

import (
	"maps"
	"testing"

	"gojn/internal/config/properties"
)

// TestParse: separators, comments, continued lines and escapes are those of java.util.Properties.
func TestParse(t *testing.T) {
	got := properties.Parse([]byte("\ufeffa=1\r\n  b : 2 \rc 3\n# d=4 \\\ne=5 # six\n! f\ng=7,\\\n   8\nh=c:\\\\\ni\\=j=\\u00e4\\t\\:\\q\nk\na=ä\n"))
	want := properties.Properties{"a": "ä", "b": "2", "c": "3", "e": "5 # six", "g": "7,8", "h": `c:\`, "i=j": "ä\t:q", "k": ""}
	if !maps.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	if got := properties.Parse([]byte("a=\xe4")); got["a"] != "ä" {
		t.Errorf("ISO-8859-1: %q", got)
	}
}

// TestExpanded: variables are replaced within each other, and a circle ends.
func TestExpanded(t *testing.T) {
	p := properties.Properties{"a": "${b}/${unset}c", "b": "${d}", "d": "x", "circle": "${circle}${circle}"}
	if got := p.Expanded("a"); got != "x/c" || p.Expanded("circle") == "" {
		t.Errorf("got %q", got)
	}
}

// FuzzParse: no file makes the reader panic.
func FuzzParse(f *testing.F) {
	f.Add([]byte("\\\n=\\u12\\\n\\ud800\\"))
	f.Fuzz(func(_ *testing.T, data []byte) { properties.Parse(data) })
}
