// Package harness runs a compat test on its Hadoop releases, and gives it a site and the gojn binary.
package harness

import (
	"testing"

	"gojn/internal/testing/errtest"
)

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
