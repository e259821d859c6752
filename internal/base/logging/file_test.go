package logging

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// logDir returns the files of a directory.
func logDir(t *testing.T, dir string) map[string]string {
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

// TestFile_Size: files are rotated by size with the names of log4j's RollingFileAppender, between lines.
func TestFile_Size(t *testing.T) {
	for backups, want := range map[int]map[string]string{
		0: {"a.log": "7\n"},
		1: {"a.log": "7\n", "a.log.1": "5\n6\n"},
		2: {"a.log": "7\n", "a.log.1": "5\n6\n", "a.log.2": "3\n4\n"},
		9: {"a.log": "7\n", "a.log.1": "5\n6\n", "a.log.2": "3\n4\n", "a.log.3": "1\n2\n"},
	} {
		dir := t.TempDir()
		f := &fileWriter{File: File{Path: filepath.Join(dir, "new", "a.log"), MaxSize: 3, MaxBackups: backups}}
		write(t, f, "1\n2\n3\n") // several files in one call
		f.close()                // the process ends, and another one goes on
		write(t, f, "4\n")
		for _, line := range []string{"5\n", "6\n", "7\n"} {
			write(t, f, line)
		}
		f.close()
		if got := logDir(t, filepath.Join(dir, "new")); !maps.Equal(got, want) {
			t.Errorf("%d backups: %q, want %q", backups, got, want)
		}
	}
}

// TestFile_Daily: the lines of an earlier day go to a file with its date, as with log4j's DailyRollingFileAppender.
func TestFile_Daily(t *testing.T) {
	dir := t.TempDir()
	f := &fileWriter{File: File{Path: filepath.Join(dir, "a.log"), Daily: true}}
	defer f.close()
	write(t, f, "old\n")
	noon := time.Date(2020, 2, 29, 12, 0, 0, 0, time.Local)
	if err := os.Chtimes(f.Path, noon, noon); err != nil {
		t.Fatal(err)
	}
	write(t, f, "new\n"+strings.Repeat("x", 100)+"\n")
	if got := logDir(t, dir); len(got) != 2 || got["a.log.2020-02-29"] != "old\n" || !strings.HasPrefix(got["a.log"], "new\n") {
		t.Errorf("%q", got)
	}
}

// TestFile_Moved: a file that logrotate or an operator moves away, removes or truncates is no end of the log.
func TestFile_Moved(t *testing.T) {
	dir := t.TempDir()
	f := &fileWriter{File: File{Path: filepath.Join(dir, "a.log"), MaxSize: 1 << 20, MaxBackups: 1}}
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
	if got := logDir(t, dir); got["moved"] != "1\n" || got["second"] != "2\n" || got["a.log"] != "3\n" {
		t.Errorf("%q", got)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	write(t, f, "4\n")
	if got := logDir(t, dir); got["a.log"] != "4\n" {
		t.Errorf("%q", got)
	}
}
