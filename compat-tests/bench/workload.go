package main

import (
	"fmt"
	"time"
)

const (
	// pauseAfterRoll separates a segment's first batch from the timed calls. The Java JournalNode creates a segment's
	// file during the roll, while gojn prepares the next one after the first batch. Without the pause, a round would
	// time that work for gojn only.
	pauseAfterRoll = 400 * time.Millisecond
	// offeredRate is the total number of batches per second in a workload with a fixed rate. Both sides can sustain
	// about twice as many on two CPUs.
	offeredRate = 2000
	// callsWithRoll is the number of calls per journal in a workload with a roll. The rolls must be more than 1% of
	// the calls, or the 99th percentile would include the work that follows a roll but not the roll itself.
	callsWithRoll = 50
)

// A workload describes the calls that are timed in one round on one node. The native client and Hadoop's client run
// the same workloads.
type workload struct {
	journals int           // number of journals, each with its own writer
	size     int           // bytes per batch
	calls    int           // batches per journal
	interval time.Duration // if nonzero, each writer sends one batch at a random moment of each interval
	withRoll bool          // each writer's first call is a roll together with the new segment's first batch
}

// manyJournals returns the workloads for n journals that are written concurrently: at full speed, at a fixed rate, and
// at full speed with a roll. The fixed rate is needed to compare tail latencies, because at full speed the faster server
// puts more load on the disk.
func manyJournals(n, calls int) []workload {
	return []workload{
		{journals: n, size: small, calls: calls},
		{journals: n, size: small, calls: calls, interval: time.Duration(n) * time.Second / offeredRate},
		{journals: n, size: small, calls: callsWithRoll, withRoll: true},
	}
}

// saturatesCPUs reports whether so many journals are written that the slowest calls mostly wait for a CPU. gojn syncs all
// journals concurrently, whereas Java queues the calls for five handlers, which can shorten its 99th percentile.
func (w workload) saturatesCPUs() bool { return w.journals >= 32 }

// writersText describes the writers for the name of a scenario.
func (w workload) writersText() string {
	switch {
	case w.journals == 1:
		return "one writer"
	case w.interval > 0:
		return fmt.Sprintf("%d journals at a fixed rate", w.journals)
	case w.withRoll:
		return fmt.Sprintf("%d journals with a roll", w.journals)
	}
	return fmt.Sprintf("%d journals at once", w.journals)
}
