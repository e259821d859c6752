package hadoopconf

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/compat"
)

// A Key describes a configuration key. Each key is declared once, either with newKey or in the tables of
// unsupported.go. The declaration also produces the key's entries in the man page and docs/configuration.md.
type Key struct {
	// Name may be a pattern, in which <word> matches any non-empty text and a final * matches any suffix.
	Name string
	// Doc briefly explains what the key does, or why it is ignored. It states the unit of a numeric value.
	Doc string
	// Default is the default value, or "" if there is none. For Hadoop's keys, it is the default of Hadoop 3.4.
	Default string
	// File is the Hadoop defaults file that lists the key. If it is empty, the key has no default or has one only in
	// code.
	File DefaultFile
	// In27 describes how Hadoop 2.7 treats the key.
	In27 In27
	// Default27 replaces Default if ByRelease is set and gojn.compat.release names a 2.x release.
	Default27 string
	ByRelease bool
	// ReadLater is set if the Java JournalNode starts even with an invalid value, because it reads the key only on
	// first use. For such a value gojn logs a warning and uses the default.
	ReadLater bool
	Status    Status
}

// A DefaultFile names a file of default values that is bundled in Hadoop's jars.
type DefaultFile string

// These are the defaults files that the Java JournalNode loads.
const (
	CoreDefault DefaultFile = "core-default.xml"
	HDFSDefault DefaultFile = "hdfs-default.xml"
)

// In27 describes how Hadoop 2.7 treats a key, compared with Hadoop 3.4.
type In27 int

// These are the ways in which Hadoop 2.7 can treat a key.
const (
	SameIn27 In27 = iota // 2.7 reads the key and defines its default in the same place as 3.4
	CodeIn27             // 2.7 defines the default in code, not in a defaults file
	NotIn27              // 2.7 does not read the key
)

// A Status indicates whether gojn supports a key.
type Status string

// These are the levels of support for a key.
const (
	Obeyed  Status = "obeyed"
	Refused Status = "refused" // a value that requires an unsupported feature can prevent startup
	Warned  Status = "warned"  // ignored, with a warning if the value differs from the default
	Unused  Status = "unused"  // silently ignored
)

// A section is a group of related keys that form one table in docs/configuration.md, in declaration order.
type section struct {
	title string
	intro string // text above the table
	keys  []Key
}

// sections lists the groups of site file keys in the order in which they appear in docs/configuration.md.
var sections = []*section{
	journalKeys, cacheAndSyncKeys, rpcKeys, httpKeys, httpsKeys, kerberosKeys, httpAuthKeys, authorizationKeys,
	groupKeys, ldapKeys, logKeys, monitoringKeys, unsupportedKeys, unusedKeys,
}

// Keys returns all declared site file keys, in the order in which they are documented.
func Keys() []Key {
	var all []Key
	for _, s := range sections {
		all = append(all, s.keys...)
	}
	return all
}

// DefaultOf returns the key's default value for release r.
func (k Key) DefaultOf(r compat.Release) string {
	if k.ByRelease && compat.Hadoop2Keys.In(r) {
		return k.Default27
	}
	return k.Default
}

// inDefaultFile reports whether release r defines the key's default in a defaults file. Such a default appears in
// /conf, and overrides a non-final value from any site file that is read before the defaults file.
func (k Key) inDefaultFile(r compat.Release) bool {
	if k.File == "" || k.Default == "" {
		return false
	}
	return !compat.Hadoop2Keys.In(r) || k.In27 == SameIn27
}

var placeholder = regexp.MustCompile(`<[a-z-]+>`)

// Matches reports whether key matches k.Name, which may be a pattern. The port argument replaces <rpc-port> in the
// pattern.
func (k Key) Matches(key, port string) bool {
	fixed := strings.IndexAny(k.Name, "<*")
	if fixed < 0 || !strings.HasPrefix(key, k.Name[:fixed]) {
		return k.Name == key
	}
	pattern := placeholder.ReplaceAllString(strings.ReplaceAll(k.Name, "<rpc-port>", port), "?*")
	matched, err := path.Match(pattern, key)
	return matched && err == nil
}

// isKnown reports whether key matches any declared site file key.
func isKnown(key, port string) bool {
	for _, s := range sections {
		if slices.ContainsFunc(s.keys, func(k Key) bool { return k.Matches(key, port) }) {
			return true
		}
	}
	return false
}
