package servlet

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/jnserver/health"
)

// stripView is a horizontal bar, stripWidth units wide, that shows the state of a journal's segments by txid.
type stripView struct {
	Ranges      []stripRange
	First, Last string
	Text        string // caption
}

type stripRange struct{ Class, From, To string }

const (
	stripWidth = 1000
	// minRangeShare is the minimum share of the strip that a range gets before the shares are normalized, so that short
	// ranges stay visible.
	minRangeShare = 0.02
	stripGap      = 4 // space between adjacent ranges
	// maxListedRanges is the maximum number of ranges that the caption lists for each state.
	maxListedRanges = 5
)

var stripClass = map[SegmentState]string{
	Finalized:  "finalized",
	InProgress: "progress",
	Missing:    "missing",
	Damaged:    "damaged",
}

// newStripView lays out ranges as a horizontal bar. It returns nil if ranges is empty.
func newStripView(ranges []SegmentRange, sync *health.Sync) *stripView {
	if len(ranges) == 0 {
		return nil
	}
	first, last := ranges[0].First, ranges[len(ranges)-1].Last
	shares := make([]float64, len(ranges))
	sum := 0.0
	for i, r := range ranges {
		shares[i] = max(float64(r.Last-r.First+1)/float64(last-first+1), minRangeShare)
		sum += shares[i]
	}
	v := &stripView{First: formatNumber(first), Last: formatNumber(last), Text: stripCaption(ranges)}
	at := 0.0
	for i, r := range ranges {
		end := at + shares[i]/sum*stripWidth
		gap := min(stripGap, (end-at)/2)
		if i == len(ranges)-1 {
			gap = 0
		}
		v.Ranges = append(v.Ranges, stripRange{stripClass[r.State], formatDecimal(at), formatDecimal(end - gap)})
		at = end
	}
	if sync != nil && sync.MissingSegments > 0 {
		v.Text += " " + formatCount(sync.MissingSegments, "segment") + " to be fetched from other nodes."
	}
	return v
}

// stripCaption returns a caption that counts the finalized segments and lists the txids of the other ranges.
func stripCaption(ranges []SegmentRange) string {
	finalized := 0
	where := make(map[SegmentState][]string)
	for _, r := range ranges {
		switch r.State {
		case Finalized:
			finalized += r.Segments
		case InProgress:
			where[r.State] = append(where[r.State], "from "+formatNumber(r.First))
		default:
			where[r.State] = append(where[r.State], formatNumber(r.First)+"–"+formatNumber(r.Last))
		}
	}
	var parts []string
	if finalized > 0 {
		parts = append(parts, fmt.Sprintf("%d finalized", finalized))
	}
	for _, state := range []SegmentState{InProgress, Missing, Damaged} {
		list := where[state]
		if len(list) == 0 {
			continue
		}
		if more := len(list) - maxListedRanges; more > 0 {
			list = append(list[:maxListedRanges], fmt.Sprintf("and %d more", more))
		}
		parts = append(parts, string(state)+" "+strings.Join(list, ", "))
	}
	return displaySentence(strings.Join(parts, "; ") + ".")
}

// chartView is a chart of the last hour's sync latencies, chartMinutes units wide. Each minute is drawn as a bar from
// the median to the 99th percentile, on a logarithmic scale.
type chartView struct {
	Spread, Median string // SVG paths; empty if there were no edits
	Grid           []gridLine
	From, To       string
	Text           string // caption
}

type gridLine struct{ LineY, LabelY, Label string }

const (
	chartMinutes = 60
	// chartTop and chartBottom are the y coordinates of the highest and lowest grid lines.
	chartTop, chartBottom = 8, 104
	barWidth              = 0.7
	// The y axis starts at axisStart and extends at least to minAxisEnd.
	axisStart, minAxisEnd = 100 * time.Microsecond, 10 * time.Millisecond
)

func newChartView(minutes []SyncMinute, now time.Time) *chartView {
	if len(minutes) == 0 {
		return &chartView{Text: "No edits in the last hour, not counting the current minute."}
	}
	worst := slices.MaxFunc(minutes, func(a, b SyncMinute) int { return int(a.Most - b.Most) })
	decades := math.Ceil(math.Log10(float64(max(worst.Most, minAxisEnd)) / float64(axisStart)))
	height := func(d time.Duration) float64 {
		share := math.Log10(float64(max(d, axisStart))/float64(axisStart)) / decades
		return chartBottom - share*(chartBottom-chartTop)
	}
	v := &chartView{From: now.Add(-time.Hour).UTC().Format("15:04"), To: now.UTC().Format("15:04") + " UTC"}
	tick := axisStart
	for range int(decades) + 1 {
		y := height(tick)
		v.Grid = append(v.Grid, gridLine{formatDecimal(y), formatDecimal(y + 4), formatLatency(tick)})
		tick *= 10
	}
	var spread, median strings.Builder
	for _, m := range minutes {
		middle := chartMinutes - now.Sub(m.Ends).Minutes() - 0.5
		if middle < barWidth/2 {
			continue
		}
		medianY := formatDecimal(height(m.Median))
		fmt.Fprintf(&spread, "M%s %sV%s", formatDecimal(middle), medianY, formatDecimal(height(m.Most)))
		fmt.Fprintf(&median, "M%s %sh%s", formatDecimal(middle-barWidth/2), medianY, formatDecimal(barWidth))
	}
	v.Spread, v.Median = spread.String(), median.String()
	last := minutes[len(minutes)-1]
	v.Text = fmt.Sprintf("Bars extend from each minute's median to its 99th percentile. Last: %s to %s. Highest: %s at %s.",
		formatLatency(last.Median), formatLatency(last.Most), formatLatency(worst.Most), worst.Ends.UTC().Format("15:04"))
	return v
}

// formatDecimal formats x with at most one decimal place.
func formatDecimal(x float64) string {
	return strconv.FormatFloat(math.Round(x*10)/10, 'f', -1, 64)
}
