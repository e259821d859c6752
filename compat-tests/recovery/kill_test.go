package recovery

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/wire"
)

// The kill tests repeatedly send SIGKILL to real JournalNode processes at random moments, and compare their files and
// responses with a history that another process keeps. The seed determines the actions, the victims, and the timing of
// each kill. How far the kernel has progressed by then still varies between runs.
var (
	killSeed   = flag.Uint64("kill.seed", 1, "the plan of the kill tests")
	killRounds = flag.Int("kill.rounds", 30, "how many rounds of kills TestKill_Quorum has")
)

// A victim is a JournalNode that the test kills repeatedly.
type victim struct {
	*hadoop.JournalNode
	t      *testing.T
	starts []time.Duration
	kills  int
	// downloads counts the recovery downloads of the processes that have been killed.
	downloads int
}

// newKillSite returns a site for a test that starts hundreds of processes. On failure, it prints only the latest log of
// each node.
func newKillSite(t *testing.T, install *hadoop.Installation, nodes func() []*victim) *hadoop.Site {
	t.Helper()
	dir := harness.SiteDir(t)
	site := must(hadoop.NewSite(dir, install))(t)
	t.Cleanup(func() {
		site.Close()
		if t.Failed() {
			for _, v := range nodes() {
				if v != nil && v.Process != nil {
					t.Log(v.Tail(40))
				}
			}
		}
	})
	return site
}

func newVictim(t *testing.T, site *hadoop.Site, name, binary string) *victim {
	t.Helper()
	return &victim{t: t, JournalNode: must(site.JournalNode(name, harness.KindUnderTest(), binary, nil))(t)}
}

// launch starts the process and does not wait for it.
func (v *victim) launch() {
	v.t.Helper()
	check(v.t, v.Launch())
}

// kill sends SIGKILL to the process, and checks that it had not already exited or logged a panic or an error.
func (v *victim) kill() {
	v.t.Helper()
	v.Kill()
	v.kills++
	v.checkKilled()
}

// checkKilled checks that the process died from a signal and logged no panic or error. It also counts the process's
// downloads.
func (v *victim) checkKilled() {
	v.t.Helper()
	code := must(v.ExitCode(context.Background()))(v.t)
	v.downloads += downloadsIn(v)
	for line := range strings.Lines(v.FullLog()) {
		for _, sign := range []string{"panic:", "fatal error:", "goroutine ", "level=ERROR"} {
			if strings.Contains(line, sign) && !strings.Contains(line, "TEST BUILD") {
				v.t.Errorf("%s has logged %s", v.Name, line)
			}
		}
	}
	if code != -1 {
		v.t.Errorf("%s ended with %d, and not by our kill\n%s", v.Name, code, v.Tail(60))
	}
}

// dial waits until the process responds to an RPC, records its startup time, and returns the connection.
func (v *victim) dial(ctx context.Context, jid string) *wire.Client {
	v.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		client, err := wire.Dial(ctx, v.RPC, wire.QJournalProtocol, "hdfs")
		if err == nil {
			if _, err = client.Call("isFormatted", wire.Message{}.Bytes(1, wire.JournalID(jid))); err == nil {
				v.starts = append(v.starts, time.Since(v.Started))
				return client
			}
			_ = client.Close() // The call has already failed.
		}
		if !v.Running() {
			v.t.Fatalf("%s has ended by itself\n%s", v.Name, v.Tail(60))
		}
		if time.Now().After(end) || ctx.Err() != nil {
			v.t.Fatalf("%s does not answer: %v\n%s", v.Name, err, v.Tail(60))
		}
	}
}

// start launches the process and waits until it responds.
func (v *victim) start(ctx context.Context, jid string) {
	v.t.Helper()
	v.launch()
	check(v.t, v.dial(ctx, jid).Close())
}

// descriptors returns the number of file descriptors that the process has open.
func (v *victim) descriptors() int {
	v.t.Helper()
	return len(must(os.ReadDir(fmt.Sprintf("/proc/%d/fd", v.PID())))(v.t))
}

// startTimes summarizes how long the processes took to respond to their first call.
func startTimes(victims ...*victim) string {
	var all []time.Duration
	for _, v := range victims {
		all = append(all, v.starts...)
	}
	if len(all) == 0 {
		return "none was waited for"
	}
	slices.Sort(all)
	round := func(d time.Duration) time.Duration { return d.Round(100 * time.Microsecond) }
	return fmt.Sprintf("first answer after a start: %v median, %v of 99 %%, %v at most, of %d",
		round(all[len(all)/2]), round(all[len(all)*99/100]), round(all[len(all)-1]), len(all))
}

// logRerunCommand logs the command that repeats the test with the same seed.
func logRerunCommand(t *testing.T) {
	t.Helper()
	name := strings.ReplaceAll(t.Name(), "/", "$/^")
	t.Logf("again: COMPAT_LONG=1 go test ./compat-tests/recovery -count=1 -run '^%s$' -kill.seed=%d -kill.rounds=%d",
		name, *killSeed, *killRounds)
}

// roundRand returns the random source for one round, which is independent of earlier rounds.
func roundRand(part uint64) *rand.Rand { return rand.New(rand.NewPCG(*killSeed, part)) }

// randomDelay returns a random duration below most, biased toward short ones.
func randomDelay(r *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(float64(most) * r.Float64() * r.Float64())
}

// pickWeighted returns a random key, chosen with a probability proportional to its weight.
func pickWeighted(r *rand.Rand, weights map[string]int) string {
	sum := 0
	for _, weight := range weights {
		sum += weight
	}
	dice := r.IntN(sum)
	for _, key := range slices.Sorted(maps.Keys(weights)) {
		if dice -= weights[key]; dice < 0 {
			return key
		}
	}
	panic("unreachable")
}
