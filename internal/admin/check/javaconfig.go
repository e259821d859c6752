package check

import (
	"cmp"
	"errors"
	"maps"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/admin/javanode"
	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

const keyRelease = "gojn.compat.release"

// A javaConfig is the configuration of a Java JournalNode. It comes from the node's HTTP endpoints if possible, and
// otherwise from its command line and the current contents of its site files.
type javaConfig struct {
	release  string // Hadoop version, or "" if unknown
	confDir  string // directory of the site files, or "" if unknown
	keys     map[string]javanode.Value
	settings *hadoopconf.JournalNode // only the directories and addresses are meaningful
}

func configFromHTTP(p *javanode.HTTPInfo) (*javaConfig, error) {
	site := &javaConfig{release: p.Release, confDir: javanode.ConfDir(p.ClassPath), keys: p.Conf}
	return site.withSettings()
}

// configFromProcess reconstructs the configuration of p from its command line and site files. If the site files cannot
// be located, it uses gojn's instead.
func (c *checker) configFromProcess(p *javanode.Process) (*javaConfig, error) {
	site := &javaConfig{
		release: javanode.Release(slices.Concat(p.Jars, p.ClassPath())),
		confDir: javanode.ConfDir(p.ClassPath()),
	}
	// Unlike gojn, the Java JournalNode does not read Hadoop keys from JVM options or from the environment.
	o, _, _ := hadoopconf.ParseGenericOptions(p.Arguments)
	o.ConfDir = site.confDir
	o.Environ = []string{}
	o.System = map[string]string{}
	if site.confDir == "" { // use gojn's configuration, which in a container comes from the environment
		o.ConfDir = c.Conf.ConfDir
		o.Environ = c.Conf.Environ
	}
	if p.InspectErr == nil {
		o.System["user.dir"] = p.Dir
		o.Env = func(name string) (string, bool) {
			value, set := p.Environment[name]
			return value, set
		}
	}
	if u, err := user.LookupId(strconv.Itoa(p.UID)); err == nil {
		o.System["user.name"] = u.Username
		o.System["user.home"] = u.HomeDir
	}
	maps.Copy(o.System, javanode.Properties(p.Options))
	for i, file := range o.Files {
		if !filepath.IsAbs(file) {
			o.Files[i] = filepath.Join(p.Dir, file)
		}
	}
	o.Defines = append(o.Defines, hadoopconf.KV{Key: keyRelease, Value: cmp.Or(site.release, c.settings.Release.String())})
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil, errors.New("its site files cannot be read") // err may quote a secret argument
	}
	site.keys = configValues(conf)
	return site.withSettings()
}

func configValues(conf *hadoopconf.Configuration) map[string]javanode.Value {
	values := map[string]javanode.Value{}
	for _, p := range conf.Properties() {
		text, _, err := conf.Trimmed(p.Key)
		values[p.Key] = javanode.Value{Text: text, Default: p.IsDefault(), Unknown: err != nil}
	}
	return values
}

var (
	directoryKeyPattern = regexp.MustCompile(`^dfs\.(journalnode\.edits\.dir(\..*)?|(internal\.)?nameservices)$`)
	addressKeyPattern   = regexp.MustCompile(`^dfs\.(journalnode\.(rpc|https?)-(address|bind-host)|http\.policy)$`)
)

// withSettings fills in site.settings and returns site. It parses only the directories and addresses, so that they can
// be compared even if gojn rejects some other value.
func (site *javaConfig) withSettings() (*javaConfig, error) {
	o := hadoopconf.Options{Environ: []string{}}
	oneDirectory := !compat.NameserviceEditsDirs.In(compat.VersionOf(site.release))
	for key, value := range site.keys {
		if oneDirectory && strings.HasPrefix(key, "dfs.journalnode.edits.dir.") {
			continue
		}
		if directoryKeyPattern.MatchString(key) || addressKeyPattern.MatchString(key) {
			o.Defines = append(o.Defines, hadoopconf.KV{Key: key, Value: value.Text})
		}
	}
	var err error
	if site.settings, err = readSettings(o); err != nil {
		return nil, errors.New("its directory or address settings cannot be parsed")
	}
	return site, nil
}

// readSettings loads the settings with the given overrides. It tolerates invalid values of the settings that only a
// running node needs.
func readSettings(o hadoopconf.Options, overrides ...hadoopconf.KV) (*hadoopconf.JournalNode, error) {
	conf, err := loadWithOverrides(o, overrides...)
	if err != nil {
		return nil, err
	}
	return hadoopconf.ReadClient(conf)
}

func loadWithOverrides(o hadoopconf.Options, overrides ...hadoopconf.KV) (*hadoopconf.Configuration, error) {
	o.Defines = slices.Concat(o.Defines, overrides)
	return hadoopconf.Load(o)
}
