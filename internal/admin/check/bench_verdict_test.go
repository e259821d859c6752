package check

import (
	"strings"
	"testing"
	"time"
)

func TestJudge(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct {
		p50, p99, longest time.Duration
		caution, want     string
		ok                bool
	}{
		{2 * ms, 10 * ms, 1000 * ms, "", "good: small", true},
		{ms / 100, ms, ms, "", "good: syncs are suspiciously", true},
		{3 * ms, 3 * ms, 0, "", "usable", true},
		{ms, 100 * ms, 0, "", "usable", true},
		{21 * ms, 21 * ms, 0, "", "too slow", false},
		{ms, 101 * ms, 0, "", "too slow", false},
		{ms, ms, 1001 * ms, "", "too slow", false},
		{ms, ms, ms, "in memory", "unsafe: in memory", false},
	} {
		v := JudgeBench([]RunBench{{P50: tt.p50, P99: tt.p99}, {Max: tt.longest}}, tt.caution)
		if v.OK != tt.ok || !strings.HasPrefix(v.Rating+": "+v.Reason, tt.want) {
			t.Errorf("%v: %v", tt, v)
		}
	}
}
