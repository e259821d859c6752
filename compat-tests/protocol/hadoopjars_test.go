package protocol

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/xml"
	goversion "go/version"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

// releaseJars holds the contents of a release's Hadoop jars.
type releaseJars struct {
	version  string
	defaults map[string]string // from core-default.xml and hdfs-default.xml
	classes  map[string][]byte // class files by simple name, with inner classes appended
}

func readJars(t *testing.T, version string) releaseJars {
	t.Helper()
	j := releaseJars{version, map[string]string{}, map[string][]byte{}}
	for _, name := range must(hadoop.OwnJars(harness.Context(t), version))(t) {
		jar := must(zip.OpenReader(name))(t)
		for _, f := range jar.File {
			if class, ok := strings.CutSuffix(path.Base(f.Name), ".class"); ok {
				class, _, _ = strings.Cut(class, "$")
				j.classes[class] = append(j.classes[class], must(fs.ReadFile(jar, f.Name))(t)...)
			} else if f.Name == "core-default.xml" || f.Name == "hdfs-default.xml" {
				var file struct {
					Properties []struct {
						Name  string `xml:"name"`
						Value string `xml:"value"`
					} `xml:"property"`
				}
				check(t, xml.Unmarshal(must(fs.ReadFile(jar, f.Name))(t), &file))
				for _, p := range file.Properties {
					j.defaults[strings.TrimSpace(p.Name)] = p.Value
				}
			}
		}
		check(t, jar.Close())
	}
	return j
}

// has reports whether the class file contains text, typically as a constant.
func (j releaseJars) has(class, text string) bool {
	return bytes.Contains(j.classes[class], []byte(text))
}

// since reports whether the release is at least version.
func (j releaseJars) since(version string) bool {
	return goversion.Compare("go"+j.version, "go"+version) >= 0
}

// TestReleaseDifferencesMatchJars: the differences between Hadoop releases that the manual and the code assume match the jars of
// each release.
func TestReleaseDifferencesMatchJars(t *testing.T) {
	// These are the last release of each minor line, and the earlier releases that differ from it in ways that matter to gojn.
	on := harness.Releases{Long: "2.7.5 2.7.7 2.8.5 2.9.2 2.10.2 3.0.2 3.0.3 3.1.1 3.1.4 3.2.4 3.3.0 3.3.6 3.4.3 3.5.0", Each: true}
	harness.OnlyLong(t)
	for version := range strings.FieldsSeq(on.Long) {
		t.Run(version, func(t *testing.T) {
			j := readJars(t, version)
			j.checkManual(t)
			j.checkSettings(t)
			if version == hadoop.Hadoop277.Version {
				j.checkIn27(t)
			}
		})
	}
}

// checkManual verifies the rows of "Where releases differ" in docs/configuration.md against the jars.
func (j releaseJars) checkManual(t *testing.T) {
	for _, row := range []struct {
		subject   string
		jars, doc bool
	}{
		{"a default replaces the directory in core-site.xml", j.defaults["dfs.journalnode.edits.dir"] != "", j.since("2.9.2")},
		{"a nameservice has its own directory", j.has("JournalNode", "dfs.journalnode.edits.dir."), j.since("3.0.3")},
		{"/conf follows the Accept header", j.has("ConfServlet", "Accept"), j.since("2.8.5")},
		{"Jetty is later than 6, which breaks TLS 1.3 off", !j.has("HttpServer2", "org/mortbay/jetty"), j.since("3.0.2")},
		{"NameNodes have the HTTP port 9870", j.defaults["dfs.namenode.http-address"] == "0.0.0.0:9870", j.since("3.0.2")},
		{"values have ${env.X}", j.has("Configuration", "env."), j.since("3.0.2")},
		{"/getJournal has no filter of its own", !j.has("HttpServer2", "SpnegoFilter"), j.since("3.3.0")},
		{"the keys of hadoop.http.authentication always count", j.has("DFSUtil", "AuthFilterInitializer"), j.since("3.3.0")},
		{"nodes fetch segments by default", j.defaults["dfs.journalnode.enable.sync"] == "true", j.since("3.1.1")},
		{"journals have the mode 700 by default", j.defaults["dfs.journalnode.edits.dir.perm"] == "700", j.since("3.1.4")},
	} {
		if row.jars != row.doc {
			t.Errorf("%s: %t by the jars, %t by the manual", row.subject, row.jars, row.doc)
		}
	}
}

// checkSettings verifies the settings that gojn derives from gojn.compat.release against the jars.
func (j releaseJars) checkSettings(t *testing.T) {
	const dirKey, mechanismKey = "dfs.journalnode.edits.dir", "hadoop.security.auth_to_local.mechanism"
	dir := nodetest.ConfDir(t, map[string]string{"gojn.compat.release": j.version, dirKey + ".ns1": "/own"})
	nodetest.WriteFile(t, filepath.Join(dir, "core-site.xml"), nodetest.SiteXML(map[string]string{dirKey: "/core"}))
	conf := must(hadoopconf.Load(hadoopconf.Options{ConfDir: dir}))(t)
	s := must(hadoopconf.ReadClient(conf))(t)

	javas := cmp.Or(j.defaults[dirKey], "/core")
	if j.has("JournalNode", dirKey+".") {
		javas = "/own"
	}
	if s.DirFor("ns1") != javas && (len(s.OtherDirs) != 1 || s.OtherDirs[0].Dir != javas) {
		t.Errorf("Java's node uses %s; gojn uses %s, and looks at %v", javas, s.DirFor("ns1"), s.OtherDirs)
	}
	if always := j.has("HttpServer2", "SpnegoFilter"); always == (s.Release == compat.Hadoop34) {
		t.Errorf("/getJournal always needs a ticket: %t; gojn follows %s", always, s.Release)
	}

	wants := map[string]string{
		"dfs.image.transfer.bandwidthPerSec": j.defaults["dfs.image.transfer.bandwidthPerSec"], mechanismKey: "hadoop",
	}
	if j.has("KerberosName", "No auth_to_local rules applied to {}") { // Other releases throw instead of logging this.
		wants[mechanismKey] = "mit"
	}
	for _, p := range append(conf.Properties(), conf.CodeDefaults()...) {
		if want, ok := wants[p.Key]; ok && p.Value != want {
			t.Errorf("%s is %s, and %s by the jars", p.Key, p.Value, want)
		}
	}
}

// checkIn27 verifies the declarations of the configuration keys against the jars of Hadoop 2.7.
func (j releaseJars) checkIn27(t *testing.T) {
	for _, k := range hadoopconf.Keys() {
		if strings.ContainsAny(k.Name, "<*") {
			continue
		}
		inCode := false
		for class := range j.classes {
			inCode = inCode || j.has(class, k.Name)
		}
		value, inFile := j.defaults[k.Name]
		right := map[hadoopconf.In27]bool{
			hadoopconf.SameIn27: k.File == "" || k.Default == "" || inFile,
			hadoopconf.CodeIn27: inCode && !inFile,
			hadoopconf.NotIn27:  !inCode && !inFile,
		}[k.In27]
		if !right || k.ByRelease && inFile && value != k.Default27 {
			t.Errorf("%s is declared with In27 %d; 2.7 has it in its code: %t, in a file of defaults: %t (%q)",
				k.Name, k.In27, inCode, inFile, value)
		}
	}
}
