package hadoopconf

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/config/value"
)

var compatRelease = newKey(journals, Key{Name: "gojn.compat.release", Default: "3.4", In27: NotIn27,
	Doc: "The Hadoop release of the cluster, as in `3.3`, `2.10.2` or `3.1.1.3.1.5.0-152`. It decides where releases differ, see below."},
	value.New(parseRelease, "set what hadoop version prints, as in 3.3.6"))

var version = regexp.MustCompile(`^(?i:hadoop[ -]?|v)?([1-9]\d?)(?:\.(\d+|x))?(?:[.+_-][\w.+-]*)?$`)

func parseRelease(text string) (compat.Release, error) {
	m := version.FindStringSubmatch(strings.TrimSpace(text))
	switch {
	case m == nil || m[1] == "1":
		return compat.Hadoop34, errors.New("unknown release")
	case m[1] == "2":
		return compat.Hadoop27, nil
	case m[1] == "3" && slices.Contains([]string{"0", "1", "2"}, m[2]):
		return compat.Hadoop31, nil
	case m[1] == "3":
		return compat.Hadoop34, nil
	}
	return compat.Hadoop34, errors.New("unknown release: this is the version of Hadoop, not that of a distribution")
}
