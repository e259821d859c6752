package simtests

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
	"time"

	"gojn/sim-tests/history"
)

var (
	firstSeed = flag.Uint64("sim.seed", 1, "the first seed")
	histories = flag.Int("sim.histories", 2000, "how many seeds to run")
	keepGoing = flag.Bool("sim.all", false, "go on until 50 seeds have failed, and do not shrink them, also for -sim.trace")
	tracing   = flag.Bool("sim.trace", false, "print the calls and the nodes' logs of one seed, shrunk if it fails")
	only      = flag.String("sim.only", "", "run only the seeds whose history, in words, matches this regular expression")
	stride    = flag.Int("sim.stride", 0, "run as one of the processes that share the seeds, with this distance between them")
)

// TestMain limits the process to one processor, on which goroutines switch faster and run in nearly the same order
// every time. Worker processes use the other processors.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(600)
	debug.SetMemoryLimit(2 << 30)
	os.Exit(m.Run())
}

// TestHistories: in every seeded history, the cluster is safe after each step, reports its state accurately, and
// recovers when the faults stop.
func TestHistories(t *testing.T) {
	if *replaying {
		replay(t)
		return
	}
	if *stride > 0 {
		workerMain(t)
		return
	}
	if *tracing {
		h := history.Generate(*firstSeed)
		if r := run(t, h, nil); r.Rule != "" && !*keepGoing {
			h = shrink(t, h, r.Rule)
		}
		if r := run(t, h, os.Stdout); r.Rule != "" {
			t.Fatal(describe(h, r))
		}
		return
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	began, total, failures := time.Now(), newReport(), 0
	runSeeds(t.Context(), self, *firstSeed, *histories, func(f seedResult) bool {
		total.add(f)
		switch {
		case f.Rule == "":
			return true
		case *keepGoing || f.Rule == ruleNoCrash:
			t.Errorf("seed %d: %s: %s", f.Seed, f.Rule, f.Why)
		default:
			t.Error(explain(t, history.Generate(f.Seed), f.result))
		}
		failures++
		return *keepGoing && failures < 50
	})
	t.Log(total.text(time.Since(began)))
	if !t.Failed() && *only == "" && *firstSeed < firstOutageSeed {
		total.checkReached(t)
	}
}

// TestSeedsAreReproducible: running a seed twice gives the same outcomes. A few seeds may differ because goroutines
// that wake at the same instant can run in either order.
func TestSeedsAreReproducible(t *testing.T) {
	const seeds = 60
	var differ []uint64
	for seed := range uint64(seeds) {
		first := run(t, history.Generate(seed), nil)
		if second := run(t, history.Generate(seed), nil); first.digest() != second.digest() {
			differ = append(differ, seed)
		}
	}
	if t.Logf("of %d seeds these went differently: %v", seeds, differ); len(differ) > seeds/10 {
		t.Fail()
	}
}

// ruleNoCrash is violated by a panic, a deadlock or a goroutine that never exits.
const ruleNoCrash = "the process goes on"

// A seedResult is the result that a worker process reports for one seed.
type seedResult struct {
	Seed uint64
	result
}

// workerMain is the body of a worker process started by runSeeds. It runs its share of the seeds and writes the results
// to file descriptor 3.
func workerMain(t *testing.T) {
	debug.SetTraceback("all")
	raiseInitialStackSize(t.Context())
	out, wanted := json.NewEncoder(os.NewFile(3, "findings")), regexp.MustCompile(*only)
	for i := 0; i < *histories; i += *stride {
		seed := *firstSeed + uint64(i)
		h, r := history.Generate(seed), result{}
		watchdog := time.AfterFunc(2*time.Minute, func() { panic("the history does not end") })
		if *only == "" || wanted.MatchString(h.String()) {
			r = run(t, h, nil)
		}
		watchdog.Stop()
		if err := out.Encode(seedResult{seed, r}); err != nil {
			return // The parent has stopped reading.
		}
	}
}

// raiseInitialStackSize parks goroutines with large stacks until ctx is canceled. The runtime sizes new stacks by the
// average of the existing ones, so most goroutines then never have to grow theirs, which saves a tenth of the run time.
func raiseInitialStackSize(ctx context.Context) {
	for range 300 {
		go func() {
			var stack [12 << 10]byte
			<-ctx.Done()
			runtime.KeepAlive(&stack)
		}()
	}
}

// runSeeds distributes count seeds among worker processes of the given test binary, one per processor. It calls report
// with each result and stops early if report returns false.
func runSeeds(ctx context.Context, binary string, first uint64, count int, report func(seedResult) bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	findings, workers := make(chan seedResult), min(runtime.NumCPU(), count)
	var running sync.WaitGroup
	for i := range workers {
		running.Go(func() {
			for seed, end := first+uint64(i), first+uint64(count); seed < end && ctx.Err() == nil; {
				seed = runWorker(ctx, binary, seed, end, workers, findings)
			}
		})
	}
	go func() {
		running.Wait()
		close(findings)
	}()
	for f := range findings {
		if ctx.Err() == nil && !report(f) {
			cancel()
		}
	}
}

// runWorker runs one worker process, forwards its results, and returns the next seed to run. If the worker crashes, its
// current seed is reported as a violation of ruleNoCrash.
func runWorker(ctx context.Context, binary string, seed, end uint64, stride int, findings chan<- seedResult) uint64 {
	cmd := exec.CommandContext(ctx, binary, "-test.run=^TestHistories$", "-test.timeout=0",
		fmt.Sprint("-sim.seed=", seed), fmt.Sprint("-sim.histories=", end-seed), fmt.Sprint("-sim.stride=", stride), "-sim.only="+*only)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	r, w, err := os.Pipe()
	if err == nil {
		defer r.Close()
		cmd.ExtraFiles = []*os.File{w}
		err = cmd.Start()
		_ = w.Close()
	}
	if err == nil {
		for lines := json.NewDecoder(bufio.NewReader(r)); ; seed += uint64(stride) {
			var f seedResult
			if lines.Decode(&f) != nil {
				break
			}
			findings <- f
		}
		err = cmd.Wait()
	}
	if err == nil && seed >= end {
		return seed
	}
	findings <- seedResult{seed, result{Rule: ruleNoCrash, Why: fmt.Sprintf("%v\n%s\n%.6000s", err, history.Generate(seed), &output)}}
	return seed + uint64(stride)
}
