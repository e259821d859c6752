package daemon

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
)

// literalResolver is a fake resolver that parses a name as a space-separated list of IP addresses.
type literalResolver struct{}

func (literalResolver) LookupNetIP(_ context.Context, _, name string) (found []netip.Addr, _ error) {
	for word := range strings.FieldsSeq(name) {
		found = append(found, netip.MustParseAddr(word))
	}
	return found, nil
}

// TestUnreachable: a port bound to 0.0.0.0 is unreachable through a name that has only IPv6 addresses.
func TestUnreachable(t *testing.T) {
	for _, c := range []struct{ name, rpcHost, want string }{
		{"2001:db8::1", "0.0.0.0",
			"set dfs.journalnode.rpc-bind-host and dfs.journalnode.http-bind-host to :: to accept both IPv4 and IPv6"},
		{"2001:db8::1", "::", "set dfs.journalnode.http-bind-host to :: to accept both IPv4 and IPv6"},
		{"2001:db8::1 192.0.2.1", "0.0.0.0", "<nil>"},
		{"", "0.0.0.0", "<nil>"},
	} {
		ports := []Port{{Server: "rpc", Address: hadoopconf.SocketAddress{Host: c.rpcHost}}, {Server: "http", Address: hadoopconf.SocketAddress{Host: "0.0.0.0"}}}
		if got := fmt.Sprint(Unreachable(t.Context(), ports, []string{c.name}, literalResolver{})); !strings.HasSuffix(got, c.want) {
			t.Errorf("%q: %q, want %q", c.name, got, c.want)
		}
	}
}
