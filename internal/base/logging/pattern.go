package logging

import (
	"cmp"
	"fmt"
	"log/slog"
	"path"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// HadoopPattern is the ConversionPattern of the files in Hadoop's own log4j.properties.
const HadoopPattern = "%d{ISO8601} %p %c: %m%n"

// event is what a pattern may show of a record.
type event struct {
	slog.Record
	logger, message string
}

// pattern is a ConversionPattern of log4j's PatternLayout, as the parts of a line.
type pattern []func(event) string

// patternPart is a text, or a conversion with its flag, least and greatest width, letter and option.
var patternPart = regexp.MustCompile(`(?s)[^%]+|%%|%n|%(-?)(\d{0,3})(?:\.(\d{1,9}))?(?:([cCdX])(?:\{([^}]*)\})?|(.?))`)

var started = time.Now()

// Unbuilt returns the conversions of a pattern, and the letters of a pattern for dates, that are not built. Lines have nothing for them.
func Unbuilt(conversionPattern, datePattern string) []string {
	_, conversions := parsePattern(conversionPattern)
	_, letters := parseDate(datePattern)
	return append(conversions, letters...)
}

func parsePattern(text string) (p pattern, unbuilt []string) {
	for _, m := range patternPart.FindAllStringSubmatch(text, -1) {
		if m[0][0] != '%' || m[0] == "%%" || m[0] == "%n" {
			literal := cmp.Or(map[string]string{"%%": "%", "%n": "\n"}[m[0]], m[0])
			p = append(p, func(event) string { return literal })
			continue
		}
		field, lacks := conversion(m[4]+m[6], m[5])
		if field == nil {
			field, lacks = func(event) string { return "" }, []string{m[0]}
		}
		unbuilt = append(unbuilt, lacks...)
		p = append(p, withWidths(field, m[1]+m[2], m[3]))
	}
	return p, unbuilt
}

// withWidths pads a field to its least width, on the right if that is negative. Of a longer one than the greatest width log4j keeps the end.
func withWidths(field func(event) string, leastText, mostText string) func(event) string {
	least, _ := strconv.Atoi(leastText) // 0 without one
	most, _ := strconv.Atoi(mostText)
	return func(e event) string {
		s := field(e)
		if mostText != "" && utf8.RuneCountInString(s) > most {
			runes := []rune(s)
			s = string(runes[len(runes)-most:])
		}
		return fmt.Sprintf("%*s", least, s)
	}
}

// conversion returns the field that a letter stands for, nil if it is not built. The class is the logger's name, and the file, method and
// line are those of the Go source. Goroutines have no names, and no diagnostic context.
func conversion(letter, option string) (field func(event) string, unbuilt []string) {
	switch letter {
	case "d":
		date, unbuilt := parseDate(cmp.Or(namedDates[strings.ToUpper(option)], option))
		return func(e event) string { return date.format(e.Time) }, unbuilt
	case "c", "C":
		n, _ := strconv.Atoi(option)
		return func(e event) string { return lastNames(e.logger, n) }, nil
	}
	return map[string]func(event) string{
		"p": func(e event) string { return nameOf(e.Level) },
		"m": func(e event) string { return e.message },
		"t": func(event) string { return "main" },
		"r": func(e event) string { return strconv.FormatInt(e.Time.Sub(started).Milliseconds(), 10) },
		"F": func(e event) string { return e.file() },
		"M": func(e event) string { return e.method() },
		"L": func(e event) string { return strconv.Itoa(e.caller().Line) },
		"l": func(e event) string {
			return fmt.Sprintf("%s.%s(%s:%d)", e.logger, e.method(), e.file(), e.caller().Line)
		},
		"x": func(event) string { return "" },
		"X": func(event) string { return "" },
	}[letter], nil
}

func (e event) caller() runtime.Frame {
	frame, _ := runtime.CallersFrames([]uintptr{e.PC}).Next()
	return frame
}

func (e event) file() string { return path.Base(cmp.Or(e.caller().File, "unknown")) }

// notInMethods matches what the name of a Go function may have, and that of a Java method may not.
var notInMethods = regexp.MustCompile(`\[\.\.\.\]|[^\w.]`)

func (e event) method() string {
	name := lastNames(notInMethods.ReplaceAllString(cmp.Or(e.caller().Function, "unknown"), ""), 1)
	if name == "" || name[0] <= '9' { // a function within a function without a name
		name = "func" + name
	}
	return name
}

// lastNames returns the last n parts of a name with dots; all if n is not positive.
func lastNames(name string, n int) string {
	if parts := strings.Split(name, "."); n > 0 && n < len(parts) {
		return strings.Join(parts[len(parts)-n:], ".")
	}
	return name
}
