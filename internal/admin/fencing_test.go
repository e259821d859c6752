package admin

import (
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
)

// TestFencing: a ZKFC tries to connect twice, and then waits for each sshfence that comes before another method.
func TestFencing(t *testing.T) {
	const methods, s = "dfs.ha.fencing.methods", time.Second
	defaults := periods("120", "60", "dfs.ha.automatic-failover.enabled", "TRUE", "ha.zookeeper.session-timeout.ms", "10000",
		"ha.failover-controller.graceful-fence.connection.retries", "1", "ipc.client.connect.timeout", "20000",
		"dfs.ha.fencing.ssh.connect-timeout", "30000", methods, "sshfence\n  shell(/bin/true)")
	for name, test := range map[string]struct {
		keys []string
		want Fencing
	}{
		"defaults":        {nil, Fencing{10 * s, 70 * s, false}},
		"the manual":      {[]string{"ipc.client.connect.timeout", "2000", "dfs.ha.fencing.ssh.connect-timeout", "5000"}, Fencing{10 * s, 9 * s, false}},
		"only ssh":        {[]string{methods, "\n sshfence(hdfs:22) \r\n # shell(/bin/true)\n"}, Fencing{10 * s, 70 * s, true}},
		"ssh twice":       {[]string{methods, "sshfence # first\norg.apache.hadoop.ha.SshFenceByTcpPort(root)"}, Fencing{10 * s, 100 * s, true}},
		"a script first":  {[]string{methods, "shell(ipmi $target_host)\nsshfence"}, Fencing{10 * s, 40 * s, false}},
		"an empty line":   {[]string{methods, "sshfence\n\n# next\nshell(/bin/true)"}, Fencing{10 * s, 70 * s, false}},
		"manual failover": {[]string{"dfs.ha.automatic-failover.enabled", "false"}, Fencing{}},
		"a variable":      {[]string{"ipc.client.connect.timeout", "${timeout}"}, Fencing{}},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			standby := nodetest.NameNodeBeans{State: "standby", Conf: nodetest.With(defaults, test.keys...)}
			if got := (fakeCluster{noRPC: true, nameNode: standby}).open(t).PollNameNodes(t.Context(), ns1)[0].Fencing; got != test.want {
				t.Errorf("%+v, want %+v", got, test.want)
			}
		})
	}
}
