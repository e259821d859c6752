package admin

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
)

func TestParseJournalStatus(t *testing.T) {
	for status, want := range map[string]string{
		`[{"manager":"QJM to [10.0.0.2:8485, 10.0.0.1:8485]","stream":"open for read"}]`: "[10.0.0.1:8485 10.0.0.2:8485]",
		`QJM to [2001:db8::1:8485]`:                     "[[2001:db8::1]:8485]",
		`QJM to [10.0.0.1:8485] QJM to [10.0.0.2:8485]`: "[]",
		`QJM to [10.0.0.1:8485, jn2:8485]`:              "[]",
		`QJM to [10.0.0.1:84850]`:                       "[]",
		`QJM to []`:                                     "[]",
		`FileJournalManager(root=/name)`:                "[]",
	} {
		if got := fmt.Sprint(parseJournalStatus(status)); got != want {
			t.Errorf("%s: %s, want %s", status, got, want)
		}
	}
}

// TestNameNodeWithOwnList: a NameNode has its own list only if it uses other JournalNodes than the configured ones, not
// if it merely knows them by other addresses.
func TestNameNodeWithOwnList(t *testing.T) {
	for name, test := range map[string]struct {
		uses       []int // the numbers of the nodes whose IP addresses the NameNode reports
		conf, want string
	}{
		"same nodes":           {[]int{3, 1, 2}, "qjournal://jn1;jn2;jn3/ns1", ""},
		"fewer nodes":          {[]int{1, 2}, "qjournal://jn1;jn2/ns1", "[jn1:8485 jn2:8485] and 0 up"},
		"more nodes":           {[]int{1, 2, 3, 4, 5}, "qjournal://jn1;jn2;jn3;jn4;jn5/ns1", "[jn1:8485 jn2:8485 jn3:8485] and 1 up"},
		"another running node": {[]int{1, 2, 4}, "qjournal://jn1;jn2;jn4/ns1", "[jn1:8485 jn2:8485] and 1 up"},
		"another stopped node": {[]int{1, 2, 5}, "qjournal://jn1;jn2;jn5/ns1", "[jn1:8485 jn2:8485] and 0 up"},
		"another network":      {[]int{7, 8, 9}, "qjournal://a;b;c/ns1", ""},
		"a name has moved":     {[]int{1, 2, 9}, "qjournal://jn1;jn2;jn3/ns1", ""},
		"an alias has moved":   {[]int{1, 2, 9}, "qjournal://jn1;jn2;alias-jn3/ns1", ""},
		"moved, with two keys": {[]int{1, 2, 9}, "qjournal://a;b;c/ns1 qjournal://jn1;jn2;jn3/ns1", ""},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			var addresses []string
			for _, i := range test.uses {
				addresses = append(addresses, fmt.Sprintf("127.0.0.%d:8485", i))
			}
			web := http.NewServeMux()
			web.Handle("/jmx", nodetest.NameNodeBeans{State: "active", JournalNodes: strings.Join(addresses, ";")})
			web.Handle("/conf", respond(http.StatusOK, test.conf))
			c := fakeCluster{nodes: []*fakeNode{{}, {}, {}, {}, {down: true}}, noRPC: true, nameNode: web,
				keys: []string{"dfs.namenode.shared.edits.dir.ns1", "qjournal://jn1;jn2;jn3/ns1"}}.open(t)
			got := ""
			if own := c.PollNameNodes(t.Context(), ns1)[0].OwnList; own != nil {
				got = fmt.Sprintf("%v and %d up", own.Shared, own.OthersUp)
			}
			if got != test.want {
				t.Errorf("%q, want %q", got, test.want)
			}
		})
	}
}

// TestNameNodeWithFormerAddress: a node has moved if a NameNode before 3.3.5 has an address for it at which nothing listens.
func TestNameNodeWithFormerAddress(t *testing.T) {
	for name, test := range map[string]struct{ version, uses, names, want string }{
		"2.10.2":         {"2.10.2", "127.0.0.1 127.0.0.2 192.0.2.9", "jn1;jn2;jn3", "[jn3:8485]"},
		"3.3.4":          {"3.3.4", "192.0.2.7 192.0.2.8 192.0.2.9", "jn1;jn2;jn3", "[jn1:8485 jn2:8485 jn3:8485]"},
		"3.3.5":          {"3.3.5", "127.0.0.1 127.0.0.2 192.0.2.9", "jn1;jn2;jn3", ""},
		"no version":     {"", "127.0.0.1 127.0.0.2 192.0.2.9", "jn1;jn2;jn3", ""},
		"same addresses": {"2.7.7", "127.0.0.1 127.0.0.2 127.0.0.3", "jn1;jn2;jn3", ""},
		"other names":    {"2.7.7", "127.0.0.1 127.0.0.2 192.0.2.9", "jn1;jn2;jn9", ""},
		"none in common": {"2.7.7", "192.0.2.7 192.0.2.8 192.0.2.9", "jn7;jn8;jn9", ""},
		"an alias":       {"2.7.7", "127.0.0.1 127.0.0.2 192.0.2.3", "jn1;jn2;jn3", ""},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			beans := nodetest.NameNodeBeans{State: "active", Version: test.version, Names: test.names,
				JournalNodes: strings.ReplaceAll(test.uses, " ", ":8485;") + ":8485"}
			c := fakeCluster{nodes: []*fakeNode{{}, {}, {}}, noRPC: true, nameNode: beans}.open(t)
			dial := c.options.Dial
			c.options.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				return dial(ctx, network, strings.Replace(address, "192.0.2.3", "127.0.0.3", 1))
			}
			got := ""
			if former := c.PollNameNodes(t.Context(), ns1)[0].FormerList; former != nil {
				got = fmt.Sprint(former.Moved)
			}
			if got != test.want {
				t.Errorf("%q, want %q", got, test.want)
			}
		})
	}
}

// TestZKFCState: a ZKFC is probed at its configured port, even if these site files do not enable it.
func TestZKFCState(t *testing.T) {
	const automatic, openPort = "dfs.ha.automatic-failover.enabled true ", "dfs.ha.zkfc.port.ns1.a 8020 "
	for _, test := range []struct {
		state, keys string
		want        ZKFCState
	}{
		{"standby", openPort, ZKFCRunning},
		{"standby", automatic, ZKFCRefuses},
		{"observer", automatic, ZKFCRefuses},
		{"active", automatic + openPort, ZKFCRunning},
		{"active", automatic + openPort + "dfs.namenode.servicerpc-address other:8021", ZKFCRefuses},
	} {
		runWithFakeClock(t, test.state, func(t *testing.T) {
			c := fakeCluster{noRPC: true, nameNode: nodetest.NameNodeBeans{State: test.state}, keys: strings.Fields(test.keys)}.open(t)
			if n := c.PollNameNodes(t.Context(), ns1)[0]; n.ZKFC != test.want {
				t.Errorf("%s: %+v", test.keys, n)
			}
		})
	}
}

// TestAutomaticFailover_FromStandby: the standby's own settings show that only a ZKFC may activate it.
func TestAutomaticFailover_FromStandby(t *testing.T) {
	runWithFakeClock(t, "standby", func(t *testing.T) {
		standby := nodetest.NameNodeBeans{State: "standby", SinceLoad: time.Minute, Conf: map[string]string{
			"dfs.ha.log-roll.period": "120", "dfs.ha.tail-edits.period": "60", "dfs.ha.automatic-failover.enabled": "true"}}
		if n := (fakeCluster{noRPC: true, nameNode: standby}).open(t).PollNameNodes(t.Context(), ns1)[0]; !n.AutomaticFailover {
			t.Errorf("%+v", n)
		}
	})
}

// TestZKFCState_StoppedNameNode: the ZKFC of a stopped NameNode is probed too, because systemd may restart the NameNode.
func TestZKFCState_StoppedNameNode(t *testing.T) {
	c := fakeCluster{noRPC: true, nameNode: nodetest.NameNodeBeans{State: "active"}, keys: []string{
		"dfs.ha.automatic-failover.enabled", "true", "dfs.ha.namenodes.ns1", "a,b",
		"dfs.namenode.rpc-address.ns1.a", "stopped:8020", "dfs.namenode.rpc-address.ns1.b", "nn1:8020"}}.open(t)
	if all := c.PollNameNodes(t.Context(), ns1); all[0].ZKFC != ZKFCRefuses || all[1].ZKFC != ZKFCRefuses {
		t.Errorf("%+v", all)
	}
}

// TestProbeZKFC: the probe waits for a refusal from a distant host, but not for a port that a firewall hides.
func TestProbeZKFC(t *testing.T) {
	for delay, want := range map[time.Duration]ZKFCState{100 * time.Millisecond: ZKFCRefuses, time.Second: ZKFCHidden} {
		runWithFakeClock(t, delay.String(), func(t *testing.T) {
			c := Cluster{options: Options{Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
				select {
				case <-time.After(delay):
					return nil, syscall.ECONNREFUSED
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			}}}
			if got := c.probeZKFC(t.Context(), "nn1:8019"); got != want {
				t.Errorf("%s, want %s", got, want)
			}
		})
	}
}
