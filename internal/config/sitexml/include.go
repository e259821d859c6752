package sitexml

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
)

// maxDepth is how deep files may include each other.
const maxDepth = 32

// include reads the file that an <include> names: in the configuration directory, else beside the including file. If there is none,
// the element needs a <fallback>. Hadoop also fetches http URLs; here a start does not depend on another server.
func (p *parser) include(href string, line int) error {
	if u, err := url.Parse(href); err == nil && len(u.Scheme) > 1 {
		if u.Scheme != "file" {
			return fmt.Errorf("include of %s: only local files are included", href)
		}
		href = u.Path
	}
	if p.depth == maxDepth {
		return fmt.Errorf("files include each other more than %d deep (does a file include itself?)", maxDepth)
	}
	candidates := []string{href}
	if !filepath.IsAbs(href) {
		candidates = []string{filepath.Join(filepath.Dir(p.path), href)}
		if p.Dir != "" {
			candidates = append([]string{filepath.Join(p.Dir, href)}, candidates...)
		}
	}
	for _, path := range candidates {
		included := &parser{Reader: p.Reader, path: path, depth: p.depth + 1}
		err := included.parse()
		if bad := (*Error)(nil); errors.As(err, &bad) && bad.Line == 0 {
			if bad.File == path && errors.Is(err, fs.ErrNotExist) {
				continue
			}
			return p.errorAt(line, fmt.Errorf("include of %s: %w", href, bad.Err))
		}
		p.properties = append(p.properties, included.properties...)
		return err
	}
	p.missing = href
	return nil
}
