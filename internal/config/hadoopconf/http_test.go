package hadoopconf_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

// TestKey_HTTPLimits: a value of 0 or less disables the idle timeout, but selects the default for the header size
// limit.
func TestKey_HTTPLimits(t *testing.T) {
	http := read(t, r34, "hadoop.http.idle_timeout.ms", "5", "hadoop.http.max.request.header.size", "6",
		"hadoop.http.socket.backlog.size", "7").HTTP
	if http.IdleTimeout != 5*time.Millisecond || http.MaxRequestHeaderSize != 6 || http.SocketBacklog != 7 {
		t.Errorf("got %+v", http)
	}
	if d := read(t, r34, "hadoop.http.idle_timeout.ms", "-1").HTTP.IdleTimeout; d != 0 {
		t.Errorf("idle -1: %v", d)
	}
	_, warnings, err := tryRead(t, r34, "hadoop.http.max.request.header.size", "0")
	wantWarning(t, warnings, err, "hadoop.http.max.request.header.size", "0", "must be at least 1")
}

// TestKey_HTTPHeaders: hadoop.http.header.<name> defines a response header, and its value cannot inject a second header
// (HttpServer2.setHeaders).
func TestKey_HTTPHeaders(t *testing.T) {
	j, warnings, err := tryRead(t, r34, "hadoop.http.header.X-B", "2", "hadoop.http.header.A_a", "${hadoop.tmp.dir}",
		"hadoop.tmp.dir", "/t", "hadoop.http.header.bad name", "x")
	if err != nil || len(warnings) != 1 || warnings[0].Key != "hadoop.http.header.bad name" {
		t.Fatalf("warnings %v, error %v", warnings, err)
	}
	want := []hadoopconf.Header{{Name: "A_a", Value: "/t"}, {Name: "X-B", Value: "2"}}
	if diff := cmp.Diff(want, j.HTTP.Headers); diff != "" {
		t.Error(diff)
	}
	got := read(t, r34, "hadoop.http.header.X", "\n  a\r\nSet-Cookie: b\n").HTTP.Headers
	if diff := cmp.Diff([]hadoopconf.Header{{Name: "X", Value: "a  Set-Cookie: b"}}, got); diff != "" {
		t.Errorf("a value on several lines: %s", diff)
	}
}

// TestKey_XFrame: X-FRAME-OPTIONS has three valid values, and any other value selects the default
// (HttpServer2.XFrameOption.getEnum).
func TestKey_XFrame(t *testing.T) {
	for _, release := range []compat.Release{r27, r34} {
		if got := read(t, release).HTTP.FrameOptions; got != "SAMEORIGIN" {
			t.Errorf("by default: %q", got)
		}
	}
	for _, value := range []string{"DENY", "SAMEORIGIN", "ALLOW-FROM"} {
		if got := read(t, r34, "dfs.xframe.value", " "+value+"\n").HTTP.FrameOptions; got != value {
			t.Errorf("%s: %q", value, got)
		}
		if got := read(t, r34, "dfs.xframe.value", value, "dfs.xframe.enabled", "false").HTTP.FrameOptions; got != "" {
			t.Errorf("%s, switched off: %q", value, got)
		}
	}
	for _, value := range []string{"", "ALLOWFROM", "ALLOW-FROM http://a", "x"} {
		for _, enabled := range []string{"true", "false"} { // Java looks at the value first
			j, warnings, err := tryRead(t, r34, "dfs.xframe.value", value, "dfs.xframe.enabled", enabled)
			wantWarning(t, warnings, err, "dfs.xframe.value", value, "unknown value: the default SAMEORIGIN applies")
			if want := map[string]string{"true": "SAMEORIGIN"}[enabled]; j.HTTP.FrameOptions != want {
				t.Errorf("%q, enabled %s: %q", value, enabled, j.HTTP.FrameOptions)
			}
		}
	}
}

// TestKey_JMXNaNFilter: hadoop.http.jmx.nan-filter.enabled is a boolean (JMXJsonServlet.init).
func TestKey_JMXNaNFilter(t *testing.T) {
	for value, want := range map[string]bool{"true": true, " TRUE ": true, "false": false} {
		if got := read(t, r34, "hadoop.http.jmx.nan-filter.enabled", value).HTTP.JMXNaNFilter; got != want {
			t.Errorf("%q: %t", value, got)
		}
	}
}
