package crashtests

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"

	"gojn/storage/editlog"
)

// TestMain makes garbage collection less frequent. The live heap is small and each discarded disk takes megabytes, so
// the collector would otherwise dominate the run time.
func TestMain(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800)
	}
	debug.SetMemoryLimit(2 << 30)
	os.Exit(m.Run())
}

// forEachParallel calls do for every element of list on GOMAXPROCS goroutines, and waits for the calls to finish.
func forEachParallel[T any](list []T, do func(T)) {
	work := make(chan T)
	var wg sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for item := range work {
				do(item)
			}
		})
	}
	for _, item := range list {
		work <- item
	}
	close(work)
	wg.Wait()
}

// padding returns the initial size of a segment file. Copying and reading padding dominates the run time, so -short
// uses less.
func padding() int {
	if testing.Short() {
		return 16 << 10
	}
	return editlog.PreallocateSize
}

// sample returns the index of the first operation to test in a scenario, and the stride. Normally every operation is
// tested; with -short, the stride is oneIn. Scenarios start at different offsets, so that together they cover the
// operations that they share.
func sample(scenario string, oneIn uint64) (first, step int) {
	if testing.Short() && *crashAt == 0 {
		return 1 + int((seedOf(scenario)+*crashSeed)%oneIn), int(oneIn)
	}
	return 1, 1
}

var (
	crashSeed = flag.Uint64("crash.seed", 0,
		"the first seed of TestRandomHistories, if not 1; in the other tests it changes what a power cut leaves")
	crashAt   = flag.Int("crash.at", 0, "let TestEachFault and TestEachHang try only the operation of this number")
	crashSync = flag.String("crash.sync", "", "let TestEachSyncIsNeeded skip only this sync, with or without lines")
)

// replayCommand returns the command line that reruns the current test or subtest.
func replayCommand(t *testing.T, flags ...string) string {
	t.Helper()
	var parts []string
	for part := range strings.SplitSeq(t.Name(), "/") {
		parts = append(parts, "^"+regexp.QuoteMeta(part)+"$")
	}
	command := fmt.Sprintf("go test ./crash-tests -run '%s'", strings.Join(parts, "/"))
	if *crashSeed != 0 && !strings.HasPrefix(t.Name(), "TestRandomHistories") {
		flags = append(flags, fmt.Sprintf("-crash.seed=%d", *crashSeed))
	}
	if testing.Short() { // The random result of a power cut depends on the cuts before it.
		flags = append(flags, "-short")
	}
	return strings.Join(append([]string{command}, flags...), " ")
}
