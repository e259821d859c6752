package hadoopconf_test

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/config/hadoopconf"
)

// TestEditsDirWarnings: an edits directory that the Java JournalNode accepts but that is probably a mistake causes a
// warning with the key, file, and line.
func TestEditsDirWarnings(t *testing.T) {
	const key = "dfs.journalnode.edits.dir"
	for _, c := range []struct {
		name  string
		kv    []string
		key   string
		words []string
	}{
		{"a disk", []string{key, "/data/1/jn"}, "", nil},
		{"a name that begins with tmp", []string{key, "/tmpfs/jn"}, "", nil},
		{"the default", nil, key, []string{"'/tmp/hadoop/dfs/journalnode/' (hdfs-default.xml): a reboot may erase this directory"}},
		{"below /tmp", []string{key, "/tmp/jn"}, key, []string{"hdfs-site.xml:3): edits below /tmp may be lost at a reboot"}},
		{"/tmp by the way", []string{key, "/data/../tmp//jn"}, key, []string{"edits below /tmp"}},
		{"by a variable", []string{"hadoop.tmp.dir", "/tmp/x", key, "${hadoop.tmp.dir}/jn"}, key, []string{"'/tmp/x/jn' ("}},
		{"as dfs.namenode.name.dir", []string{key, "/data/1/jn,/data/2/jn"}, key, []string{"hdfs-site.xml:3): this key names one directory, not a list"}},
		{"with file:, on lines", []string{key, "/data/1/jn,\n file:///data/2/jn"}, key, []string{"this key names one directory"}},
		{"a comma in a name", []string{key, "/data/jn,old"}, "", nil},
		{"of a nameservice", []string{key, "/data", key + ".ns1", "/tmp/ns1"}, key + ".ns1", []string{"edits below /tmp"}},
		{"all nameservices have their own", []string{"dfs.nameservices", "ns1,ns2", key + ".ns1", "/1", key + ".ns2", "/2"}, "", nil},
		{"one of two has", []string{"dfs.nameservices", "ns1,ns2", key + ".ns1", "/1"}, key, []string{"no new journal"}},
		{"an unknown variable", []string{key, "/data/${HOSTNAME}"}, key, []string{"the variable is undefined"}},
		{"copied from a web page", []string{key, "/data/jn\u00a0"}, key, []string{`'/data/jn\u00a0' (`, "an invisible character"}},
	} {
		dir := confDir(t, map[string]string{"hdfs-site.xml": site(c.kv...)})
		_, warnings, err := hadoopconf.ReadJournalNode(mustLoad(t, hadoopconf.Options{ConfDir: dir}))
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		if c.key == "" {
			if len(warnings) != 0 {
				t.Errorf("%s: %v", c.name, warnings)
			}
			continue
		}
		if len(warnings) != 1 || warnings[0].Key != c.key {
			t.Errorf("%s: %v, want one about %s", c.name, warnings, c.key)
			continue
		}
		said := strings.ReplaceAll(warnings[0].String(), filepath.Join(dir, ""), "")
		for _, words := range c.words {
			if !strings.Contains(said, words) {
				t.Errorf("%s: %q lacks %q", c.name, said, words)
			}
		}
	}
}

// TestEditsDirRemedy: real site files use ${HADOOP_HOME}, which is undefined, so the error explains how to refer to an
// environment variable.
func TestEditsDirRemedy(t *testing.T) {
	const key, dir = "dfs.journalnode.edits.dir", "${HADOOP_HOME}/jn"
	_, _, err := tryRead(t, r34, key, dir)
	wantKeyError(t, err, key, dir, "${env.NAME}", false)
}

// TestKey_EditsDir: the edits directory must be an absolute path (JournalNode.setConf, validateAndCreateJournalDir).
func TestKey_EditsDir(t *testing.T) {
	j := read(t, r34, "dfs.journalnode.edits.dir", " /data/jn ")
	if dir, ok := j.StartupDir(); j.EditsDir != "/data/jn" || dir != "/data/jn" || !ok || j.DirFor("ns1") != "/data/jn" {
		t.Errorf("got %q, start %q %t", j.EditsDir, dir, ok)
	}
	for _, bad := range []string{"data/jn", "", "file:///data/jn", "./x"} {
		_, _, err := tryRead(t, r34, "dfs.journalnode.edits.dir", bad)
		wantKeyError(t, err, "dfs.journalnode.edits.dir", bad, "Journal dir '"+bad+"' should be an absolute path", false)
	}
}

// TestKey_EditsDirByNameservice: each nameservice may have its own directory. Only the directory that is checked at
// startup must be absolute.
func TestKey_EditsDirByNameservice(t *testing.T) {
	kv := []string{"dfs.journalnode.edits.dir", "/plain", "dfs.journalnode.edits.dir.ns1", " /one ",
		"dfs.journalnode.edits.dir.perm", "700"}
	j := read(t, r34, kv...)
	if diff := cmp.Diff(map[string]string{"ns1": "/one"}, j.EditsDirByNameservice); diff != "" {
		t.Error(diff)
	}
	for ns, want := range map[string]string{"ns1": "/one", "ns2": "/plain", "": "/plain", "perm": "/plain"} {
		if got := j.DirFor(ns); got != want {
			t.Errorf("DirFor(%q) = %q, want %q", ns, got, want)
		}
	}
	if dir, ok := j.StartupDir(); dir != "/plain" || !ok {
		t.Errorf("no nameservice: start %q %t", dir, ok)
	}
	if dir, ok := read(t, r34, append(kv, "dfs.nameservices", "ns1")...).StartupDir(); dir != "/one" || !ok {
		t.Errorf("one nameservice: start %q %t", dir, ok)
	}
	_, _, err := tryRead(t, r34, "dfs.nameservices", "ns1", "dfs.journalnode.edits.dir.ns1", "rel")
	wantKeyError(t, err, "dfs.journalnode.edits.dir.ns1", "rel", "Journal dir 'rel' should be an absolute path", false)

	// A directory that is not looked at on start only draws a warning.
	for _, kv := range [][]string{
		{"dfs.nameservices", "ns1,ns2", "dfs.journalnode.edits.dir.ns1", "rel"},
		{"dfs.nameservices", "ns2", "dfs.journalnode.edits.dir.ns1", "rel"},
	} {
		_, warnings, err := tryRead(t, r34, kv...)
		if err != nil || len(warningsFor(warnings, "dfs.journalnode.edits.dir.ns1")) != 1 {
			t.Errorf("%v: warnings %v, error %v", kv, warnings, err)
		}
	}
	if err := hadoopconf.CheckJournalDir("rel"); err == nil ||
		err.Error() != "Journal dir 'rel' should be an absolute path" {
		t.Errorf("CheckJournalDir: %v", err)
	}
}

// TestKey_Nameservices: dfs.internal.nameservices overrides dfs.nameservices. If there is only one nameservice, its
// directory is checked at startup.
func TestKey_Nameservices(t *testing.T) {
	for _, c := range []struct {
		internal, all string
		want          []string
		start         string
		ok            bool
	}{
		{"", "", nil, "/plain", true},
		{"", "ns1", []string{"ns1"}, "/one", true},
		{"", "ns2", []string{"ns2"}, "/plain", true},
		{"", " ns1 ,, ns1 ,\n ns2 ", []string{"ns1", "ns2"}, "", false},
		{"ns2", "ns1,ns3", []string{"ns2"}, "/plain", true},
		{"ns1", "ns2", []string{"ns1"}, "/one", true},
		{" , ", "ns1", []string{"ns1"}, "/one", true},
	} {
		j := read(t, r34, "dfs.internal.nameservices", c.internal, "dfs.nameservices", c.all,
			"dfs.journalnode.edits.dir", "/plain", "dfs.journalnode.edits.dir.ns1", "/one")
		if diff := cmp.Diff(c.want, j.Nameservices); diff != "" {
			t.Errorf("%q, %q: %s", c.internal, c.all, diff)
		}
		if dir, ok := j.StartupDir(); dir != c.start || ok != c.ok {
			t.Errorf("%q, %q: start %q %t", c.internal, c.all, dir, ok)
		}
	}
}

// TestKey_EditsDirPerm: the directory mode may be octal or symbolic, as in FsPermission. An invalid value selects the
// default.
func TestKey_EditsDirPerm(t *testing.T) {
	for value, want := range map[string]fs.FileMode{"700": 0o700, " 0750 ": 0o750, "1777": 0o777 | fs.ModeSticky,
		"u=rwx,g=rx,o=": 0o750, "a=rx": 0o555} {
		j := read(t, r34, "dfs.journalnode.edits.dir.perm", value)
		if j.EditsDirPerm != want {
			t.Errorf("%q: %o, want %o", value, j.EditsDirPerm, want)
		}
	}
	for value, want := range map[string]fs.FileMode{"7777": 0o700, "": 0o700} {
		j, warnings, err := tryRead(t, r34, "dfs.journalnode.edits.dir.perm", value)
		wantWarning(t, warnings, err, "dfs.journalnode.edits.dir.perm", value, "the default 700 applies")
		if j.EditsDirPerm != want {
			t.Errorf("%q: %o, want %o", value, j.EditsDirPerm, want)
		}
	}
}

// TestKey_NoEditLogChannelFlush: a boolean that is neither true nor false causes a warning, and the default applies.
func TestKey_NoEditLogChannelFlush(t *testing.T) {
	if !read(t, r34, "dfs.namenode.edits.noeditlogchannelflush", " TRUE ").NoEditLogChannelFlush {
		t.Error("not set")
	}
	j, warnings, err := tryRead(t, r34, "dfs.namenode.edits.noeditlogchannelflush", "yes")
	if err != nil || j.NoEditLogChannelFlush || len(warnings) != 1 {
		t.Errorf("yes: %v, warnings %v, error %v", j, warnings, err)
	}
}

// TestKey_TmpDir: ${hadoop.tmp.dir} can be used in other values.
func TestKey_TmpDir(t *testing.T) {
	c := mustLoad(t, hadoopconf.Options{System: map[string]string{"user.name": "hdfs"},
		Defines: defines("dfs.journalnode.edits.dir", "${hadoop.tmp.dir}/j")})
	j, _, err := hadoopconf.ReadJournalNode(c)
	if err != nil || j.EditsDir != "/tmp/hadoop-hdfs/j" {
		t.Errorf("%v, %v", j, err)
	}
	if dir := read(t, r34, "dfs.journalnode.edits.dir", "${hadoop.tmp.dir}/j", "hadoop.tmp.dir", "/t").EditsDir; dir != "/t/j" {
		t.Errorf("got %q", dir)
	}
}
