package hadoopconf

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/base/compat"
)

// Key describes a configuration key. Each is declared once, by newKey or unsupported, in the file of what it configures; the same
// declaration gives the key's row in docs/configuration.md.
type Key struct {
	// Name may hold <word> for a part that varies, and end in * for any text.
	Name string
	// Doc says what the key does, or why it does nothing: one or two sentences, with the unit of numbers.
	Doc string
	// Default is the value of Hadoop 3.4 if the key is not set; "" if there is none.
	Default string
	// File is the file of Hadoop that states the default; "" if only its code does.
	File DefaultFile
	// In27 is how Hadoop 2.7 has the key.
	In27 In27
	// Default27 is the default if gojn.compat.release is 2.7 and ByRelease is set; otherwise Default is.
	Default27 string
	ByRelease bool
	// ReadLater: Java's node starts with any text as the value, since it only reads it when it needs it.
	ReadLater bool
	Status    Status
}

// DefaultFile is a file of defaults that Hadoop has in its jars.
type DefaultFile string

// The files of defaults.
const (
	CoreDefault DefaultFile = "core-default.xml"
	HDFSDefault DefaultFile = "hdfs-default.xml"
)

// In27 is how Hadoop 2.7 has a key.
type In27 int

// In which ways 2.7 has a key.
const (
	SameIn27 In27 = iota // as 3.4 has it
	CodeIn27             // its default is in the code and in no file
	NotIn27              // it does not read the key
)

// Status is what gojn does with a key.
type Status string

// What gojn does with keys.
const (
	Obeyed  Status = "obeyed"
	Refused Status = "refused" // the node does not start with a value that asks for more than there is
	Warned  Status = "warned"  // ignored, with a warning if it is set to another value than the default
	Unused  Status = "unused"  // ignored
)

// section is a part of docs/configuration.md with its keys in the order in which they are declared.
type section struct {
	title string
	intro string // text above the table
	keys  []Key
}

// sections are the groups of keys in the site files, in the order of docs/configuration.md.
var sections = []*section{journals, copies, rpcPort, httpPort, httpsPort, secureCluster, webAccess, authorization, groupKeys,
	ldapKeys, logKeys, monitoringKeys, unsupportedKeys, unusedKeys}

// Keys returns the keys of the site files, in the order in which they are documented.
func Keys() []Key {
	var all []Key
	for _, s := range sections {
		all = append(all, s.keys...)
	}
	return all
}

// DefaultOf returns the default by the rules of a release.
func (k Key) DefaultOf(r compat.Release) string {
	if k.ByRelease && compat.Hadoop2Keys.In(r) {
		return k.Default27
	}
	return k.Default
}

// inDefaultFile reports whether a release states the default in a file, so that /conf lists it, and site files that are read before
// that file cannot change it.
func (k Key) inDefaultFile(r compat.Release) bool {
	return k.File != "" && k.Default != "" && (!compat.Hadoop2Keys.In(r) || k.In27 == SameIn27)
}

var placeholder = regexp.MustCompile(`<[a-z-]+>`)

// Matches reports whether the name stands for a key; port is the text of <rpc-port>.
func (k Key) Matches(key, port string) bool {
	fixed := strings.IndexAny(k.Name, "<*")
	if fixed < 0 || !strings.HasPrefix(key, k.Name[:fixed]) {
		return k.Name == key
	}
	pattern := placeholder.ReplaceAllString(strings.ReplaceAll(k.Name, "<rpc-port>", port), "?*")
	matched, err := path.Match(pattern, key)
	return matched && err == nil
}

// isKnown reports whether a key of the site files is declared.
func isKnown(key, port string) bool {
	for _, s := range sections {
		if slices.ContainsFunc(s.keys, func(k Key) bool { return k.Matches(key, port) }) {
			return true
		}
	}
	return false
}
