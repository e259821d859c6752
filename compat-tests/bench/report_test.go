package main

import (
	"encoding/xml"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// singleValueRow returns a row with a single round of a single quantity.
func singleValueRow(name string, of quantity, ours, java float64) row {
	return row{
		name: name, concurrency: 1,
		series: map[quantity]series{of: {Gojn: []float64{ours}, Java: []float64{java}}},
	}
}

// TestSidesAlternate: every side runs in every round, and the order is reversed from one round to the next.
func TestSidesAlternate(t *testing.T) {
	b := &bench{gojn: &side{kind: hadoop.Ours}, java: &side{kind: hadoop.Java}, baseline: &side{kind: baselineKind}}
	for limit, want := range map[bool]string{false: "ojjoojjoojjo", true: "lojjollojjollojjol"} {
		var got string
		for i := -2; i < 4; i++ {
			for _, s := range order(b.sidesOf(scenario{withBaseline: limit}), i) {
				got += string(s.kind[0])
			}
		}
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

const straceLog = `101   openat(AT_FDCWD, "/d/in_use.lock", O_RDWR|O_CREAT|O_SYNC|O_CLOEXEC, 0666) = 5
102   fdatasync(14)                     = 0
103   fdatasync(14 <unfinished ...>
102   fsync(7 <unfinished ...>
103   <... fdatasync resumed>)          = 0
102   <... fsync resumed>)              = 0
102   openat(AT_FDCWD, "/d/current", O_RDONLY|O_CLOEXEC) = 9
102   openat(AT_FDCWD, "/d/edits", O_RDWR|O_DSYNC|O_CLOEXEC) = 9
102   sync_file_range(9, 0, 0, 0)       = 0
102   +++ exited with 0 +++
`

func TestParseSyncs(t *testing.T) {
	if got, want := parseSyncs(straceLog), (syncs{fdatasyncs: 2, fsyncs: 1, syncOpens: 2}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

// TestTooFewSyncsIsAnError: it is an error for either side to sync less often than its calls require.
func TestTooFewSyncsIsAnError(t *testing.T) {
	enough, fewer := syncs{fdatasyncs: countedCalls}, syncs{fdatasyncs: countedCalls - 1}
	for _, c := range []struct {
		ours, java syncs
		bad        bool
	}{
		{enough, enough, false}, {fewer, enough, true}, {enough, fewer, true},
		{syncs{fsyncs: countedCalls}, enough, false}, {syncs{syncOpens: countedCalls}, enough, true},
	} {
		err := syncRow{countedCall{"journal", "", 1}, c.ours, c.java}.checkMinimum()
		if (err != nil) != c.bad {
			t.Errorf("%+v: %v", c, err)
		}
	}
	if err := (syncRow{countedCall{"heartbeat", "", 0}, syncs{}, syncs{}}).checkMinimum(); err != nil {
		t.Error(err)
	}
}

// TestReplaceBetweenMarks: only the text between the marks is replaced.
func TestReplaceBetweenMarks(t *testing.T) {
	document := "# Head\n\n" + beginMark + "\nold\n" + endMark + "\n\ntail\n"
	for range 2 {
		var err error
		if document, err = replaceBetweenMarks(document, "\nnew\n"); err != nil {
			t.Fatal(err)
		}
	}
	if want := "# Head\n\n" + beginMark + "\n\nnew\n\n" + endMark + "\n\ntail\n"; document != want {
		t.Errorf("%q, want %q", document, want)
	}
	for _, bad := range []string{"", beginMark, endMark + beginMark} {
		if _, err := replaceBetweenMarks(bad, "x"); err == nil {
			t.Errorf("%q is taken", bad)
		}
	}
}

// TestMarkdown_IdleAndStandby: connection counts and the standby's lag after an acknowledgement are reported but do not
// count against gojn.
func TestMarkdown_IdleAndStandby(t *testing.T) {
	quiet, tailing := row{scenario: idleScenario(quick), series: map[quantity]series{}},
		row{scenario: standbyScenario(quick), series: map[quantity]series{}}
	quiet.add(map[hadoop.Kind]values{
		hadoop.Ours: {idleCPU: 900, wakeUps: 1000, newRPC: 450, newHTTP: 2},
		hadoop.Java: {idleCPU: 200, wakeUps: 3000, newRPC: 0, newHTTP: 0},
	})
	tailing.add(map[hadoop.Kind]values{
		hadoop.Ours: {p50: 500, lagP50: 20, lagP99: 300, readP50: 520, readP99: 4000},
		hadoop.Java: {p50: 700, lagP50: 0, lagP99: 100, readP50: 690, readP99: 2000},
	})
	if failed := failures(quiet, tailing); len(failed) != 1 || !strings.HasPrefix(failed[0], tailing.name) {
		t.Errorf("the check fails for %q", failed)
	}
	text := report{rows: []row{quiet, tailing}}.markdown()
	for _, want := range []string{
		"Java is ahead in:\n\n- idle with 30 journals: CPU\n- " + tailing.name + ": standby's p99\n\n",
		"| idle with 30 journals | 900 / 200 | 1000 / 3000 | 450 / 0.00 | 2.00 / 0.00 |",
		"| from its acknowledgement | 20.0 / 0.00 | 300 / 100 |\n| from its sending | 520 / 690 | 4000 / 2000 |",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

// TestFailures_Flushes: the check fails for one flush too many, however fast it was.
func TestFailures_Flushes(t *testing.T) {
	for count, fails := range map[float64]bool{6: false, 7: true} {
		r := singleValueRow("", flushes, count, 4)
		r.scenario = slowDiskScenarios(quick)[0]
		if failed := failures(r); (failed != nil) != fails {
			t.Errorf("a roll with %g flushes: the check fails for %q", count, failed)
		}
	}
}

// TestFailures_SlowDisk: the check allows gojn a time in proportion to its extra flushes, and nothing where it has none. The report still
// lists Java as ahead.
func TestFailures_SlowDisk(t *testing.T) {
	const roll, cleanTakeover, restart = 0, 2, 4
	for _, c := range []struct {
		scenario      int
		ours, flushes float64 // Java needs 100 and 4
		fails         bool
	}{{roll, 150, 6, false}, {roll, 160, 6, true}, {cleanTakeover, 110, 3, true}, {restart, 110, 0, true}} {
		r := singleValueRow("", p50, c.ours, 100)
		if c.flushes > 0 {
			r.series[flushes] = singleValueRow("", flushes, c.flushes, 4).series[flushes]
		}
		r.scenario = slowDiskScenarios(quick)[c.scenario]
		if failed := failures(r); (failed != nil) != c.fails {
			t.Errorf("%s at %g%% of Java's time: the check fails for %q", r.name, c.ours, failed)
		}
		text := report{rows: []row{r}}.markdown()
		for _, want := range []string{"Java is ahead in:\n\n- " + r.name + ": median",
			"| " + r.name + " | " + formatNumber(c.ours) + " / 100 |"} {
			if !strings.Contains(text, want) {
				t.Errorf("no %q in\n%s", want, text)
			}
		}
	}
}

// TestFailures_ManyJournals: with many journals, the check allows no result that is worse than Java's, except the 99th percentile of 32
// journals. The report still lists Java as ahead.
func TestFailures_ManyJournals(t *testing.T) {
	many := slices.DeleteFunc(scenarios(quick), func(s scenario) bool { return !strings.Contains(s.name, " journals ") })
	if len(many) != 6 {
		t.Errorf("%d scenarios, want four for the native client and two for Hadoop's", len(many))
	}
	for _, s := range many {
		for _, q := range []quantity{p50, p99, cpu, perCall} {
			r := singleValueRow("", q, 110, 100)
			r.scenario = s
			exempt := q == p99 && strings.Contains(s.name, "32 journals")
			if failed := failures(r); (failed == nil) != exempt {
				t.Errorf("%s at 1.1 times Java's %s: the check fails for %q", s.name, q, failed)
			}
			if rowsWithVerdict([]row{r}, behind, false) == nil {
				t.Errorf("%s at 1.1 times Java's %s: Java is not listed as ahead", s.name, q)
			}
		}
	}
}

// TestMarkdown: the report contains each figure and lists the rows in which Java is tied or ahead, and the chart is
// well-formed.
func TestMarkdown(t *testing.T) {
	r := report{
		rows: []row{singleValueRow("heartbeat", p50, 101, 100), singleValueRow("start to first answer", start, 40, 2000), {
			name: nativePrefix + "8 journals", group: nativeClient, concurrency: 8,
			series: map[quantity]series{
				p50:     {Gojn: []float64{120}, Java: []float64{240}, Baseline: []float64{100}},
				p99:     {Gojn: []float64{900}, Java: []float64{800}, Baseline: []float64{200}},
				perCall: {Gojn: []float64{125}, Java: []float64{250}, Baseline: []float64{100}},
			},
		}},
		syncs: []syncRow{{countedCall{"a batch", "", 1}, syncs{fdatasyncs: 50}, syncs{fdatasyncs: 50, fsyncs: 50}}},
	}
	text := r.markdown()
	for _, want := range []string{
		"Java is ahead in:\n\n- one node, 8 journals: p99\n\n",
		"disagree, in:\n\n- Hadoop's client, heartbeat: median\n\n",
		"| one node, 8 journals | 120 / 240 (100) | 900 / 800 (200) | 8000 / 4000 (10000) |",
		"| Hadoop's client, heartbeat | 101 / 100 |  |  |  |",
		"| start to first answer, ms | 40.0 / 2000 |",
		"| syncs of a batch | 1.0 / 2.0 |",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	var chart struct {
		Circles []struct{} `xml:"circle"`
	}
	if err := xml.Unmarshal([]byte(r.chart()), &chart); err != nil || len(chart.Circles) != 3 || strings.Contains(r.chart(), "%!") {
		t.Errorf("%d marks, %v in\n%s", len(chart.Circles), err, r.chart())
	}
}
