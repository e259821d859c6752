// Package compat describes the differences between Hadoop releases that matter to a JournalNode. They are listed in
// traits.go, so that no other package needs to compare Hadoop version numbers.
package compat

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
)

// A Release identifies a group of Hadoop releases whose JournalNodes give the same responses.
type Release uint8

// Each group is named after its reference release, from whose JournalNode the expected responses were recorded.
const (
	Hadoop34 Release = iota // 3.3 and later
	Hadoop27                // 2.x
	Hadoop31                // 3.0 to 3.2
)

func (r Release) String() string {
	return map[Release]string{Hadoop34: "3.4", Hadoop27: "2.7", Hadoop31: "3.1"}[r]
}

// A Version holds the major, minor and patch numbers of a Hadoop release. The zero value represents an unknown release,
// which is assumed to behave like the latest.
type Version [3]int

// latest is the value of an unspecified version component. It compares greater than any actual component.
const latest = 999

var versionPattern = regexp.MustCompile(`^(?i:hadoop[ -]?|v)?([1-9]\d?)(?:\.(\d+|x))?([.+_-][\w.+-]*)?$`)

// ParseVersion parses a version as printed by `hadoop version`. A vendor's build is treated as the latest patch release
// of its minor version, because vendors backport fixes from later releases.
func ParseVersion(text string) (Version, error) {
	m := versionPattern.FindStringSubmatch(strings.TrimSpace(text))
	switch {
	case m == nil || m[1] == "1":
		return Version{}, errors.New("unknown release")
	case m[1] != "2" && m[1] != "3":
		return Version{}, errors.New("unknown release: expected the version of Hadoop, not that of a distribution")
	}
	v := Version{latest, latest, latest}
	for i, part := range []string{m[1], m[2], strings.TrimPrefix(m[3], ".")} {
		if n, err := strconv.ParseUint(part, 10, 8); err == nil {
			v[i] = int(n)
		}
	}
	return v, nil
}

// VersionOf is like ParseVersion but returns the zero Version if text is invalid. It is meant for versions reported by
// other daemons.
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

// Hadoop is implemented by Version and Release, so that Trait.In accepts either.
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
