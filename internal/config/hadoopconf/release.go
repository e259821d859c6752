package hadoopconf

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/config/value"
)

// Release is the Hadoop release whose rules apply where releases differ (gojn.compat.release).
type Release int

// The releases that stand for others, which agree with them in all that is configured here.
const (
	Hadoop34 Release = iota // 3.3 and later
	Hadoop27                // 2.x
	Hadoop31                // 3.0 to 3.2: as 3.4, except that /getJournal has a filter of its own, as in 2.7
)

func (r Release) String() string {
	return map[Release]string{Hadoop34: "3.4", Hadoop27: "2.7", Hadoop31: "3.1"}[r]
}

var compatRelease = newKey(journals, Key{Name: "gojn.compat.release", Default: "3.4", In27: NotIn27,
	Doc: "The Hadoop release of the cluster, as in `3.3`, `2.10.2` or `3.1.1.3.1.5.0-152`. It decides where releases differ, see below."},
	value.New(parseRelease, "set what hadoop version prints, as in 3.3.6"))

var version = regexp.MustCompile(`^(?i:hadoop[ -]?|v)?([1-9]\d?)(?:\.(\d+|x))?(?:[.+_-][\w.+-]*)?$`)

func parseRelease(text string) (Release, error) {
	m := version.FindStringSubmatch(strings.TrimSpace(text))
	switch {
	case m == nil || m[1] == "1":
		return Hadoop34, errors.New("unknown release")
	case m[1] == "2":
		return Hadoop27, nil
	case m[1] == "3" && slices.Contains([]string{"0", "1", "2"}, m[2]):
		return Hadoop31, nil
	case m[1] == "3":
		return Hadoop34, nil
	}
	return Hadoop34, errors.New("unknown release: this is the version of Hadoop, not that of a distribution")
}
