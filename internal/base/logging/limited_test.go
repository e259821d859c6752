package logging

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

// TestRepeatedLinesAreSuppressed: a repeated key and cause is logged once per interval, with the number of suppressed
// lines.
func TestRepeatedLinesAreSuppressed(t *testing.T) {
	var out strings.Builder
	plain := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == slog.LevelKey {
			return slog.Attr{}
		}
		return a
	}
	now := time.Unix(0, 0)
	l := NewLimited(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: plain})), time.Minute, 3, func() time.Time { return now })
	for _, step := range []struct {
		after      time.Duration
		key, cause string
		want       string
	}{
		{0, "a", "", "msg=a\n"},
		{time.Second, "a", "", ""},
		{0, "b", "", "msg=b\n"},
		{58 * time.Second, "a", "", ""},
		{time.Second, "a", "", "msg=a suppressed=2\n"},
		{0, "a", "other", "msg=a\n"},
		{0, "c", "", "msg=c\n"},
		{0, "d", "", "msg=d\n"}, // with all that follow, one key
		{0, "e", "", ""},
		{2 * time.Minute, "e", "", "msg=e\n"},
	} {
		now = now.Add(step.after)
		out.Reset()
		l.LogCause(slog.LevelInfo, step.key, step.cause, step.key)
		if out.String() != step.want {
			t.Errorf("%s %s: logged %q, want %q", step.key, step.cause, out.String(), step.want)
		}
	}
	if !l.Forget("e") || l.Forget("e") {
		t.Error("the end of a logged problem is due once")
	}
	if !l.Log(slog.LevelInfo, "e", "e") {
		t.Error("a problem that comes back was not logged")
	}
}
