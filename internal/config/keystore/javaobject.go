package keystore

import (
	"errors"
	"fmt"
)

// javaObject is an object of a Java serialization stream.
type javaObject struct {
	class  string
	fields map[string]any // also of its superclasses: nil, string, []byte or *javaObject; no primitive ones
}

// bytes returns the value of a field that is an array of bytes.
func (o *javaObject) bytes(field string) []byte {
	b, _ := o.fields[field].([]byte)
	return b
}

// javaClass is a class as a stream describes it.
type javaClass struct {
	name     string
	fields   []javaField
	super    *javaClass
	complete bool // false while it is being read
}

type javaField struct {
	name string
	kind byte
}

const (
	streamMagic = 0xACED0005 // with the version
	firstHandle = 0x7E0000

	// maxParts limits the classes, fields and values of a stream, and so depth and memory. A sealed key has 20.
	maxParts = 200
)

// Java's ObjectStreamConstants.
const (
	tcNull      = 0x70
	tcReference = 0x71
	tcClassDesc = 0x72
	tcObject    = 0x73
	tcString    = 0x74
	tcArray     = 0x75
	tcEndBlock  = 0x78
	tcEnum      = 0x7E
	scPlain     = 0x02 // SC_SERIALIZABLE, without a writeObject of its own
	scEnum      = 0x12 // SC_SERIALIZABLE and SC_ENUM
)

// primitives are the sizes of Java's types by their letters.
var primitives = map[byte]uint32{'B': 1, 'C': 2, 'D': 8, 'F': 4, 'I': 4, 'J': 8, 'S': 2, 'Z': 1}

var errStream = errors.New("corrupt keystore: a secret key that is no Java object")

// objectReader reads the parts of Java's serialization that keys use: objects of plain fields, strings, byte arrays and enums. Its
// results point into the input.
type objectReader struct {
	*frame
	handles []any // objects by number, for tcReference
	parts   int
}

// another counts a part and reports whether it may be read.
func (r *objectReader) another() bool {
	r.parts++
	return r.parts <= maxParts && !r.short
}

// readJavaObject reads a stream with one object.
func readJavaObject(f *frame) (*javaObject, error) {
	if f.uint32() != streamMagic {
		return nil, errStream
	}
	r := &objectReader{frame: f}
	v, err := r.value()
	if err != nil {
		return nil, err
	}
	o, ok := v.(*javaObject)
	if !ok || f.short {
		return nil, errStream
	}
	return o, nil
}

func (r *objectReader) value() (any, error) {
	if !r.another() {
		return nil, errStream
	}
	switch tag := r.byte(); tag {
	case tcNull:
		return nil, nil
	case tcReference:
		return r.reference()
	case tcString:
		s := r.text()
		r.handles = append(r.handles, s)
		return s, nil
	case tcObject:
		return r.object()
	case tcArray:
		return r.array()
	case tcEnum:
		return r.enum()
	default:
		return nil, fmt.Errorf("%w that is read here (%#x)", errStream, tag)
	}
}

func (r *objectReader) reference() (any, error) {
	n := uint64(r.uint32())
	if n < firstHandle || n-firstHandle >= uint64(len(r.handles)) {
		return nil, errStream
	}
	return r.handles[n-firstHandle], nil
}

// class reads the description of a class; nil: there is none.
func (r *objectReader) class() (*javaClass, error) {
	if !r.another() {
		return nil, errStream
	}
	switch r.byte() {
	case tcNull:
		return nil, nil
	case tcReference:
		v, err := r.reference()
		if c, ok := v.(*javaClass); ok && c.complete {
			return c, nil
		}
		return nil, errors.Join(errStream, err)
	case tcClassDesc:
	default:
		return nil, errStream
	}
	c := &javaClass{name: r.text()}
	r.skip(8) // serialVersionUID
	r.handles = append(r.handles, c)
	if flags := r.byte(); flags != scPlain && flags != scEnum {
		return nil, fmt.Errorf("%w that is read here (class %q)", errStream, c.name)
	}
	for n := r.uint16(); n > 0; n-- {
		if !r.another() {
			return nil, errStream
		}
		f := javaField{kind: r.byte(), name: r.text()}
		if f.kind == 'L' || f.kind == '[' {
			if _, err := r.value(); err != nil { // its type
				return nil, err
			}
		} else if primitives[f.kind] == 0 {
			return nil, errStream
		}
		c.fields = append(c.fields, f)
	}
	if r.byte() != tcEndBlock {
		return nil, errStream
	}
	super, err := r.class()
	c.super, c.complete = super, true
	return c, err
}

func (r *objectReader) object() (any, error) {
	c, err := r.class()
	if err != nil || c == nil {
		return nil, errors.Join(errStream, err)
	}
	o := &javaObject{class: c.name, fields: map[string]any{}}
	r.handles = append(r.handles, o)
	return o, r.fields(o, c)
}

// fields reads an object's fields, beginning with the fields of its superclass.
func (r *objectReader) fields(o *javaObject, c *javaClass) error {
	if c == nil {
		return nil
	}
	if err := r.fields(o, c.super); err != nil {
		return err
	}
	for _, f := range c.fields {
		if size := primitives[f.kind]; size > 0 {
			r.skip(size)
			continue
		}
		v, err := r.value()
		if err != nil {
			return err
		}
		o.fields[f.name] = v
	}
	return nil
}

func (r *objectReader) array() (any, error) {
	c, err := r.class()
	if err != nil || c == nil || c.name != "[B" {
		return nil, errors.Join(errStream, err)
	}
	b := r.take(r.uint32())
	r.handles = append(r.handles, b)
	return b, nil
}

// enum returns the name of a constant.
func (r *objectReader) enum() (any, error) {
	if c, err := r.class(); err != nil || c == nil {
		return nil, errors.Join(errStream, err)
	}
	at := len(r.handles)
	r.handles = append(r.handles, nil)
	name, err := r.value()
	r.handles[at] = name
	return name, err
}
