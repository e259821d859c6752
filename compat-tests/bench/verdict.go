package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// standing is how ours compares with Java's, beyond the noise.
type standing int

const (
	level standing = iota
	ahead
	behind
)

// margin is by how much the medians must differ.
const margin = 1.05

// standing is level unless the median ratio is beyond the margin and all rounds agree, except one in eight. Of two sides that are
// equally fast, chance puts a given one behind like that in 1 to 4 of 100 runs of six to ten rounds.
func (c comparison) standing() standing {
	switch most := c.Rounds - c.Rounds/8; {
	case c.Ratio > margin && c.Above >= most:
		return behind
	case c.Ratio < 1/margin && c.Rounds-c.Above >= most:
		return ahead
	}
	return level
}

// judged are the quantities in which ours must not be behind, with their names in the report. Two kinds are only shown. A
// standby's lag after the acknowledgement is near zero, and shrinks if the acknowledgement is late. And an idle Java node needs fewer
// connections, since it does not watch the other nodes.
var judged = []struct {
	of   quantity
	name string
}{
	{p50, "median"}, {p99, "p99"}, {perCall, "rate"}, {cpu, "CPU"}, {start, "time"}, {resident, "memory"}, {settled, "memory later"},
	{peak, "most memory"}, {readP50, "standby's median"}, {readP99, "standby's p99"}, {idleCPU, "CPU"}, {wakeUps, "wake-ups"},
}

// failures are the rows that fail the check. An idle node is not among them: ours watches its disk and the other nodes, and Java's
// does nothing. The report says that Java is ahead there.
func failures(rows ...row) []string {
	var checked []row
	for _, r := range rows {
		if r.group != idleNodes {
			checked = append(checked, r.besideAllowed())
		}
	}
	return standingAs(checked, behind, true)
}

// besideAllowed returns the row with what it allows in the place of Java's figures.
func (r row) besideAllowed() row {
	scaled := row{scenario: r.scenario, series: maps.Clone(r.series)}
	for _, q := range judged {
		s, measured := r.series[q.of]
		factor, allowed := r.allowed[q.of]
		if !measured || !allowed {
			continue
		}
		scaled.name += fmt.Sprintf(", beside %g times Java's %s", factor, q.name)
		s.Java = slices.Clone(s.Java)
		for i := range s.Java {
			s.Java[i] *= factor
		}
		scaled.series[q.of] = s
	}
	return scaled
}

// standingAs lists the rows that have quantities of that standing, with those and their ratios' ranges if wanted.
func standingAs(rows []row, want standing, ratios bool) (list []string) {
	for _, r := range rows {
		var found []string
		for _, q := range judged {
			s, ok := r.series[q.of]
			if !ok || q.of == perCall && r.writer == 1 { // calls one after the other: median and p99 tell it
				continue
			}
			if c := s.toJava(); c.standing() == want && ratios {
				found = append(found, fmt.Sprintf("%s %.2f (%.2f to %.2f)", q.name, c.Ratio, c.Low, c.High))
			} else if c.standing() == want {
				found = append(found, q.name)
			}
		}
		if found != nil {
			list = append(list, r.label()+": "+strings.Join(found, ", "))
		}
	}
	return list
}
