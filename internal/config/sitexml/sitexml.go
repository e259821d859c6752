// Package sitexml reads Hadoop's XML configuration files as Hadoop 3 does (org.apache.hadoop.conf.Configuration.Parser), for
// clusters of 2.7 too.
package sitexml

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// Property is a <property> of a file.
type Property struct {
	Name     string
	Value    string
	HasValue bool // false if there is no <value>, or an empty one
	Final    bool
	Sources  []string // what its <source> elements say
	Origin   string   // file:line
}

// Reader reads files. ReadFile and Warn are required.
type Reader struct {
	// Dir is the configuration directory, where included files are looked for first; "" for none.
	Dir      string
	ReadFile func(path string) ([]byte, error)
	Warn     func(text string)
}

// Error is a file that cannot be read or is not well-formed XML.
type Error struct {
	File string
	Line int // from 1; 0 if the file could not be read at all
	Err  error
}

// Error is one line: file, line, reason, and what to do.
func (e *Error) Error() string {
	where := e.File
	if e.Line > 0 {
		where = fmt.Sprintf("%s, line %d", e.File, e.Line)
	}
	text := fmt.Sprintf("configuration file %s: %v; correct the file or remove it", where, e.Err)
	return strings.NewReplacer("\n", " ", "\r", " ").Replace(text)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Read returns the properties of a file and of those that it includes, in order. The error is an *Error.
func (r Reader) Read(path string) ([]Property, error) {
	p := &parser{Reader: r, path: path}
	err := p.parse()
	return p.properties, err
}

// parser reads one file.
type parser struct {
	Reader
	path       string
	depth      int // how many files include this one, one in the other
	properties []Property

	open     int  // elements that have begun and not ended
	finished bool // the root element has ended
	text     strings.Builder
	property Property // the one that is being read
	named    bool

	missing    string // an included file that does not exist: the <fallback> counts
	inFallback bool
}

// declaration is the first line of an XML file. It is cut off before parsing: the text is UTF-8 by then, whatever it says, and
// encoding/xml refuses version 1.1.
var declaration = regexp.MustCompile(`^<\?xml\s[^>]*>`)

func (p *parser) parse() error {
	raw, err := p.ReadFile(p.path)
	if err != nil {
		return &Error{File: p.path, Err: err}
	}
	text, err := p.toUTF8(raw)
	if err != nil {
		return err
	}
	d := xml.NewDecoder(bytes.NewReader(declaration.ReplaceAll(text, nil)))
	for {
		line, _ := d.InputPos()
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if directive, ok := token.(xml.Directive); ok {
			d.Entity = entities(string(directive))
		}
		if err == nil {
			err = p.add(token, line)
		}
		if err != nil {
			return p.errorAt(line, err)
		}
	}
	if !p.finished {
		return p.errorAt(1, errors.New("not well-formed XML: no root element"))
	}
	return nil
}

func (p *parser) errorAt(line int, err error) error {
	var syntax *xml.SyntaxError
	if errors.As(err, &syntax) {
		return &Error{File: p.path, Line: syntax.Line, Err: errors.New("not well-formed XML: " + syntax.Msg)}
	}
	if inner := (*Error)(nil); errors.As(err, &inner) { // of an included file
		return err
	}
	return &Error{File: p.path, Line: line, Err: err}
}

// entity is an <!ENTITY name "text"> of a DOCTYPE.
var entity = regexp.MustCompile(`<!ENTITY\s+([\w:.-]+)\s+["']([^"'<&]*)["']\s*>`)

func entities(doctype string) map[string]string {
	found := map[string]string{}
	for _, m := range entity.FindAllStringSubmatch(doctype, -1) {
		found[m[1]] = m[2]
	}
	return found
}

func (p *parser) add(token xml.Token, line int) error {
	switch t := token.(type) {
	case xml.StartElement:
		if p.finished {
			return fmt.Errorf("not well-formed XML: a second root element <%s>", t.Name.Local)
		}
		p.open++
		return p.start(t, line)
	case xml.EndElement:
		p.open--
		p.finished = p.open == 0
		return p.end(t.Name.Local, line)
	case xml.CharData:
		if p.open == 0 && len(bytes.TrimSpace(t)) > 0 {
			return errors.New("not well-formed XML: text outside the root element")
		}
		p.text.Write(t)
	}
	return nil
}

func (p *parser) start(e xml.StartElement, line int) error {
	switch e.Name.Local {
	case "property":
		p.property, p.named = Property{Origin: fmt.Sprintf("%s:%d", p.path, line)}, false
		for _, a := range e.Attr { // <property name="..." value="..."/>
			p.set(a.Name.Local, strings.NewReplacer("\n", " ", "\t", " ").Replace(a.Value))
		}
	case "name", "value", "final", "source":
		p.text.Reset()
	case "include":
		for _, a := range e.Attr {
			if a.Name.Local == "href" {
				return p.include(a.Value, line)
			}
		}
	case "fallback":
		p.inFallback = true
	default:
		if p.open == 2 {
			p.Warn(fmt.Sprintf("configuration file %s, line %d: the element <%s> is ignored; is it misspelt?", p.path, line, e.Name.Local))
		}
	}
	return nil
}

func (p *parser) end(element string, line int) error {
	switch element {
	case "name", "value", "final", "source":
		text := p.text.String()
		if element == "name" {
			text = strings.TrimFunc(text, func(r rune) bool { return r <= ' ' }) // String.trim
		}
		if text != "" {
			p.set(element, text)
		}
	case "include":
		if p.missing != "" && !p.inFallback {
			return p.errorAt(line, fmt.Errorf("Fetch fail on include for '%s' with no fallback", p.missing)) //nolint:staticcheck // Hadoop's words
		}
		p.missing, p.inFallback = "", false
	case "property":
		if p.named && (!p.inFallback || p.missing != "") {
			p.properties = append(p.properties, p.property)
		}
	}
	return nil
}

func (p *parser) set(part, text string) {
	switch part {
	case "name":
		p.property.Name, p.named = text, true
	case "value":
		p.property.Value, p.property.HasValue = text, true
	case "final":
		p.property.Final = text == "true"
	case "source":
		p.property.Sources = append(p.property.Sources, text)
	}
}
