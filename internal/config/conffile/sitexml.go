package conffile

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"strings"
)

// Site files are parsed by the rules of Hadoop 3 (org.apache.hadoop.conf.Configuration.Parser), even for clusters that run
// Hadoop 2.7.

// A Property represents a <property> element.
type Property struct {
	Name     string
	Value    string
	HasValue bool // false if the value is missing or the <value> element is empty
	Final    bool
	Sources  []string // contents of the <source> elements
	Origin   string   // file:line
}

// A SiteReader reads XML configuration files. ReadFile and Warn must not be nil.
type SiteReader struct {
	// Dir is the optional configuration directory, which is searched first for included files.
	Dir      string
	ReadFile func(path string) ([]byte, error)
	Warn     func(text string)
}

// A SiteError describes a failure to read or parse a file.
type SiteError struct {
	File string
	Line int // 1-based; 0 if the error concerns the whole file
	Err  error
}

// Error formats the file name, line number, reason, and remedy as a single line.
func (e *SiteError) Error() string {
	where := e.File
	if e.Line > 0 {
		where = fmt.Sprintf("%s, line %d", e.File, e.Line)
	}
	remedy := "correct the file or remove it"
	if _, unreadable := errors.AsType[*fs.PathError](e.Err); unreadable {
		remedy = "check that the file exists and that this user may read it"
	}
	text := fmt.Sprintf("configuration file %s: %v; %s", where, e.Err, remedy)
	return strings.NewReplacer("\n", " ", "\r", " ").Replace(text)
}

// Unwrap returns the underlying error.
func (e *SiteError) Unwrap() error { return e.Err }

// Read returns the properties of the file at path and of the files that it includes, in document order. Any error is an
// *Error.
func (r SiteReader) Read(path string) ([]Property, error) {
	raw, err := r.ReadFile(path)
	if err != nil {
		return nil, &SiteError{File: path, Err: err}
	}
	p := &parser{SiteReader: r, path: path, used: &usage{bytes: len(raw)}}
	err = p.parse(raw)
	return p.properties, err
}

// A parser parses one XML file and the entities that the file refers to.
type parser struct {
	SiteReader
	path        string
	currentFile string // file being read, which is either path or the file of an external entity
	used        *usage
	properties  []Property

	entities      map[string]entity // declared entities by name; parameter entities have a % prefix
	emptyEntities map[string]string // maps the same names to "", so that xml.Decoder skips references to them
	dtdErr        error             // why a DTD or parameter entity could not be read, if any

	openElements int  // number of currently open elements
	rootClosed   bool // the root element has ended
	text         strings.Builder
	textUsed     bool     // an end tag has already consumed the contents of text
	property     Property // property being parsed
	hasName      bool

	missingInclude string // href of the current <include> if its file is missing, in which case <fallback> applies
	inFallback     bool
}

// xmlDeclaration matches the XML declaration, which is removed before parsing. By then the text is UTF-8 regardless of
// the declared encoding, and encoding/xml would reject version 1.1.
var xmlDeclaration = regexp.MustCompile(`^<\?xml\s[^>]*>`)

// A source is the UTF-8 text of a file or an entity.
type source struct {
	path string
	text []byte
	line int // for an internal entity, the line in path that refers to it; otherwise 0
}

func (p *parser) decode(path string, raw []byte) (source, error) {
	text, err := p.toUTF8(path, raw)
	return source{path: path, text: xmlDeclaration.ReplaceAll(text, nil)}, err
}

func (p *parser) parse(raw []byte) error {
	s, err := p.decode(p.path, raw)
	if err != nil {
		return err
	}
	p.currentFile = p.path
	p.entities = map[string]entity{}
	p.emptyEntities = map[string]string{}
	if err := p.read(s); err != nil {
		return err
	}
	if !p.rootClosed {
		return p.errorAt(1, errors.New("not well-formed XML: no root element"))
	}
	return nil
}

// read processes all tokens in s. Every element that starts in s must also end in s.
func (p *parser) read(s source) error {
	defer func(outer string) { p.currentFile = outer }(p.currentFile)
	p.currentFile = s.path
	d := xml.NewDecoder(bytes.NewReader(s.text))
	d.Entity = p.emptyEntities
	for {
		line, _ := d.InputPos()
		line = cmp.Or(s.line, line)
		from := d.InputOffset()
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok {
			syntax.Line = cmp.Or(s.line, syntax.Line)
		}
		if err != nil {
			return p.errorAt(line, err)
		}
		if err := p.addWithEntities(token, s.text[from:d.InputOffset()], line); err != nil {
			return p.errorAt(line, err)
		}
	}
}

func (p *parser) errorAt(line int, err error) error {
	if _, hasPosition := errors.AsType[*SiteError](err); hasPosition { // the error already has a position, possibly in an included file
		return err
	}
	if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok {
		line = syntax.Line
		err = errors.New("not well-formed XML: " + syntax.Msg)
		if p.dtdErr != nil && strings.Contains(syntax.Msg, "entity") {
			err = fmt.Errorf("%w; the entity may be declared in %w", err, p.dtdErr)
		}
	}
	return &SiteError{File: p.currentFile, Line: line, Err: err}
}

var errTextOutsideRoot = errors.New("not well-formed XML: text outside the root element")

func (p *parser) addToken(token xml.Token, line int) error {
	switch t := token.(type) {
	case xml.StartElement:
		if p.rootClosed {
			return fmt.Errorf("not well-formed XML: a second root element <%s>", t.Name.Local)
		}
		p.openElements++
		return p.startElement(t, line)
	case xml.EndElement:
		p.openElements--
		p.rootClosed = p.openElements == 0
		return p.endElement(t.Name.Local, line)
	case xml.CharData:
		if p.openElements == 0 && len(bytes.TrimSpace(t)) > 0 {
			return errTextOutsideRoot
		}
		p.text.Write(t)
	case xml.Directive:
		return p.readDoctype(t, line)
	}
	return nil
}

func (p *parser) startElement(e xml.StartElement, line int) error {
	switch e.Name.Local {
	case "property":
		p.property = Property{Origin: fmt.Sprintf("%s:%d", p.currentFile, line)}
		p.hasName = false
		for _, a := range e.Attr { // <property name="..." value="..."/>
			p.setPropertyField(a.Name.Local, strings.NewReplacer("\n", " ", "\t", " ").Replace(a.Value))
		}
	case "name", "value", "final", "source":
		p.text.Reset()
		p.textUsed = false
	case "include":
		for _, a := range e.Attr {
			if a.Name.Local == "href" {
				return p.used.withInclusion(func() error { return p.include(a.Value) })
			}
		}
	case "fallback":
		p.inFallback = true
	default:
		if p.openElements == 2 {
			p.Warn(fmt.Sprintf("configuration file %s, line %d: the element <%s> is ignored; is it misspelt?",
				p.currentFile, line, e.Name.Local))
		}
	}
	return nil
}

func (p *parser) endElement(element string, line int) error {
	switch element {
	case "name", "value", "final", "source":
		text := p.text.String()
		if p.textUsed { // nested elements share their text, so count each reuse toward the size limit
			if err := p.used.addBytes(len(text)); err != nil {
				return err
			}
		}
		p.textUsed = true
		if element == "name" {
			text = strings.TrimFunc(text, func(r rune) bool { return r <= ' ' }) // like Java's String.trim
		}
		if element == "name" && text != "" && p.hasName && text != p.property.Name {
			p.Warn(fmt.Sprintf("configuration file %s, line %d: this <property> has a second <name>, so %s is not set, as in Hadoop; "+
				"give each key a <property> of its own", p.currentFile, line, p.property.Name))
		}
		if text != "" {
			p.setPropertyField(element, text)
		}
	case "include":
		if p.missingInclude != "" && !p.inFallback {
			//nolint:staticcheck // Hadoop's words
			return p.errorAt(line, fmt.Errorf("Fetch fail on include for '%s' with no fallback", p.missingInclude))
		}
		p.missingInclude = ""
		p.inFallback = false
	case "property":
		inUnusedFallback := p.inFallback && p.missingInclude == ""
		if p.hasName && !inUnusedFallback {
			p.properties = append(p.properties, p.property)
		}
	}
	return nil
}

func (p *parser) setPropertyField(part, text string) {
	switch part {
	case "name":
		p.property.Name = text
		p.hasName = true
	case "value":
		p.property.Value = text
		p.property.HasValue = true
	case "final":
		p.property.Final = text == "true"
	case "source":
		p.property.Sources = append(p.property.Sources, text)
	}
}
