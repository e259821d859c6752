package admin

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
	"gojn/jnserver/quorum"
)

// TestAskNameNodes: a NameNode is reported as down only if both of its ports refuse connections.
func TestAskNameNodes(t *testing.T) {
	for _, test := range []struct {
		web  string // empty if the HTTP port is closed
		rpc  bool
		want string
	}{
		{"active", true, "active true 25 20 1000 CID-1 127.0.0.1 ."},
		{"observer", false, "observer true 25 20 1000 CID-1 127.0.0.1 ."},
		{"starting", false, "starting false 0 0"},
		{"initializing", true, "starting false 0 0"},
		{"stopping", true, `unknown|the NameNode reports the unexpected HA state "stopping"`},
		{"forbidden", false, "unknown|status 403"},
		{"hangs", false, "unknown"},
		{"", true, "unknown|its RPC port is open, but"},
		{"", false, "down|refused"},
	} {
		web, rpc := nodetest.FreePort(t), nodetest.FreePort(t)
		if test.web != "" {
			server := httptest.NewServer(nodetest.NameNodeBeans{State: test.web, SafeMode: true, TxID: 25, Checkpoint: 20,
				CheckpointTime: time.Unix(1000, 0), ClusterID: "CID-1"})
			defer server.Close()
			web = server.URL
		}
		if test.rpc {
			rpc = nodetest.Listen(t).Addr().String()
		}
		c := openSite(t, "dfs.ha.namenodes.ns1", "a", "dfs.namenode.rpc-address.ns1.a", rpc, "dfs.namenode.http-address.ns1.a", web)
		ctx, cancel := context.WithTimeout(t.Context(), map[bool]time.Duration{true: time.Millisecond, false: time.Hour}[test.web == "hangs"])
		n := c.QueryNameNodes(ctx, c.Journals[0])[0]
		cancel()
		got := fmt.Sprintln(n.State, n.SafeMode, n.LastTxID, n.CheckpointTxID, n.LastCheckpoint.Unix(), n.ClusterID, n.IP, n.Error+".")
		if begins, has, _ := strings.Cut(test.want, "|"); !strings.HasPrefix(got, begins) || !strings.Contains(got, has) {
			t.Errorf("%+v: %s", test, got)
		}
	}
	if c := openSite(t); len(c.QueryNameNodes(t.Context(), c.Journals[0])) > 0 {
		t.Error("NameNodes without addresses were asked")
	}
}

// TestNameNodeIsRunning: an open RPC port proves that a NameNode runs. An unreported checkpoint has no time.
func TestNameNodeIsRunning(t *testing.T) {
	for name, web := range map[string]http.Handler{
		"down":                 nil,
		"forbidden":            nodetest.NameNodeBeans{State: "forbidden"},
		"without a checkpoint": nodetest.NameNodeBeans{State: "active"},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			n := fakeCluster{nameNode: web}.open(t).QueryNameNodes(t.Context(), ns1)[0]
			if n.IsRunning() != (web != nil) || !n.LastCheckpoint.IsZero() {
				t.Errorf("%+v", n)
			}
		})
	}
}

// TestInRollingUpgrade: an upgrade is in progress if it has started and is not finalized. The standbys decide only if
// no NameNode is active.
func TestInRollingUpgrade(t *testing.T) {
	web := http.NewServeMux()
	web.Handle("/started/", respond(http.StatusOK, `{"beans":[{"RollingUpgradeStatus":{"startTime":1,"finalizeTime":0}}]}`))
	web.Handle("/finalized/", respond(http.StatusOK, `{"beans":[{"RollingUpgradeStatus":{"startTime":1,"finalizeTime":2}}]}`))
	web.Handle("/none/", http.NotFoundHandler())
	web.Handle("/forbidden/", respond(http.StatusForbidden, ""))
	web.Handle("/fails/", respond(http.StatusInternalServerError, ""))
	web.Handle("/hangs/", nodetest.NameNodeBeans{State: "hangs"})
	for nameNodes, want := range map[string]quorum.Verdict{
		"active:started":               quorum.Yes,
		"active:finalized":             quorum.No,
		"active:forbidden":             quorum.Unknown,
		"active:fails":                 quorum.Unknown,
		"active:hangs":                 quorum.Unknown,
		"standby:started active:none":  quorum.No,
		"standby:none standby:started": quorum.Yes,
		"down:none standby:started":    quorum.Yes,
		"down:none":                    quorum.Unknown,
	} {
		runWithFakeClock(t, nameNodes, func(t *testing.T) {
			var all []NameNode
			for text := range strings.FieldsSeq(nameNodes) {
				state, upgrade, _ := strings.Cut(text, ":")
				all = append(all, NameNode{State: NameNodeState(state), URL: "http://nn1:9870/" + upgrade})
			}
			c := fakeCluster{nameNode: web}.open(t)
			if got := c.InRollingUpgrade(t.Context(), all); got != want {
				t.Errorf("%v, want %v", got, want)
			}
		})
	}
}

// TestOtherServerIsNoStartingNameNode: only an empty list of beans means that a NameNode is starting.
func TestOtherServerIsNoStartingNameNode(t *testing.T) {
	for body, want := range map[string]NameNodeState{`{"beans":[]}`: NameNodeStarting, `{}`: NameNodeUnknown, `<html>`: NameNodeUnknown} {
		runWithFakeClock(t, body, func(t *testing.T) {
			c := fakeCluster{nameNode: respond(http.StatusOK, body)}.open(t)
			if n := c.QueryNameNodes(t.Context(), ns1)[0]; n.State != want {
				t.Errorf("%+v, want %s", n, want)
			}
		})
	}
}

// TestNameNodeIsAt: different addresses match only if both are loopback addresses.
func TestNameNodeIsAt(t *testing.T) {
	for _, test := range []struct {
		ip, client string
		want       bool
	}{
		{"10.0.0.1", "10.0.0.1", true},
		{"127.0.0.1", "::1", true},
		{"10.0.0.1", "127.0.0.1", false},
		{"127.0.0.1", "10.0.0.1", false},
	} {
		if got := (NameNode{IP: netip.MustParseAddr(test.ip)}).IsAt(test.client); got != test.want {
			t.Errorf("%+v: %t", test, got)
		}
	}
}
