package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A verdict indicates whether gojn is ahead of, behind or tied with the Java JournalNode, allowing for noise.
type verdict int

const (
	tied verdict = iota
	ahead
	behind
)

// margin is the factor by which the sides must differ for one to be ahead.
const margin = 1.05

// verdict reports a tie unless the median ratio is beyond the margin and at least seven in eight rounds agree. If both
// sides are equally fast, a given side is reported as behind in 1 to 4 percent of runs with six to ten rounds.
func (c comparison) verdict() verdict {
	switch most := c.Rounds - c.Rounds/8; {
	case c.Ratio > margin && c.Above >= most:
		return behind
	case c.Ratio < 1/margin && c.Rounds-c.Above >= most:
		return ahead
	}
	return tied
}

// comparedQuantities lists the quantities on which the sides are compared, with their names in the report. Two kinds
// are reported but not compared. The standby's lag after the acknowledgement is near zero, and shrinks if the
// acknowledgement is late. Connection counts differ because an idle Java JournalNode does not monitor its peers.
var comparedQuantities = []struct {
	of   quantity
	name string
}{
	{p50, "median"}, {p99, "p99"}, {perCall, "rate"}, {cpu, "CPU"}, {start, "time"}, {resident, "memory"}, {settled, "memory later"},
	{peak, "most memory"}, {readP50, "standby's median"}, {readP99, "standby's p99"}, {idleCPU, "CPU"}, {wakeUps, "wake-ups"},
	{downtime, "time"},
}

// failures describes the rows that fail -check: those in which Java is ahead, or gojn needs more flushes than it is allowed. The
// row of idle nodes times no call and is exempt, because gojn monitors its disk and its peers while the Java JournalNode does nothing.
func failures(rows ...row) (failed []string) {
	var checked []row
	for _, r := range rows {
		if s, counted := r.series[flushes]; counted && median(s.Gojn) > r.maxFlushes {
			failed = append(failed, fmt.Sprintf("%s: %g flushes, of which %g are allowed", r.name, median(s.Gojn), r.maxFlushes))
		}
		if r.p99Exempt {
			r.series = maps.Clone(r.series)
			delete(r.series, p99)
		}
		if r.group != idleNodes {
			checked = append(checked, r.forEqualFlushes())
		}
	}
	return append(failed, rowsWithVerdict(checked, behind, true)...)
}

// forEqualFlushes returns the row with Java's times scaled to gojn's number of flushes, if that is higher. Unlike the Java JournalNode,
// gojn makes file names and epochs durable.
func (r row) forEqualFlushes() row {
	counts, counted := r.series[flushes]
	times, timed := r.series[p50]
	if !counted || !timed || median(counts.Gojn) <= median(counts.Java) {
		return r
	}
	times.Java = slices.Clone(times.Java)
	for i := range times.Java {
		times.Java[i] *= median(counts.Gojn) / median(counts.Java)
	}
	scaled := row{scenario: r.scenario, series: maps.Clone(r.series)}
	scaled.name += ", for each flush"
	scaled.series[p50] = times
	return scaled
}

// rowsWithVerdict returns a line for each row that has quantities with the wanted result. The line names those
// quantities and, if ratios is set, gives their ratios and ranges.
func rowsWithVerdict(rows []row, want verdict, ratios bool) (list []string) {
	for _, r := range rows {
		var found []string
		for _, q := range comparedQuantities {
			s, ok := r.series[q.of]
			if !ok || q.of == perCall && r.concurrency == 1 { // For sequential calls, the rate adds nothing to the latencies.
				continue
			}
			if c := s.toJava(); c.verdict() == want && ratios {
				found = append(found, fmt.Sprintf("%s %.2f (%.2f to %.2f)", q.name, c.Ratio, c.Low, c.High))
			} else if c.verdict() == want {
				found = append(found, q.name)
			}
		}
		if found != nil {
			list = append(list, r.label()+": "+strings.Join(found, ", "))
		}
	}
	return list
}
