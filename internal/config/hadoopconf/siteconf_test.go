package hadoopconf_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/config/hadoopconf"
)

// siteConf names a directory of test cases. Each case is a complete configuration directory with the results recorded
// from Hadoop 3.4.2. See testdata/sites/README.md.
var siteConf = flag.String("siteconf", "testdata/sites", "the directory of cases that TestSiteConf reads")

// javaLoginFailure matches Java's error for a failed Kerberos login, which is expected without the cluster's KDC.
var javaLoginFailure = regexp.MustCompile(`failure to login: for principal: (\S+) from keytab (\S+)`)

// undeclaredHDFSDefaults lists keys from hdfs-default.xml for which gojn has no default, because a JournalNode does not
// read them. Some cases set them in core-site.xml, where Java overrides them with the default.
var undeclaredHDFSDefaults = map[string]bool{"dfs.encrypt.data.transfer": true, "dfs.namenode.checkpoint.period": true,
	"dfs.namenode.support.allow.format": true, "dfs.replication": true}

// TestSiteConf: complete configuration directories yield the same values as in Hadoop 3.4.2, and gojn accepts those
// with which the Java JournalNode starts, except for unsupported features.
func TestSiteConf(t *testing.T) {
	cases, err := filepath.Glob(filepath.Join(*siteConf, "*", "expected.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	if len(cases) == 0 {
		t.Fatalf("there is no case in %s", *siteConf)
	}
	for _, expected := range cases {
		dir := filepath.Dir(expected)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			conf := filepath.Join(dir, "conf")
			want := readAll(t, expected)
			c, err := hadoopconf.Load(siteOptions(conf, false))
			if err != nil || strings.HasPrefix(want, "REFUSED") {
				if err == nil || !strings.HasPrefix(want, "REFUSED") {
					t.Errorf("error %v, Java: %.200s", err, want)
				}
				return
			}
			if diff := cmp.Diff(javaProperties(want), gojnProperties(t, c, want)); diff != "" {
				t.Errorf("-Java +gojn\n%s", diff)
			}
			checkStartsLikeJava(t, conf, readAll(t, filepath.Join(dir, "java-start.txt")))
		})
	}
}

// siteOptions returns options that match the recorded Java run. If simple is true, Kerberos is disabled in the files,
// as in the run labeled "with simple".
func siteOptions(conf string, simple bool) hadoopconf.Options {
	return hadoopconf.Options{ConfDir: conf, Release: r34, Env: func(string) (string, bool) { return "", false },
		System: map[string]string{"user.name": "@USER@"},
		ReadFile: func(name string) ([]byte, error) {
			data, err := os.ReadFile(name)
			if simple {
				data = []byte(strings.ReplaceAll(string(data), "<value>kerberos</value>", "<value>simple</value>"))
			}
			return data, err
		}}
}

// javaProperties parses Java's recorded output into a map by key. It includes the separately loaded files, which follow
// the "-conf" line.
func javaProperties(expected string) map[string]string {
	want := map[string]string{}
	for line := range strings.Lines(expected) {
		key, rest, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		if ok && !strings.HasSuffix(rest, "\tprogrammatically") {
			want[key] = rest
		}
	}
	return want
}

// gojnProperties returns gojn's properties in the same form as javaProperties, redacting the values that Java's output
// redacts.
func gojnProperties(t *testing.T, c *hadoopconf.Configuration, want string) map[string]string {
	t.Helper()
	hidden := javaProperties(want)
	got := map[string]string{}
	add := func(c *hadoopconf.Configuration) {
		for _, p := range c.Properties() {
			if undeclaredHDFSDefaults[p.Key] && p.Source() == "core-site.xml" {
				continue
			}
			if _, listed := hidden[p.Key]; p.IsDefault() && !listed {
				continue // Java's dump leaves most defaults out; TestDefaults has them all
			}
			value, _, err := c.Get(p.Key)
			if err != nil {
				t.Error(err)
			}
			value = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\t", `\t`).Replace(value)
			if strings.HasPrefix(hidden[p.Key], "<redacted>\t") {
				value = "<redacted>"
			}
			got[p.Key] = fmt.Sprintf("%s\t%t\t%s", value, p.Final, p.Source())
		}
	}
	add(c)
	for _, name := range []string{"hadoop-policy.xml", "ssl-server.xml", "ssl-client.xml"} {
		file, err := c.Resource(name)
		if err != nil {
			t.Error(err)
		}
		if file != nil {
			add(file)
		}
	}
	return got
}

// checkStartsLikeJava checks that gojn accepts a configuration with which the Java JournalNode started, unless gojn
// explicitly rejects an unsupported feature. With Kerberos, Java got only as far as its login, so the check is that
// gojn reads the same principal and keytab.
func checkStartsLikeJava(t *testing.T, conf, java string) {
	t.Helper()
	read := func(simple bool) (*hadoopconf.JournalNode, error) {
		o := siteOptions(conf, simple)
		o.Defines = defines("dfs.journalnode.edits.dir", "/data/journal") // as in the Java run
		c, err := hadoopconf.Load(o)
		if err != nil {
			t.Fatal(err)
		}
		j, _, err := hadoopconf.ReadJournalNode(c)
		return j, err
	}
	simple := strings.Contains(java, "with simple: started")
	if simple || strings.HasPrefix(java, "started") {
		if _, err := read(simple); !onlyUnsupportedErrors(err) {
			t.Errorf("Java's node starts, gojn: %v", err)
		}
	}
	const noKeytab = "config doesn't have a keytab for key: dfs.journalnode.keytab.file"
	if strings.Contains(java, noKeytab) {
		if _, err := read(false); err == nil || !strings.Contains(err.Error(), noKeytab) {
			t.Errorf("Java: %s; gojn: %v", noKeytab, err)
		}
	}
	if said := javaLoginFailure.FindStringSubmatch(java); said != nil {
		j, err := read(false)
		switch {
		case !strings.Contains(said[1], "/"): // Java's node would log in so, and then no client would talk to it
			wantKeyError(t, err, "dfs.journalnode.kerberos.principal", "", "requires a principal", false)
		case err != nil:
			t.Errorf("Java's node logs in, gojn: %v", err)
		case strings.Replace(j.Security.Principal.Value, "_HOST", "localhost", 1) != said[1] || j.Security.Keytab.Value != said[2]:
			t.Errorf("Java: %s; gojn: %+v", said[0], j.Security)
		}
	}
}

// onlyUnsupportedErrors reports whether err is nil or joins only errors about unsupported features.
func onlyUnsupportedErrors(err error) bool {
	joined, _ := err.(interface{ Unwrap() []error })
	return err == nil || joined != nil && !slices.ContainsFunc(joined.Unwrap(), func(err error) bool {
		var bad *hadoopconf.KeyError
		return !errors.As(err, &bad) || !bad.Refused
	})
}
