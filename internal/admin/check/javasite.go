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

// javaSite is the configuration of Java's node: by its pages, or else as its site files and its command line would make it now.
type javaSite struct {
	release  string // "" if it is not known
	confDir  string // "" if it is not known; keys are then those of gojn's site files, unless the pages have told them
	keys     map[string]javanode.Value
	settings *hadoopconf.JournalNode // only its directories and addresses count
}

func siteOfPages(p *javanode.Pages) (*javaSite, error) {
	site := &javaSite{release: p.Release, confDir: javanode.ConfDir(p.ClassPath), keys: p.Conf}
	return site.withSettings()
}

func (c *checker) siteOfProcess(p *javanode.Process) (*javaSite, error) {
	site := &javaSite{release: javanode.Release(slices.Concat(p.Jars, p.ClassPath())), confDir: javanode.ConfDir(p.ClassPath())}
	// Unlike gojn, Java's node takes no keys from the JVM's options or from the environment.
	o, _, _ := hadoopconf.ParseGenericOptions(p.Arguments)
	o.ConfDir, o.Environ, o.System = site.confDir, []string{}, map[string]string{}
	if site.confDir == "" { // gojn's site stands in, which a container has in its environment
		o.ConfDir, o.Environ = c.Conf.ConfDir, c.Conf.Environ
	}
	if p.Hidden == nil {
		o.System["user.dir"] = p.Dir
		o.Env = func(name string) (string, bool) {
			value, set := p.Environment[name]
			return value, set
		}
	}
	if u, err := user.LookupId(strconv.Itoa(p.UID)); err == nil {
		o.System["user.name"], o.System["user.home"] = u.Username, u.HomeDir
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
		return nil, errors.New("its site files cannot be read") // the cause may quote an argument
	}
	site.keys = valuesOf(conf)
	return site.withSettings()
}

func valuesOf(conf *hadoopconf.Configuration) map[string]javanode.Value {
	values := map[string]javanode.Value{}
	for _, p := range conf.Properties() {
		text, _, err := conf.Trimmed(p.Key)
		values[p.Key] = javanode.Value{Text: text, Default: p.IsDefault(), Unknown: err != nil}
	}
	return values
}

var (
	directoryKey = regexp.MustCompile(`^dfs\.(journalnode\.edits\.dir(\..*)?|(internal\.)?nameservices)$`)
	addressKey   = regexp.MustCompile(`^dfs\.(journalnode\.(rpc|https?)-(address|bind-host)|http\.policy)$`)
)

// withSettings reads the directories and addresses alone, so that a value which gojn refuses does not hide them.
func (site *javaSite) withSettings() (*javaSite, error) {
	o := hadoopconf.Options{Environ: []string{}}
	oneDirectory := !compat.NameserviceEditsDirs.In(compat.VersionOf(site.release))
	for key, value := range site.keys {
		if oneDirectory && strings.HasPrefix(key, "dfs.journalnode.edits.dir.") {
			continue
		}
		if directoryKey.MatchString(key) || addressKey.MatchString(key) {
			o.Defines = append(o.Defines, hadoopconf.KV{Key: key, Value: value.Text})
		}
	}
	var err error
	if site.settings, err = readSettings(o); err != nil {
		return nil, errors.New("its directories or addresses cannot be read")
	}
	return site, nil
}

// readSettings passes over values with which a node would not start.
func readSettings(o hadoopconf.Options, more ...hadoopconf.KV) (*hadoopconf.JournalNode, error) {
	conf, err := loadWith(o, more...)
	if err != nil {
		return nil, err
	}
	return hadoopconf.ReadClient(conf)
}

func loadWith(o hadoopconf.Options, more ...hadoopconf.KV) (*hadoopconf.Configuration, error) {
	o.Defines = slices.Concat(o.Defines, more)
	return hadoopconf.Load(o)
}
