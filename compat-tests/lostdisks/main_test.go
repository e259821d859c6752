// Package lostdisks tests how an operator recovers after most nodes have lost their disks, or were reverted to a snapshot.
package lostdisks

import (
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/errtest"
)

func TestMain(m *testing.M) { harness.Main(m) }

var check = errtest.Must
