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

// minProcs is the least GOMAXPROCS. The runtime lets a goroutine compute for 10 ms while others wait, so on a single CPU one download or
// scan would hold up each batch. More processors than CPUs lengthen the slowest batches of many journals.
const minProcs = 2

// tuneGo raises GOMAXPROCS to minProcs, unless the environment sets it. It asks nothing of the kernel, as a site's limits or its filter of
// system calls may stop a process for that.
func tuneGo(lookupEnv func(string) (string, bool)) {
	if _, set := lookupEnv("GOMAXPROCS"); !set && runtime.GOMAXPROCS(0) < minProcs {
		runtime.GOMAXPROCS(minProcs)
	}
}

// minMemoryLimit is the least limit that -Xmx sets. With a limit below what the node holds, the garbage collector would run without
// a pause, and every write would wait for it.
const minMemoryLimit = 256 << 20

// cacheCost is how many bytes the process uses at most for a byte of the edits cache.
const cacheCost = 3

// limitMemory makes an option such as -Xmx1g the runtime's soft memory limit, unless the environment sets one.
func limitMemory(maxHeap string, conf hadoopconf.Options) (warnings []string) {
	if maxHeap == "" || os.Getenv("GOMEMLIMIT") != "" {
		return nil
	}
	limit, ok := parseMaxHeap(maxHeap)
	if !ok {
		return []string{maxHeap + " is ignored: not a size such as 512m or 2g"}
	}
	least, user := int64(minMemoryLimit), "a node"
	if s, err := daemon.ReadSettings(conf); err == nil && s.Cache.Bytes > least/cacheCost { // the start reports the error
		least, user = cacheCost*min(s.Cache.Bytes, math.MaxInt64/cacheCost), "dfs.journalnode.edit-cache-size.bytes"
	}
	debug.SetMemoryLimit(max(limit, least))
	if limit < least {
		return []string{fmt.Sprintf("%s is too small for %s: the memory limit is %d MiB", maxHeap, user, least>>20)}
	}
	return nil
}
