// Package troubleshooting causes the outages of docs/troubleshooting.md, and follows each answer on that page. The answers
// about lost disks and about formats have their own topics, lostdisks and format.
package troubleshooting

import (
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/errtest"
)

func TestMain(m *testing.M) { harness.Main(m) }

var check = errtest.Must

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }
