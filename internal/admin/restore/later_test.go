package restore

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// An unlistableFS denies the listing of one directory.
type unlistableFS struct {
	vfs.FS
	dir string
}

func (f unlistableFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if name == f.dir {
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EACCES}
	}
	return f.FS.ReadDir(name)
}

// TestLaterBackup: "latest" is refused if the backups have moved on since an earlier restore, and fails if that cannot be ruled out. A
// txid or a time is restored with a warning. In the table, @N stands for a directory after-restore-TIME.
func TestLaterBackup(t *testing.T) {
	expand := strings.NewReplacer("@1", "after-restore-20260301-140500", "@2", "after-restore-20260302-090000",
		"@3", "after-restore-20270101-000000").Replace
	for _, c := range []struct{ target, backups, otherJournal, denied, want string }{
		{target: "/b", backups: "/b/@1", want: "refuses /b/@1"},
		{target: "/b", backups: "/b/@1 /b/@2", want: "refuses /b/@2"},
		{target: "/b", backups: "/b/@1 /b/@1/@3 /b/@2", want: "refuses /b/@1/@3"},
		{target: "/b", backups: "/b/@3 /b/@1/@2", want: "refuses /b/@3"},
		{target: "/b", backups: "/b/@2 /b/@1/@2", want: "refuses /b/@2"},
		{target: "/b", backups: "/b/@1/@2", want: "refuses /b/@1/@2"},
		{target: "/my b", want: "refuses '/my b/@1'", backups: "/my_b/@1"},
		{target: "/b/@1", backups: "/b /b/@2", want: "refuses /b/@2"},
		{target: "/b/@1/@2", backups: "/b/@3", want: "refuses /b/@3"},
		{target: "/b/@2", backups: "/b/@2/@1", want: "refuses /b/@2/@1"}, // The clock was wrong.
		{target: "/b/@2", backups: "/b /b/@1"},
		{target: "/b/old", backups: "/b/@1"},
		{target: "/b", backups: "/b/after-restore-test"},
		{target: "/b", backups: "/b/@1", otherJournal: "/b/@2", want: "refuses /b/@1"},
		{target: "/b", otherJournal: "/b/@1"},
		{target: "/b", backups: "/b/@1", denied: "/b/@1", want: "fails /b/@1"},
		{target: "/b", backups: "/b/@1 /b/@2", denied: "/b/@2/ns1", want: "fails /b/@2"},
		{target: "/b", backups: "/b/@1 /b/@2", denied: "/b/@1", want: "refuses /b/@2"},
		{target: "/b/@1", denied: "/b", want: "fails /b"},
		{target: "/b/@2", backups: "/b/@1", denied: "/b/@1"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			w := newFixture(t).setCluster(0, ".1. .2.")
			for _, dir := range append(strings.Fields(c.backups), c.target) {
				w.Target = backup.NewTargetInFS(w.mem, expand(strings.ReplaceAll(dir, "_", " ")))
				w.wantSave("ok")
			}
			if c.otherJournal != "" {
				nodetest.Must(t, filestore.Local{FS: w.mem}.MkdirAll(expand(c.otherJournal)+"/ns2/0000000001"))
			}
			w.Target = backup.NewTargetInFS(unlistableFS{w.mem, expand(c.denied)}, expand(c.target))
			outcome, name, _ := strings.Cut(expand(c.want), " ")
			namesIt := func(text string) bool {
				return strings.Contains(text, "earlier restore") && (name == "" || strings.Contains(text, " "+name+" "))
			}
			_, err := w.plan("latest")
			if (err == nil) != (outcome == "") || filestore.Refused(err) != (outcome == "refuses") || err != nil && !namesIt(err.Error()) {
				t.Errorf("latest: %v", err)
			}
			for _, to := range []string{"2", "1970-01-01T00:00:01Z"} {
				p, err := w.plan(to)
				nodetest.Must(t, err)
				if slices.ContainsFunc(p.Warnings, namesIt) != (outcome != "") {
					t.Errorf("%s: %q", to, p.Warnings)
				}
			}
		})
	}
}
