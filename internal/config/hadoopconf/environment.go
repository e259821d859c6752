package hadoopconf

import (
	"slices"
	"strings"

	"gojn/internal/config/sitexml"
)

// Container images of Hadoop write site files from environment variables before they start a daemon. There are two styles:
//
//	HDFS-SITE.XML_dfs.journalnode.rpc-address    apache/hadoop: the file's name in any case, then the key
//	HDFS_CONF_dfs_journalnode_rpc___address      bde2020, uhopper: only characters that a shell allows in a name

// confPrefixes maps each file to the prefix of its variables in the second style.
var confPrefixes = map[string]string{"core-site.xml": "CORE_CONF_", "hdfs-site.xml": "HDFS_CONF_"}

var underscores = strings.NewReplacer("___", "-", "__", "_", "_", ".")

// addEnvironment adds the variables for a site file as if they were its last properties; found is false if there are none.
func (c *Configuration) addEnvironment(file string) (found bool) {
	for _, variable := range slices.Sorted(slices.Values(c.options.Environ)) { // an engine may pass them in any order
		name, text, _ := strings.Cut(variable, "=")
		key := variableKey(name, file)
		if key == "" {
			continue
		}
		origin := "environment variable " + name
		if key == strings.ToUpper(key) {
			c.warn(origin + " is ignored: write the key in the case that it has in " + file)
			continue
		}
		found = true
		c.add(sitexml.Property{Name: key, Value: text, HasValue: text != "", Origin: origin}, origin)
	}
	return found
}

// variableKey returns the key that a variable sets in file, "" if none.
func variableKey(name, file string) string {
	if before, key, ok := strings.Cut(name, "_"); ok && strings.EqualFold(before, file) {
		return key
	}
	prefix, known := confPrefixes[file]
	if key, ok := strings.CutPrefix(name, prefix); known && ok && key != "DIR" { // some sites' scripts have an HDFS_CONF_DIR
		return underscores.Replace(key)
	}
	return ""
}
