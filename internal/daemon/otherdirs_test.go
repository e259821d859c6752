package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

const editsDirKey = "dfs.journalnode.edits.dir"

// configWithDirInCoreSite loads a configuration in which core-site.xml sets the edits directory to /core and
// hdfs-site.xml contains the keys in more.
func configWithDirInCoreSite(t *testing.T, more ...string) (*hadoopconf.JournalNode, *hadoopconf.Configuration) {
	t.Helper()
	keys := nodetest.With(nodetest.Loopback("/"), more...)
	delete(keys, editsDirKey)
	dir := nodetest.ConfDir(t, keys)
	nodetest.WriteFile(t, filepath.Join(dir, "core-site.xml"), nodetest.SiteXML(map[string]string{editsDirKey: "/core"}))
	conf, err := hadoopconf.Load(hadoopconf.Options{ConfDir: dir})
	nodetest.Must(t, err)
	s, _, err := hadoopconf.ReadJournalNode(conf)
	nodetest.Must(t, err)
	return s, conf
}

// memFSWithFiles returns an in-memory file system with an empty file at each of the space-separated paths. "~" stands
// for the default edits directory.
func memFSWithFiles(t *testing.T, names string) vfs.FS {
	t.Helper()
	mem := memfs.New()
	for name := range strings.FieldsSeq(strings.ReplaceAll(names, "~", hadoopconf.DefaultEditsDir())) {
		nodetest.Must(t, mem.MkdirAll(filepath.Dir(name), 0o755))
		f, err := mem.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o644)
		nodetest.Must(t, err)
		nodetest.Must(t, f.Close())
	}
	return mem
}

func emptyJournalFiles(root string) string {
	return fmt.Sprintf(" %[1]s/current/VERSION %[1]s/current/last-promised-epoch ", root)
}

func journalFiles(root string) string {
	return emptyJournalFiles(root) + root + "/current/edits_inprogress_0000000000000000001 "
}

// verdictOf formats the result of CheckEditsDirs as "refused", "warned", or "fine", followed by any messages.
func verdictOf(warnings []string, err error) string {
	if err != nil {
		return "refused: " + err.Error()
	}
	if len(warnings) > 0 {
		return "warned: " + strings.Join(warnings, "\n")
	}
	return "fine"
}

// TestCheckEditsDirs: a node without edits refuses to start if only another release's directory has a journal, or may
// have one. A node with edits starts, with a warning. A node that could only create journals in the default directory refuses too.
func TestCheckEditsDirs(t *testing.T) {
	const shared, release = "dfs.namenode.shared.edits.dir", "gojn.compat.release"
	const noNewJournal = "refused: no new journal is created in Hadoop's default directory /tmp/hadoop/dfs/journalnode, " +
		"because a reboot may erase it: set dfs.journalnode.edits.dir"
	named := []string{shared, "qjournal://127.0.0.1:1/ns1"}
	two := []string{"dfs.nameservices", "ns1,ns2", shared + ".ns1", "qjournal://127.0.0.1:1/ns1", shared + ".ns2", "qjournal://127.0.0.1:1/ns2"}
	ownDir := append([]string{editsDirKey + ".ns1", "/one"}, two...)
	for _, c := range []struct {
		name, files, broken string
		keys, ids           []string
		want                string
	}{
		{name: "a fresh site", want: noNewJournal},
		{name: "only its own", files: journalFiles("~/ns1"), want: "fine"},
		{name: "only the other", files: journalFiles("/core/ns1"),
			want: "refused: journal ns1 is in /core, which the Java JournalNode of Hadoop 2.7 or 2.8 " +
				"uses with these site files, and was not found in /tmp/hadoop/dfs/journalnode, which gojn uses: set gojn.compat.release"},
		{name: "the other is only formatted", files: emptyJournalFiles("/core/ns1"), want: "refused"},
		{name: "the other is being upgraded", files: "/core/ns1/previous.tmp/VERSION", want: "refused"},
		{name: "the other is a NameNode's", files: "/core/nn/current/VERSION /core/nn/current/seen_txid /core/nn/current/fsimage_0 /core/a", want: noNewJournal},
		{name: "an empty directory was left", files: journalFiles("/core/ns1") + "~/ns1/in_use.lock", want: "refused"},
		{name: "an empty journal was left", files: journalFiles("/core/ns1") + emptyJournalFiles("~/ns1"), want: "refused: journal ns1 has edits in /core"},
		{name: "a stranger's journal was left", files: journalFiles("/core/ns1") + journalFiles("~/trial"), keys: named, want: "refused"},
		{name: "a stranger's journal in the other", files: journalFiles("/core/trial") + journalFiles("~/ns1"), keys: named, want: "warned"},
		{name: "both", files: journalFiles("/core/ns1") + journalFiles("~/ns1"), want: "warned: journal ns1 is in /tmp/hadoop/dfs/journalnode, which gojn uses, and also in /core"},
		{name: "both, for a command", files: journalFiles("/core/ns1") + journalFiles("~/ns1"), ids: []string{"ns1"}, want: "warned"},
		{name: "one of two is missing", files: journalFiles("/core/ns2") + journalFiles("~/ns1"), keys: two, want: "warned: journal ns2"},
		{name: "a command for the missing one", files: journalFiles("/core/ns2") + journalFiles("~/ns1"), keys: two, ids: []string{"ns2"}, want: "refused"},
		{name: "a command for the other one", files: journalFiles("/core/ns2") + journalFiles("~/ns1"), keys: two, ids: []string{"ns1"}, want: "fine"},
		{name: "3.4 decides", files: journalFiles("/core/ns1"), keys: []string{release, "3.4"}, want: noNewJournal},
		{name: "2.7 decides", files: journalFiles("~/ns1"), keys: []string{release, "2.7"}, want: "fine"},
		{name: "2.10 with gojn's directory", files: journalFiles("/core/ns1"), keys: []string{release, "2.10.2"}, want: "fine"},
		{name: "2.10 with Java's directory", files: journalFiles("~/ns1"), keys: []string{release, "2.10.2"}, want: "refused"},
		{name: "a nameservice's own is in use", files: journalFiles("/one/ns1") + journalFiles("~/ns2"), keys: ownDir, want: "fine"},
		{name: "a nameservice's own was ignored", files: journalFiles("~/ns1"), keys: ownDir, want: "refused"},
		{name: "the other cannot be read", broken: "/core", want: "refused: the journals may be in /core"},
		{name: "its journal cannot be read", files: journalFiles("/core/ns1"), broken: "/core/ns1", want: "refused: the journals may be in /core"},
		{name: "lost+found cannot be read", files: "/core/lost+found/1", broken: "/core/lost+found", want: noNewJournal},
		{name: "only its nameservice has a key", keys: []string{"dfs.nameservices", "ns1", editsDirKey + ".ns1", "/one"}, want: "fine"},
		{name: "one of two has a key", keys: ownDir, want: "fine"},
		{name: "a command for the one with a key", keys: ownDir, ids: []string{"ns1"}, want: "fine"},
		{name: "a command for the one without", keys: ownDir, ids: []string{"ns2"}, want: "refused: journal ns2: no new journal"},
		{name: "the key names the default", keys: []string{editsDirKey, "/tmp/hadoop/dfs//journalnode"}, want: noNewJournal},
		{name: "it cannot be read beside edits", files: journalFiles("~/ns1"), broken: "/core", want: "warned: the journals may be in /core"},
		{name: "its own cannot be read", files: journalFiles("~/ns1"), broken: "/one", keys: ownDir, want: "warned"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _ := configWithDirInCoreSite(t, c.keys...)
			fsys := memfs.Inject(memFSWithFiles(t, c.files), func(op memfs.Op) error {
				if c.broken != "" && strings.HasPrefix(op.Path, c.broken) {
					return syscall.EACCES
				}
				return nil
			})
			if got := verdictOf(CheckEditsDirs(s, fsys, c.ids...)); !strings.HasPrefix(got, c.want) {
				t.Errorf("got %s\nwant %s", got, c.want)
			}
		})
	}
}

// TestCheckEditsDirs_DiskHangs: if another release's directory hangs, a node with edits starts after a short delay, and
// a node without edits refuses to start.
func TestCheckEditsDirs_DiskHangs(t *testing.T) {
	s, _ := configWithDirInCoreSite(t, "dfs.nameservices", "ns1", editsDirKey+".ns1", "/one")
	for _, c := range []struct {
		files, hangs, want string
		takes              time.Duration
	}{
		{journalFiles("/one/ns1"), "/core", "warned", listTimeout},
		{"", "/core", "refused", openTimeout},
		{"", "/one", "fine", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			fsys := memfs.Inject(memFSWithFiles(t, c.files), func(op memfs.Op) error {
				if strings.HasPrefix(op.Path, c.hangs) {
					<-t.Context().Done()
				}
				return nil
			})
			began := time.Now()
			if got := verdictOf(CheckEditsDirs(s, fsys)); !strings.HasPrefix(got, c.want) || time.Since(began) != c.takes {
				t.Errorf("%+v: %s after %v", c, got, time.Since(began))
			}
		})
	}
}

// TestStart_WrongDirectory: a node that refuses to start because its journal is elsewhere creates no directory. If both
// directories contain the journal, the node starts with a warning.
func TestStart_WrongDirectory(t *testing.T) {
	s, conf := configWithDirInCoreSite(t)
	fsys, log := memFSWithFiles(t, journalFiles("/core/ns1")), nodetest.NewLog()
	if _, err := testOptions.start(s, conf, fsys, logging.NewLogger(log)); err == nil {
		t.Fatal("the node has started")
	}
	if _, err := fsys.Stat(s.EditsDir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s was made: %v", s.EditsDir, err)
	}
	d, err := testOptions.start(s, conf, memFSWithFiles(t, journalFiles("/core/ns1")+journalFiles("~/ns1")), logging.NewLogger(log))
	nodetest.Must(t, err)
	d.stop(logging.NewLogger(log), nil)
	if len(log.Matching("level=WARN", "and also in /core")) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
}
