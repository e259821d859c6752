package daemon

import (
	"fmt"
	"net"
	"net/url"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// TestListenOnWildcardAddresses: a node on 0.0.0.0 does not listen on IPv6, as under java.net.preferIPv4Stack; one on
// [::] listens on both.
func TestListenOnWildcardAddresses(t *testing.T) {
	nodetest.NeedIPv6(t)
	for host, v6 := range map[string]bool{"0.0.0.0": false, "[::]": true} {
		t.Run(host, func(t *testing.T) {
			n := startNodeOn(t, vfs.OS(), nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.rpc-address", host+":0",
				"dfs.journalnode.http-address", "127.0.0.1:0", "dfs.journalnode.http-bind-host", host))
			web, err := url.Parse(n.webURL)
			nodetest.Must(t, err)
			for _, port := range []string{portOf(n.rpcAddr), web.Port()} {
				for loopback, want := range map[string]bool{"127.0.0.1": true, "::1": v6} {
					nc, err := net.Dial("tcp", net.JoinHostPort(loopback, port))
					if (err == nil) != want {
						t.Errorf("%s, port %s: %v", loopback, port, err)
					}
					if err == nil {
						_ = nc.Close()
					}
				}
			}
		})
	}
}

// TestEphemeralPortsAreAdvertised: if port 0 is configured, RPC responses and /jmx report the ports that the system
// assigned.
func TestEphemeralPortsAreAdvertised(t *testing.T) {
	for _, c := range []struct {
		name string
		more []string
		host string // the advertised host
	}{
		{"IPv4", nil, "127.0.0.1"},
		{"IPv6", []string{"dfs.journalnode.rpc-address", "[::1]:0", "dfs.journalnode.http-address", "[::1]:0"}, "::1"},
		{"IPv6 bind host", []string{"dfs.journalnode.rpc-address", "jn.invalid:0", "dfs.journalnode.rpc-bind-host", "::1",
			"dfs.journalnode.http-address", "jn.invalid:0", "dfs.journalnode.http-bind-host", "[::1]"}, "::1"},
		{"bind host", []string{"dfs.journalnode.rpc-address", "jn.invalid:0", "dfs.journalnode.rpc-bind-host", "127.0.0.1",
			"dfs.journalnode.http-address", "jn.invalid:0", "dfs.journalnode.http-bind-host", "127.0.0.1"}, "127.0.0.1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if strings.Contains(c.host, ":") {
				nodetest.NeedIPv6(t)
			}
			n, _ := startNode(t, c.more...)
			web, err := url.Parse(n.webURL)
			if err != nil || web.Hostname() != c.host {
				t.Fatalf("HTTP at %s, %v", n.webURL, err)
			}
			nn := nodetest.Dial(t, n.addr(), "ns1")
			nodetest.Must(t, nn.Format())
			state, err := nn.State()
			nodetest.Must(t, err)
			if got := state.GetFromURL(); got != n.webURL {
				t.Errorf("fromURL %s, want %s", got, n.webURL)
			}
			if got, want := state.GetHttpPort(), web.Port(); want == "0" || want != fmt.Sprint(got) {
				t.Errorf("httpPort %d, want %s", got, want)
			}
			output, _ := nodetest.Bean(t, n.webURL, "Hadoop:service=JournalNode,name=JournalNodeInfo")["HostAndPort"].(string)
			if !strings.HasSuffix(output, ":"+portOf(n.rpcAddr)) {
				t.Errorf("HostAndPort %q, RPC is at %s", output, n.addr())
			}
			if strings.Contains(c.name, "bind") && !strings.HasPrefix(output, "jn.invalid:") {
				t.Errorf("HostAndPort %q: other nodes know this one as jn.invalid", output)
			}
		})
	}
}

// TestUnreachableIsLogged: a node logs a warning if it is known by an IPv6 address but listens only on IPv4.
func TestUnreachableIsLogged(t *testing.T) {
	n := startNodeOn(t, vfs.OS(), nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.rpc-address", "[::1]:0", "dfs.journalnode.rpc-bind-host", "0.0.0.0"))
	n.log.Await(t, nil, 1, "the node cannot be reached by its host name", "rpc-bind-host")
}
