// Package compat has the differences between Hadoop's releases that matter to a JournalNode. traits.go is their table; no other package
// compares version numbers.
package compat

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
)

// Release stands for a group of Hadoop's releases whose JournalNodes give the same answers.
type Release uint8

// The groups, each named after the release that it was recorded from.
const (
	Hadoop34 Release = iota // 3.3 and later
	Hadoop27                // 2.x
	Hadoop31                // 3.0 to 3.2
)

func (r Release) String() string {
	return map[Release]string{Hadoop34: "3.4", Hadoop27: "2.7", Hadoop31: "3.1"}[r]
}

// Version is the major, minor and patch number of a release. The zero value is an unknown release, which has the traits of the latest.
type Version [3]int

// latest stands for a number that a version leaves open.
const latest = 999

var versionText = regexp.MustCompile(`^(?i:hadoop[ -]?|v)?([1-9]\d?)(?:\.(\d+|x))?([.+_-][\w.+-]*)?$`)

// ParseVersion reads what `hadoop version` prints. It leaves the patch number of a vendor's build open, because such a build has patches
// of later releases.
func ParseVersion(text string) (Version, error) {
	m := versionText.FindStringSubmatch(strings.TrimSpace(text))
	switch {
	case m == nil || m[1] == "1":
		return Version{}, errors.New("unknown release")
	case m[1] != "2" && m[1] != "3":
		return Version{}, errors.New("unknown release: this is the version of Hadoop, not that of a distribution")
	}
	v := Version{latest, latest, latest}
	for i, part := range []string{m[1], m[2], strings.TrimPrefix(m[3], ".")} {
		if n, err := strconv.ParseUint(part, 10, 8); err == nil {
			v[i] = int(n)
		}
	}
	return v, nil
}

// VersionOf is like ParseVersion for a text that a daemon has reported. It returns the zero value if it cannot read the text.
func VersionOf(text string) Version {
	v, _ := ParseVersion(text)
	return v
}

// Release returns the group that v belongs to.
func (v Version) Release() Release {
	switch {
	case v[0] == 2:
		return Hadoop27
	case v[0] == 3 && v[1] <= 2:
		return Hadoop31
	}
	return Hadoop34
}

// Hadoop is a Version or a Release.
type Hadoop interface{ version() Version }

func (v Version) version() Version {
	if v == (Version{}) {
		return Version{latest, latest, latest}
	}
	return v
}

func (r Release) version() Version {
	switch r {
	case Hadoop27:
		return Version{2, 7, 7}
	case Hadoop31:
		return Version{3, 1, 4}
	default:
		return Version{3, 4, 2}
	}
}
