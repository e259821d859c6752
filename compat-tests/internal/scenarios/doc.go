// Package scenarios has the scenarios that several topics run, for example with and without Kerberos.
package scenarios

import (
	"testing"

	"gojn/internal/testing/errtest"
)

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
