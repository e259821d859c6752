package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
)

// group says which table of the report a scenario belongs to.
type group int

const (
	hadoopClient group = iota // calls of Hadoop's client, starts and memory
	nativeClient              // batches of a client without cost of its own
	secureClient              // the same client at secure nodes
	nameNodes                 // operations of NameNodes
	idleNodes                 // no calls at all
	slowDisk                  // rolls, takeovers and restarts on a disk with slow flushes
)

// scenario is one row: how one round of it runs on one side.
type scenario struct {
	name   string
	group  group
	limit  bool // the minimal server takes part
	writer int  // how many calls are under way at once
	rounds int
	warm   int // rounds before those that count, on each side
	round  func(context.Context, *bench, *side) (values, error)
	// allowed has the multiple of Java's figure up to which the check passes, for the quantities where that is not 1.
	allowed map[quantity]float64
	// together takes the place of round where all sides make theirs at the same time.
	together func(context.Context, *bench) (map[hadoop.Kind]values, error)
}

// scale is how much of everything a run does.
type scale struct {
	rounds        int // of scenarios against running nodes
	processRounds int // of those that start a process each time, or are paced
	calls         int // of a quick call in a round
	warming       int // operations of a pair of NameNodes before any counts: their JVMs go on getting faster for so long
	segmentBytes  int64
	manifests     []int // numbers of segments
	journals      []int // numbers of journals written at once
	settle        time.Duration
	paced         time.Duration // a round of such a scenario
	idleSettle    time.Duration // from the last call to idle nodes until they are watched
	idle          time.Duration // for how long they are watched
}

var (
	full = scale{
		rounds: 8, processRounds: 6, calls: 2000, warming: 100_000, segmentBytes: 256 << 20,
		manifests: []int{1000, 50_000}, journals: []int{8, 32}, settle: 8 * time.Second, paced: 3 * time.Second,
		idleSettle: 30 * time.Second, idle: time.Minute,
	}
	quick = scale{
		rounds: 1, processRounds: 1, calls: 200, warming: 500, segmentBytes: 8 << 20,
		manifests: []int{1000}, journals: []int{8, 32}, settle: time.Second,
		idleSettle: 5 * time.Second, idle: 10 * time.Second,
	}
)

const (
	small     = 150     // the size of an edit like mkdir's
	loadBytes = 8 << 20 // a batch of the load after which memory is looked at
	writers   = 4       // how many writers make that load
)

// scenarios lists the rows in the order of the table, which is the order in which they run.
func scenarios(s scale) []scenario {
	running := func(name string, round func(context.Context, *bench, *side) (timing, error)) scenario {
		return scenario{name: name, writer: 1, rounds: s.rounds, warm: 2, round: onMain(round)}
	}
	list := append(slices.Concat(paced(s), native(s), secure(s)), running("heartbeat", func(ctx context.Context, b *bench, on *side) (timing, error) {
		return b.client.measure(ctx, "heartbeat %s %d", on.channel("latency"), s.calls)
	}))
	for _, j := range []struct{ size, calls int }{{small, s.calls}, {64 << 10, s.calls / 4}} {
		list = append(list, running("journal "+bytesText(int64(j.size)), journals(j.size, j.calls, "latency")))
	}
	list = append(list, scenario{
		name: "quorum of three, 150 B", writer: 1, rounds: s.rounds, warm: 2,
		round: func(ctx context.Context, b *bench, on *side) (values, error) {
			return withCPU(on.quorum, func() (timing, error) {
				return b.client.measure(ctx, "write %s %d", on.kind, s.calls/2)
			})
		},
	})
	for _, n := range s.journals {
		row := running(fmt.Sprintf("%d journals at once, 150 B", n), journals(small, s.calls*2/n, journalNames(n)...))
		if row.writer = n; n > 8 {
			row.allowed = map[quantity]float64{p99: 1.5} // with more writers than CPUs, Java's 99th percentile is shorter
		}
		list = append(list, row)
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
	return slices.Concat(list, []scenario{recovery(s), starting(s), load(s), idle(s)}, pairs(s), slow(s))
}

// journals writes calls batches of size bytes to each journal, in a segment of their own.
func journals(size, calls int, jids ...string) func(context.Context, *bench, *side) (timing, error) {
	return func(ctx context.Context, b *bench, on *side) (timing, error) {
		names := make([]string, len(jids))
		for i, jid := range jids {
			names[i] = on.channel(jid)
			if _, err := b.client.measure(ctx, "roll %s 0", names[i]); err != nil {
				return timing{}, err
			}
		}
		return b.client.measure(ctx, "journal %d %d %s", size, calls, strings.Join(names, " "))
	}
}

// journalNames are the journals that are written at once.
func journalNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("many%d", i)
	}
	return names
}

func manifestJournal(segments int) string { return fmt.Sprintf("segments%d", segments) }

// onMain makes a round of a timing on the side's main node.
func onMain(round func(context.Context, *bench, *side) (timing, error)) func(context.Context, *bench, *side) (values, error) {
	return func(ctx context.Context, b *bench, on *side) (values, error) {
		return withCPU(nodes{on.main}, func() (timing, error) { return round(ctx, b, on) })
	}
}

// bytesText is a size for people.
func bytesText(n int64) string {
	switch {
	case n >= 1<<20 && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 1<<10 && n%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d B", n)
}
