package jmx

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strconv"
)

// Scalar is a number, a boolean or a text in a bean.
type Scalar struct {
	// Within are the attributes that hold it, the outermost first, such as HeapMemoryUsage for used.
	Within []string
	Name   string
	Text   string // as Java's toString has it
	// Number is the value if IsNumber, and 1 or 0 if IsBool.
	Number           float64
	IsNumber, IsBool bool
}

// Scalars returns the attributes of a bean, and the members of those that are objects. It leaves out nulls and arrays.
func (b *Bean) Scalars() iter.Seq[Scalar] {
	return func(yield func(Scalar) bool) { scalars(nil, b.Attrs, yield) }
}

func scalars(within []string, attrs []Attr, yield func(Scalar) bool) bool {
	for _, a := range attrs {
		if members, ok := a.Value.([]Attr); ok {
			a.Value = Attrs(members)
		}
		s := Scalar{Within: within, Name: a.Name}
		members, isObject := a.Value.(Attrs)
		_, isText := a.Value.(fmt.Stringer)
		switch v := reflect.ValueOf(a.Value); {
		case isObject:
			if !scalars(append(slices.Clone(within), a.Name), members, yield) {
				return false
			}
			continue
		case isText:
			s.Text = fmt.Sprint(a.Value)
		case a.Value == nil, v.Kind() == reflect.Slice, v.Kind() == reflect.Array:
			continue
		case v.CanInt():
			s.Text, s.Number, s.IsNumber = strconv.FormatInt(v.Int(), 10), float64(v.Int()), true
		case v.CanUint():
			s.Text, s.Number, s.IsNumber = strconv.FormatUint(v.Uint(), 10), float64(v.Uint()), true
		case v.CanFloat():
			s.Text, s.Number, s.IsNumber = javaFloat(v.Float(), v.Type().Bits()), v.Float(), true
		case v.Kind() == reflect.Bool:
			if s.Text, s.IsBool = strconv.FormatBool(v.Bool()), true; v.Bool() {
				s.Number = 1
			}
		default:
			s.Text = fmt.Sprint(a.Value)
		}
		if !yield(s) {
			return false
		}
	}
	return true
}

// Domain is what stands before the colon.
func (n Name) Domain() string { return n.domain }

// Properties returns keys and values in the order in which they were written.
func (n Name) Properties() iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for _, p := range n.props {
			if !yield(p.key, p.value) {
				return
			}
		}
	}
}
