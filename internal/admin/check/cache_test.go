package check

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/admin/javanode"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

// TestEditsCacheWithTwoJournals: the check warns unless gojn's shared edits cache is as large as the Java JournalNode's
// two per-journal caches together.
func TestEditsCacheWithTwoJournals(t *testing.T) {
	const sizeKey = "dfs.journalnode.edit-cache-size.bytes"
	m := newFakeMachine(t)
	m.addJavaNode(100, m.conf, []int{rpcPort}, "-- -D dfs.ha.tail-edits.in-progress=true -D "+sizeKey+"=1000000")
	for _, journal := range []string{"ns1", "ns2"} {
		nodetest.Must(t, os.MkdirAll(filepath.Join(m.edits, journal, "current"), 0o755))
	}
	for size, wantWarning := range map[string]bool{"1000000": true, "1999999": true, "2000000": false} {
		o := m.options()
		o.Conf.Defines = []hadoopconf.KV{
			{Key: "dfs.ha.tail-edits.in-progress", Value: "true"},
			{Key: sizeKey, Value: size},
		}
		findings := runWithProc(t.Context(), o, m.proc)
		warned := slices.ContainsFunc(findings, func(f Finding) bool {
			return f.Verdict == Warning && strings.HasSuffix(f.Text, "start gojn with -D"+sizeKey+"=2000000")
		})
		if warned != wantWarning {
			t.Errorf("cache of %s bytes: warned = %t, want %t; findings: %v", size, warned, wantWarning, findings)
		}
	}
}

// TestJavaCacheLimitDependsOnRelease: a cache that is sized as a fraction of the heap exceeds 2 GiB only since Hadoop 3.5.
func TestJavaCacheLimitDependsOnRelease(t *testing.T) {
	keys := map[string]javanode.Value{cacheSizeKeyPrefix + "fraction": {Text: "0.5f"}}
	for release, want := range map[string]int64{"3.4.2": math.MaxInt32, "3.5.0": 4 << 30} {
		r := runningNode{config: &javaConfig{release: release, keys: keys}, httpInfo: &javanode.HTTPInfo{MaxHeap: 8 << 30}}
		if got, known := r.cacheBytes(); got != want || !known {
			t.Errorf("Hadoop %s: got %d, %t; want %d, true", release, got, known, want)
		}
	}
}
