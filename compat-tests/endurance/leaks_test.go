package endurance

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
)

// usage holds a node's resident memory in KiB, its number of file descriptors, and its number of goroutines.
type usage [3]int

func usageOf(t *testing.T, j *hadoop.JournalNode) (u usage) {
	t.Helper()
	u[0] = int(must(j.ResidentBytes())(t) >> 10)
	u[1] = len(must(os.ReadDir(fmt.Sprintf("/proc/%d/fd", j.PID())))(t))
	request := must(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+j.HTTP+"/stacks", nil))(t)
	request.Close = true
	answer, err := http.DefaultClient.Do(request)
	check(t, err)
	defer answer.Body.Close()
	must(fmt.Fscanf(answer.Body, "Process Thread Dump: \n%d active threads", &u[2]))(t)
	return u
}

// leaks describes the resources whose median use grew by more than a margin from the first quarter of the samples to
// the last. An hour has about 300 rolls, 150 faults, and 50 checkpoints, so leaking one descriptor or goroutine at any
// of these exceeds the margin.
func leaks(samples []usage) (problems []string) {
	quarter := len(samples) / 4
	if quarter < 2 {
		return []string{"too few samples"}
	}
	for i, q := range []struct {
		name   string
		margin int
	}{{"KiB of memory", 4 << 10}, {"descriptors", 4}, {"goroutines", 4}} {
		median := func(samples []usage) int {
			return slices.SortedFunc(slices.Values(samples), func(a, b usage) int { return a[i] - b[i] })[quarter/2][i]
		}
		if first, last := median(samples[:quarter]), median(samples[len(samples)-quarter:]); last > first+q.margin {
			problems = append(problems, fmt.Sprintf("%d %s in the first quarter, %d in the last", first, q.name, last))
		}
	}
	return problems
}

// TestLeaksAreFound: the check of TestEndurance finds a slow leak of each kind, and is not misled by a peak.
func TestLeaksAreFound(t *testing.T) {
	for kind, perEvent := range []int{100, 1, 1} {
		level, leaking := make([]usage, 80), make([]usage, 80)
		level[78][kind] = 1 << 20
		for i := range leaking {
			leaking[i][kind] = i * perEvent
		}
		if got := leaks(level); got != nil {
			t.Errorf("a peak: %q", got)
		}
		if got := leaks(leaking); len(got) != 1 {
			t.Errorf("a leak of kind %d: %q", kind, got)
		}
	}
}
