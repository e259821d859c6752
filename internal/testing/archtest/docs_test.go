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
	citedSection  = regexp.MustCompile(`([\w-]+\.md)#([\w-]+)`)
	heading       = regexp.MustCompile(`(?m)^#+ (.*)$`)
	nonAnchorChar = regexp.MustCompile(`[^\w -]`)
	sourcePath    = regexp.MustCompile("`((?:cmd|internal|jnserver|storage|servlet|hadooprpc|qjournalpb|scripts|packaging|\\w+-tests)/[\\w./-]+)`")
	testName      = regexp.MustCompile("`(Test[A-Z]\\w+)`")
)

func hasAnchor(page, anchor string) bool {
	return strings.Contains(page, `<a id="`+anchor+`">`) || slices.ContainsFunc(heading.FindAllStringSubmatch(page, -1), func(h []string) bool {
		return strings.ReplaceAll(nonAnchorChar.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-") == anchor
	})
}

// walkSources calls visit for each file of the project.
func walkSources(t *testing.T, visit func(path string)) {
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".cache", ".git", "bin", "data", "dist", "vendor"}, strings.TrimPrefix(path, root)):
			return fs.SkipDir
		case d.Type().IsRegular():
			visit(path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestCitedSectionsExist: each section that the code, the alerts, the packages or a test names is in the manual. The list in
// testdata keeps the sections that the releases print.
func TestCitedSectionsExist(t *testing.T) {
	pages := map[string]string{}
	for _, page := range manualPages(t) {
		pages[filepath.Base(page)] = read(t, page)
	}
	cited := 0
	walkSources(t, func(path string) {
		text := read(t, path)
		if strings.HasSuffix(path, ".md") || !strings.Contains(text, ".md#") {
			return
		}
		for _, m := range citedSection.FindAllStringSubmatch(text, -1) {
			cited++
			if !hasAnchor(pages[m[1]], m[2]) {
				t.Errorf("%s: the manual has no section %s", path, m[0])
			}
		}
	})
	if cited < 100 {
		t.Errorf("only %d references were found", cited)
	}
}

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
			} else if m[2] != "" && !hasAnchor(read(t, target), m[2]) {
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
	walkSources(t, func(path string) {
		if strings.HasSuffix(path, "_test.go") {
			source.WriteString(read(t, path))
		}
	})
	for _, page := range manualPages(t) {
		for _, m := range testName.FindAllStringSubmatch(read(t, page), -1) {
			if !strings.Contains(source.String(), "\nfunc "+m[1]+"(") {
				t.Errorf("%s: there is no %s", page, m[1])
			}
		}
	}
}
