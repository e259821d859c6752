// Package nodeset drives JournalNodes without a NameNode: by RPC, by HTTP and with gojn's commands.
package nodeset

import (
	"testing"

	"gojn/internal/testing/errtest"
)

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
