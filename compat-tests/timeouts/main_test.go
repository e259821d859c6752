// Package timeouts tests slow or unresponsive DNS, LDAP, KDCs and hosts, and slow HTTP clients.
package timeouts

import (
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/errtest"
)

func TestMain(m *testing.M) { harness.Main(m) }

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
