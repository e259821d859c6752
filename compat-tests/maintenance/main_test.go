// Package maintenance runs the procedures of docs/operations.md, which replace, restart, add and remove nodes under load.
package maintenance

import (
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/errtest"
)

func TestMain(m *testing.M) { harness.Main(m) }

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
