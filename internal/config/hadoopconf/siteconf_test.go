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

// siteConf holds whole configuration directories, each with what Hadoop 3.4.2 made of it: see testdata/sites/README.md.
var siteConf = flag.String("siteconf", "testdata/sites", "the directory of cases that TestSiteConf reads")

// kerberosSaid are Java's words when it tried to log in, which it cannot do without the cluster's KDC.
var kerberosSaid = regexp.MustCompile(`failure to login: for principal: (\S+) from keytab (\S+)`)

// defaultsOfOthers are keys of hdfs-default.xml that no JournalNode reads and gojn therefore has no default of; in Java that
// file goes before core-site.xml, where some directories set them.
var defaultsOfOthers = map[string]bool{"dfs.encrypt.data.transfer": true, "dfs.namenode.checkpoint.period": true,
	"dfs.namenode.support.allow.format": true, "dfs.replication": true}

// TestSiteConf: whole configuration directories mean the same as for Hadoop 3.4.2, and a node starts where Java's does.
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
			if diff := cmp.Diff(siteWant(want), siteGot(t, c, want)); diff != "" {
				t.Errorf("-Java +gojn\n%s", diff)
			}
			javaStarts(t, conf, readAll(t, filepath.Join(dir, "java-start.txt")))
		})
	}
}

// siteOptions are those of the Java run; its "with simple" is the same directory without Kerberos.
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

// siteWant is Java's reading by key. After a line "-conf" come the files that are read by themselves.
func siteWant(expected string) map[string]string {
	want := map[string]string{}
	for line := range strings.Lines(expected) {
		key, rest, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		if ok && !strings.HasSuffix(rest, "\tprogrammatically") {
			want[key] = rest
		}
	}
	return want
}

// siteGot is gojn's reading in the same form. Values that Java's dump hides are hidden here too.
func siteGot(t *testing.T, c *hadoopconf.Configuration, want string) map[string]string {
	t.Helper()
	hidden := siteWant(want)
	got := map[string]string{}
	add := func(c *hadoopconf.Configuration) {
		for _, p := range c.Properties() {
			if defaultsOfOthers[p.Key] && p.Source() == "core-site.xml" {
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

// javaStarts: where Java's node started, gojn's does, unless it refuses something by name that it does not have. On a secure cluster Java's
// node got as far as its login, with the principal and the keytab that gojn reads.
func javaStarts(t *testing.T, conf, java string) {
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
		if _, err := read(simple); !onlyRefused(err) {
			t.Errorf("Java's node starts, gojn: %v", err)
		}
	}
	const noKeytab = "config doesn't have a keytab for key: dfs.journalnode.keytab.file"
	if strings.Contains(java, noKeytab) {
		if _, err := read(false); err == nil || !strings.Contains(err.Error(), noKeytab) {
			t.Errorf("Java: %s; gojn: %v", noKeytab, err)
		}
	}
	if said := kerberosSaid.FindStringSubmatch(java); said != nil {
		j, err := read(false)
		switch {
		case !strings.Contains(said[1], "/"): // Java's node would log in so, and then no client would talk to it
			wantKeyError(t, err, "dfs.journalnode.kerberos.principal", "", "no principal", false)
		case err != nil:
			t.Errorf("Java's node logs in, gojn: %v", err)
		case strings.Replace(j.Security.Principal.Value, "_HOST", "localhost", 1) != said[1] || j.Security.Keytab.Value != said[2]:
			t.Errorf("Java: %s; gojn: %+v", said[0], j.Security)
		}
	}
}

// onlyRefused reports whether each of the joined errors is about something that gojn does not have.
func onlyRefused(err error) bool {
	joined, _ := err.(interface{ Unwrap() []error })
	return err == nil || joined != nil && !slices.ContainsFunc(joined.Unwrap(), func(err error) bool {
		var bad *hadoopconf.KeyError
		return !errors.As(err, &bad) || !bad.Refused
	})
}
