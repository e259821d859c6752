package monitoring

import (
	"context"
	"encoding/base64"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/config/conffile"
)

// generatedProperties returns a random properties file with the syntax that log4j and the metrics system treat
// differently from each other or from a naive parser. No value consists of just one variable: if that variable named a
// list, Java would produce the useless text "[a, b]", whereas gojn uses the first element, as it does elsewhere.
func generatedProperties(r *rand.Rand) string {
	var text strings.Builder
	add := func(choices ...string) { text.WriteString(choices[r.IntN(len(choices))]) }
	for range 1 + r.IntN(5) {
		add("", "", "", "", "", " ", "\t", "#", " !", "\n", "\ufeff")
		add("a", "b", "c", "d", "e", "f", "g.h", `i\ j`, `k\=l`, `\u0061`, "\xe4")
		add("=", "=", " = ", ":", " ", "\t:\f", "==", "")
		for range r.IntN(5) {
			add("x", "y z", " ", "\t", ",", ", ", "=", "#", "%m",
				"ä", "\u00a0", "😀", "'", "$", "{", "}", "${", `\n`, `\t`, `\b`, `\d`, `\,`, `\\`, `\\\\`, `\ `, `\:`,
				`\"`, `\u00e4`, `\u0020`, `\ud83d\ude00`, "\\\n", "\\\r\n  ", "\\ \n", "\\\n#\n", "\\\n\n",
				"-${a}", "${b}-", "-${c}", "${unset}", "${unset:-v}", "${b:-}", "$${a}", "${sys:site}", "${site}")
		}
		add("\n", "\n", "\r\n", "\r", " \n", "")
	}
	return text.String()
}

// readAsLog4j and readAsMetrics return nil if the file is invalid.
func readAsLog4j(path string) conffile.Lists {
	p, _, err := conffile.ReadProperties(path, nil)
	e, lists := conffile.Expander{Properties: p, System: map[string]string{"site": "one"}}, conffile.Lists{}
	for key := range p {
		lists[key] = []string{e.Value(key)}
	}
	if err != nil || e.Err() != nil {
		return nil
	}
	return lists
}

func readAsMetrics(path string) conffile.Lists {
	lists, _, _ := conffile.ReadLists(path, nil, func(name string) (string, bool) { return "one", name == "sys:site" })
	return lists
}

func decodeProperties(t *testing.T, answer string) conffile.Lists {
	if answer == "refused" {
		return nil
	}
	lists := conffile.Lists{}
	for word := range strings.FieldsSeq(answer) {
		var texts []string
		for part := range strings.SplitSeq(strings.TrimSuffix(word, ","), ",") {
			texts = append(texts, string(must(base64.StdEncoding.DecodeString(part))(t)))
		}
		lists[texts[0]] = texts[1:]
	}
	return lists
}

// withoutEmpties removes the empty key and all empty values but a key's first. No setting reads them, and they depend
// on the versions of the JDK and the library.
func withoutEmpties(lists conffile.Lists) conffile.Lists {
	delete(lists, "")
	for key, values := range lists {
		lists[key] = append(values[:1], slices.DeleteFunc(values[1:], func(v string) bool { return v == "" })...)
	}
	return lists
}

// TestPropertiesFilesReadLikeJava: generated files have the same keys and values for gojn as for log4j and for Hadoop's metrics system.
func TestPropertiesFilesReadLikeJava(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		java := must(site.Driver(ctx, "reader", "org.apache.hadoop.metrics2.impl.ReadProperties", os.DirFS("java/properties"),
			append(site.Install.QuickJVM("128m"), "-Dsite=one", "-Dfile.encoding=UTF-8"), nil))(t)
		readers := map[string]func(string) conffile.Lists{"log4j": readAsLog4j, "metrics": readAsMetrics}
		if site.Install.Release.Version == hadoop.Hadoop277.Version {
			delete(readers, "metrics") // gojn uses the syntax of commons-configuration 2 for all releases.
		}
		files, path := 1000, filepath.Join(site.Dir, "generated.properties")
		if harness.IsLongRun() {
			files = 20_000
		}
		for name, read := range readers {
			r, accepted, wrong := rand.New(rand.NewPCG(1, 2)), 0, 0
			for i := 0; i < files && wrong < 5; i++ {
				text := generatedProperties(r)
				check(t, os.WriteFile(path, []byte(text), 0o644))
				got, want := read(path), decodeProperties(t, must(java.Do(ctx, name+" "+path))(t))
				if !reflect.DeepEqual(withoutEmpties(got), withoutEmpties(want)) {
					wrong++
					t.Errorf("%s, %q:\n got %q\nwant %q", name, text, got, want)
				} else if want != nil {
					accepted++
				}
			}
			if accepted < files/2 {
				t.Errorf("%s: only %d files were accepted", name, accepted)
			}
		}
	})
}
