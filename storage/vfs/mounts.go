package vfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// MountRemedy returns advice for an operator about err, an error from writing in dir. If the file system is read-only, the
// advice points to systemd's sandbox, which is the usual cause and is not visible from a shell. For any other error,
// Remedy returns fallback.
func MountRemedy(err error, dir, fallback string) string {
	if !errors.Is(err, syscall.EROFS) {
		return fallback
	}
	return fmt.Sprintf("%s is mounted read-only for this process: under systemd, create the directory and add "+
		"ReadWritePaths=%s to a drop-in of gojn's unit; otherwise check the mount and dmesg", mountPointOf(dir), dir)
}

// mountPointOf returns the mount point of the file system that contains path. The path need not exist.
func mountPointOf(path string) string {
	table, _ := os.ReadFile("/proc/self/mountinfo") // on error, the search below ends at the root
	points := map[string]bool{}
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 4 {
			points[strings.ReplaceAll(fields[4], `\040`, " ")] = true
		}
	}
	for ; ; path = filepath.Dir(path) {
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			path = resolved
		}
		if points[path] || path == filepath.Dir(path) {
			return path
		}
	}
}
