package hadoopconf

import (
	"slices"
	"strings"

	"gojn/internal/config/conffile"
)

// Hadoop container images generate site files from environment variables before they start a daemon. They use two
// naming styles:
//
//	HDFS-SITE.XML_dfs.journalnode.rpc-address    apache/hadoop: the case-insensitive file name, then the key
//	HDFS_CONF_dfs_journalnode_rpc___address      bde2020, uhopper: the key is encoded as a valid shell variable name

// envPrefixes maps each site file to the prefix of its environment variables in the bde2020 style.
var envPrefixes = map[string]string{"core-site.xml": "CORE_CONF_", "hdfs-site.xml": "HDFS_CONF_"}

var envKeyDecoder = strings.NewReplacer("___", "-", "__", "_", "_", ".")

// addEnvironment applies the environment variables that set keys for a site file, as if they were the last properties
// in that file. It reports whether there were any.
func (c *Configuration) addEnvironment(file string) (found bool) {
	// Sort the variables, because a container engine may pass them in any order.
	for _, variable := range slices.Sorted(slices.Values(c.options.Environ)) {
		name, text, _ := strings.Cut(variable, "=")
		key := keyFromEnvName(name, file)
		if key == "" {
			continue
		}
		origin := "environment variable " + name
		if key == strings.ToUpper(key) {
			c.warn(origin + " is ignored: the key in its name is all upper case; keys are case-sensitive, " +
				"so use the same case as in " + file)
			continue
		}
		found = true
		c.addProperty(conffile.Property{Name: key, Value: text, HasValue: text != "", Origin: origin}, origin)
	}
	return found
}

// keyFromEnvName returns the key that the named environment variable sets in file, or "" if it sets none.
func keyFromEnvName(name, file string) string {
	if before, key, ok := strings.Cut(name, "_"); ok && strings.EqualFold(before, file) {
		return key
	}
	prefix, known := envPrefixes[file]
	// Some sites' scripts set HDFS_CONF_DIR, which does not name a key.
	if key, ok := strings.CutPrefix(name, prefix); known && ok && key != "DIR" {
		return envKeyDecoder.Replace(key)
	}
	return ""
}
