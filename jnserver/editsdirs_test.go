package jnserver_test

import (
	"fmt"
	"strings"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestNameserviceDirectories: a call that specifies a nameservice uses that nameservice's directory. A call without
// one, as from a Hadoop 2.7 client, uses the directory in which the journal exists.
func TestNameserviceDirectories(t *testing.T) {
	for name, c := range map[string]struct {
		existing, nsID, want string
	}{
		"its own directory":           {"", "a", "/dir-a/ns1"},
		"not configured":              {"", "z", jt.EditsDir + "/ns1"},
		"none, none exists":           {"", "", jt.EditsDir + "/ns1"},
		"none, exists in the second":  {"/dir-b/ns1", "", "/dir-b/ns1"},
		"none, exists in the default": {jt.EditsDir + "/ns1", "", jt.EditsDir + "/ns1"},
		"given wins over existing":    {"/dir-b/ns1", "a", "/dir-a/ns1"},
	} {
		t.Run(name, func(t *testing.T) {
			mem := memfs.New()
			if c.existing != "" {
				jnservertest.CopyFixture(t, mem, "3.4.2", c.existing+"/current")
			}
			cfg := newConfig(mem, jt.NoFetch)
			cfg.EditsDirByNameservice = map[string]string{"a": "/dir-a", "b": "/dir-b", "relative": "dir-c"}
			n := newNode(t, cfg)
			j, err := n.Journal("ns1", c.nsID)
			jt.Must(t, err)
			if got := j.Snapshot().Root; got != c.want {
				t.Errorf("root %s, want %s", got, c.want)
			}
			if got := j.Snapshot().Formatted(); got != (c.existing == c.want) {
				t.Errorf("formatted %t", got)
			}
		})
	}
}

// TestFound: a journal is opened at startup only if its location is unambiguous. If its nameservice now has a different
// directory, or it exists in two, it stays closed until a call specifies the nameservice (Java JournalNode.getLogDir).
func TestFound(t *testing.T) {
	mem := memfs.New()
	for _, dir := range []string{
		jt.EditsDir + "/moved", "/new/moved", // also where it was before
		jt.EditsDir + "/fresh", // its own directory has nothing yet
		jt.EditsDir + "/plain", "/new/alone",
		jt.EditsDir + "/twice", "/other/twice",
	} {
		jnservertest.CopyFixture(t, mem, "3.4.2", dir+"/current")
	}
	cfg := newConfig(mem, jt.NoFetch)
	cfg.EditsDirByNameservice = map[string]string{"moved": "/new", "fresh": "/new", "x": "/other", "relative": "new"}
	n := newNode(t, cfg)
	dirs := n.EditsDirs()
	if got, want := fmt.Sprint(dirs), fmt.Sprint([]string{jt.EditsDir, "/new", "/other"}); len(dirs) != 3 || got != want {
		t.Fatalf("edits directories %s, want %s", got, want)
	}
	jt.Must(t, n.FindJournals(dirs[1]))
	if got, want := n.Found(), []jnserver.Found{{JournalID: "moved", Dir: "/new"}}; fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("while another disk has not answered: %v, want %v", got, want)
	}
	jt.Must(t, n.FindJournals(dirs[0]))
	jt.Must(t, n.FindJournals(dirs[2]))
	want := []jnserver.Found{
		{JournalID: "alone", Dir: "/new"}, {JournalID: "moved", Dir: "/new"}, {JournalID: "plain", Dir: jt.EditsDir},
	}
	if got := n.Found(); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("found %v, want %v", got, want)
	}
	spare := cfg
	spare.EditsDirSpare = true // no nameservice means the default directory
	o := newNode(t, spare)
	for _, dir := range dirs {
		jt.Must(t, o.FindJournals(dir))
	}
	if got := o.Found(); fmt.Sprint(got) != fmt.Sprint(want[:2]) {
		t.Errorf("found %v beside a spare directory, want %v", got, want[:2])
	}
	for _, f := range n.Found() {
		jt.Must(t, n.OpenFound(f))
	}
	for jid, root := range map[string]string{"moved": "/new/moved", "plain": jt.EditsDir + "/plain", "fresh": "/new/fresh", "alone": "/new/alone"} {
		j, err := n.Journal(jid, jid)
		jt.Must(t, err)
		if got := j.Snapshot(); got.Root != root || got.Formatted() != (jid != "fresh") {
			t.Errorf("%s is in %s, formatted %t; want %s", jid, got.Root, got.Formatted(), root)
		}
	}
}

// TestFound_WithoutVersion: a journal that lost its VERSION is opened at the start, so that Health reports it before a
// client asks.
func TestFound_WithoutVersion(t *testing.T) {
	mem := memfs.New()
	jnservertest.CopyFixture(t, mem, "3.4.2", jt.EditsDir+"/ns1/current")
	jt.Must(t, mem.Remove(jt.EditsDir+"/ns1/current/VERSION"))
	jt.Must(t, mem.MkdirAll(jt.EditsDir+"/other/current", 0o700))
	n := newNode(t, newConfig(mem, jt.NoFetch))
	jt.Must(t, n.FindJournals(jt.EditsDir))
	found := n.Found()
	if len(found) != 1 || found[0].JournalID != "ns1" {
		t.Fatalf("found %v, want ns1", found)
	}
	jt.Must(t, n.OpenFound(found[0]))
	if h := n.Health(); len(h) != 1 || h[0].OpenError == "" || !strings.Contains(h[0].OpenError, "VERSION") {
		t.Errorf("health %+v does not name the missing VERSION", h)
	}
}

// TestOpenFoundLooksAtItsOwnDiskOnly: a hung disk does not block a journal that was found on another disk.
func TestOpenFoundLooksAtItsOwnDiskOnly(t *testing.T) {
	mem := memfs.New()
	jnservertest.CopyFixture(t, mem, "3.4.2", "/good/ns2/current")
	var touched []memfs.Op
	cfg := newConfig(memfs.Inject(mem, func(op memfs.Op) error {
		if strings.HasPrefix(op.Path, "/bad") {
			touched = append(touched, op)
		}
		return nil
	}), jt.NoFetch)
	cfg.EditsDirByNameservice = map[string]string{"ns1": "/bad", "ns2": "/good"}
	n := newNode(t, cfg)
	jt.Must(t, n.FindJournals("/good"))
	found := n.Found()
	if len(found) != 1 {
		t.Fatalf("found %v", found)
	}
	jt.Must(t, n.OpenFound(found[0]))
	if j, err := n.Journal("ns2", ""); err != nil || !j.Snapshot().Formatted() {
		t.Errorf("a call without a nameservice: %v", err)
	}
	if len(touched) > 0 {
		t.Errorf("it would have waited for %v", touched)
	}
}
