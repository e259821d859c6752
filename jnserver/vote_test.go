package jnserver_test

import (
	"testing"

	"gojn/jnserver"
	"gojn/storage/vfs/memfs"
)

// TestFormatLikePeerMayNotVote: a journal formatted with a peer's storage info does not vote, because its directory may
// have been wiped.
func TestFormatLikePeerMayNotVote(t *testing.T) {
	n := jnserver.NewNode(jnserver.Config{Env: newEnvJournal(memfs.NewMem(), noFetchJournal), EditsDir: editsDirJournal})
	mustJournal(t, n.FormatLikePeer("ns1", "", fixtureInfoJournal))
	j, err := n.Journal("ns1", "")
	mustJournal(t, err)
	wantWithheldJournal(t, j, true)
	if err := n.FormatLikePeer("ns1", "", fixtureInfoJournal); err == nil {
		t.Error("a formatted journal was formatted after a peer")
	}
	if h := n.Health(); j.Snapshot().Info != fixtureInfoJournal || len(h) != 1 || h[0].VoteError == nil {
		t.Errorf("formatted as %v, health %+v", j.Snapshot().Info, h)
	}
	mustJournal(t, n.Close())
}
