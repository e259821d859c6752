package hadoopconf_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
	"gojn/internal/config/hadoopconf"
)

var releases = map[string]compat.Release{"2.7.7": compat.Hadoop27, "3.4.2": compat.Hadoop34}

// knownDifferences maps a test case, or a case and release, to the prefixes of keys that gojn deliberately reads
// differently from Java. gojn applies the 3.x rules to 2.7 too, and maps some punctuation differently in two legacy
// encodings.
var knownDifferences = map[string][]string{
	"loops/2.7.7":            {"t.self"},                     // 2.7 fails, 3.x keeps the text
	"environment/2.7.7":      {"t."},                         // 2.7 does not know ${env.NAME}
	"include-plain/2.7.7":    {"t."},                         // 2.7 ignores an <include> without a namespace
	"shortform/2.7.7":        {"t."},                         // 2.7 ignores <property name="" value=""/>
	"entity-attribute/2.7.7": {"t."},                         // 2.7 ignores the attribute form here too
	"text/2.7.7":             {"t.cdatatext", "t.textcdata"}, // 2.7 reads the first of several pieces of text
	"unexpected/2.7.7":       {"t."},                         // 2.7 reads every element as a property
	"encoding-gb2312":        {"t.a"},
	"encoding-sjis":          {"t.a"},
}

// TestLoadMatchesJava: Load produces the same properties as Hadoop's Configuration class (testdata/java/README.md).
func TestLoadMatchesJava(t *testing.T) {
	dirs, err := filepath.Glob("testdata/java/*/expected-2.7.7.txt")
	if err != nil || len(dirs) < 25 {
		t.Fatalf("only %d cases (%v)", len(dirs), err)
	}
	for _, expected := range dirs {
		dir := filepath.Dir(expected)
		for version, release := range releases {
			name := filepath.Base(dir)
			t.Run(name+"/"+version, func(t *testing.T) {
				t.Chdir(dir)
				want := strings.Split(strings.TrimSuffix(readAll(t, "expected-"+version+".txt"), "\n"), "\n")
				skip := append(knownDifferences[name+"/"+version], knownDifferences[name]...)
				if diff := cmp.Diff(comparableLines(want, skip), comparableLines(dump(t, release), skip)); diff != "" {
					t.Errorf("-%s +gojn\n%s", version, diff)
				}
			})
		}
	}
}

// dump loads the configuration in the current directory and formats it as ConfDump.java does.
func dump(t *testing.T, release compat.Release) []string {
	var args []string
	if _, err := os.Stat("args"); err == nil {
		args = strings.Split(strings.TrimSuffix(readAll(t, "args"), "\n"), "\n")
	}
	o, _, _ := hadoopconf.ParseGenericOptions(args)
	o.ConfDir, o.Release = ".", release
	o.Env = func(name string) (string, bool) {
		value, ok := map[string]string{"GOJN_SET": "set", "GOJN_EMPTY": ""}[name]
		return value, ok
	}
	o.System = map[string]string{"user.name": "hdfs"}
	c, err := hadoopconf.Load(o)
	if err != nil {
		var load *conffile.SiteError
		if !errors.As(err, &load) || load.File == "" {
			t.Errorf("error without a file: %v", err)
		}
		return []string{"FAILED"}
	}
	var lines []string
	for _, p := range c.Properties() {
		value, _, err := c.Get(p.Key)
		if bad, ok := errors.AsType[*hadoopconf.KeyError](err); ok {
			value = "ERROR " + bad.Reason
		}
		value = strings.NewReplacer(`\`, `\\`, "\n", `\n`).Replace(value)
		lines = append(lines, fmt.Sprintf("%s\t%s\t%t\t%s", p.Key, value, p.Final, strings.Join(p.Sources, ",")))
	}
	return lines
}

// comparableLines returns the lines to compare. It drops defaults, which TestDefaults covers, keys that ConfDump does
// not print, and keys with a prefix in skip.
func comparableLines(lines, skip []string) []string {
	var out []string
next:
	for _, line := range lines {
		if strings.HasSuffix(line, "-default.xml") || strings.HasPrefix(line, "rest\t") || strings.HasPrefix(line, "env.") || strings.HasPrefix(line, " ") {
			continue
		}
		for _, key := range skip {
			if strings.HasPrefix(line, key) {
				continue next
			}
		}
		// Hadoop 2.7 misspells "programmatically".
		out = append(out, strings.Replace(line, "programatically", "programmatically", 1))
	}
	return out
}

func readAll(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
