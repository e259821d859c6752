package conffile_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/config/conffile"
)

// TestMalformedFiles: a malformed file yields a one-line error that states the file, the line number, and the reason.
func TestMalformedFiles(t *testing.T) {
	for name, c := range map[string]struct {
		text, want string
		line       int
	}{
		"cut off":        {"<configuration>\n<property>\n", "unexpected EOF", 3},
		"not XML":        {"dfs.nameservices=ns1\n", "text outside the root element", 1},
		"wrong nesting":  {"<configuration>\n<property>\n</configuration>", "closed by </configuration>", 3},
		"empty":          {"", "no root element", 1},
		"two roots":      {"<configuration/>\n<configuration/>", "a second root element", 2},
		"entity":         {"<configuration>\n&x;</configuration>", "invalid character entity", 2},
		"encoding":       {"<?xml version=\"1.0\" encoding=\"EBCDIC\"?><configuration/>", "unsupported encoding EBCDIC", 1},
		"bad UTF-8":      {"<configuration>\xff</configuration>", "not valid UTF-8", 1},
		"http include":   {include("http://h/x.xml"), "only local files can be included", 2},
		"include itself": {include("site.xml"), "does a file include itself?", 2},
		"include a dir":  {include("."), "is a directory", 2},
		"missing":        {include("nosuch.xml"), "Fetch fail on include for 'nosuch.xml'", 2},
	} {
		path := filepath.Join(t.TempDir(), "site.xml")
		if err := os.WriteFile(path, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := conffile.SiteReader{ReadFile: os.ReadFile, Warn: func(string) {}}.Read(path)
		var bad *conffile.SiteError
		if !errors.As(err, &bad) || bad.File != path || bad.Line != c.line || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v, want line %d and %q", name, err, c.line, c.want)
		}
	}
}

func include(href string) string {
	return "<configuration xmlns:xi='http://www.w3.org/2001/XInclude'>\n<xi:include href='" + href + "'/></configuration>"
}

// TestMisspeltElement: an unknown element directly under the root causes a warning.
func TestMisspeltElement(t *testing.T) {
	value, warnings, err := readText("<configuration>\n<propety><name>a</name><value>1</value></propety></configuration>")
	if value != "" || err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "site, line 2: the element <propety> is ignored") {
		t.Errorf("%q, warnings %q, %v", value, warnings, err)
	}
}

// TestSecondName: a property with two names sets only the second, as in Hadoop, and the warning names the line and the lost key.
func TestSecondName(t *testing.T) {
	value, warnings, err := readText("<configuration><property>\n<name>lost</name><value>1</value>\n<name>k</name><value>2</value>" +
		"</property></configuration>")
	if err != nil || value != "2" || len(warnings) != 1 || !strings.Contains(warnings[0], "line 3: this <property> has a second <name>, so lost is not set") {
		t.Errorf("%q, warnings %q, %v", value, warnings, err)
	}
}
