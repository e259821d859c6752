package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gojn/compat-tests/hadoop"
)

// A group determines the table of the report in which a scenario appears.
type group int

const (
	hadoopClient group = iota // calls through Hadoop's client, startup time and memory
	nativeClient              // writes by the low-overhead Go client
	secureClient              // the same client with Kerberos
	nameNodes                 // mkdirs on NameNodes
	failovers                 // a standby NameNode takes over an open segment
	deadMasters               // the active NameNode's machine dies
	idleNodes                 // no calls at all
	slowDisk                  // rolls, takeovers and restarts on a disk with slow flushes
)

// A scenario defines one benchmark. Its round function runs one round on one side.
type scenario struct {
	name         string
	group        group
	withBaseline bool // the minimal server takes part
	concurrency  int  // number of concurrent calls
	rounds       int
	warmupRounds int // number of unrecorded warm-up rounds on each side
	round        func(context.Context, *bench, *side) (values, error)
	cleanUp      func() // if set, is called after the last round
	// maxFlushes, if not 0, is the number of device flushes that the check allows gojn.
	maxFlushes float64
	// p99Exempt is set if the check allows a 99th percentile above Java's; see workload.saturatesCPUs.
	p99Exempt bool
	// jointRound, if set, is called instead of round and measures all sides simultaneously.
	jointRound func(context.Context, *bench) (map[hadoop.Kind]values, error)
}

// A scale holds the counts, sizes and durations for a run.
type scale struct {
	rounds           int // rounds for scenarios that use running nodes
	processRounds    int // rounds for slow scenarios, such as those that start a process or are paced
	nameNodeRounds   int
	calls            int // calls per round for the fastest RPCs
	warmupOps        int // unrecorded NameNode operations needed to warm up the JVMs
	segmentBytes     int64
	openSegmentBytes int64 // the size of the large segment in a failover
	manifests        []int // numbers of segments
	journals         []int // numbers of journals written concurrently
	settle           time.Duration
	paced            time.Duration // length of a round in a paced scenario
	idleSettle       time.Duration // delay between the last call and the measurement of idle nodes
	idle             time.Duration // how long idle nodes are measured
	waitsForMinutes  bool          // whether to run the scenarios that wait for Hadoop's long timeouts
}

var (
	full = scale{
		rounds: 8, processRounds: 6, nameNodeRounds: 20, calls: 2000, warmupOps: 75_000, segmentBytes: 256 << 20, openSegmentBytes: 200 << 20,
		manifests: []int{50_000}, journals: []int{8, 32}, settle: 8 * time.Second, paced: 3 * time.Second,
		idleSettle: 30 * time.Second, idle: time.Minute, waitsForMinutes: true,
	}
	quick = scale{
		rounds: 1, processRounds: 1, nameNodeRounds: 2, calls: 200, warmupOps: 500, segmentBytes: 8 << 20, openSegmentBytes: 8 << 20,
		manifests: []int{1000}, journals: []int{8, 32}, settle: time.Second,
		idleSettle: 5 * time.Second, idle: 10 * time.Second,
	}
)

const (
	small       = 150     // size in bytes of a typical edit, such as a mkdir
	loadBytes   = 8 << 20 // batch size in the memory scenario
	loadWriters = 4       // number of writers in the memory scenario
)

// scenarios returns all scenarios in the order in which they run.
func scenarios(s scale) []scenario {
	running := func(name string, round func(context.Context, *bench, *side) (timing, error)) scenario {
		return scenario{name: name, concurrency: 1, rounds: s.rounds, warmupRounds: 2, round: onMain(round)}
	}
	list := append(slices.Concat(deadMasterScenarios(s), pacedScenarios(s), nativeScenarios(s), secureScenarios(s)),
		running("heartbeat", func(ctx context.Context, b *bench, on *side) (timing, error) {
			return b.client.measure(ctx, "heartbeat %s %d", on.channel("latency"), s.calls)
		}))
	writing := func(name string, load workload, jids ...string) scenario {
		return scenario{
			name: name, concurrency: load.journals, rounds: s.rounds, warmupRounds: 2, round: timeJournalCalls(load, jids),
			p99Exempt: load.saturatesCPUs(),
		}
	}
	for _, load := range []workload{{journals: 1, size: small, calls: s.calls}, {journals: 1, size: 64 << 10, calls: s.calls / 4}} {
		list = append(list, writing("journal "+bytesText(int64(load.size)), load, "latency"))
	}
	list = append(list, scenario{
		name: "quorum of three, 150 B", concurrency: 1, rounds: s.rounds, warmupRounds: 2,
		round: func(ctx context.Context, b *bench, on *side) (values, error) {
			return withCPU(on.quorum, func() (timing, error) {
				return b.client.measure(ctx, "write %s %d", on.kind, s.calls/2)
			})
		},
	})
	for _, n := range s.journals {
		load := workload{journals: n, size: small, calls: s.calls * 2 / n}
		list = append(list, writing(load.writersText()+", 150 B", load, journalNames(n)...))
	}
	list = append(list, running("/getJournal "+bytesText(s.segmentBytes),
		func(ctx context.Context, b *bench, on *side) (timing, error) {
			return b.client.measure(ctx, "download %d http://%s/getJournal?jid=big&segmentTxId=1", 1, on.main.HTTP)
		}))
	for _, n := range s.manifests {
		list = append(list, running(fmt.Sprintf("manifest of %d segments", n),
			func(ctx context.Context, b *bench, on *side) (timing, error) {
				return b.client.measure(ctx, "manifest %s %d %d", on.channel(manifestJournal(n)), n, max(s.calls*100/n, 8))
			}))
	}
	return slices.Concat(list, []scenario{recoveryScenario(s), startupScenario(s), memoryScenario(s), idleScenario(s)},
		failoverScenarios(s), nameNodeScenarios(s), slowDiskScenarios(s))
}

// timeJournalCalls returns a round function that does what writeBatches does, but through Hadoop's client. It also
// measures the node's CPU time during the timed calls.
func timeJournalCalls(load workload, jids []string) func(context.Context, *bench, *side) (values, error) {
	return func(ctx context.Context, b *bench, on *side) (values, error) {
		channels := make([]string, len(jids))
		for i, jid := range jids {
			channels[i] = on.channel(jid)
			if _, err := b.client.write(ctx, workload{size: small, calls: 1, withRoll: true}, channels[i]); err != nil {
				return nil, err
			}
		}
		time.Sleep(pauseAfterRoll)
		return withCPU(nodes{on.main}, func() (timing, error) { return b.client.write(ctx, load, channels...) })
	}
}

// journalNames returns n journal IDs.
func journalNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("many%d", i)
	}
	return names
}

func manifestJournal(segments int) string { return fmt.Sprintf("segments%d", segments) }

// onMain wraps round so that it also measures the CPU time of the side's main node.
func onMain(round func(context.Context, *bench, *side) (timing, error)) func(context.Context, *bench, *side) (values, error) {
	return func(ctx context.Context, b *bench, on *side) (values, error) {
		return withCPU(nodes{on.main}, func() (timing, error) { return round(ctx, b, on) })
	}
}

// bytesText formats a size in MiB, KiB or bytes, using the largest unit that divides it evenly.
func bytesText(n int64) string {
	switch {
	case n >= 1<<20 && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 1<<10 && n%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d B", n)
}
