// Package hacluster runs an HA pair of NameNodes under load, and checks that no acknowledged edit is lost.
package hacluster

import (
	"testing"

	"gojn/internal/testing/errtest"
)

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
