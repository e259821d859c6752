package commands

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// TestEdits_FirstReleases: "edits dump" agrees with "hdfs oev" on every kind of operation that the first release of
// each minor line logs, also in the layout of a rolling upgrade from Hadoop 2.
func TestEdits_FirstReleases(t *testing.T) {
	on := harness.Releases{Long: "2.7.0 2.8.0 2.9.0 2.10.0 3.0.0 3.1.0 3.2.0 3.3.0 3.4.0 3.5.0"}
	for _, release := range on.For(t) {
		t.Run(release.Version, func(t *testing.T) {
			ctx := harness.Context(t)
			install, err := withTestClasses(ctx, release)
			if errors.Is(err, hadoop.ErrNoRuntime) && !hadoop.Required() {
				t.Skip(err)
			}
			check(t, err)
			site := siteOf(t, install)
			logEveryOpcode(t, ctx, site)
			written, viewed := firstSegments(release)
			var views []string
			for _, name := range viewed { // Use one JVM per file, or oev would carry a timestamp over from the previous file.
				view := must(site.ViewEdits(ctx, []string{filepath.Join(site.Dir, name)}))(t)[0]
				if views = append(views, string(must(os.ReadFile(view))(t))); *recordEdits {
					check(t, os.MkdirAll(filepath.Join(recordedEdits, release.Version), 0o755))
					recordView(t, filepath.Join(release.Version, name+".xml.gz"), view)
				}
			}
			if *recordEdits {
				for _, name := range written {
					segment := must(os.ReadFile(filepath.Join(site.Dir, name)))(t)
					check(t, os.WriteFile(filepath.Join(recordedEdits, release.Version, name), segment, 0o644))
				}
			}
			compareFirst(t, release, site.Dir, views)
		})
	}
}

// TestEdits_FirstReleasesRecorded: "edits dump" agrees with the recorded output of "hdfs oev" of the first release of
// each minor line.
func TestEdits_FirstReleasesRecorded(t *testing.T) {
	for _, release := range hadoop.FirstOfEachLine() {
		t.Run(release.Version, func(t *testing.T) {
			dir := filepath.Join(recordedEdits, release.Version)
			_, viewed := firstSegments(release)
			var views []string
			for _, name := range viewed {
				r := must(gzip.NewReader(bytes.NewReader(must(os.ReadFile(filepath.Join(dir, name+".xml.gz")))(t))))(t)
				views = append(views, string(must(io.ReadAll(r))(t)))
			}
			compareFirst(t, release, dir, views)
		})
	}
}

// earlyHadoop3 reports whether release is 3.0.0, 3.1.0, or 3.2.0.
func earlyHadoop3(release hadoop.Release) bool {
	return slices.Contains([]string{"3.0.0", "3.1.0", "3.2.0"}, release.Version)
}

// firstSegments returns the names of the segments to compare for a release, and the subset that the release's oev can
// read.
func firstSegments(release hadoop.Release) (written, viewed []string) {
	written = []string{fmt.Sprint("layout", release.Layout)}
	if release.Layout < hadoop.Hadoop277.Layout {
		written = append(written, "upgrade-63")
	}
	if earlyHadoop3(release) {
		return written, written[:1]
	}
	return written, written
}

// compareFirst compares the dumps of the [firstSegments] in dir with the output of oev.
func compareFirst(t *testing.T, release hadoop.Release, dir string, views []string) {
	if earlyHadoop3(release) {
		// These releases write the same bytes under each layout.
		views = append(views, strings.Replace(views[0], fmt.Sprint("<EDITS_VERSION>", release.Layout), "<EDITS_VERSION>-63", 1))
		// These releases do not log a snapshot's mtime. The dump prints 0, as the oev of later releases does.
		for i := range views {
			views[i] = strings.NewReplacer("</SNAPSHOTNAME>\n", "</SNAPSHOTNAME>\n      <MTIME>0</MTIME>\n",
				"</SNAPSHOTNEWNAME>\n", "</SNAPSHOTNEWNAME>\n      <MTIME>0</MTIME>\n").Replace(views[i])
		}
	}
	written, _ := firstSegments(release)
	for i, name := range written {
		sameXML(t, release, filepath.Join(dir, name), []byte(views[i]))
	}
}

// siteOf is like harness.NewSite, for an installation that starts too few JVMs to justify a class archive.
func siteOf(t *testing.T, install *hadoop.Installation) *hadoop.Site {
	site := must(hadoop.NewSite(harness.SiteDir(t), install))(t)
	t.Cleanup(func() {
		if site.Close(); t.Failed() {
			for _, log := range site.Logs(25) {
				fmt.Fprintln(t.Output(), log)
			}
		}
	})
	return site
}
