package logging

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// readLogDir returns the contents of the files in dir, keyed by name.
func readLogDir(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		files[e.Name()] = string(text)
	}
	return files
}

func write(t *testing.T, f *fileWriter, lines string) {
	t.Helper()
	if n, err := f.Write([]byte(lines)); n != len(lines) || err != nil {
		t.Fatalf("%d bytes of %d, %v", n, len(lines), err)
	}
}

// TestRotationBySize: rotation by size happens at line boundaries and uses the file names of log4j's
// RollingFileAppender.
func TestRotationBySize(t *testing.T) {
	for backups, want := range map[int]map[string]string{
		0: {"a.log": "7\n"},
		1: {"a.log": "7\n", "a.log.1": "5\n6\n"},
		2: {"a.log": "7\n", "a.log.1": "5\n6\n", "a.log.2": "3\n4\n"},
		9: {"a.log": "7\n", "a.log.1": "5\n6\n", "a.log.2": "3\n4\n", "a.log.3": "1\n2\n"},
	} {
		dir := t.TempDir()
		f := &fileWriter{Path: filepath.Join(dir, "new", "a.log"), MaxSize: 3, MaxBackups: backups}
		write(t, f, "1\n2\n3\n") // several files in one call
		f.close()                // the process ends, and another one goes on
		write(t, f, "4\n")
		for _, line := range []string{"5\n", "6\n", "7\n"} {
			write(t, f, line)
		}
		f.close()
		if got := readLogDir(t, filepath.Join(dir, "new")); !maps.Equal(got, want) {
			t.Errorf("%d backups: %q, want %q", backups, got, want)
		}
	}
}

// TestDailyRotation: the lines of an earlier day go to a file with its date, as with log4j's DailyRollingFileAppender.
func TestDailyRotation(t *testing.T) {
	dir := t.TempDir()
	f := &fileWriter{Path: filepath.Join(dir, "a.log"), Daily: true}
	defer f.close()
	write(t, f, "old\n")
	f.close() // the next process knows the day only from the file
	noon := time.Date(2020, 2, 29, 12, 0, 0, 0, time.Local)
	if err := os.Chtimes(f.Path, noon, noon); err != nil {
		t.Fatal(err)
	}
	write(t, f, "new\n"+strings.Repeat("x", 100)+"\n")
	if got := readLogDir(t, dir); len(got) != 2 || got["a.log.2020-02-29"] != "old\n" || !strings.HasPrefix(got["a.log"], "new\n") {
		t.Errorf("%q", got)
	}
}

// TestLoggingSurvivesExternalRotation: logging continues after logrotate or an operator moves, removes or truncates the
// file.
func TestLoggingSurvivesExternalRotation(t *testing.T) {
	dir := t.TempDir()
	f := &fileWriter{Path: filepath.Join(dir, "a.log"), MaxSize: 1 << 20, MaxBackups: 1}
	defer f.close()
	write(t, f, "1\n")
	if err := os.Rename(f.Path, filepath.Join(dir, "moved")); err != nil {
		t.Fatal(err)
	}
	write(t, f, "2\n")
	if err := errors.Join(os.Rename(f.Path, filepath.Join(dir, "second")), os.WriteFile(f.Path, nil, 0o600)); err != nil { // logrotate's create
		t.Fatal(err)
	}
	write(t, f, "in the new file\n")
	if err := os.Truncate(f.Path, 0); err != nil {
		t.Fatal(err)
	}
	write(t, f, "3\n")
	if got := readLogDir(t, dir); got["moved"] != "1\n" || got["second"] != "2\n" || got["a.log"] != "3\n" {
		t.Errorf("%q", got)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	write(t, f, "4\n")
	if got := readLogDir(t, dir); got["a.log"] != "4\n" {
		t.Errorf("%q", got)
	}
}

// TestDailyRotationFollowsTheClock: the file is rotated once for each change of the date, in either direction, and no
// line is lost. The file's mtime never agrees with the test's clock, as can happen just after midnight or on a file
// server with clock skew.
func TestDailyRotationFollowsTheClock(t *testing.T) {
	dir := t.TempDir()
	f := &fileWriter{Path: filepath.Join(dir, "a.log"), Daily: true}
	defer f.close()
	for i, day := range []int{10, 10, 11, 11, 10, 11, 25, 10, 12} {
		synctest.Test(t, func(t *testing.T) { // each bubble's clock starts on January 1, 2000
			time.Sleep(time.Until(time.Date(2000, 1, day, 12, 0, 0, 0, time.Local)))
			write(t, f, fmt.Sprintln(i))
		})
	}
	want := map[string]string{
		"a.log.2000-01-10":   "0\n1\n",
		"a.log.2000-01-11":   "2\n3\n",
		"a.log.2000-01-10.1": "4\n",
		"a.log.2000-01-11.1": "5\n",
		"a.log.2000-01-25":   "6\n",
		"a.log.2000-01-10.2": "7\n",
		"a.log":              "8\n",
	}
	if got := readLogDir(t, dir); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestDailyRotationKeepsExistingFiles: a process that finds a log with an mtime before midnight does not overwrite that
// day's file.
func TestDailyRotationKeepsExistingFiles(t *testing.T) {
	dir := t.TempDir()
	beforeMidnight := time.Date(2020, 2, 29, 23, 59, 59, 0, time.Local)
	for i := range 3 {
		f := &fileWriter{Path: filepath.Join(dir, "a.log"), Daily: true}
		write(t, f, fmt.Sprintln(i))
		f.close()
		if err := os.Chtimes(f.Path, beforeMidnight, beforeMidnight); err != nil {
			t.Fatal(err)
		}
	}
	want := map[string]string{"a.log.2020-02-29": "0\n", "a.log.2020-02-29.1": "1\n", "a.log": "2\n"}
	if got := readLogDir(t, dir); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
