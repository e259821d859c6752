package jnserver_test

import (
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestFormatLikePeerMayNotVote: a journal formatted with a peer's storage info does not vote, because its directory may
// have been wiped.
func TestFormatLikePeerMayNotVote(t *testing.T) {
	n := jnserver.NewNode(jnserver.Config{Env: jnservertest.NewEnv(memfs.New(), jt.NoFetch), EditsDir: jt.EditsDir})
	jt.Must(t, n.FormatLikePeer("ns1", "", jt.Info))
	j, err := n.Journal("ns1", "")
	jt.Must(t, err)
	jt.WantWithheld(t, j, true)
	if err := n.FormatLikePeer("ns1", "", jt.Info); err == nil {
		t.Error("a formatted journal was formatted after a peer")
	}
	if h := n.Health(); j.Snapshot().Info != jt.Info || len(h) != 1 || h[0].VoteError == "" {
		t.Errorf("formatted as %v, health %+v", j.Snapshot().Info, h)
	}
	jt.Must(t, n.Close())
}
