package hadoopconf_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
	"gojn/internal/config/hadoopconf"
)

// TestUnreadableFile: Load fails if a file is unreadable, empty, or too large.
func TestUnreadableFile(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "core-site.xml"), 0o700); err != nil {
		t.Fatal(err)
	}
	_, err := hadoopconf.Load(hadoopconf.Options{ConfDir: dir})
	if err == nil || !strings.Contains(err.Error(), filepath.Join(dir, "core-site.xml")) {
		t.Errorf("a directory as core-site.xml: %v", err)
	}
	_, err = hadoopconf.Load(hadoopconf.Options{Files: []string{os.DevNull}})
	if err == nil {
		t.Error("an empty -conf file is accepted")
	}
	_, err = hadoopconf.Load(hadoopconf.Options{Files: []string{"/dev/zero"}})
	if err == nil || !strings.Contains(err.Error(), "larger than") {
		t.Errorf("an endless file: %v", err)
	}
}

// TestDanglingLink: a dangling link is an error, whether it is a site file, an included file or their directory.
func TestDanglingLink(t *testing.T) {
	for _, link := range []string{"conf", "conf/core-site.xml", "conf/hdfs-site.xml", "conf/included.xml"} {
		dir := t.TempDir()
		link = filepath.Join(dir, link)
		if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink("/gone", link)); err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(link, "included.xml") {
			text := `<configuration><include href="included.xml"><fallback/></include></configuration>`
			if err := os.WriteFile(dir+"/conf/core-site.xml", []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		// An explicit reload reads the files in the same way, and keeps the old settings after an error.
		err := hadoopconf.ReadFiles(hadoopconf.Options{ConfDir: dir + "/conf"}, nil).Err
		if err == nil || !strings.Contains(err.Error(), link+" is a link to /gone, which does not exist") {
			t.Errorf("%s: %v", link, err)
		}
	}
}

// TestMissingFiles: a missing hdfs-site.xml or -conf file causes a warning.
func TestMissingFiles(t *testing.T) {
	dir := t.TempDir()
	c := mustLoad(t, hadoopconf.Options{ConfDir: dir})
	if w := c.Warnings(); len(w) != 1 || !strings.Contains(w[0].String(), "no hdfs-site.xml in the configuration directory "+dir) {
		t.Errorf("an empty directory draws %v", w)
	}
	c = mustLoad(t, hadoopconf.Options{ConfDir: confDir(t, nil)}) // core-site.xml says nothing that a JournalNode needs
	if w := c.Warnings(); len(w) != 0 {
		t.Errorf("hdfs-site.xml alone draws %v", w)
	}
	c = mustLoad(t, hadoopconf.Options{ConfDir: filepath.Join(t.TempDir(), "none"), Files: []string{"nosuch.xml"}})
	if w := c.Warnings(); len(w) != 2 || !strings.Contains(w[0].String(), "does not exist") ||
		!strings.Contains(w[1].String(), "nosuch.xml: no such file") {
		t.Errorf("warnings %v", w)
	}
}

// TestSourcePrecedence: later files override earlier files unless a value is final, and -D settings override files.
func TestSourcePrecedence(t *testing.T) {
	dir := confDir(t, map[string]string{
		"core-site.xml": site("a", "core", "b", "core", "c", "core", "d", "core", "io.file.buffer.size", "1"),
		"hdfs-site.xml": site("b", "hdfs", "c", "hdfs", "d", "hdfs") + "<!-- end -->",
		"one.xml":       site("c", "one", "d", "one"),
		"two.xml": "<configuration><property><name>d</name><value>two</value><final>true</final></property>\n" +
			"<property><name>e</name><value>1</value></property></configuration>",
		"three.xml": site("d", "three"),
	})
	c := mustLoad(t, hadoopconf.Options{ConfDir: dir, Defines: defines("e", "cmd", "e", "cmd2"),
		Files: []string{filepath.Join(dir, "one.xml"), filepath.Join(dir, "two.xml"), filepath.Join(dir, "three.xml")}})
	for key, want := range map[string]hadoopconf.Property{
		"a": {Value: "core", Sources: []string{"core-site.xml"}, Origin: filepath.Join(dir, "core-site.xml") + ":3"},
		"b": {Value: "hdfs", Sources: []string{"hdfs-site.xml"}, Origin: filepath.Join(dir, "hdfs-site.xml") + ":3"},
		"c": {Value: "one", Sources: []string{filepath.Join(dir, "one.xml")}, Origin: filepath.Join(dir, "one.xml") + ":3"},
		"d": {Value: "two", Sources: []string{filepath.Join(dir, "two.xml")}, Origin: filepath.Join(dir, "two.xml") + ":1",
			Final: true},
		"e": {Value: "cmd2", Sources: []string{"from command line"}},
	} {
		want.Key = key
		got, ok := c.Property(key)
		if diff := cmp.Diff(want, got); !ok || diff != "" {
			t.Errorf("%s: %s", key, diff)
		}
	}
	if w := warningsFor(c.Warnings(), "d"); len(w) != 1 || !strings.Contains(w[0].String(), "an earlier definition of this key is marked final") {
		t.Errorf("override of a final value: %v", w)
	}
	if v, _, err := c.Get("io.file.buffer.size"); v != "1" || err != nil {
		t.Errorf("core-site.xml against core-default.xml: %s, %v", v, err)
	}
}

// TestPropertiesAreSorted: the list of properties is sorted, includes defaults, and is a copy.
func TestPropertiesAreSorted(t *testing.T) {
	c := mustLoad(t, hadoopconf.Options{Defines: defines("zz", "1", "aa", "${zz}")})
	list := c.Properties()
	for i := 1; i < len(list); i++ {
		if list[i-1].Key >= list[i].Key {
			t.Errorf("%s before %s", list[i-1].Key, list[i].Key)
		}
	}
	if len(list) < 50 || list[0].Key != "aa" || list[0].Value != "${zz}" || list[0].IsDefault() {
		t.Errorf("%d properties, first %+v", len(list), list[0])
	}
	if p, ok := c.Property("dfs.journalnode.handler.count"); !ok || !p.IsDefault() || p.Source() != "hdfs-default.xml" {
		t.Errorf("a default: %+v", p)
	}
	list[0].Sources[0] = "changed"
	if p, _ := c.Property("aa"); p.Source() != "from command line" {
		t.Error("a caller can change the configuration")
	}
}

// TestSystemProperties: Java system properties are derived from the environment in the same way as in Hadoop's scripts.
func TestSystemProperties(t *testing.T) {
	env := map[string]string{"HADOOP_LOG_DIR": "/l", "HADOOP_IDENT_STRING": "id", "HADOOP_POLICYFILE": "p.xml",
		"HADOOP_HOME": "/h"}
	c := mustLoad(t, hadoopconf.Options{Env: func(k string) (string, bool) { v, ok := env[k]; return v, ok },
		System: map[string]string{"user.name": "u", "user.home": "/u"}, Defines: defines("k",
			"${user.name} ${user.home} ${hadoop.log.dir} ${hadoop.id.str} ${hadoop.policy.file} ${hadoop.home.dir}",
			"user.name", "not this")})
	if v, _, err := c.Get("k"); v != "u /u /l id p.xml /h" || err != nil {
		t.Errorf("got %q, %v", v, err)
	}
	c = mustLoad(t, hadoopconf.Options{Defines: defines("k", "${hadoop.log.dir}", "l", "${user.name}")})
	if v, _, _ := c.Get("k"); v != "${hadoop.log.dir}" {
		t.Errorf("without environment: %q", v)
	}
	if v, _, _ := c.Get("l"); strings.Contains(v, "$") {
		t.Errorf("user.name of this process: %q", v)
	}
}

// TestVariableLoop: a cycle of variables causes an error that names the key being read.
func TestVariableLoop(t *testing.T) {
	_, _, err := tryRead(t, r34, "ipc.client.kill.max", "${p}", "p", "${q}", "q", "${p}")
	wantKeyError(t, err, "ipc.client.kill.max", "${p}", "Variable substitution depth too large: 20", false)
}

// FuzzLoadXML: for any site file and either release, Load is deterministic and does not panic. It returns either an
// error or a configuration in which reading any value succeeds or yields a *KeyError.
func FuzzLoadXML(f *testing.F) {
	seeds, err := filepath.Glob("testdata/java/*/hdfs-site.xml")
	if err != nil || len(seeds) == 0 {
		f.Fatal("no seeds")
	}
	for _, name := range seeds {
		data, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Add([]byte(`<configuration><include href="site"/></configuration>`))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, release := range []compat.Release{r27, r34} {
			first, err1 := loadBytes(data, release)
			second, err2 := loadBytes(data, release)
			if (err1 == nil) != (err2 == nil) || (err1 != nil && err1.Error() != err2.Error()) {
				t.Fatalf("%v, then %v", err1, err2)
			}
			var load *conffile.SiteError
			if err1 != nil {
				if !errors.As(err1, &load) || strings.Contains(err1.Error(), "\n") {
					t.Fatalf("error %v", err1)
				}
				continue
			}
			if diff := cmp.Diff(first.Properties(), second.Properties()); diff != "" {
				t.Fatal(diff)
			}
			for _, p := range first.Properties() {
				_, _, err := first.Get(p.Key)
				var bad *hadoopconf.KeyError
				if err != nil && !errors.As(err, &bad) {
					t.Fatalf("%s: %v", p.Key, err)
				}
			}
			j, _, err := hadoopconf.ReadJournalNode(first)
			if (j == nil) == (err == nil) {
				t.Fatalf("JournalNode %v, error %v", j, err)
			}
		}
	})
}

// loadBytes loads a -conf file that exists in memory only and may include itself.
func loadBytes(data []byte, release compat.Release) (*hadoopconf.Configuration, error) {
	return hadoopconf.Load(hadoopconf.Options{Release: release, Files: []string{"site"},
		Env: func(string) (string, bool) { return "", false },
		ReadFile: func(name string) ([]byte, error) {
			if name != "site" {
				return nil, fs.ErrNotExist
			}
			return data, nil
		}})
}
