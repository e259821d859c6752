package main

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

var near = cmpopts.EquateApprox(0, 1e-9)

// TestQuantile: quantile matches R's type 7 on unsorted input and does not reorder that input.
func TestQuantile(t *testing.T) {
	values := []float64{40, 10, 30, 20}
	for q, want := range map[float64]float64{0: 10, 0.25: 17.5, 0.5: 25, 0.75: 32.5, 0.99: 39.7, 1: 40} {
		if got := quantile(values, q); math.Abs(got-want) > 1e-9 {
			t.Errorf("quantile %g is %g, want %g", q, got, want)
		}
	}
	if got := quantile([]float64{7}, 0.99); got != 7 {
		t.Errorf("of one value: %g", got)
	}
	if !slices.Equal(values, []float64{40, 10, 30, 20}) {
		t.Errorf("the values were sorted in place: %v", values)
	}
}

// TestCompare: the ratio is the median of the per-round ratios, not the ratio of the medians, because a temporary
// slowdown of the machine affects both sides of a round.
func TestCompare(t *testing.T) {
	got := series{Gojn: []float64{1, 10, 3, 4}, Java: []float64{2, 20, 3, 2}}.toJava()
	want := comparison{Gojn: 3.5, Other: 2.5, Ratio: 0.75, Low: 0.5, High: 2, Rounds: 4, Above: 1}
	if diff := cmp.Diff(want, got, near); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

// TestRates: twice the time per call gives half the rate, in comparisons with both Java and the baseline.
func TestRates(t *testing.T) {
	rates := series{Gojn: []float64{100, 200}, Java: []float64{200, 400}, Baseline: []float64{50, 100}}.rates()
	if got := rates.toJava(); got.Gojn != 7500 || got.Ratio != 2 {
		t.Errorf("to Java's: %+v", got)
	}
	if got := rates.toBaseline(); got.Other != 15000 || got.Ratio != 0.5 {
		t.Errorf("to the limit's: %+v", got)
	}
}

// TestVerdict: a side is ahead only if it leads by more than the margin and wins nearly all rounds.
func TestVerdict(t *testing.T) {
	for _, c := range []struct {
		name string
		ours []float64
		want verdict
	}{
		{"faster", []float64{0.8, 0.9, 0.7, 0.8}, ahead},
		{"the same", []float64{1, 1, 1, 1}, tied},
		{"slower in each round", []float64{1.1, 1.2, 1.05, 1.1}, behind},
		{"a little slower in each round", []float64{1.01, 1.02, 1.04, 1.1}, tied},
		{"slower in six rounds of eight", []float64{1.1, 1.2, 1.3, 1.1, 1.4, 1.2, 0.9, 0.9}, tied},
		{"slower in all rounds but one of eight", []float64{1.1, 1.2, 1.3, 1.1, 1.4, 1.1, 1.1, 0.9}, behind},
		{"slower in one round of four", []float64{0.9, 0.9, 5, 0.9}, tied},
	} {
		java := slices.Repeat([]float64{1}, len(c.ours))
		if got := (series{Gojn: c.ours, Java: java}).toJava().verdict(); got != c.want {
			t.Errorf("%s: standing %v, want %v", c.name, got, c.want)
		}
	}
}

// TestTiming: a timing yields the latency percentiles, and the wall time and CPU time per call.
func TestTiming(t *testing.T) {
	var calls []time.Duration
	for i := range p99Calls {
		calls = append(calls, time.Duration(p99Calls-i)*time.Microsecond)
	}
	got := timing{Wall: 1000 * time.Microsecond, Calls: calls}.values(500 * time.Microsecond)
	want := values{p50: 100.5, p99: 198.01, perCall: 5, cpu: 2.5}
	if diff := cmp.Diff(want, got, near); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
	if few := (timing{Wall: 1, Calls: calls[:p99Calls-1]}).values(0); few[p99] != 0 {
		t.Errorf("a 99th percentile of %d calls", p99Calls-1)
	}
}

func TestParseTiming(t *testing.T) {
	got, err := parseTiming("3000 1000 2000")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(timing{Wall: 3000, Calls: []time.Duration{1000, 2000}}, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
	for _, bad := range []string{"", "12 x", "1.5"} {
		if _, err := parseTiming(bad); err == nil {
			t.Errorf("%q is taken", bad)
		}
	}
}

// TestInterval: the interval is two standard errors around the geometric mean, so opposite biases cancel.
func TestInterval(t *testing.T) {
	mean, low, high := series{Gojn: []float64{4, 1, 4, 1}, Java: []float64{2, 2, 2, 2}}.interval()
	if got := fmt.Sprintf("%.2f %.2f %.2f", mean, low, high); got != "1.00 0.45 2.23" {
		t.Error(got)
	}
}
