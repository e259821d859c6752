package crashtests

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/storage/vfs/memfs"
)

// A stopwatch records response times by kind of request. It is safe for concurrent use. A nil stopwatch records
// nothing.
type stopwatch struct {
	mu   sync.Mutex
	took map[string][]time.Duration
}

func (s *stopwatch) measure(what string, call func() error) error {
	if s == nil {
		return call()
	}
	began := time.Now()
	err := call()
	took := time.Since(began)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.took == nil {
		s.took = make(map[string][]time.Duration)
	}
	s.took[what] = append(s.took[what], took)
	return err
}

// String returns one line per kind of request, with the count, median, 99th percentile and maximum.
func (s *stopwatch) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var text strings.Builder
	for _, what := range slices.Sorted(maps.Keys(s.took)) {
		took := slices.Sorted(slices.Values(s.took[what]))
		at := func(percent int) time.Duration {
			return took[(len(took)-1)*percent/100].Round(time.Microsecond)
		}
		fmt.Fprintf(&text, "%-28s %5d answers: median %8v, 99%% within %8v, worst %8v\n",
			what, len(took), at(50), at(99), at(100))
	}
	return text.String()
}

// BenchmarkResponsesWhileDiskHangs times the requests that must not wait for a journal's disk, both while that disk is
// healthy and while it hangs.
func BenchmarkResponsesWhileDiskHangs(b *testing.B) {
	type stage struct {
		name         string
		node         *wiredNode
		mine, others *nameNode
	}
	var stages []stage
	for _, hangs := range []bool{false, true} {
		disk := newHangingDisk(journalRoot)
		node, mine, others := setUpHangTest(b, memfs.New(), disk)
		s := stage{"the disk answers", node, node.dial(b, "ns1"), others}
		if hangs {
			s.name = "the disk hangs"
			disk.arm(1)
			hung := make(chan error, 1)
			go func() { hung <- mine.write(mine.info(), 4, 9, 10, 4) }()
			<-disk.arrived
			b.Cleanup(func() {
				close(disk.free)
				must(b, <-hung)
			})
		}
		stages = append(stages, s)
	}
	asked := func(ask func(*nameNode) (string, error)) func(stage) error {
		return func(s stage) error { _, err := ask(s.mine); return err }
	}
	for _, q := range []struct {
		name string
		ask  func(stage) error
	}{
		{"its state", asked((*nameNode).state)},
		{"its manifest", asked((*nameNode).manifest)},
		{"health", func(s stage) error { return s.node.get("/health") }},
		{"metrics", func(s stage) error { return s.node.get("/jmx") }},
		{"another journal heartbeat", func(s stage) error { return s.others.heartbeat() }},
		{"another journal fencing", func(s stage) error { return s.others.newEpoch(s.others.epoch + 1) }},
	} {
		for _, s := range stages {
			b.Run(q.name+", "+s.name, func(b *testing.B) {
				for b.Loop() {
					must(b, q.ask(s))
				}
			})
		}
	}
}
