package logging

import (
	"errors"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"
)

// TestFormats: all formats write the same entry and use log4j's level names. The Hadoop format adds the logger name.
func TestFormats(t *testing.T) {
	for _, c := range []struct {
		format Format
		want   string
	}{
		{Text, `^time=\S+ level=FATAL msg="a disk" jid=ns1 error="two words" took=1.5s\n$`},
		{JSON, `^\{"time":"[^"]+","level":"FATAL","msg":"a disk","jid":"ns1","error":"two words","took":"1.5s"\}\n$`},
		{Hadoop, `^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} FATAL org\.apache\.hadoop\.hdfs\.qjournal\.server\.Journal: a disk jid=ns1 ` +
			`error="two words" took=1\.5s\n$`},
	} {
		var out strings.Builder
		log := Named(New(Config{Format: c.format}, &out).Logger().With("jid", "ns1"), Journal)
		log.Log(t.Context(), LevelFatal, "a disk", "error", errors.New("two words"), "took", 1500*time.Millisecond)
		if !regexp.MustCompile(c.want).MatchString(out.String()) {
			t.Errorf("%s: %q", c.format, out.String())
		}
	}
}

// TestHadoopLayoutEscapesNewlines: newlines in client input cannot forge a log entry, and stack traces are indented as
// in Java.
func TestHadoopLayoutEscapesNewlines(t *testing.T) {
	var out strings.Builder
	log := New(Config{Format: Hadoop}, &out).Logger()
	const entry = "2026-01-02 03:04:05,678 INFO x: y"
	log.Info("user a\n"+entry, "name", "b\n"+entry, "stack", "main.main()\n\tmain.go:7\n"+entry)
	log.Info("plain")
	lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	if len(lines) != 5 || !strings.Contains(lines[0], `a\n2026`) || !strings.Contains(lines[0], `name="b\n2026`) ||
		lines[1] != "\tmain.main()" || lines[2] != "\tmain.go:7" || lines[3] != "\t"+entry || !strings.HasSuffix(lines[4], "JournalNode: plain") {
		t.Errorf("%q", lines)
	}
}

// TestCounts: lines are counted by level, except for lines that the logger's level filters out.
func TestCounts(t *testing.T) {
	l := New(Config{Level: slog.LevelInfo}, &strings.Builder{})
	l.Fatal("")
	for range 2 {
		l.Logger().Error("")
	}
	for range 3 {
		Named(l.Logger(), Syncer).Warn("")
	}
	l.Logger().Info("")
	l.Logger().Debug("")
	if got, want := l.Counts(), (Counts{Fatal: 1, Error: 2, Warn: 3, Info: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}
