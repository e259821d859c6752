package main

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"
)

// This file lets all commands accept values as operators type them or paste them from site files, such as "1 day" for a
// duration or a file: URI for a path.

// pathUsagePattern matches the usage text of a flag whose value is a local path.
var pathUsagePattern = regexp.MustCompile("`(DIR|FILE|PATH)`")

// normalizeFlagValue validates text as a value of flag f and converts it to the form that package cli expects.
func normalizeFlagValue(f cli.DocGenerationFlag, text string) (string, error) {
	switch f.(type) {
	case *cli.DurationFlag:
		d, err := parseDuration(text)
		return d.String(), err
	case *cli.IntFlag: // package cli would parse a number with a leading zero as octal
		n, err := strconv.Atoi(text)
		if err != nil {
			return "", errors.New("not a whole number")
		}
		return strconv.Itoa(n), nil
	case *cli.BoolFlag:
		if _, err := strconv.ParseBool(text); err != nil {
			return "", errors.New("the value must be true or false, or be left out")
		}
	}
	if pathUsagePattern.MatchString(f.GetUsage()) {
		return localPath(text)
	}
	return text, nil
}

var (
	durationPart  = regexp.MustCompile(`^(\d+\.?\d*|\.\d+) ?([a-zµ]*) ?`)
	durationUnits = map[time.Duration]string{
		time.Nanosecond:    "ns",
		time.Microsecond:   "us µs",
		time.Millisecond:   "ms msec",
		time.Second:        "s sec secs second seconds",
		time.Minute:        "m min mins minute minutes",
		time.Hour:          "h hr hour hours",
		24 * time.Hour:     "d day days",
		7 * 24 * time.Hour: "w week weeks",
	}
	errDuration = errors.New("not a duration, such as 30 (seconds), 500ms, 5m, 1h30m or 1d")
)

// parseDuration is like time.ParseDuration, but also accepts days, weeks, spelled-out units such as "5 minutes", and a
// bare number of seconds.
func parseDuration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	rest := strings.ToLower(strings.TrimSpace(text))
	total := 0.0
	for first := true; first || rest != ""; first = false {
		m := durationPart.FindStringSubmatch(rest)
		if m == nil {
			return 0, errDuration
		}
		rest = rest[len(m[0]):]
		var unit time.Duration
		isBareNumber := first && rest == "" && m[2] == ""
		if isBareNumber {
			unit = time.Second
		}
		for u, names := range durationUnits {
			if strings.Contains(" "+names+" ", " "+m[2]+" ") {
				unit = u
			}
		}
		n, err := strconv.ParseFloat(m[1], 64)
		total += n * float64(unit)
		if err != nil || unit == 0 || total >= 1<<63 {
			return 0, errDuration
		}
	}
	return time.Duration(total), nil
}

// localPath converts a file: URI to a path, and returns any other text unchanged. It rejects a URI with a host other
// than localhost.
func localPath(text string) (string, error) {
	rest, ok := strings.CutPrefix(text, "file:/")
	if !ok {
		return text, nil
	}
	if after, hasHost := strings.CutPrefix(rest, "/"); hasHost {
		host, path, _ := strings.Cut(after, "/")
		if host != "" && host != "localhost" {
			return "", fmt.Errorf("a file URL cannot name a host (%s); for a local path, write file:///%s", host, after)
		}
		rest = path
	}
	if path, err := url.PathUnescape(rest); err == nil {
		rest = path
	}
	return "/" + rest, nil
}
