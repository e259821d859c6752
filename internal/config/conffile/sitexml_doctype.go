package conffile

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"gojn/internal/base/unsupported"
)

const (
	entityName    = `[\pL_:][\pL\pN\pM_:.-]*`
	quotedLiteral = `(?:"[^"]*"|'[^']*')`
	// externalID matches a SYSTEM or PUBLIC identifier and captures the quoted URL.
	externalID = `(?:SYSTEM|PUBLIC\s+` + quotedLiteral + `)\s+(` + quotedLiteral + `)`
)

var (
	// doctype matches a DOCTYPE directive. It captures the URL of the external DTD and the internal subset between [
	// and ].
	doctype = regexp.MustCompile(`(?s)^DOCTYPE\s+[^\s\[]+\s*(?:` + externalID + `)?\s*(?:\[(.*)\])?`)
	// dtdPart matches a comment, a processing instruction, the start of a conditional section, a declaration, or a
	// parameter entity reference. If the markup is not closed, it matches only the opening characters.
	dtdPart = regexp.MustCompile(
		`(?s)<!--(?:.*?-->)?|<\?(?:.*?\?>)?|<!\[|<!(?:(?:[^>"']|` + quotedLiteral + `)*>)?|%` + entityName + `;`)
	// entityDeclaration matches an <!ENTITY> declaration. It captures the % that marks a parameter entity, the name,
	// the quoted text, and the quoted URL.
	entityDeclaration = regexp.MustCompile(
		`^<!ENTITY\s+(?:(%)\s+)?(` + entityName + `)\s+(?:(` + quotedLiteral + `)|` + externalID + `)\s*>`)
	// charOrParamReference matches character references and parameter entity references, which are expanded in an
	// entity's text as soon as the entity is declared.
	charOrParamReference = regexp.MustCompile(`&#x[[:xdigit:]]+;|&#\d+;|%` + entityName + `;`)
)

// readDoctype records the entities that a DOCTYPE declares, first in its internal subset and then in its external DTD.
func (p *parser) readDoctype(directive []byte, line int) error {
	m := doctype.FindSubmatch(directive)
	if m == nil {
		return nil
	}
	address, internalSubset := m[1], m[2]
	if err := p.readDeclarations(source{path: p.path, text: internalSubset}, line); err != nil {
		return err
	}
	if address == nil {
		return nil
	}
	dtd := entity{address: unquote(address), isExternal: true, declaredIn: p.path}
	return p.includeDeclarations("the DTD", dtd, line)
}

// readDeclarations records the entities declared in the DTD text s. The line argument is the line of the DOCTYPE.
func (p *parser) readDeclarations(s source, line int) error {
	for rest := s.text; ; {
		at := dtdPart.FindIndex(rest)
		if at == nil {
			return nil
		}
		part := rest[at[0]:at[1]]
		rest = rest[at[1]:]
		var err error
		switch m := entityDeclaration.FindSubmatch(part); {
		case m != nil:
			err = p.declareEntity(string(m[1])+string(m[2]), m[3], m[4], s.path)
		case string(part) == "<![":
			return unsupported.XMLForm.Errorf("conditional sections in a DTD are not supported")
		case part[0] == '%':
			if e, ok := p.entities[string(part[:len(part)-1])]; ok {
				err = p.includeDeclarations(string(part), e, line)
			}
		case !bytes.HasSuffix(part, []byte(">")):
			// The search for the closing delimiter scanned all remaining text. Stop here, because repeating that scan
			// for each unclosed piece of markup would take quadratic time.
			return fmt.Errorf("not well-formed XML: %s is not closed", part)
		}
		if err != nil {
			return err
		}
	}
}

// includeDeclarations records the entities declared in e, which is an external DTD or a parameter entity. Most DTDs
// declare none, so any error other than an exceeded limit is only a warning. Parsing fails later if the document uses
// an undeclared entity.
func (p *parser) includeDeclarations(name string, e entity, line int) error {
	err := p.expand(e, line, func(s source) error { return p.readDeclarations(s, line) })
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[limitError](err); ok {
		return err
	}
	p.Warn(fmt.Sprintf("configuration file %s, line %d: declarations in %s are ignored: %v", p.path, line, name, err))
	p.dtdErr = fmt.Errorf("%s: %w", name, err)
	return nil
}

// declareEntity records an entity, given either its quoted text or its quoted address. If an entity is declared more
// than once, the first declaration wins.
func (p *parser) declareEntity(name string, text, address []byte, path string) (err error) {
	if _, declared := p.entities[name]; declared || isPredefinedEntity(name) {
		return nil
	}
	e := entity{declaredIn: path, isExternal: address != nil}
	if e.isExternal {
		e.address = unquote(address)
	} else {
		e.text, err = p.entityText(text[1 : len(text)-1])
		if err != nil {
			return err
		}
	}
	p.entities[name] = e
	p.emptyEntities[name] = ""
	return nil
}

// entityText expands the character references and parameter entities in the text of an entity declaration. Other
// entities are expanded later, where the text is used.
func (p *parser) entityText(text []byte) ([]byte, error) {
	var err error
	expanded := charOrParamReference.ReplaceAllFunc(text, func(ref []byte) []byte {
		name := string(ref[:len(ref)-1])
		if digits, ok := strings.CutPrefix(name, "&#"); ok {
			return decodeCharReference(digits)
		}
		if e, ok := p.entities[name]; ok && err == nil {
			err = p.expand(e, 0, func(s source) (err error) {
				ref, err = p.entityText(s.text)
				return err
			})
		}
		return ref
	})
	return expanded, err
}

// decodeCharReference decodes the number in a character reference, such as "65" or "x41". A number that cannot be
// parsed yields a NUL byte, which the XML decoder rejects.
func decodeCharReference(digits string) []byte {
	base := 10
	if hex, ok := strings.CutPrefix(digits, "x"); ok {
		digits, base = hex, 16
	}
	n, err := strconv.ParseInt(digits, base, 32)
	if err != nil {
		n = 0
	}
	return []byte(string(rune(n)))
}

func unquote(text []byte) string { return string(bytes.TrimSpace(text[1 : len(text)-1])) }
