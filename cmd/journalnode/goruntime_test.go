package main

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestEnsureMinProcs: GOMAXPROCS is at least minProcs, unless the environment sets it.
func TestEnsureMinProcs(t *testing.T) {
	before := runtime.GOMAXPROCS(1)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
	env := func(set bool) func(string) (string, bool) {
		return func(name string) (string, bool) { return "1", set && name == "GOMAXPROCS" }
	}
	ensureMinProcs(env(true))
	if got := runtime.GOMAXPROCS(0); got != 1 {
		t.Errorf("GOMAXPROCS is %d although the environment sets it to 1", got)
	}
	ensureMinProcs(env(false))
	if got := runtime.GOMAXPROCS(0); got != minProcs {
		t.Errorf("GOMAXPROCS is %d, want %d", got, minProcs)
	}
	runtime.GOMAXPROCS(minProcs + 1)
	ensureMinProcs(env(false))
	if got := runtime.GOMAXPROCS(0); got != minProcs+1 {
		t.Errorf("GOMAXPROCS is %d, which is fewer than the machine has CPUs", got)
	}
}

// TestMemoryLimit: the last -Xmx sets the soft memory limit, unless GOMEMLIMIT is set. A value that is too small is
// raised and a malformed value is ignored, each with a warning.
func TestMemoryLimit(t *testing.T) {
	start := func(t *testing.T, env, args string) (limit float64, warnings string) {
		p := launch(t, strings.Fields(env), append(strings.Fields(args), nodetest.Defines(nodetest.Loopback(t.TempDir()))...)...).awaitReady()
		heap := nodetest.Bean(t, p.web, "java.lang:type=Memory")["HeapMemoryUsage"].(map[string]any)
		return heap["max"].(float64), strings.Join(slices.DeleteFunc(p.log.Matching("level=WARN"), isHostSpecificWarning), "\n")
	}
	none, _ := start(t, "", "")
	const cache = " -Ddfs.ha.tail-edits.in-progress=true -Ddfs.journalnode.edit-cache-size.bytes=1073741824"
	for _, c := range []struct {
		env, args string
		want      float64
		warning   string
	}{
		{"", "-Xmx268435456", 256 << 20, ""},
		{"", "-Xmx400000K", 400000 << 10, ""},
		{"", "-Xmx1t", 1 << 40, ""},
		{"", "-Xmx4G -Xmx1000m -Xms2g -Xmn300m", 1000 << 20, ""},
		{"", "-Xmx1000m -XX:MaxHeapSize=2g", 2 << 30, ""},
		{"GOMEMLIMIT=100MiB", "-Xmx1g", 100 << 20, ""},
		{"GOMEMLIMIT=off", "-Xmx1g", none, ""},
		{"GOMEMLIMIT=", "-Xmx1g", 1 << 30, ""},
		{"", "-Xmx1024", 256 << 20, "-Xmx1024 is too small for a node: the memory limit is raised to 256 MiB"},
		{"", "-Xmx1g" + cache, 3 << 30, "too small for dfs.journalnode.edit-cache-size.bytes"},
		{"", "-Xmx4g" + cache, 4 << 30, ""},
		{"", "-Xmx", none, "-Xmx is ignored"},
		{"", "-Xmx0", none, "-Xmx0 is ignored"},
		{"", "-Xmx1gm", none, "-Xmx1gm is ignored"}, // HADOOP_HEAPSIZE=1g in Hadoop 2
		{"", "-Xmx16777217t", none, "-Xmx16777217t is ignored"},
	} {
		t.Run(c.env+c.args, func(t *testing.T) {
			got, warnings := start(t, c.env, c.args)
			if got != c.want || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
				t.Errorf("limit %.0f and warnings %q, want %.0f and %q", got, warnings, c.want, c.warning)
			}
		})
	}
}
