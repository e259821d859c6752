// Package protocol compares gojn's RPCs, its /getJournal and its bytes on disk with the Java JournalNode's.
package protocol

import (
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/errtest"
)

func TestMain(m *testing.M) { harness.Main(m) }

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
