package peers

import (
	"context"
	"net"
	"testing"
	"time"

	"gojn/storage"
)

// TestRefusalIsRemembered: after a Hadoop 2 node has rejected InterQJournalProtocol, the protocol is not tried again
// for a while, unless a recovery depends on it.
func TestRefusalIsRemembered(t *testing.T) {
	for _, kerberos := range []bool{false, true} {
		var cfg Config
		if kerberos {
			cfg.Secure = func(_ context.Context, nc net.Conn, _ string) (net.Conn, error) { return nc, nil }
		}
		n := serve(t, features{authorization: true})
		p := newTestPeers(t, cfg, n.peer())
		want := func(refused int) {
			t.Helper()
			for range 3 {
				if _, err := p.Manifest(t.Context(), n.peer(), Journal{ID: "ns1"}, 1); (err != nil) != kerberos {
					t.Errorf("with Kerberos: %t: %v", kerberos, err)
				}
			}
			if got := n.called("refused"); got != refused {
				t.Errorf("with Kerberos: %t: %d refusals, want %d", kerberos, got, refused)
			}
		}
		want(1)
		p.refusals.Store(n.peer(), refusal{ErrClosed, time.Now()})
		want(2)
		p.Sources(t.Context(), "ns1", storage.StorageInfo{}, 1, 2)
		want(map[bool]int{false: 2, true: 3}[kerberos])
	}
}
