package smallworlds

import (
	"errors"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
)

// memoryLimit bounds the live heap of all searches in the process, so that a world that is too large fails instead of starving the machine.
var memoryLimit uint64 = 8 << 30

var errTooLarge = errors.New("the search needs more memory than memoryLimit allows; make the world smaller")

// memoryCheckInterval is the number of expanded situations after which a search checks the heap again.
const memoryCheckInterval = 1 << 12

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // By default, collections take a quarter of the time.
	debug.SetMemoryLimit(int64(memoryLimit + memoryLimit/4))
	os.Exit(m.Run())
}

// liveHeap returns the number of bytes that the last garbage collection found in use.
func liveHeap() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

func TestSearchStopsAtMemoryLimit(t *testing.T) {
	defer func(limit uint64) { memoryLimit = limit }(memoryLimit)
	memoryLimit = 0
	runtime.GC()
	w := worlds[0]
	x := newSearch(w)
	defer x.abortCalls()
	if err := x.explore(x.begin(w.sample[0])); !errors.Is(err, errTooLarge) {
		t.Errorf("the search ended with %v after %d situations", err, len(x.queue))
	}
}
