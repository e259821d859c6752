package check

import "time"

// A BenchVerdict states whether a disk is suitable for edits, and why.
type BenchVerdict struct {
	OK     bool   `json:"ok"`
	Rating string `json:"verdict"`
	Reason string `json:"reason"`
}

// failoverTimeoutAdvice recommends the timeout that lets a failover succeed even if every flush takes three seconds. See
// TestDisks_SlowFlushesWithZKFC.
const failoverTimeoutAdvice = ". Until the disk is faster, failovers need a longer timeout in the NameNodes' core-site.xml: " +
	"ha.failover-controller.graceful-fence.rpc-timeout.ms=30000 (see operations.md#slow-disks)"

// JudgeBench rates the result of [Bench.Measure] by the single-client latency and the longest sync of any run. A non-empty
// caution explains why the file system is unsafe, and overrides the measurements.
func JudgeBench(runs []RunBench, caution string) BenchVerdict {
	small := runs[0]
	longest := time.Duration(0)
	for _, r := range runs {
		longest = max(longest, r.Max)
	}
	switch {
	case caution != "":
		return BenchVerdict{false, "unsafe", caution}
	case longest > time.Second: // Hadoop's Journal.WARN_SYNC_MILLIS_THRESHOLD
		return BenchVerdict{false, "too slow", "a sync took over a second, and a NameNode aborts if a majority of " +
			"the JournalNodes needs 20 seconds for a write; use a dedicated disk for the edits" + failoverTimeoutAdvice}
	case small.P50 > 20*time.Millisecond || small.P99 > 100*time.Millisecond:
		return BenchVerdict{false, "too slow", "small syncs take over 20 ms, or over 100 ms at the 99th percentile; " +
			"use an SSD, or a dedicated disk" + failoverTimeoutAdvice}
	case small.P50 > 2*time.Millisecond || small.P99 > 10*time.Millisecond:
		return BenchVerdict{true, "usable", "small syncs take over 2 ms, or over 10 ms at the 99th percentile; " +
			"jobs with many small files will be slower"}
	case small.P50 < 20*time.Microsecond:
		return BenchVerdict{true, "good", "syncs are suspiciously fast: make sure that no write cache ignores syncs"}
	}
	return BenchVerdict{true, "good", "small syncs take at most 2 ms, and at most 10 ms at the 99th percentile"}
}
