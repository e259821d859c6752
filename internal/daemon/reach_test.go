package daemon

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// namedAddresses resolves a name to the addresses of which it consists.
type namedAddresses struct{}

func (namedAddresses) LookupNetIP(_ context.Context, _, name string) (found []netip.Addr, _ error) {
	for _, word := range strings.Fields(name) {
		found = append(found, netip.MustParseAddr(word))
	}
	return found, nil
}

// TestUnreachable: a name with only addresses of IPv6 does not lead to a port on 0.0.0.0.
func TestUnreachable(t *testing.T) {
	for _, c := range []struct{ name, rpcHost, want string }{
		{"2001:db8::1", "", "set dfs.journalnode.rpc-bind-host and dfs.journalnode.http-bind-host to :: for both"},
		{"2001:db8::1", "::", "set dfs.journalnode.http-bind-host to :: for both"},
		{"2001:db8::1 192.0.2.1", "", ""},
		{"", "", ""},
	} {
		s, _ := configure(t, map[string]string{"dfs.journalnode.rpc-bind-host": c.rpcHost})
		if got := errorText(unreachable(t.Context(), portsOf(s), []string{c.name}, namedAddresses{})); !strings.HasSuffix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q: %q, want %q", c.name, got, c.want)
		}
	}
}

// TestUnreachableIsLogged: the node says so after its start.
func TestUnreachableIsLogged(t *testing.T) {
	n := startHere(t, vfs.OS(), nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.rpc-address", "[::1]:0", "dfs.journalnode.rpc-bind-host", "0.0.0.0"))
	n.log.Await(t, nil, 1, "the node cannot be reached by its name", "rpc-bind-host")
}
