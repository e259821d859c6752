package conffile

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// A Format describes how to parse a configuration value as a T.
type Format[T any] struct {
	Parse  func(text string) (T, error)
	Remedy string // advice for the operator if Parse fails
}

// NewFormat returns a Format with the given parser and remedy.
func NewFormat[T any](parse func(text string) (T, error), remedy string) Format[T] {
	return Format[T]{parse, remedy}
}

// These are the common formats. All except Verbatim ignore surrounding white space.
var (
	Verbatim       = Format[string]{Parse: func(s string) (string, error) { return s, nil }}
	Text           = Format[string]{Parse: func(s string) (string, error) { return Trim(s), nil }}
	List           = Format[[]string]{Parse: func(s string) ([]string, error) { return ParseStringSet(s), nil }}
	Boolean        = Format[bool]{parseBool, "set true or false"}
	Integer        = Format[int]{ParseInt, "set a whole number"}
	Milliseconds   = Format[time.Duration]{parseMilliseconds, "set a whole number"}
	BytesPerSecond = Format[int64]{parseBandwidth, "set a number of bytes, optionally with the suffix k, m, g, t, p or e"}
	FileSize       = Format[int64]{parseFileSize, "set a size like 256MB"}
	BindHost       = Format[string]{parseBindHost, "set a host name or an address without port"}
)

// A DefaultError reports an invalid value that should be replaced by the default, with a warning. Other parse errors
// may prevent startup.
type DefaultError string

func (e DefaultError) Error() string { return string(e) }

// Positive returns a format that is like f but rejects zero and negative values with a DefaultError.
func Positive[T int | int64 | time.Duration](f Format[T]) Format[T] {
	return Format[T]{func(s string) (T, error) {
		v, err := f.Parse(s)
		if err == nil && v <= 0 {
			err = DefaultError("must be at least 1")
		}
		return v, err
	}, f.Remedy}
}

// Duration returns a format that parses an integer n and yields n*unit.
func Duration(unit time.Duration) Format[time.Duration] {
	return NewFormat(func(s string) (time.Duration, error) {
		n, err := ParseLong(s)
		return saturatingDuration(n, unit), err
	}, Integer.Remedy)
}

// parseMilliseconds parses a number of milliseconds. It returns 0 for a negative number.
func parseMilliseconds(s string) (time.Duration, error) {
	d, err := Duration(time.Millisecond).Parse(s)
	return max(0, d), err
}

// Address returns a format that parses host:port, using defaultPort if the port is omitted.
func Address(defaultPort int) Format[SocketAddress] {
	return Format[SocketAddress]{func(s string) (SocketAddress, error) { return ParseSocketAddress(s, defaultPort) },
		"set host:port, [v6]:port or a scheme://host:port URL"}
}

// OneOf returns a format that accepts any of the given words, ignoring case. It yields the matching element of words.
func OneOf(words ...string) Format[string] {
	remedy := "set " + strings.Join(words[:len(words)-1], ", ") + " or " + words[len(words)-1]
	return Format[string]{func(s string) (string, error) {
		for _, word := range words {
			if strings.EqualFold(Trim(s), word) {
				return word, nil
			}
		}
		return "", errors.New("unknown value")
	}, remedy}
}

// WithMessage returns a format that is like f but reports every error as message, with %s replaced by the input. It is
// used to reproduce Hadoop's error messages.
func WithMessage[T any](f Format[T], message string) Format[T] {
	return Format[T]{func(s string) (T, error) {
		v, err := f.Parse(s)
		if err != nil {
			err = fmt.Errorf(message, s)
		}
		return v, err
	}, f.Remedy}
}

// Trim removes leading and trailing spaces and control characters, like Java's String.trim.
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}
