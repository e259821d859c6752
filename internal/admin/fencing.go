package admin

import (
	"strconv"
	"strings"
	"time"
)

// Fencing describes what a ZKFC must wait for before it activates its NameNode, if the other NameNode's machine does not respond at all.
// It is zero if the settings are not known, or do not enable automatic failover.
type Fencing struct {
	// Session is the time after which ZooKeeper notices the failure.
	Session time.Duration
	// Takes is the time that the attempts to reach that machine take.
	Takes time.Duration
	// Fails is set if each fencing method has to log in to that machine.
	Fails bool
}

// parseFencing evaluates a NameNode's settings (Java ZKFailoverController.doFence and NodeFencer.parseMethods). It assumes that any
// method but sshfence succeeds at once.
func parseFencing(conf map[string]string) Fencing {
	known := hasAutomaticFailover(conf)
	number := func(key string) time.Duration {
		n, err := strconv.ParseUint(conf[key], 10, 31)
		known = known && err == nil
		return time.Duration(n)
	}
	attempts := min(number("ha.failover-controller.graceful-fence.connection.retries"), 1000) + 1
	f := Fencing{
		Session: number("ha.zookeeper.session-timeout.ms") * time.Millisecond,
		Takes:   attempts * number("ipc.client.connect.timeout") * time.Millisecond,
	}
	for line := range strings.Lines(conf["dfs.ha.fencing.methods"]) {
		line, _, _ = strings.Cut(line, "#")
		method, _, _ := strings.Cut(strings.TrimSpace(line), "(")
		if method == "" {
			continue
		}
		if f.Fails = method == "sshfence" || method == "org.apache.hadoop.ha.SshFenceByTcpPort"; !f.Fails {
			break
		}
		f.Takes += number("dfs.ha.fencing.ssh.connect-timeout") * time.Millisecond
	}
	if !known {
		return Fencing{}
	}
	return f
}

func hasAutomaticFailover(conf map[string]string) bool {
	return strings.EqualFold(conf["dfs.ha.automatic-failover.enabled"], "true")
}
