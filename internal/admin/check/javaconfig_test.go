package check

import (
	"testing"

	"gojn/internal/admin/javanode"
)

// TestJavaConfig_PerNameserviceEditsDir: before Hadoop 3.0.3, the Java JournalNode ignores per-nameservice edits
// directories.
func TestJavaConfig_PerNameserviceEditsDir(t *testing.T) {
	conf := map[string]javanode.Value{"dfs.nameservices": {Text: "ns1"}, "dfs.journalnode.edits.dir": {Text: "/all"},
		"dfs.journalnode.edits.dir.ns1": {Text: "/own"}}
	for release, want := range map[string]bool{"2.10.2": false, "3.0.0": false, "3.0.2": false, "3.0.3": true, "3.4.2": true, "": true} {
		site, err := configFromHTTP(&javanode.HTTPInfo{Release: release, Conf: conf})
		if err != nil {
			t.Fatal(err)
		}
		if dirs := site.settings.EditsDirByNameservice; (dirs["ns1"] == "/own") != want {
			t.Errorf("%q has the directories %v", release, dirs)
		}
	}
}
