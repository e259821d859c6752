// Package value reads the texts of configuration values as the getters of Hadoop's Configuration do.
package value

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Format is how the text of a value is read.
type Format[T any] struct {
	Parse  func(text string) (T, error)
	Remedy string // what to do if Parse refuses the text
}

// New returns a format.
func New[T any](parse func(text string) (T, error), remedy string) Format[T] {
	return Format[T]{parse, remedy}
}

// The formats of values. All except Verbatim ignore surrounding blanks.
var (
	Verbatim       = Format[string]{Parse: func(s string) (string, error) { return s, nil }}
	Text           = Format[string]{Parse: func(s string) (string, error) { return Trim(s), nil }}
	List           = Format[[]string]{Parse: func(s string) ([]string, error) { return ParseStringSet(s), nil }}
	Boolean        = Format[bool]{parseBool, "set true or false"}
	Integer        = Format[int]{ParseInt, "set a whole number"}
	Milliseconds   = Format[time.Duration]{parseMilliseconds, "set a whole number"}
	BytesPerSecond = Format[int64]{parseBandwidth, "set a number of bytes, if need be with k, m, g, t, p or e"}
	FileSize       = Format[int64]{parseFileSize, "set a size like 256MB"}
	BindHost       = Format[string]{parseBindHost, "set a host name or an address without port"}
)

// DefaultError is about a text in whose place the default applies, while other errors may end the start.
type DefaultError string

func (e DefaultError) Error() string { return string(e) }

// Positive refuses 0 and less: the default applies then.
func Positive[T int | int64 | time.Duration](f Format[T]) Format[T] {
	return Format[T]{func(s string) (T, error) {
		v, err := f.Parse(s)
		if err == nil && v <= 0 {
			err = DefaultError("must be at least 1")
		}
		return v, err
	}, f.Remedy}
}

// Duration is a number of units.
func Duration(unit time.Duration) Format[time.Duration] {
	return New(func(s string) (time.Duration, error) {
		n, err := ParseLong(s)
		return saturate(n, unit), err
	}, Integer.Remedy)
}

// parseMilliseconds reads a number of milliseconds; a negative one is 0.
func parseMilliseconds(s string) (time.Duration, error) {
	d, err := Duration(time.Millisecond).Parse(s)
	return max(0, d), err
}

// Address is host:port; without a port it has the default one.
func Address(defaultPort int) Format[SocketAddress] {
	return Format[SocketAddress]{func(s string) (SocketAddress, error) { return ParseSocketAddress(s, defaultPort) },
		"set host:port, [v6]:port or a scheme://host:port URL"}
}

// OneOf is one of some words, in any case.
func OneOf(words ...string) Format[string] {
	remedy := "set " + strings.Join(words[:len(words)-1], ", ") + " or " + words[len(words)-1]
	return Format[string]{func(s string) (string, error) {
		for _, word := range words {
			if strings.EqualFold(Trim(s), word) {
				return word, nil
			}
		}
		return "", errors.New("unknown word")
	}, remedy}
}

// WithMessage replaces the errors of a format by one in Hadoop's words, in which %s is the text.
func WithMessage[T any](f Format[T], message string) Format[T] {
	return Format[T]{func(s string) (T, error) {
		v, err := f.Parse(s)
		if err != nil {
			err = fmt.Errorf(message, s)
		}
		return v, err
	}, f.Remedy}
}

// Trim removes blanks and control characters at both ends (String.trim).
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}
