package jnserver_test

import (
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestFormatCopyIsFreedForAnotherJournal: the backup copy made by formatting one journal is deleted when another
// journal needs the space.
func TestFormatCopyIsFreedForAnotherJournal(t *testing.T) {
	mem := memfs.New()
	n := newNode(t, newConfig(mem, jt.NoFetch))
	var journals []*jnserver.Journal
	for _, jid := range []string{"ns1", "ns2"} {
		jnservertest.CopyFixture(t, mem, "3.4.2", jt.EditsDir+"/"+jid+"/current")
		j, err := n.Journal(jid, "")
		jt.Must(t, err)
		journals = append(journals, j)
	}
	format := jt.FormatRequest()
	format.Force = new(true)
	jt.Must(t, journals[0].Format(format))
	bytes, inodes := mem.Used()
	mem.SetSpace(bytes, inodes, syscall.ENOSPC)
	_, _, err := journals[1].NewEpoch(journals[1].Snapshot().Info, storage.Epoch(100), "nn")
	if kept := journals[0].Kept(); err != nil || len(kept) > 0 {
		t.Errorf("%v; kept: %v", err, kept)
	}
}
