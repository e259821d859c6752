package hadoopconf

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/base/osuser"
	"gojn/internal/config/sitexml"
	"gojn/internal/config/value"
)

// KV is one -D setting. Source is who set it, as /conf shows it; "" for the command line.
type KV struct {
	Key, Value string
	Source     string
}

// Options are what Load reads. The zero value gives the defaults.
type Options struct {
	// ConfDir has core-site.xml and hdfs-site.xml (HADOOP_CONF_DIR, --config); "" for neither.
	ConfDir string
	// Files are the -conf files in order. One that does not exist draws a warning.
	Files []string
	// Defines are the -D settings in order. They override all values, final ones too.
	Defines []KV
	// Release applies if gojn.compat.release is not set.
	Release compat.Release
	// Env looks up an environment variable; nil: os.LookupEnv.
	Env func(string) (string, bool)
	// Environ is searched for variables that set keys, such as HDFS_CONF_key=value; nil: os.Environ().
	Environ []string
	// System replaces Java system properties, which ${var} finds before any key. See systemProperties for their defaults.
	System map[string]string
	// ReadFile reads a whole file; nil: from disk, up to 16 MiB. Its errors satisfy fs.ErrNotExist for a missing file.
	ReadFile func(name string) ([]byte, error)

	policy  string         // a file of ConfDir that is read after Files
	version compat.Version // that gojn.compat.release names
}

// Load reads all files, in the order of Hadoop's Configuration and HdfsConfiguration. The error is a *sitexml.Error or a *KeyError.
func Load(o Options) (*Configuration, error) {
	if o.Env == nil {
		o.Env = os.LookupEnv
	}
	if o.Environ == nil {
		o.Environ = os.Environ()
	}
	if o.ReadFile == nil {
		o.ReadFile = readFile
	}
	c, err := o.load(o.Release)
	if err != nil {
		return nil, err
	}
	if !c.isSet(compatRelease.Name) {
		return c, nil
	}
	r := &reader{Configuration: c}
	if o.version = compatRelease.read(r); len(r.errs) > 0 {
		return c, errors.Join(r.errs...)
	}
	return o.load(o.version.Release()) // it decides which defaults there are
}

func (o Options) load(release compat.Release) (*Configuration, error) {
	c := o.newConfiguration(release, systemProperties(o))
	overridden := map[string]Property{} // by a default of hdfs-default.xml, which is read after core-site.xml
	c.addDefaults(CoreDefault, overridden)
	if _, err := c.addSiteFile("core-site.xml"); err != nil {
		return nil, err
	}
	inCore, set := c.props[editsDir.Name]
	replaceable := set && !c.finals[editsDir.Name]
	c.addDefaults(HDFSDefault, overridden)
	found, err := c.addSiteFile("hdfs-site.xml")
	if err != nil {
		return nil, err
	}
	if !found && o.ConfDir != "" {
		missing := "there is no hdfs-site.xml in the configuration directory " + o.ConfDir + ": the defaults apply; is it the right directory?"
		if _, err := os.Stat(o.ConfDir); errors.Is(err, fs.ErrNotExist) {
			missing = "configuration directory " + o.ConfDir + " does not exist: the defaults apply"
		}
		c.warn(missing)
	}
	c.site = maps.Clone(c.props)
	for _, path := range o.Files {
		found, err := c.addFile(path, path)
		if err != nil {
			return nil, err
		}
		if !found {
			c.warn("-conf " + path + ": no such file, ignored")
		}
	}
	if o.policy != "" {
		if _, err := c.addSiteFile(o.policy); err != nil {
			return nil, err
		}
	}
	for _, kv := range o.Defines {
		c.define(kv)
	}
	if p := c.props[editsDir.Name]; replaceable && (p.IsDefault() || p.Source() == inCore.Source()) {
		c.coreEditsDir = &inCore
	}
	c.addVersionDefaults()
	for key := range c.finals {
		if p, set := c.props[key]; set {
			p.Final = true
			c.props[key] = p
		}
	}
	for _, key := range slices.Sorted(maps.Keys(overridden)) {
		if old := overridden[key]; c.props[key].IsDefault() {
			c.warnings = append(c.warnings, Warning{Key: key, Value: old.Value, Source: old.where(), Text: "overridden by " +
				string(HDFSDefault) + ", which Hadoop reads after core-site.xml; set it in hdfs-site.xml"})
		}
	}
	return c, nil
}

func (o Options) newConfiguration(release compat.Release, system map[string]string) *Configuration {
	return &Configuration{release: release, props: map[string]Property{}, finals: map[string]bool{}, env: o.Env, system: system, options: o}
}

// Resource reads a file of the configuration directory by itself, without defaults (Java: new Configuration(false) with
// addResource). It returns nil if there is no such file. name must be relative: Java's class path has no other.
func (c *Configuration) Resource(name string) (*Configuration, error) {
	if name == "" || filepath.IsAbs(name) {
		return nil, nil
	}
	file := c.options.newConfiguration(c.release, c.system)
	if found, err := file.addSiteFile(name); err != nil || !found {
		return nil, err
	}
	return file, nil
}

// withPolicy returns the configuration with hadoop-policy.xml read after all other files, or c itself if there is no such file.
func (c *Configuration) withPolicy() (*Configuration, error) {
	o := c.options
	o.policy = c.policyFile()
	if file, err := c.Resource(o.policy); file == nil || err != nil {
		return c, err
	}
	return o.load(c.release)
}

func (c *Configuration) policyFile() string { return c.system["hadoop.policy.file"] }

func (c *Configuration) warn(text string) { c.warnings = append(c.warnings, Warning{Text: text}) }

// addDefaults adds the defaults of a file. They replace what was read before, which is added to overridden.
func (c *Configuration) addDefaults(file DefaultFile, overridden map[string]Property) {
	for _, k := range Keys() {
		if k.File != file || !k.inDefaultFile(c.release) || c.finals[k.Name] {
			continue
		}
		value := k.DefaultOf(c.release)
		if old, set := c.props[k.Name]; set && old.Value != value {
			overridden[k.Name] = old
		}
		c.props[k.Name] = Property{Key: k.Name, Value: value, Sources: []string{string(file)}}
	}
}

// addSiteFile adds a file of the configuration directory and the environment's variables for it; found is false if there is
// neither.
func (c *Configuration) addSiteFile(name string) (found bool, err error) {
	if c.options.ConfDir != "" {
		found, err = c.addFile(filepath.Join(c.options.ConfDir, name), name)
	}
	return c.addEnvironment(name) || found, err
}

func (c *Configuration) addFile(path, name string) (found bool, err error) {
	if _, err := c.options.ReadFile(path); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	file := sitexml.Reader{Dir: c.options.ConfDir, ReadFile: c.options.ReadFile, Warn: c.warn}
	properties, err := file.Read(path)
	for _, p := range properties {
		c.add(p, name)
	}
	return true, err
}

// add applies a property (Configuration.loadProperty): its value unless an earlier one is final, and the final mark even without a
// value.
func (c *Configuration) add(p sitexml.Property, source string) {
	key := currentName(p.Name)
	if key == "" {
		return
	}
	if p.HasValue && c.finals[key] {
		if old, set := c.props[key]; set && old.Value != p.Value {
			c.warnings = append(c.warnings, Warning{Key: key, Value: p.Value, Source: p.Origin, Text: "ignored: an earlier value is final"})
		}
	} else if p.HasValue {
		c.props[key] = Property{Key: key, Value: p.Value, Sources: append(p.Sources, source), Origin: p.Origin}
	}
	if p.Final {
		c.finals[key] = true
	}
}

// define applies a -D (Configuration.set), which ignores final.
func (c *Configuration) define(kv KV) {
	key, source := value.Trim(kv.Key), cmp.Or(kv.Source, "from command line")
	if key == "" {
		c.warn(fmt.Sprintf("-D %s=%s: no key, ignored", kv.Key, kv.Value))
		return
	}
	if name := currentName(key); name != key {
		key, source = name, "because "+key+" is deprecated"
	}
	c.props[key] = Property{Key: key, Value: kv.Value, Sources: []string{source}}
}

// systemProperties are the properties that Hadoop's scripts and the JVM would set, from the environment.
func systemProperties(o Options) map[string]string {
	props := map[string]string{"java.io.tmpdir": "/tmp", "hadoop.policy.file": "hadoop-policy.xml"}
	if u, err := osuser.Current(); err == nil {
		props["user.name"], props["user.home"] = u.Name, u.Home
		props["hadoop.id.str"] = u.Name
	}
	if dir, err := os.Getwd(); err == nil {
		props["user.dir"] = dir
	}
	if home, ok := o.Env("HADOOP_HOME"); ok && home != "" {
		props["hadoop.home.dir"], props["hadoop.log.dir"] = home, strings.TrimSuffix(home, "/")+"/logs"
	}
	for property, name := range map[string]string{"hadoop.log.dir": "HADOOP_LOG_DIR",
		"hadoop.id.str": "HADOOP_IDENT_STRING", "hadoop.policy.file": "HADOOP_POLICYFILE"} {
		if val, ok := o.Env(name); ok && val != "" {
			props[property] = val
		}
	}
	maps.Copy(props, o.System)
	return props
}

// maxFileSize is the size of the largest file that is read.
const maxFileSize = 16 << 20

func readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFileSize+1))
	if err == nil && len(data) > maxFileSize {
		err = fmt.Errorf("larger than %d bytes", maxFileSize)
	}
	return data, err
}
