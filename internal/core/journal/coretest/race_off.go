//go:build !race

package coretest

// Race reports whether the race detector is on.
const Race = false
