package conffile

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// An entity represents an <!ENTITY> declaration. An internal entity has replacement text, and an external entity has
// the URL of a file.
type entity struct {
	text       []byte
	isExternal bool
	address    string
	declaredIn string // declaring file, against which a relative address is resolved
}

var entityReference = regexp.MustCompile(`&(` + entityName + `);`)

func isPredefinedEntity(name string) bool {
	return slices.Contains([]string{"lt", "gt", "amp", "apos", "quot"}, name)
}

// expand calls use with the replacement text of e, which it reads from a file if e is external. The line argument is
// the line of the entity reference.
func (p *parser) expand(e entity, line int, use func(source) error) error {
	return p.used.withInclusion(func() error {
		// Count the address toward the size limit too, because each use parses it and may quote it in a warning.
		if err := p.used.addBytes(len(e.text) + len(e.address)); err != nil {
			return err
		}
		if !e.isExternal {
			return use(source{path: p.currentFile, text: e.text, line: line})
		}
		path, err := p.entityPath(e)
		if err != nil {
			return fmt.Errorf("cannot read the external entity %s: %w", e.address, err)
		}
		raw, err := p.readIncluded(path)
		if err != nil {
			return fmt.Errorf("cannot read the external entity %s: %w", e.address, err)
		}
		s, err := p.decode(path, raw)
		if err != nil {
			return err
		}
		return use(s)
	})
}

// entityPath returns the local path of an external entity. It rejects remote URLs, including file URLs with a remote
// host, which Java would fetch by FTP.
func (p *parser) entityPath(e entity) (string, error) {
	u, err := url.Parse(e.address)
	if err != nil {
		return "", err
	}
	isFile := u.Scheme == "" || u.Scheme == "file"
	isLocalHost := u.Host == "" || strings.EqualFold(u.Host, "localhost")
	if !isFile || !isLocalHost {
		return "", errNotLocal
	}
	path := u.Path
	if u.Opaque != "" { // a relative URL such as file:name
		path, err = url.PathUnescape(u.Opaque)
		if err != nil {
			return "", err
		}
	}
	if filepath.IsAbs(path) {
		return path, nil
	}
	dir := filepath.Dir(e.declaredIn)
	// The configuration directory is often a symbolic link. Java's class path contains the link's target, so ".." must
	// be resolved from the target.
	relativeDir, err := filepath.Rel(p.Dir, dir)
	inConfDir := p.Dir != "" && err == nil && filepath.IsLocal(relativeDir)
	if inConfDir && strings.Contains(path, "..") {
		if target, err := filepath.EvalSymlinks(p.Dir); err == nil {
			dir = filepath.Join(target, relativeDir)
		}
	}
	return filepath.Join(dir, path), nil
}

// cutEntity splits text around the first reference to a declared entity. If there is none, before is all of text and
// found is false.
func (p *parser) cutEntity(text []byte) (before []byte, e entity, after []byte, found bool) {
	for from := 0; ; {
		at := entityReference.FindSubmatchIndex(text[from:])
		if at == nil {
			return text, entity{}, nil, false
		}
		if e, ok := p.entities[string(text[from+at[2]:from+at[3]])]; ok {
			return text[:from+at[0]], e, text[from+at[1]:], true
		}
		from += at[1]
	}
}

// addWithEntities processes a token that may refer to declared entities. The decoder drops such references, so they are
// expanded from raw, the token's original text.
func (p *parser) addWithEntities(token xml.Token, raw []byte, line int) error {
	if _, _, _, found := p.cutEntity(raw); !found || bytes.HasPrefix(raw, []byte("<![CDATA[")) {
		return p.addToken(token, line)
	}
	switch token.(type) {
	case xml.StartElement:
		var tag bytes.Buffer
		if err := p.expandAttributes(&tag, raw, line); err != nil {
			return err
		}
		return p.addRaw(tag.Bytes(), line)
	case xml.CharData:
		if p.openElements == 0 {
			return errTextOutsideRoot
		}
		return p.addCharData(raw, line)
	}
	return p.addToken(token, line)
}

// addCharData processes character data and expands the entities in it, which may contain complete elements.
func (p *parser) addCharData(text []byte, line int) error {
	for len(text) > 0 {
		before, e, after, found := p.cutEntity(text)
		if err := p.addRaw(before, line); err != nil {
			return err
		}
		line += bytes.Count(before, []byte("\n"))
		if found {
			if err := p.expand(e, line, p.read); err != nil {
				return p.errorAt(line, err)
			}
		}
		text = after
	}
	return nil
}

var quoteEscaper = strings.NewReplacer(`"`, "&quot;", "'", "&apos;")

// expandAttributes writes text, which is a start tag or part of an attribute value, to out with its entities expanded.
func (p *parser) expandAttributes(out *bytes.Buffer, text []byte, line int) error {
	for {
		before, e, after, found := p.cutEntity(text)
		out.Write(before)
		if !found {
			return nil
		}
		if e.isExternal {
			return errors.New("not well-formed XML: an attribute refers to an external entity")
		}
		err := p.expand(e, line, func(s source) error {
			escaped := quoteEscaper.Replace(string(s.text))
			return p.expandAttributes(out, []byte(escaped), line)
		})
		if err != nil {
			return err
		}
		text = after
	}
}

// addRaw parses and processes text as a single token, which must not refer to declared entities. It ignores empty text.
func (p *parser) addRaw(text []byte, line int) error {
	if len(text) == 0 {
		return nil
	}
	token, err := xml.NewDecoder(bytes.NewReader(text)).RawToken()
	if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok {
		syntax.Line += line - 1
	}
	if err != nil {
		return err
	}
	return p.addToken(token, line)
}
