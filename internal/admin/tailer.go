package admin

import (
	"context"
	"encoding/xml"
	"strconv"
	"strings"
	"time"
)

// A Tailer describes how a standby NameNode follows the edit log (Java EditLogTailer). The durations are measured on the
// NameNode's own clock, and are 0 if unknown.
type Tailer struct {
	// SinceLoad is the time since the standby last applied an edit, or since it became a standby.
	SinceLoad       time.Duration
	SinceCheckpoint time.Duration
	// Period is the longest time that the standby's settings allow for asking for a roll and then reading the segment.
	Period       time.Duration
	AsksForRolls bool
	// SavesLegacyImage is set if the standby writes a second image after each checkpoint. It reads no edits during that time.
	SavesLegacyImage bool
	// AutomaticFailover is set if only a ZKFC may make the standby active.
	AutomaticFailover bool
}

// queryStandby returns the state of a standby's tailer, and how its ZKFC would fence. The ZKFC is assumed to have the same site files.
func (c *Cluster) queryStandby(ctx context.Context, n NameNode) (Tailer, Fencing) {
	page, err := c.getFromNameNode(ctx, n.URL, "/conf")
	conf, ok := parseConf(page.body)
	if err != nil || !ok {
		return Tailer{}, Fencing{}
	}
	var millis int64
	t, ok := parseTailerSettings(conf)
	if !ok || c.NameNodeAttribute(ctx, n.URL, "FSNamesystem", "MillisSinceLastLoadedEdits", &millis) != nil {
		return Tailer{}, parseFencing(conf)
	}
	t.SinceLoad = time.Duration(millis) * time.Millisecond
	t.SinceCheckpoint = elapsed(n.LastCheckpoint, page.date)
	return t, parseFencing(conf)
}

// elapsed returns the time between two readings of one clock, or 0 if either is unknown.
func elapsed(from, to time.Time) time.Duration {
	if from.IsZero() || to.IsZero() {
		return 0
	}
	return to.Sub(from)
}

// parseConf returns the keys and values in a NameNode's /conf.
func parseConf(page []byte) (_ map[string]string, ok bool) {
	var conf struct {
		Properties []struct {
			Name  string `xml:"name"`
			Value string `xml:"value"`
		} `xml:"property"`
	}
	if err := xml.Unmarshal(page, &conf); err != nil {
		return nil, false
	}
	values := map[string]string{}
	for _, p := range conf.Properties {
		values[p.Name] = strings.TrimSpace(p.Value)
	}
	return values, true
}

// parseTailerSettings extracts the tailer's settings from a NameNode's /conf.
func parseTailerSettings(values map[string]string) (_ Tailer, ok bool) {
	const backoffKey = "dfs.ha.tail-edits.period.backoff-max"
	if _, found := values[backoffKey]; !found { // Early releases have no backoff.
		values[backoffKey] = "0"
	}
	roll, rollOK := parsePeriod(values["dfs.ha.log-roll.period"])
	tail, tailOK := parsePeriod(values["dfs.ha.tail-edits.period"])
	backoff, backoffOK := parsePeriod(values[backoffKey])
	return Tailer{
		Period:            max(roll, 0) + max(tail, backoff, 0),
		AsksForRolls:      roll >= 0,
		SavesLegacyImage:  values["dfs.namenode.legacy-oiv-image.dir"] != "",
		AutomaticFailover: hasAutomaticFailover(values),
	}, rollOK && tailOK && backoffOK
}

var periodUnits = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "ms": time.Millisecond, "s": time.Second, "": time.Second,
	"m": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
}

// parsePeriod parses a time whose default unit is seconds (Java Configuration.getTimeDuration). It rejects more than a year,
// so that sums cannot overflow.
func parsePeriod(text string) (_ time.Duration, ok bool) {
	const year = 365 * 24 * time.Hour
	text = strings.ToLower(text)
	digits := strings.TrimRight(text, "numshd")
	unit, known := periodUnits[text[len(digits):]]
	count, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || !known || count > int64(year/unit) {
		return 0, false
	}
	return time.Duration(max(count, -1)) * unit, true
}
