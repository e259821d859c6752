package hadoopconf

import (
	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
)

var compatRelease = newKey(journalKeys, Key{
	Name: "gojn.compat.release", Default: "3.4", In27: NotIn27,
	Doc: "The Hadoop release of the cluster, as in `3.3`, `2.10.2` or `3.1.1.3.1.5.0-152`. It selects the " +
		"behaviour [where releases differ](compatibility.md#where-releases-differ).",
}, conffile.NewFormat(compat.ParseVersion, "set the version that 'hadoop version' prints, as in 3.3.6"))

// Version returns the release that gojn.compat.release names, or the zero value if the key is not set.
func (c *Configuration) Version() compat.Version { return c.options.version }

// addVersionDefaults applies the defaults that depend on the exact Hadoop version. Key declarations cannot express
// these, because they distinguish only between 2.x and 3.x.
func (c *Configuration) addVersionDefaults() {
	for _, d := range []struct {
		trait compat.Trait
		key   Key
		value string
	}{
		{compat.UnlimitedTransfers, imageTransferBandwidth.Key, "0"},
		{compat.BuiltInHadoopRules, authToLocalMechanism.Key, "hadoop"},
		{compat.BuiltInMITRules, authToLocalMechanism.Key, "mit"},
	} {
		if d.trait.In(c.Version()) && !c.isSet(d.key.Name) {
			c.props[d.key.Name] = Property{Key: d.key.Name, Value: d.value, Sources: []string{string(d.key.File)}}
		}
	}
}
