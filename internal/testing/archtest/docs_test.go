package archtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../../"

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func manualPages(t *testing.T) (names []string) {
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "*-tests/*.md"} {
		found, _ := filepath.Glob(root + pattern) // The patterns are valid.
		if len(found) == 0 {
			t.Fatal("no", pattern)
		}
		names = append(names, found...)
	}
	return names
}

var (
	link          = regexp.MustCompile(`\]\(([\w./-]*)(?:#([^)\s]+))?\)`)
	heading       = regexp.MustCompile(`(?m)^#+ (.*)$`)
	nonAnchorChar = regexp.MustCompile(`[^\w -]`)
	sourcePath    = regexp.MustCompile("`((?:cmd|internal|jnserver|storage|servlet|hadooprpc|qjournalpb|scripts|packaging|\\w+-tests)/[\\w./-]+)`")
	testName      = regexp.MustCompile("`(Test[A-Z]\\w+)`")
)

// TestManualLinks: the files and headings that the manual links to exist, as do the source paths that it mentions.
func TestManualLinks(t *testing.T) {
	for _, page := range manualPages(t) {
		text := read(t, page)
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			target := page
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(page), m[1])
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %v", page, err)
			} else if m[2] != "" && !slices.ContainsFunc(heading.FindAllStringSubmatch(read(t, target), -1), func(h []string) bool {
				return strings.ReplaceAll(nonAnchorChar.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-") == m[2]
			}) {
				t.Errorf("%s: %s has no heading %s", page, target, m[2])
			}
		}
		for _, m := range sourcePath.FindAllStringSubmatch(text, -1) {
			if _, err := os.Stat(root + m[1]); err != nil {
				t.Errorf("%s: %v", page, err)
			}
		}
	}
}

// TestManualCitesExistingTests: each test that the manual names as its evidence exists.
func TestManualCitesExistingTests(t *testing.T) {
	var source strings.Builder
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Name() == ".cache" && d.IsDir() {
			return fs.SkipDir
		}
		if strings.HasSuffix(path, "_test.go") {
			source.WriteString(read(t, path))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range manualPages(t) {
		for _, m := range testName.FindAllStringSubmatch(read(t, page), -1) {
			if !strings.Contains(source.String(), "\nfunc "+m[1]+"(") {
				t.Errorf("%s: there is no %s", page, m[1])
			}
		}
	}
}
