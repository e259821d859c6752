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
	"gojn/internal/config/conffile"
)

// A KV is a single -D setting. Source is the origin that /conf displays; if empty, it is the command line.
type KV struct {
	Key, Value string
	Source     string
}

// Options specifies the sources that Load reads. With the zero value, Load reads no files.
type Options struct {
	// ConfDir is the directory that contains core-site.xml and hdfs-site.xml (HADOOP_CONF_DIR or --config). If it is
	// empty, neither file is read.
	ConfDir string
	// Files lists the -conf files in order. A missing file causes a warning.
	Files []string
	// Defines lists the -D settings in order. They override all other values, including final ones.
	Defines []KV
	// Release is the Hadoop release to assume if gojn.compat.release is not set.
	Release compat.Release
	// Env looks up an environment variable. If nil, os.LookupEnv is used.
	Env func(string) (string, bool)
	// Environ is searched for variables that set keys, such as HDFS_CONF_key=value. If nil, os.Environ() is used.
	Environ []string
	// System overrides the emulated Java system properties, whose defaults come from systemProperties. When ${var} is
	// expanded, a system property takes precedence over a key of the same name.
	System map[string]string
	// User is the source of ${user.name} and ${user.home}. If it has no name, the process's user is the source.
	User osuser.User
	// ReadFile returns the contents of a file. For a missing file, its error must match fs.ErrNotExist. If nil, files
	// are read from disk and limited to 16 MiB.
	ReadFile func(name string) ([]byte, error)

	policy  string         // optional policy file in ConfDir, read after Files
	version compat.Version // parsed value of gojn.compat.release
}

// Load reads the configuration files in the same order as Hadoop's Configuration and HdfsConfiguration. Any error is or
// wraps a *conffile.SiteError or a *KeyError.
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
	o.version = compatRelease.read(r)
	if len(r.errs) > 0 {
		return c, errors.Join(r.errs...)
	}
	// The defaults depend on the release, so load again now that the release is known.
	return o.load(o.version.Release())
}

func (o Options) load(release compat.Release) (*Configuration, error) {
	c := o.newConfiguration(release, systemProperties(o))
	// Hadoop reads hdfs-default.xml after core-site.xml, so a default can override a value from core-site.xml.
	overridden := map[string]Property{}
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
		missing := "there is no hdfs-site.xml in the configuration directory " + o.ConfDir +
			": the defaults apply; is it the right directory?"
		if _, err := os.Stat(o.ConfDir); errors.Is(err, fs.ErrNotExist) {
			missing = "configuration directory " + o.ConfDir + " does not exist: the defaults apply"
		}
		c.warn(missing)
	}
	c.siteProps = maps.Clone(c.props)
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
			text := "overridden by " + string(HDFSDefault) + ", which Hadoop reads after core-site.xml; set this key in hdfs-site.xml"
			c.warnings = append(c.warnings, Warning{Key: key, Value: old.Value, Source: old.location(), Text: text})
		}
	}
	return c, nil
}

func (o Options) newConfiguration(release compat.Release, system map[string]string) *Configuration {
	return &Configuration{
		release: release,
		props:   map[string]Property{},
		finals:  map[string]bool{},
		env:     o.Env,
		system:  system,
		options: o,
	}
}

// Resource loads a single file from the configuration directory, without defaults, like Java's new Configuration(false)
// followed by addResource. It returns nil if the file does not exist and no environment variable sets keys for it. It
// also returns nil for an absolute name, which Java would not find on the class path.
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

// withPolicy reloads the configuration with the policy file (usually hadoop-policy.xml) added after all other files. If
// there is no policy file, it returns c itself.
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

// addDefaults applies the defaults that Hadoop defines in file. They replace earlier values that are not final. If that
// changes a value, the earlier property is saved in overridden.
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

// addSiteFile applies the named file in the configuration directory, followed by the environment variables that set
// keys for that file. It reports whether it found the file or any such variable.
func (c *Configuration) addSiteFile(name string) (found bool, err error) {
	if c.options.ConfDir != "" {
		found, err = c.addFile(filepath.Join(c.options.ConfDir, name), name)
	}
	foundInEnv := c.addEnvironment(name)
	return found || foundInEnv, err
}

func (c *Configuration) addFile(path, name string) (found bool, err error) {
	if _, err := c.options.ReadFile(path); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	file := conffile.SiteReader{Dir: c.options.ConfDir, ReadFile: c.options.ReadFile, Warn: c.warn}
	properties, err := file.Read(path)
	for _, p := range properties {
		c.addProperty(p, name)
	}
	return true, err
}

// addProperty applies a property, like Configuration.loadProperty. The value is ignored if the key is already final. A
// property can make its key final even if it has no value.
func (c *Configuration) addProperty(p conffile.Property, source string) {
	key := currentName(p.Name)
	if key == "" {
		return
	}
	if p.HasValue && c.finals[key] {
		if old, set := c.props[key]; set && old.Value != p.Value {
			w := Warning{Key: key, Value: p.Value, Source: p.Origin, Text: "ignored: an earlier definition of this key is marked final"}
			c.warnings = append(c.warnings, w)
		}
	} else if p.HasValue {
		c.props[key] = Property{Key: key, Value: p.Value, Sources: append(p.Sources, source), Origin: p.Origin}
	}
	if p.Final {
		c.finals[key] = true
	}
}

// define applies a -D setting. Like Configuration.set, it overrides even a final value.
func (c *Configuration) define(kv KV) {
	key := conffile.Trim(kv.Key)
	source := cmp.Or(kv.Source, "from command line")
	if key == "" {
		c.warn("a -D setting is ignored: its key is empty")
		return
	}
	if name := currentName(key); name != key {
		source = "because " + key + " is deprecated"
		key = name
	}
	c.props[key] = Property{Key: key, Value: kv.Value, Sources: []string{source}}
}

// systemProperties returns the Java system properties that the JVM and Hadoop's scripts would set in this environment,
// overridden by o.System.
func systemProperties(o Options) map[string]string {
	props := map[string]string{"java.io.tmpdir": "/tmp", "hadoop.policy.file": "hadoop-policy.xml"}
	u := o.User
	if u.Name == "" {
		u, _ = osuser.Current() // Without a name, the properties stay undefined.
	}
	if u.Name != "" {
		props["user.name"] = u.Name
		props["user.home"] = u.Home
		props["hadoop.id.str"] = u.Name
	}
	if dir, err := os.Getwd(); err == nil {
		props["user.dir"] = dir
	}
	if home, ok := o.Env("HADOOP_HOME"); ok && home != "" {
		props["hadoop.home.dir"] = home
		props["hadoop.log.dir"] = strings.TrimSuffix(home, "/") + "/logs"
	}
	envNames := map[string]string{
		"hadoop.log.dir":     "HADOOP_LOG_DIR",
		"hadoop.id.str":      "HADOOP_IDENT_STRING",
		"hadoop.policy.file": "HADOOP_POLICYFILE",
	}
	for property, name := range envNames {
		if val, ok := o.Env(name); ok && val != "" {
			props[property] = val
		}
	}
	maps.Copy(props, o.System)
	return props
}

// maxFileSize is the maximum size of a configuration file, in bytes.
const maxFileSize = 16 << 20

func readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, cmp.Or(checkLinks(name), err)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFileSize+1))
	if err == nil && len(data) > maxFileSize {
		err = fmt.Errorf("the file is larger than %d bytes", maxFileSize)
	}
	return data, err
}

// checkLinks returns an error if a file is missing because it, or a directory above it, is a dangling link. Somebody meant that file to
// be read, and it may be the one that enables Kerberos. So the error does not match fs.ErrNotExist.
func checkLinks(name string) error {
	for ; name != filepath.Dir(name); name = filepath.Dir(name) {
		if _, err := os.Stat(name); err == nil {
			break
		}
		if target, err := os.Readlink(name); err == nil {
			return fmt.Errorf("%s is a link to %s, which does not exist: restore the target, or remove the link", name, target)
		}
	}
	return nil
}
