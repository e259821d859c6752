// Package recovery tests the recovery of the in-progress segment after nodes were killed, fell behind or lost their disks.
package recovery

import (
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/errtest"
)

func TestMain(m *testing.M) { harness.Main(m) }

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
