package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"gojn/compat-tests/hadoop"
)

// A row holds a scenario and the results of its rounds.
type row struct {
	scenario
	series map[quantity]series
}

// run runs all rounds of all scenarios. The sides alternate in ABBA order, so that none always goes first. If gojn
// fails the check in a scenario, the number of rounds is doubled, because among sixty comparisons one or two usually
// fail by chance.
func (b *bench) run(ctx context.Context, list []scenario, progress io.Writer) ([]row, error) {
	var rows []row
	for _, sc := range list {
		began := time.Now()
		r := row{scenario: sc, series: map[quantity]series{}}
		for i := -sc.warmupRounds; i < sc.rounds || i%sc.rounds > 0 || i == sc.rounds && failures(r) != nil; i++ {
			got, err := b.round(ctx, sc, i)
			if err != nil {
				return rows, fmt.Errorf("%s: %w", sc.name, err)
			}
			if i >= 0 {
				r.add(got)
			}
		}
		if sc.cleanUp != nil {
			sc.cleanUp()
		}
		rows = append(rows, r)
		if _, err := fmt.Fprintf(progress, "%-45s %6.1f s  %s\n", sc.name, time.Since(began).Seconds(), r.brief()); err != nil {
			return rows, err
		}
	}
	return rows, nil
}

// round runs round i of a scenario on each participating side.
func (b *bench) round(ctx context.Context, sc scenario, i int) (map[hadoop.Kind]values, error) {
	if sc.jointRound != nil {
		return sc.jointRound(ctx, b)
	}
	got := map[hadoop.Kind]values{}
	for _, s := range order(b.sidesOf(sc), i) {
		v, err := sc.round(ctx, b, s)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.kind, err)
		}
		got[s.kind] = v
	}
	return got, nil
}

// order returns the sides in the order in which they run in round i. Odd rounds are reversed.
func order(sides []*side, i int) []*side {
	if i&1 == 0 {
		return sides
	}
	back := slices.Clone(sides)
	slices.Reverse(back)
	return back
}

// add appends each side's results for one round.
func (r *row) add(got map[hadoop.Kind]values) {
	for q, v := range got[hadoop.Ours] {
		s := r.series[q]
		s.Gojn, s.Java = append(s.Gojn, v), append(s.Java, got[hadoop.Java][q])
		if r.withBaseline {
			s.Baseline = append(s.Baseline, got[baselineKind][q])
		}
		r.series[q] = s
	}
}

// brief returns a one-line summary of the row for the progress output.
func (r *row) brief() string {
	text := ""
	for _, q := range []quantity{p50, p99, perCall, cpu, start, resident, settled, peak, readP50, readP99, idleCPU, wakeUps, flushes,
		downtime, recovery, replay, reads, takeover, clientWait} {
		if s, ok := r.series[q]; ok {
			c := s.toJava()
			text += fmt.Sprintf("  %s %.1f/%.1f=%.2f (%.2f to %.2f)", q, c.Gojn, c.Other, c.Ratio, c.Low, c.High)
			if r.withBaseline {
				c := s.toBaseline()
				text += fmt.Sprintf(" (limit %.1f, %.2f)", c.Other, c.Ratio)
			}
		}
	}
	return text
}
