package logging

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"
)

// TestPattern: conversions, widths and dates behave as in log4j's PatternLayout, and unsupported specifiers are
// reported.
func TestPattern(t *testing.T) {
	e := event{Time: time.Date(2026, 3, 4, 5, 6, 7, 8e6, time.FixedZone("CET", 3600)), Level: slog.LevelWarn, logger: Journal, message: "100%"}
	for _, c := range []struct {
		pattern, want string
		unbuilt       []string
	}{
		{"%d{ISO8601} - %-5p [%t:%C{1}@%L] - %m%n", "2026-03-04 05:06:07,008 - WARN  [main:Journal@0] - 100%\n", nil},
		{"%d|%d{absolute}|%d{DATE}", "2026-03-04 05:06:07,008|05:06:07,008|04 Mar 2026 05:06:07,008", nil},
		{"%d{yy/M/d'T'H:mm:ss.S XXX Z z EEE hh a 'o''clock ä'}", "26/3/4T5:06:07.8 +01:00 +0100 CET Wed 05 AM o'clock ä", nil},
		{"%6p|%-8.9c|%c{2}|%c{99}%%%x%X{user}|%p{1}", "  WARN|r.Journal|server.Journal|" + Journal + "%|WARN{1}", nil},
		{"%d{yyyy-ww}%-2Y|%", "2026-  |", []string{"the date field ww", "%-2Y", "%"}},
	} {
		p, _ := parsePattern(c.pattern)
		got := ""
		for _, part := range p {
			got += part(e)
		}
		if unbuilt := UnsupportedSpecifiers(c.pattern, ""); got != c.want || !slices.Equal(unbuilt, c.unbuilt) {
			t.Errorf("%s: %q, without %q", c.pattern, got, unbuilt)
		}
	}
}

// TestPattern_Lines: a line includes the caller's source location, newlines in attributes are escaped, and both the
// logger's level and the appender's threshold filter lines.
func TestPattern_Lines(t *testing.T) {
	var out bytes.Buffer
	log := New(Config{Format: Hadoop, Pattern: "%p (%F:%M(%L)) - %m.%n", Threshold: slog.LevelInfo, Level: slog.LevelError,
		Levels: map[string]slog.Level{"org.apache.hadoop.ipc": slog.LevelDebug}}, &out).Logger()
	log.Warn("below the root's level")
	Named(log, RPCServer).Debug("below the threshold")
	Named(log, RPCServer).Info("closed", "user", "a\nb")
	if want := `^INFO \(pattern_test\.go:TestPattern_Lines\([1-9]\d\)\) - closed user="a\\nb"\.\n$`; !regexp.MustCompile(want).Match(out.Bytes()) {
		t.Errorf("got %q", &out)
	}
}

// TestRotationByDatePattern: a file is rotated when the suffix produced by its DatePattern changes.
func TestRotationByDatePattern(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.log")
	f := &fileWriter{Path: path, Daily: true, DatePattern: "'_'yyyy-MM-dd-HH'.old'"}
	defer f.close()
	before := time.Now().Add(-2 * time.Hour)
	if _, err := f.Write([]byte("one\n")); err != nil || os.Chtimes(path, before, before) != nil {
		t.Fatal(err)
	}
	f.close() // the next process knows the hour only from the file
	_, _ = f.Write([]byte("two\n"))
	if old, err := os.ReadFile(path + before.Format("_2006-01-02-15.old")); string(old) != "one\n" {
		t.Errorf("got %q, %v", old, err)
	}
}

// FuzzPattern: no pattern makes the log panic.
func FuzzPattern(f *testing.F) {
	f.Add("%-999.999999999d{'''}%.0m%l%r%")
	f.Fuzz(func(_ *testing.T, pattern string) {
		New(Config{Format: Hadoop, Pattern: pattern}, &bytes.Buffer{}).Logger().Info("ä")
	})
}
