package conffile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/config/conffile"
)

// readSite creates a directory that contains files and a FIFO named "pipe", and parses its site.xml.
func readSite(t *testing.T, files map[string]string) (warnings []string, err error) {
	t.Helper()
	dir := t.TempDir()
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, err = conffile.SiteReader{Dir: dir, ReadFile: os.ReadFile, Warn: func(text string) { warnings = append(warnings, text) }}.Read(filepath.Join(dir, "site.xml"))
	return warnings, err
}

func withEntities(declarations, body string) string {
	return "<!DOCTYPE configuration [" + declarations + "]>\n<configuration>" + body + "</configuration>"
}

// TestLimits: the limits on size, inclusions, and depth apply to a site file together with everything that it includes,
// whether through <include> or through entities.
func TestLimits(t *testing.T) {
	const byEntity, byInclude = `<!ENTITY x SYSTEM "x.ent">`, "<include href='x.xml'/>"
	large := strings.Repeat(" ", 6<<20)
	tenfold := `<!ENTITY e0 "">`
	for i := range 9 {
		tenfold += fmt.Sprintf(`<!ENTITY e%d "%s">`, i+1, strings.Repeat(fmt.Sprintf("&e%d;", i), 10))
	}
	chain := func(depth int) map[string]string { // entities and includes in turn
		files := map[string]string{"site.xml": include("1.xml")}
		for i := 1; i < depth; i += 2 {
			files[fmt.Sprint(i, ".xml")] = withEntities(fmt.Sprintf(`<!ENTITY x SYSTEM "%d.ent">`, i+1), "&x;")
			files[fmt.Sprint(i+1, ".ent")] = ""
			if i+1 < depth {
				files[fmt.Sprint(i+1, ".ent")] = fmt.Sprintf("<include href='%d.xml'/>", i+2)
			}
		}
		return files
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"12 MiB": {map[string]string{"site.xml": withEntities(byEntity, "&x;"+byInclude), "x.ent": large, "x.xml": "<a/>" + large}, ""},
		"18 MiB": {map[string]string{"site.xml": withEntities(byEntity, "&x;"+byInclude) + large, "x.ent": large, "x.xml": "<a/>" + large},
			"total more than 16 MiB"},
		"one file three times": {map[string]string{"site.xml": withEntities("", strings.Repeat(byInclude, 3)), "x.xml": "<a/>" + large},
			"total more than 16 MiB"},
		"tenfold":                 {map[string]string{"site.xml": withEntities(tenfold, "&e9;")}, "more than 100000 times"},
		"tenfold in an attribute": {map[string]string{"site.xml": withEntities(tenfold, "<property name='&e9;'/>")}, "more than 100000 times"},
		"32 deep":                 {chain(32), ""},
		"34 deep":                 {chain(34), "more than 32 deep"},
		"a loop of declarations":  {map[string]string{"site.xml": withEntities(`<!ENTITY % x SYSTEM "x.ent">%x;`, ""), "x.ent": "%x;"}, "more than 32 deep"},
	} {
		if _, err := readSite(t, c.files); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// TestOnlyRegularLocalFiles: FIFOs and remote URLs are rejected, so they cannot block startup. An unreadable DTD is an
// error only if the file uses an undeclared entity.
func TestOnlyRegularLocalFiles(t *testing.T) {
	entity := func(address string) string { return withEntities(`<!ENTITY x SYSTEM "`+address+`">`, "&x;") }
	for _, c := range []struct{ text, want, warning string }{
		{include("pipe"), "pipe is not a regular file", ""},
		{entity("pipe"), "pipe is not a regular file", ""},
		{entity("nosuch.ent"), "site.xml, line 2: cannot read the external entity nosuch.ent", ""},
		{entity("http://localhost/x.ent"), "only local files can be included", ""},
		{entity("file://h.invalid/x.ent"), "only local files can be included", ""},
		{`<!DOCTYPE configuration SYSTEM "pipe"><configuration/>`, "", "pipe is not a regular file"},
		{`<!DOCTYPE configuration SYSTEM "http://localhost/x.dtd"><configuration>&x;</configuration>`, "the entity may be declared in the DTD", "only local files"},
	} {
		warnings, err := readSite(t, map[string]string{"site.xml": c.text})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) ||
			(warnings == nil) != (c.warning == "") || !strings.Contains(fmt.Sprint(warnings), c.warning) {
			t.Errorf("%s: %v, warnings %q", c.text, err, warnings)
		}
	}
}

// TestUnclosedMarkupEndsTheDTD: the parser stops reading a DTD at the first unclosed markup. Searching the rest of the
// file for each missing delimiter would take quadratic time.
func TestUnclosedMarkupEndsTheDTD(t *testing.T) {
	for _, line := range []string{"<!-- a >", "<? %a;", "<!A %a;", "<!A '>' %a;"} {
		t.Run(line, func(t *testing.T) {
			warnings, err := readSite(t, map[string]string{
				"site.xml": `<!DOCTYPE configuration SYSTEM "x.dtd"><configuration>&x;</configuration>`,
				"x.dtd":    `<!ENTITY x "">` + strings.Repeat(line+"\n", 20_000),
			})
			if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "is not closed") {
				t.Errorf("%v, warnings %q", err, warnings)
			}
		})
	}
}

// TestRepeatedTextCountsTowardTheLimit: a small file cannot make the parser process one long text again and again.
func TestRepeatedTextCountsTowardTheLimit(t *testing.T) {
	const repeats, length = 1000, 32 << 10
	nestedNames := strings.Repeat("<name>", repeats) + strings.Repeat(" ", length) + strings.Repeat("</name>", repeats)
	longAddress := `<!ENTITY % x SYSTEM "` + strings.Repeat("a", length) + `">` + strings.Repeat("%x;", repeats)
	for name, text := range map[string]string{
		"nested names":   withEntities("", nestedNames),
		"a long address": withEntities(longAddress, ""),
	} {
		_, err := readSite(t, map[string]string{"site.xml": text})
		if !strings.Contains(fmt.Sprint(err), "total more than 16 MiB") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
