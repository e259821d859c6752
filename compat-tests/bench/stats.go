package main

import (
	"math"
	"slices"
	"time"
)

// A quantity is something that a scenario measures. Lower values are better.
type quantity string

const (
	p50      quantity = "p50"      // median call latency in a round, in microseconds
	p99      quantity = "p99"      // 99th percentile in microseconds; requires at least p99Calls calls
	perCall  quantity = "per call" // a round's wall time divided by its number of calls, in microseconds
	cpu      quantity = "CPU"      // the server's user and system CPU time per call, in microseconds
	start    quantity = "start"    // milliseconds from exec to a response
	resident quantity = "resident" // MiB of VmRSS
	settled  quantity = "settled"  // MiB of VmRSS some seconds later
	peak     quantity = "peak"     // MiB of VmHWM
	flushes  quantity = "flushes"  // the device flushes that a call waits for

	downtime quantity = "downtime" // milliseconds from the end of one active NameNode to the first edit of the next
	recovery quantity = "recovery" // the milliseconds of that in which the NameNode waits for the nodes to recover the segment
	replay   quantity = "replay"   // the milliseconds of that in which the NameNode downloads and applies edits
	reads    quantity = "reads"    // how often a node reads the open segment in that time, on average

	takeover   quantity = "takeover"    // seconds from the death of the active NameNode's machine until the standby is active
	transition quantity = "transition"  // the seconds of that which follow the fencing
	clientWait quantity = "client wait" // seconds from that death until a running client has written again

	lagP50  quantity = "lag p50" // microseconds from a batch's acknowledgement until a standby has it
	lagP99  quantity = "lag p99"
	readP50 quantity = "read p50" // microseconds from the sending of a batch until a standby has it
	readP99 quantity = "read p99"

	idleCPU quantity = "idle CPU" // an idle node's CPU time, in milliseconds per minute
	wakeUps quantity = "wake-ups" // an idle node's context switches per minute
	newRPC  quantity = "new RPC"  // an idle node's new RPC connections to its peers per minute
	newHTTP quantity = "new HTTP" // an idle node's new HTTP connections to its peers per minute
)

// p99Calls is the number of calls that a round needs for a meaningful 99th percentile.
const p99Calls = 200

// values holds the results of one round on one side.
type values map[quantity]float64

// A series holds each side's values of one quantity, indexed by round. Values with the same index were measured close
// together in time.
type series struct {
	Gojn, Java []float64
	Baseline   []float64 // the minimal server's values, or nil if it did not take part
}

// A comparison summarizes gojn's values relative to those of another side.
type comparison struct {
	Gojn, Other float64 // medians of the rounds
	Ratio       float64 // median of the per-round ratios of gojn to the other side
	Low, High   float64 // minimum and maximum of those ratios
	Rounds      int
	Above       int // number of rounds with a ratio above 1
}

// toJava compares gojn with the Java JournalNode, and toBaseline compares it with the minimal server.
func (s series) toJava() comparison     { return compare(s.Gojn, s.Java) }
func (s series) toBaseline() comparison { return compare(s.Gojn, s.Baseline) }

// rates converts a series from microseconds per call to calls per second.
func (s series) rates() series {
	return series{Gojn: perSecond(s.Gojn), Java: perSecond(s.Java), Baseline: perSecond(s.Baseline)}
}

func perSecond(perCall []float64) []float64 {
	var rates []float64
	for _, us := range perCall {
		rates = append(rates, 1e6/us)
	}
	return rates
}

// compare compares two sides round by round. The slices must have the same nonzero length.
func compare(ours, other []float64) comparison {
	ratios := make([]float64, len(ours))
	above := 0
	for i := range ratios {
		if ratios[i] = ours[i] / other[i]; ratios[i] > 1 {
			above++
		}
	}
	return comparison{
		Gojn: median(ours), Other: median(other), Ratio: median(ratios),
		Low: slices.Min(ratios), High: slices.Max(ratios), Rounds: len(ratios), Above: above,
	}
}

// interval returns the geometric mean of the rounds' ratios of gojn to Java, and two standard errors around it. With 20
// rounds, that is about a 95% confidence interval.
func (s series) interval() (mean, low, high float64) {
	n, sum, squares := float64(len(s.Gojn)), 0.0, 0.0
	for i := range s.Gojn {
		x := math.Log(s.Gojn[i] / s.Java[i])
		sum, squares = sum+x, squares+x*x
	}
	standardError := math.Sqrt(max(squares-sum*sum/n, 0) / max(n-1, 1) / n)
	return math.Exp(sum / n), math.Exp(sum/n - 2*standardError), math.Exp(sum/n + 2*standardError)
}

func median(values []float64) float64 { return quantile(values, 0.5) }

// quantile returns the q-quantile of values, for q from 0 to 1, using linear interpolation (R's type 7).
func quantile(values []float64, q float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	at := q * float64(len(sorted)-1)
	below := int(at)
	if below+1 == len(sorted) {
		return sorted[below]
	}
	return sorted[below] + (at-float64(below))*(sorted[below+1]-sorted[below])
}

// A timing holds the durations of a sequence of calls, as measured by the client.
type timing struct {
	Wall  time.Duration // from the first request to the last response
	Calls []time.Duration
	Ends  []time.Time // completion time of each call; set only by quorumWriter.write
}

// values computes the results of a round. The used argument is the server's CPU time, or 0 if it was not measured.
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
