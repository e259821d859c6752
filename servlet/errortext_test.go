package servlet

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

func TestMessageIsFoundInPageOrPhrase(t *testing.T) {
	id := regexp.MustCompile(`id '(.*?)'`)
	for _, c := range []struct{ status, page, found, text string }{
		{"403 id 'a'", "", "a", "id 'a'"},
		{"403 id 'caf\xe9'", "", "café", "id 'café'"},
		{"403 Forbidden", "<title>Error 403 id &apos;&#1078;&apos;\n\x1b</title>", "ж", "id 'ж'"},
		{"403 id '6'", "<title>Error 403 id '?'</title>", "?", "id '?'"},
		{"403 Forbidden", "id 'a'", "a", "Forbidden"},
		{"403", "", "", ""},
	} {
		text, found := ReadError(&http.Response{Status: c.status, Body: io.NopCloser(strings.NewReader(c.page))}), ""
		if m := text.Find(id); m != nil {
			found = m[1]
		}
		if found != c.found || text.String() != c.text {
			t.Errorf("%q: %q in %q", c, found, text)
		}
	}
}

func TestReadTimesOutOnStalledBody(t *testing.T) {
	body, _ := io.Pipe()
	if text := ReadError(&http.Response{Status: "403 no", Body: body}); text.String() != "no" {
		t.Error(text)
	}
}
