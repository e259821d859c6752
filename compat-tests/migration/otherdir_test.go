package migration

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/nodetest"
)

// TestSwap_OtherDirectory: if a 2.7 Java JournalNode keeps its journal in a different directory than 3.4 would, gojn
// refuses to start empty and check fails. Both name the remedy, after which gojn serves the journal.
func TestSwap_OtherDirectory(t *testing.T) {
	const key = "dfs.journalnode.edits.dir"
	harness.Run(t, harness.Releases{Long: "2.7.7"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		for _, name := range []string{"core-site", "nameservice"} {
			t.Run(name, func(t *testing.T) {
				j := must(site.JournalNode(name, hadoop.Java, harness.Binary(t), nil))(t)
				private := filepath.Join(site.Dir, name, "default")
				j.Under = withOwnDefaultDir(t, private)
				core := hadoop.Properties{}
				hdfs := hadoop.Properties{"dfs.journalnode.rpc-address": j.RPC, "dfs.journalnode.http-address": j.HTTP,
					"dfs.nameservices": "ns1", "dfs.namenode.shared.edits.dir": "qjournal://" + j.RPC + "/ns1"}
				wrong, remedy := "/tmp/hadoop/dfs/journalnode", hadoop.Properties{"gojn.compat.release": site.Install.Release.Version}
				if core[key] = j.Edits; name == "nameservice" {
					wrong, remedy = filepath.Join(private, "ns1"), hadoop.Properties{key + ".ns1": j.Edits}
					core, hdfs = nil, hdfs.With(hadoop.Properties{key: j.Edits, key + ".ns1": wrong})
				}
				nodetest.WriteFile(t, filepath.Join(j.ConfDir(), "core-site.xml"), nodetest.SiteXML(core))
				nodetest.WriteFile(t, filepath.Join(j.ConfDir(), "hdfs-site.xml"), nodetest.SiteXML(hdfs))

				check(t, j.Start(ctx))
				l := &lockTester{t: t, ctx: ctx}
				journal := l.open("ns1", j)
				check(t, j.Stop())
				harness.Report(t, "Java's node", journal.missing(j.Current("ns1")))
				if harness.IsControlRun() {
					return
				}

				refusal := []string{"journal ns1 is in " + j.Edits, "not found in " + wrong, "gojn.compat.release"}
				for _, command := range []string{"check", "join"} {
					argv := slices.Concat(j.Under, []string{harness.Binary(t), command, "--config", j.ConfDir()})
					out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput()
					if err == nil || !hasAll(string(out), refusal) {
						t.Errorf("%s: %v:\n%s", command, err, out)
					}
				}
				j.Kind = hadoop.Ours
				if err := j.Start(ctx); err == nil || !hasAll(j.FullLog(), refusal) {
					t.Fatalf("the start was not refused (%v):\n%s", err, j.Tail(10))
				}
				if made := must(os.ReadDir(private))(t); len(made) > 0 {
					t.Errorf("a node that was refused has made %v", made)
				}

				nodetest.WriteFile(t, filepath.Join(j.ConfDir(), "hdfs-site.xml"), nodetest.SiteXML(hdfs.With(remedy)))
				check(t, j.Start(ctx))
				l.requireTakeover(j, journal)
				check(t, j.Stop())
				harness.Report(t, "our node", journal.missing(j.Current("ns1")))
			})
		}
	})
}

// withOwnDefaultDir returns a command prefix that runs a process with dir mounted on /tmp/hadoop, which contains the
// default edits directory.
func withOwnDefaultDir(t *testing.T, dir string) []string {
	t.Helper()
	check(t, os.MkdirAll(dir, 0o755))
	if err := os.Mkdir("/tmp/hadoop", 0o755); !errors.Is(err, fs.ErrExist) {
		check(t, err)
	}
	under := []string{"unshare", "--mount", "sh", "-c", `mount --bind "$0" /tmp/hadoop && exec "$@"`, dir}
	if out, err := exec.Command(under[0], slices.Concat(under[1:], []string{"true"})...).CombinedOutput(); err != nil {
		harness.SkipIfMissing(t, fmt.Errorf("no mount namespace, which needs root and unshare: %w: %s", err, out))
	}
	return under
}

func hasAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}
