package listen

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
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
		{"2001:db8::1", "0.0.0.0", "set dfs.journalnode.rpc-bind-host and dfs.journalnode.http-bind-host to :: for both"},
		{"2001:db8::1", "::", "set dfs.journalnode.http-bind-host to :: for both"},
		{"2001:db8::1 192.0.2.1", "0.0.0.0", "<nil>"},
		{"", "0.0.0.0", "<nil>"},
	} {
		ports := []Port{{Server: "rpc", Address: hadoopconf.SocketAddress{Host: c.rpcHost}}, {Server: "http", Address: hadoopconf.SocketAddress{Host: "0.0.0.0"}}}
		if got := fmt.Sprint(Unreachable(t.Context(), ports, []string{c.name}, namedAddresses{})); !strings.HasSuffix(got, c.want) {
			t.Errorf("%q: %q, want %q", c.name, got, c.want)
		}
	}
}
