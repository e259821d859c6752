// Package mounts finds out how the file system of a path is mounted.
package mounts

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Remedy returns what to do about an error of writing in dir: otherwise, unless the mount is read-only. Under systemd that is usually the
// unit's sandbox, which no operator sees from a shell.
func Remedy(err error, dir, otherwise string) string {
	if !errors.Is(err, syscall.EROFS) {
		return otherwise
	}
	return fmt.Sprintf("%s is mounted read-only for this process: under systemd, create the directory and add ReadWritePaths=%s to a drop-in "+
		"of gojn's unit; otherwise check the mount and dmesg", pointOf(dir), dir)
}

// pointOf returns the mount point above a path, which need not exist.
func pointOf(path string) string {
	table, _ := os.ReadFile("/proc/self/mountinfo") // without it the answer is /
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
