//go:build race

package journaltest

// Race reports whether the race detector is on, which makes reading files in memory slow.
const Race = true
