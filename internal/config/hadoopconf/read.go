package hadoopconf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
)

// A reader parses the values of a Configuration. It accumulates errors and warnings so that all of them can be reported
// together.
type reader struct {
	*Configuration
	warnings []Warning
	errs     []error
	secure   bool // whether Kerberos is enabled; set by the security method
}

// A typedKey is a Key with a parser that converts its value to a T.
type typedKey[T any] struct {
	Key
	conffile.Format[T]
}

// newKey declares a key in section s, much as flag.Int declares a flag. The status defaults to Obeyed.
func newKey[T any](s *section, k Key, f conffile.Format[T]) typedKey[T] {
	if k.Status == "" {
		k.Status = Obeyed
	}
	s.keys = append(s.keys, k)
	return typedKey[T]{k, f}
}

// read returns the parsed value of the key, or the default if the key is unset or invalid. An invalid value is normally
// recorded in r as an error. It causes only a warning if the key is marked ReadLater, if the configured release is 2.x
// and does not read the key, or if the parser returns a conffile.DefaultError. These exceptions let gojn start with values
// that the Java JournalNode tolerates.
func (k typedKey[T]) read(r *reader) T {
	text, set, err := r.Get(k.Name)
	r.addErrors(err)
	def, _ := k.Parse(k.DefaultOf(r.release)) // the zero value if there is no default
	if !set || err != nil {
		return def
	}
	v, err := k.Parse(text)
	if err == nil {
		return v
	}
	unknownToRelease := compat.Hadoop2Keys.In(r.release) && k.In27 == NotIn27
	_, isDefaultError := errors.AsType[conffile.DefaultError](err)
	if k.ReadLater || unknownToRelease || isDefaultError {
		r.warnDefault(k.Key, err.Error(), k.Remedy)
	} else {
		r.rejectInvalid(k.Name, text, err.Error(), k.Remedy, err)
	}
	return def
}

// readSetting reads k and returns its value together with the place where it was set.
func readSetting(r *reader, k typedKey[string]) Setting {
	return Setting{Key: k.Name, Value: k.read(r), Source: r.source(k.Name)}
}

// instantiate returns a copy of k with the <word> placeholders in its name replaced by parts, in order.
func (k typedKey[T]) instantiate(parts ...string) typedKey[T] {
	for _, part := range parts {
		at := placeholder.FindStringIndex(k.Name)
		k.Name = k.Name[:at[0]] + part + k.Name[at[1]:]
	}
	return k
}

// forEachMatch calls use for every property whose name consists of the text before the first wildcard in k.Name and a
// non-empty suffix. It passes that suffix and a key that reads the property.
func (k typedKey[T]) forEachMatch(r *reader, use func(part string, key typedKey[T])) {
	prefix := k.Name[:strings.IndexAny(k.Name, "<*")]
	for _, p := range r.Properties() {
		if part, ok := strings.CutPrefix(p.Key, prefix); ok && part != "" {
			key := k
			key.Name = p.Key
			use(part, key)
		}
	}
}

// isSet reports whether the operator set key explicitly.
func (c *Configuration) isSet(key string) bool {
	p, ok := c.props[key]
	return ok && !p.IsDefault()
}

// isChanged reports whether the operator set k to a non-empty value that differs from the default, ignoring case.
func (r *reader) isChanged(k Key) bool {
	value, _, err := r.Trimmed(k.Name)
	r.addErrors(err)
	return r.isSet(k.Name) && value != "" && !strings.EqualFold(value, k.DefaultOf(r.release))
}

func (r *reader) source(key string) string { return r.props[key].location() }

// addErrors records the non-nil errors in errs. It drops duplicates because some keys are read more than once.
func (r *reader) addErrors(errs ...error) {
	for _, err := range errs {
		if err != nil && !slices.ContainsFunc(r.errs, func(e error) bool { return e.Error() == err.Error() }) {
			r.errs = append(r.errs, err)
		}
	}
}

func (r *reader) rejectInvalid(key, value, reason, remedy string, cause error) {
	r.addErrors(&KeyError{Key: key, Value: value, Source: r.source(key), Reason: reason, Remedy: remedy, Err: cause})
}

// rejectUnsupported records an error for a key that requests a security feature that gojn does not support. Ignoring
// the key would grant access that the operator meant to deny.
func (r *reader) rejectUnsupported(key string, cause *unsupported.Error, remedy string) {
	value, _, _ := r.Trimmed(key)
	r.addErrors(&KeyError{
		Key: key, Value: value, Source: r.source(key),
		Reason: cause.Error(), Remedy: remedy, Refused: true, Err: cause,
	})
}

func (r *reader) warn(k Key, text string) {
	value, set, _ := r.Get(k.Name)
	source := r.source(k.Name)
	if !set {
		value = k.DefaultOf(r.release)
		source = "the default"
	}
	r.addWarnings(Warning{Key: k.Name, Value: value, Source: source, Text: text})
}

// addWarnings records warnings, dropping duplicates.
func (r *reader) addWarnings(warnings ...Warning) {
	for _, w := range warnings {
		if !slices.Contains(r.warnings, w) {
			r.warnings = append(r.warnings, w)
		}
	}
}

// warnDefault records a warning that explains why the value of k is ignored and names the default, if any, that applies
// instead.
func (r *reader) warnDefault(k Key, reason, remedy string) {
	instead := "the value is ignored"
	if def := k.DefaultOf(r.release); def != "" {
		instead = fmt.Sprintf("the default %s applies", def)
	}
	r.warn(k, reason+": "+instead+"; "+remedy)
}
