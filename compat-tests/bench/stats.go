package main

import (
	"slices"
	"time"
)

// quantity is something that a scenario measures. Of all but the rates, less is better.
type quantity string

const (
	p50      quantity = "p50"      // microseconds of the median call of a round
	p99      quantity = "p99"      // microseconds; only where a round has at least p99Calls calls
	perCall  quantity = "per call" // microseconds of a round divided by its calls, which with several writers overlap
	cpu      quantity = "CPU"      // microseconds of the server's processor time per call, user and system
	start    quantity = "start"    // milliseconds
	resident quantity = "resident" // MiB of VmRSS
	settled  quantity = "settled"  // MiB of VmRSS some seconds later
	peak     quantity = "peak"     // MiB of VmHWM

	lagP50  quantity = "lag p50" // microseconds from a batch's acknowledgement until a standby has it
	lagP99  quantity = "lag p99"
	readP50 quantity = "read p50" // microseconds from the sending of a batch until a standby has it
	readP99 quantity = "read p99"

	idleCPU quantity = "idle CPU" // milliseconds of an idle node's processor time in a minute
	wakeUps quantity = "wake-ups" // context switches of its threads in a minute
	newRPC  quantity = "new RPC"  // connections that it makes to the RPC ports of the other nodes in a minute
	newHTTP quantity = "new HTTP" // the same to their HTTP ports
)

// p99Calls is how many calls a round needs for its 99th percentile to be more than its maximum.
const p99Calls = 200

// values are what one round of a scenario gave.
type values map[quantity]float64

// series holds the values of all rounds in the order of the rounds: round i of all sides ran one after the other.
type series struct {
	Ours, Java []float64
	Limit      []float64 // of the minimal server; nil where it has no part
}

// comparison is what the values of ours and of another side show.
type comparison struct {
	Ours, Other float64 // medians of the rounds
	Ratio       float64 // median of the rounds' ratios, ours to the other's
	Low, High   float64 // the least and the greatest of these ratios
	Rounds      int
	Above       int // in how many the ratio is above 1
}

// toJava compares ours with Java's, toLimit with the minimal server's.
func (s series) toJava() comparison  { return compare(s.Ours, s.Java) }
func (s series) toLimit() comparison { return compare(s.Ours, s.Limit) }

// rates makes calls a second of microseconds per call.
func (s series) rates() series {
	return series{Ours: perSecond(s.Ours), Java: perSecond(s.Java), Limit: perSecond(s.Limit)}
}

func perSecond(perCall []float64) []float64 {
	var rates []float64
	for _, us := range perCall {
		rates = append(rates, 1e6/us)
	}
	return rates
}

// compare makes medians. Both sides must have the same number of rounds, at least one.
func compare(ours, other []float64) comparison {
	ratios := make([]float64, len(ours))
	above := 0
	for i := range ratios {
		if ratios[i] = ours[i] / other[i]; ratios[i] > 1 {
			above++
		}
	}
	return comparison{
		Ours: median(ours), Other: median(other), Ratio: median(ratios),
		Low: slices.Min(ratios), High: slices.Max(ratios), Rounds: len(ratios), Above: above,
	}
}

func median(values []float64) float64 { return quantile(values, 0.5) }

// quantile is the value below which the part q (0..1) of the values is, interpolated between neighbours (R's type 7).
func quantile(values []float64, q float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	at := q * float64(len(sorted)-1)
	below := int(at)
	if below+1 == len(sorted) {
		return sorted[below]
	}
	return sorted[below] + (at-float64(below))*(sorted[below+1]-sorted[below])
}

// timing is a series of calls as the client saw them.
type timing struct {
	Wall  time.Duration // from the first call to the last answer
	Calls []time.Duration
	Ends  []time.Time // of the calls; only a paced writer notes them
}

// values makes the quantities of a round; used is the server's processor time, 0 where it was not measured.
func (t timing) values(used time.Duration) values {
	calls := make([]float64, len(t.Calls))
	for i, d := range t.Calls {
		calls[i] = micros(d)
	}
	n := float64(len(calls))
	v := values{p50: median(calls), perCall: micros(t.Wall) / n}
	if used > 0 {
		v[cpu] = micros(used) / n
	}
	if len(calls) >= p99Calls {
		v[p99] = quantile(calls, 0.99)
	}
	return v
}

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
