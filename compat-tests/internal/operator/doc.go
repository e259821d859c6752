// Package operator simulates a person who repairs a cluster with journalnode status and the manual.
package operator

import (
	"testing"

	"gojn/internal/testing/errtest"
)

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
