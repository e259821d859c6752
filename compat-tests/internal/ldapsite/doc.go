// Package ldapsite runs JournalNodes that get their users' groups from an LDAP server.
package ldapsite

import (
	"testing"

	"gojn/internal/testing/errtest"
)

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
