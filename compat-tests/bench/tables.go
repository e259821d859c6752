package main

import (
	"fmt"
	"slices"
	"strings"
)

// A table is a section of the report, with a title, an optional introduction and a Markdown table.
type table struct {
	title, text string
	heads       []string
	lines       [][]string
}

func (t *table) add(cells ...string) { t.lines = append(t.lines, cells) }

func (t *table) writeTo(b *strings.Builder) {
	fmt.Fprintf(b, "\n### %s\n\n", t.title)
	if t.text != "" {
		fmt.Fprintf(b, "%s\n\n", t.text)
	}
	marks := slices.Repeat([]string{"---:"}, len(t.heads))
	marks[0] = "---"
	for _, cells := range slices.Concat([][]string{t.heads, marks}, t.lines) {
		fmt.Fprintf(b, "| %s |\n", strings.Join(cells, " | "))
	}
}

// server returns the table of the native client's scenarios.
func (r report) server() table {
	t := table{
		title: "The server itself",
		text:  "Times in µs. Each cell has gojn / Java, and the baseline in brackets.",
		heads: []string{"", "median", "99th percentile", "calls a second"},
	}
	for _, row := range r.rows {
		if row.group == nativeClient || row.group == secureClient {
			t.add(row.label(), row.series[p50].cell(), row.series[p99].cell(), row.rate())
		}
	}
	return t
}

func (r report) standby() table {
	t := table{
		title: "A standby beside the writer",
		text:  "Times in µs until the standby has a batch, gojn / Java. Only those from its sending are compared.",
		heads: []string{"", "median", "99th percentile"},
	}
	for _, row := range r.rows {
		if _, ok := row.series[lagP50]; ok {
			t.add("from its acknowledgement", row.series[lagP50].cell(), row.series[lagP99].cell())
			t.add("from its sending", row.series[readP50].cell(), row.series[readP99].cell())
		}
	}
	return t
}

func (r report) hadoop() table {
	t := table{
		title: "Under Hadoop's client and NameNodes",
		text:  "Times in µs, gojn / Java. CPU is the JournalNodes' processor time for a call. The NameNode's clients make directories.",
		heads: []string{"", "median", "99th percentile", "calls a second", "CPU"},
	}
	for _, row := range r.rows {
		if _, ok := row.series[p50]; ok && (row.group == hadoopClient || row.group == nameNodes) {
			t.add(row.label(), row.series[p50].cell(), row.series[p99].cell(), row.rate(), row.series[cpu].cell())
		}
	}
	return t
}

func (r report) nameNodeRatios() table {
	t := table{
		title: "A NameNode with gojn, relative to one with Java",
		text:  "The geometric mean of the rounds' ratios, and its 95% confidence interval. Lower is better.",
		heads: []string{"", "median", "99th percentile", "time per call", "CPU"},
	}
	for _, row := range r.rows {
		if row.group != nameNodes {
			continue
		}
		cells := []string{row.label()}
		for _, q := range []quantity{p50, p99, perCall, cpu} {
			mean, low, high := row.series[q].interval()
			cells = append(cells, fmt.Sprintf("%.2f (%.2f to %.2f)", mean, low, high))
		}
		t.add(cells...)
	}
	return t
}

func (r report) deadMasters() table {
	t := table{
		title: "A master's machine dies",
		text: "Times in seconds, gojn / Java. Hadoop's timeouts decide them, so the two are not compared. The nodes have a part only in the " +
			"last column. ZooKeeper's session ends some seconds earlier or later, by chance.",
		heads: []string{"", "the client writes again", "the standby is active", "of that, after the fencing"},
	}
	for _, row := range r.rows {
		if row.group == deadMasters {
			t.add(row.label(), row.series[clientWait].cell(), row.series[takeover].cell(), row.series[transition].cell())
		}
	}
	return t
}

func (r report) failovers() table {
	t := table{
		title: "How long HDFS is down in a failover",
		text: "Times in ms, gojn / Java. The recovery is the nodes' share. In the replay the NameNode downloads and applies the edits that it " +
			"lacks. The last column shows how often a node reads the segment, to verify it or to send it.",
		heads: []string{"", "in all", "times as fast", "recovery", "replay", "reads"},
	}
	for _, row := range r.rows {
		if s := row.series; row.group == failovers {
			t.add(row.label(), s[downtime].cell(), fmt.Sprintf("%.1f", 1/s[downtime].toJava().Ratio), s[recovery].cell(), s[replay].cell(),
				s[reads].cell())
		}
	}
	return t
}

func (r report) slow() table {
	t := table{title: "On a slow disk", text: "Times of one node in µs, gojn / Java.", heads: []string{"", "median", "flushes"}}
	for _, row := range r.rows {
		if row.group != slowDisk {
			continue
		}
		count := ""
		if s, counted := row.series[flushes]; counted {
			count = fmt.Sprintf("%.0f / %.0f", median(s.Gojn), median(s.Java))
		}
		t.add(row.label(), row.series[p50].cell(), count)
	}
	return t
}

func (r report) startAndMemory() table {
	t := table{title: "Start, memory and syncs", heads: []string{"", "gojn / Java"}}
	for _, row := range r.rows {
		for _, f := range []struct {
			of   quantity
			name string
		}{
			{start, startName(row) + ", ms"}, {resident, residentName(row) + ", MiB"},
			{settled, "resident some seconds later, MiB"}, {peak, "most ever resident, MiB"},
		} {
			if s, ok := row.series[f.of]; ok {
				t.add(f.name, s.cell())
			}
		}
	}
	for _, s := range r.syncs {
		t.add("syncs of "+s.name, fmt.Sprintf("%.1f / %.1f", s.gojn.perCall(), s.java.perCall()))
	}
	return t
}

func (r report) idle() table {
	t := table{
		title: "An idle node",
		text:  "One node of three in a minute, gojn / Java. Its new connections to the other two are not compared.",
		heads: []string{"", "CPU, ms", "wake-ups", "RPC connections", "HTTP connections"},
	}
	for _, row := range r.rows {
		if row.group == idleNodes {
			t.add(row.label(), row.series[idleCPU].cell(), row.series[wakeUps].cell(), row.series[newRPC].cell(), row.series[newHTTP].cell())
		}
	}
	return t
}

func startName(r row) string {
	if _, ok := r.series[p50]; ok {
		return "start to the answer of prepareRecovery"
	}
	return r.name
}

func residentName(r row) string {
	if _, ok := r.series[start]; ok {
		return "resident when idle"
	}
	return "resident after the load"
}

// label returns the row's name for the report, with a prefix if the row times Hadoop's client.
func (r row) label() string {
	if _, timed := r.series[p50]; timed && r.group == hadoopClient {
		return "Hadoop's client, " + r.name
	}
	return r.name
}

// cell formats each side's median as a table cell. It returns "" if nothing was measured.
func (s series) cell() string {
	if len(s.Gojn) == 0 {
		return ""
	}
	text := formatNumber(median(s.Gojn)) + " / " + formatNumber(median(s.Java))
	if len(s.Baseline) > 0 {
		text += " (" + formatNumber(median(s.Baseline)) + ")"
	}
	return text
}

// rate formats the calls per second as a table cell. It returns "" for a single writer, whose rate follows from the
// latency.
func (r row) rate() string {
	if r.concurrency == 1 {
		return ""
	}
	return r.series[perCall].rates().cell()
}

// formatNumber formats v with up to two decimal places, aiming for three significant digits.
func formatNumber(v float64) string {
	switch {
	case v >= 100:
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.2f", v)
}
