package conffile

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"

	"gojn/internal/base/unsupported"
)

var errNotLocal error = unsupported.RemoteFile.Errorf("only local files can be included")

// include parses the file that an <include> element names. A relative path is looked up first in the configuration
// directory and then next to the including file. If the file does not exist, the element must have a <fallback>. Unlike
// Hadoop, include does not fetch HTTP URLs, so that startup does not depend on another server.
func (p *parser) include(href string) error {
	if u, err := url.Parse(href); err == nil && len(u.Scheme) > 1 {
		if u.Scheme != "file" {
			return fmt.Errorf("cannot include %s: %w", href, errNotLocal)
		}
		href = u.Path
	}
	candidates := []string{href}
	if !filepath.IsAbs(href) {
		candidates = []string{filepath.Join(filepath.Dir(p.path), href)}
		if p.Dir != "" {
			candidates = append([]string{filepath.Join(p.Dir, href)}, candidates...)
		}
	}
	for _, path := range candidates {
		raw, err := p.readIncluded(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return fmt.Errorf("cannot include %s: %w", href, err)
		}
		included := &parser{SiteReader: p.SiteReader, path: path, used: p.used}
		err = included.parse(raw)
		p.properties = append(p.properties, included.properties...)
		return err
	}
	p.missingInclude = href
	return nil
}
