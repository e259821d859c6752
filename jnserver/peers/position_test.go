package peers

import (
	"testing"

	"gojn/internal/config/hadoopconf"
)

// TestPosition: each node has a distinct position once it has resolved the list. A node that cannot identify itself
// gets a random position.
func TestPosition(t *testing.T) {
	const random = -1
	names := newFakeResolver("jn1", "10.0.0.1", "jn2", "10.0.0.2", "jn3", "10.0.0.3")
	for _, c := range []struct {
		listen, uri string
		want        float64
	}{
		{"10.0.0.1:8485", "jn1;jn2;jn3", 0}, {"10.0.0.2:8485", "jn1;jn2;jn3", 1.0 / 3}, {"10.0.0.3:8485", "jn1;jn2;jn3", 2.0 / 3},
		{"10.0.0.4:8485", "jn1;jn2;jn3", random}, {"10.0.0.2:8485", "0.0.0.0;jn2;jn3", random},
	} {
		p := newTestPeers(t, Config{SharedEdits: hadoopconf.SharedEdits{Base: scheme + c.uri + "/ns1"}, Listen: listening(c.listen), Resolver: names})
		check := func(jid string, want float64) {
			t.Helper()
			a, b := p.Position(jid), p.Position(jid)
			if want == random && (a == b || a < 0 || a >= 1) || want != random && (a != want || b != want) {
				t.Errorf("%s of %s, journal %s: places %v and %v, want %v", c.listen, c.uri, jid, a, b, want)
			}
		}
		check("ns1", random)
		if _, err := p.resolveMembers(t.Context(), Journal{ID: "ns1"}); err != nil {
			t.Fatal(err)
		}
		check("ns1", c.want)
		check("other", random)
	}
}
