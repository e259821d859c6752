//go:build !linux

package jmx

func readSystem() system { return system{memory: -1} }

// ResidentBytes is known only on Linux.
func ResidentBytes() (bytes int64, ok bool) { return 0, false }
