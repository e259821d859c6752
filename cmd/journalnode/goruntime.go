package main

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
)

// minProcs is the minimum GOMAXPROCS. The Go scheduler lets a goroutine run for 10 ms while others wait, so with a
// value of 1 a single download or scan would delay every batch of edits. The minimum is no higher because exceeding the
// number of CPUs increases the tail latency of writes on a node with many journals.
const minProcs = 2

// ensureMinProcs raises GOMAXPROCS to at least minProcs, unless the environment sets it.
func ensureMinProcs(lookupEnv func(string) (string, bool)) {
	if _, set := lookupEnv("GOMAXPROCS"); !set && runtime.GOMAXPROCS(0) < minProcs {
		runtime.GOMAXPROCS(minProcs)
	}
}

// minMemoryLimit is the lowest memory limit that -Xmx can set. With a limit below the size of the live heap, the
// garbage collector would run continuously and delay every write.
const minMemoryLimit = 256 << 20

// memoryPerCacheByte is the maximum number of bytes of memory that the process uses per byte of the edits cache.
const memoryPerCacheByte = 3

// limitMemory sets the Go runtime's soft memory limit from a JVM option such as -Xmx1g, unless GOMEMLIMIT is set. A
// limit that is too low for the node or its edits cache is raised, with a warning.
func limitMemory(maxHeap string, conf hadoopconf.Options) (warnings []string) {
	if maxHeap == "" || os.Getenv("GOMEMLIMIT") != "" {
		return nil
	}
	limit, ok := parseMaxHeap(maxHeap)
	if !ok {
		return []string{maxHeap + " is ignored: not a size such as 512m or 2g"}
	}
	minimum := int64(minMemoryLimit)
	neededBy := "a node"
	s, err := daemon.ReadSettings(conf) // errors are reported later, during startup
	if err == nil && s.Cache.Bytes > minimum/memoryPerCacheByte {
		minimum = memoryPerCacheByte * min(s.Cache.Bytes, math.MaxInt64/memoryPerCacheByte)
		neededBy = "dfs.journalnode.edit-cache-size.bytes"
	}
	debug.SetMemoryLimit(max(limit, minimum))
	if limit < minimum {
		return []string{fmt.Sprintf("%s is too small for %s: the memory limit is raised to %d MiB", maxHeap, neededBy, minimum>>20)}
	}
	return nil
}
