// Package isolated runs a secure site with its own host names in private Linux namespaces.
package isolated

import (
	"testing"

	"gojn/internal/testing/errtest"
)

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
