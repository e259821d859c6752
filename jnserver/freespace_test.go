package jnserver_test

import (
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestFormatCopyIsFreedForAnotherJournal: the backup copy made by formatting one journal is deleted when another
// journal needs the space.
func TestFormatCopyIsFreedForAnotherJournal(t *testing.T) {
	mem := memfs.NewMem()
	n := newNode(t, newConfig(mem, noFetch))
	var journals []*jnserver.Journal
	for _, jid := range []string{"ns1", "ns2"} {
		copyFixture(t, mem, "3.4.2", editsDir+"/"+jid+"/current")
		j, err := n.Journal(jid, "")
		must(t, err)
		journals = append(journals, j)
	}
	format := jnservertest.FormatRequest()
	format.Force = new(true)
	must(t, journals[0].Format(format))
	bytes, inodes := mem.Used()
	mem.SetSpace(bytes, inodes, syscall.ENOSPC)
	_, _, err := journals[1].NewEpoch(journals[1].Snapshot().Info, storage.Epoch(100), "nn")
	if kept := journals[0].Kept(); err != nil || len(kept) > 0 {
		t.Errorf("%v; kept: %v", err, kept)
	}
}
