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

// TestJournalsStatus: JournalsStatus is a JSON string with quoted booleans. It lists the journals on disk from startup
// and, unlike in Java, omits directories that are not journals.
func TestJournalsStatus(t *testing.T) {
	mem := memfs.New()
	jnservertest.CopyFixture(t, mem, "3.4.2", jt.EditsDir+"/ns1/current")
	jnservertest.CopyFixture(t, mem, "3.4.2", "/other/ns2/current")
	jt.Must(t, mem.MkdirAll(jt.EditsDir+"/lost+found", 0o755))
	jt.Must(t, mem.MkdirAll(jt.EditsDir+"/empty/current", 0o755))
	jt.WriteFile(t, mem, jt.EditsDir+"/.hidden/current/VERSION", nil)
	cfg := newConfig(mem, jt.NoFetch)
	cfg.EditsDirByNameservice = map[string]string{"other": "/other", "missing": "/missing"}
	n := newNode(t, cfg)
	for _, dir := range n.EditsDirs() {
		jt.Must(t, n.FindJournals(dir))
	}
	status := func() string {
		for _, a := range n.Beans(jnserver.NodeInfo{})[0].Attrs {
			if a.Name == "JournalsStatus" {
				return a.Value.(string)
			}
		}
		return ""
	}
	if got, want := status(), `{"ns2":{"Formatted":"true"},"ns1":{"Formatted":"true"}}`; got != want {
		t.Errorf("status %s, want %s", got, want)
	}
	for _, jid := range []string{"ns1", "empty", "nosuch"} {
		if _, err := n.Journal(jid, ""); err != nil {
			t.Fatal(err)
		}
	}
	// As java.util.HashMap goes through them: it has them in that order.
	want := `{"ns2":{"Formatted":"true"},"ns1":{"Formatted":"true"},"empty":{"Formatted":"false"},"nosuch":{"Formatted":"false"}}`
	if got := status(); got != want {
		t.Errorf("status %s, want %s", got, want)
	}
	for i := range 1000 { // what peers name is remembered within bounds
		_, err := n.Journal(fmt.Sprintf("made-up-%d", i), "")
		jt.Must(t, err)
	}
	if got := strings.Count(status(), "Formatted"); got > 300 {
		t.Errorf("%d journals are named", got)
	}
	jnservertest.CopyFixture(t, mem, "3.4.2", jt.EditsDir+"/made-up-0/current") // a journal now, which leaves its place to another id
	for _, jid := range []string{"made-up-0", "one-more"} {
		if _, err := n.Journal(jid, ""); err != nil {
			t.Fatal(err)
		}
	}
	if got := status(); !strings.Contains(got, `"made-up-0":{"Formatted":"true"}`) || !strings.Contains(got, `"one-more"`) {
		t.Errorf("status %s", got)
	}
}
