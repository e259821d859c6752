package nodetest

import (
	"os"
	"testing"

	"gojn/storage/editlog"
)

// ScanSegment reads a segment's file.
func ScanSegment(t *testing.T, name string) editlog.Scan {
	t.Helper()
	f, err := os.Open(name)
	Must(t, err)
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	Must(t, err)
	scan, err := editlog.ScanSegment(f, info.Size())
	Must(t, err)
	return scan
}
