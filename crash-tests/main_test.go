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

// The heap is small and the garbage are disks of megabytes: at the default the collector is what runs most.
func TestMain(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800)
	}
	os.Exit(m.Run())
}

// each runs do for each of list, some at a time.
func each[T any](list []T, do func(T)) {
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

// padding is the size with which a segment begins. Most of the tests' time goes into copying and reading it, so -short takes less.
func padding() int {
	if testing.Short() {
		return 16 << 10
	}
	return editlog.PreallocateSize
}

// sample returns the first operation to try in a scenario and the step to the next: all of them, or with -short one in oneIn. Scenarios
// begin at different operations, so that together they reach each of the operations that they share.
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

// replay is the command that does again what this test, or subtest, does.
func replay(t *testing.T, flags ...string) string {
	t.Helper()
	var parts []string
	for _, part := range strings.Split(t.Name(), "/") {
		parts = append(parts, "^"+regexp.QuoteMeta(part)+"$")
	}
	command := fmt.Sprintf("go test ./crash-tests -run '%s'", strings.Join(parts, "/"))
	if *crashSeed != 0 && !strings.HasPrefix(t.Name(), "TestRandomHistories") {
		flags = append(flags, fmt.Sprintf("-crash.seed=%d", *crashSeed))
	}
	if testing.Short() { // what a cut leaves depends on the cuts before it
		flags = append(flags, "-short")
	}
	return strings.Join(append([]string{command}, flags...), " ")
}
