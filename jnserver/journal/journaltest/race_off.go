//go:build !race

package journaltest

// Race reports whether the race detector is on.
const Race = false
