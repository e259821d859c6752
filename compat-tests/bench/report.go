package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// A report holds the results of a run.
type report struct {
	facts facts
	rows  []row
	syncs []syncRow
}

// chartFile is the name of the chart, which is written to the document's directory.
const chartFile = "performance.svg"

// markdown formats the report for docs/internals/performance.md, omitting empty tables.
func (r report) markdown() string {
	var b strings.Builder
	fmt.Fprintf(&b, "![gojn's times as parts of Java's: the median of the rounds, and the lowest to the highest](%s)\n\n", chartFile)
	for _, s := range []struct {
		standing   verdict
		some, none string
	}{
		{behind, "Java is ahead in:", "Java is nowhere ahead beyond the noise."},
		{tied, "The two are level, or the rounds disagree, in:", "The two are nowhere level."},
	} {
		if list := rowsWithVerdict(r.rows, s.standing, false); len(list) > 0 {
			fmt.Fprintf(&b, "%s\n\n- %s\n\n", s.some, strings.Join(list, "\n- "))
		} else {
			fmt.Fprintf(&b, "%s\n\n", s.none)
		}
	}
	b.WriteString("In all other times, rates and sizes that are compared, gojn is ahead.\n")
	for _, t := range []table{r.deadMasters(), r.failovers(), r.server(), r.standby(), r.hadoop(), r.nameNodeRatios(), r.slow(),
		r.startAndMemory(), r.idle()} {
		if len(t.lines) > 0 {
			t.writeTo(&b)
		}
	}
	b.WriteString("\n### Measured on\n\n")
	for _, f := range r.facts {
		fmt.Fprintf(&b, "- %s: %s\n", f.name, f.value)
	}
	return b.String()
}

const (
	beginMark = "<!-- begin of what make bench-java writes -->"
	endMark   = "<!-- end of what make bench-java writes -->"
)

// replaceBetweenMarks returns document with everything between beginMark and endMark replaced by text.
func replaceBetweenMarks(document, text string) (string, error) {
	head, rest, ok := strings.Cut(document, beginMark)
	_, tail, ended := strings.Cut(rest, endMark)
	if !ok || !ended {
		return "", fmt.Errorf("the document lacks %q and %q", beginMark, endMark)
	}
	return head + beginMark + "\n\n" + strings.TrimSpace(text) + "\n\n" + endMark + tail, nil
}

// writeInto updates the report in the named document and writes the chart to the same directory.
func (r report) writeInto(name string) error {
	old, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	text, err := replaceBetweenMarks(string(old), r.markdown())
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return errors.Join(os.WriteFile(name, []byte(text), 0o644),
		os.WriteFile(filepath.Join(filepath.Dir(name), chartFile), []byte(r.chart()), 0o644))
}
