package hadoopconf

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/config/value"
)

var compatRelease = newKey(journals, Key{Name: "gojn.compat.release", Default: "3.4", In27: NotIn27,
	Doc: "The Hadoop release of the cluster, as in `3.3`, `2.10.2` or `3.1.1.3.1.5.0-152`. It decides where releases differ, see below."},
	value.New(parseVersion, "set what hadoop version prints, as in 3.3.6"))

// hadoopVersion is the major, minor and patch number of a release. The zero value means that no release is named.
type hadoopVersion [3]int

// latest stands for a number that a version leaves open.
const latest = 999

var versionText = regexp.MustCompile(`^(?i:hadoop[ -]?|v)?([1-9]\d?)(?:\.(\d+|x))?([.+_-][\w.+-]*)?$`)

// parseVersion leaves the patch number of a vendor's build open, because such a build has patches of later releases.
func parseVersion(text string) (hadoopVersion, error) {
	m := versionText.FindStringSubmatch(strings.TrimSpace(text))
	switch {
	case m == nil || m[1] == "1":
		return hadoopVersion{}, errors.New("unknown release")
	case m[1] != "2" && m[1] != "3":
		return hadoopVersion{}, errors.New("unknown release: this is the version of Hadoop, not that of a distribution")
	}
	v := hadoopVersion{latest, latest, latest}
	for i, part := range []string{m[1], m[2], strings.TrimPrefix(m[3], ".")} {
		if n, err := strconv.ParseUint(part, 10, 8); err == nil {
			v[i] = int(n)
		}
	}
	return v, nil
}

// within reports whether v is first, last or a version between them.
func (v hadoopVersion) within(first, last hadoopVersion) bool {
	return slices.Compare(first[:], v[:]) <= 0 && slices.Compare(v[:], last[:]) <= 0
}

// release returns the release that stands for v.
func (v hadoopVersion) release() compat.Release {
	switch {
	case v[0] == 2:
		return compat.Hadoop27
	case v[0] == 3 && v[1] <= 2:
		return compat.Hadoop31
	}
	return compat.Hadoop34
}

// addVersionDefaults adds the defaults in which the named version differs from the release that stands for it.
func (c *Configuration) addVersionDefaults() {
	for _, d := range []struct {
		key         Key
		first, last hadoopVersion
		value       string
	}{
		{imageTransferBandwidth.Key, hadoopVersion{3, 0, 0}, hadoopVersion{3, 3, 0}, "0"},
		// These versions lack the key, and have one of its two rules built in.
		{authToLocalMechanism.Key, hadoopVersion{2, 7, 0}, hadoopVersion{2, 7, 5}, "hadoop"},
		{authToLocalMechanism.Key, hadoopVersion{2, 10, 0}, hadoopVersion{2, 10, latest}, "hadoop"},
		{authToLocalMechanism.Key, hadoopVersion{3, 0, 0}, hadoopVersion{3, 0, 3}, "mit"},
		{authToLocalMechanism.Key, hadoopVersion{3, 1, 0}, hadoopVersion{3, 1, 1}, "mit"},
	} {
		if c.options.version.within(d.first, d.last) && !c.isSet(d.key.Name) {
			c.props[d.key.Name] = Property{Key: d.key.Name, Value: d.value, Sources: []string{string(d.key.File)}}
		}
	}
}
