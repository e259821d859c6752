package daemon

import (
	"maps"
	"testing"
	"testing/fstest"
)

// TestTightestLimit: the strictest of the user's, the machine's, and the visible cgroups' thread limits applies.
func TestTightestLimit(t *testing.T) {
	type files = map[string]string
	const uid, ample = 500, 200
	const userLimit = "Max stack size  1  1  bytes\nMax processes  150  9000  processes\n"
	machine := files{
		"proc/self/limits":    "Max processes  unlimited  unlimited  processes\n",
		"proc/self/cgroup":    "8:pids:/old/node\n1:cpu:/other\n0::/slice/node\n",
		"proc/self/mountinfo": "1 0 0:1 / /v1 rw - cgroup cgroup rw,pids\n2 0 0:2 / /v2 rw shared:4 - cgroup2 cgroup2 rw\n",
		"proc/loadavg":        "0.1 0.1 0.1 2/1000 77\n",
		"proc/1/status":       "Uid:\t0\t500\t0\t0\nThreads:\t900\n",
		"proc/2/status":       "Uid:\t500\t500\t500\t500\nThreads:\t100\n",
	}
	for _, c := range []struct {
		name    string
		changes files
		want    limit
	}{
		{"no limit", nil, limit{"", ample}},
		{"no /proc", files{"proc/self/limits": ""}, limit{"a limit that cannot be read from /proc", 0}},
		{"user", files{"proc/self/limits": userLimit}, limit{"ulimit -u", 50}},
		{"hidden threads", files{"proc/self/limits": userLimit, "proc/loadavg": "2/1030"}, limit{"ulimit -u", 20}},
		{"no total", files{"proc/self/limits": "Max processes 250", "proc/loadavg": ""}, limit{"ulimit -u", 150}},
		{"machine", files{"proc/sys/kernel/pid_max": "1010\n"}, limit{"/proc/sys/kernel/pid_max", 10}},
		{"v1", files{"v1/old/node/pids.max": "30\n", "v1/old/node/pids.current": "5\n"}, limit{"/v1/old/node/pids.max", 25}},
		{"unrelated cgroups", files{"v1/other/pids.max": "1", "v2/old/pids.max": "1"}, limit{"", ample}},
		{"v2 ancestor", files{"v2/slice/node/pids.max": "max\n", "v2/slice/pids.max": "900", "v2/slice/pids.current": "890"},
			limit{"/v2/slice/pids.max", 10}},
		{"v2 container", files{"proc/self/cgroup": "0::/\n", "v2/pids.max": "30"}, limit{"/v2/pids.max", 30}},
		{"v1 container", files{"proc/self/cgroup": `8:pids:/a\x2db`, "v1/pids.max": "30",
			"proc/self/mountinfo": `1 0 0:1 /a\134x2db /v1 rw - cgroup cgroup pids`}, limit{"/v1/pids.max", 30}},
		{"unrelated mount", files{"proc/self/mountinfo": "1 0 0:1 /ol /v1 rw - cgroup cgroup pids", "v1/pids.max": "1"}, limit{"", ample}},
	} {
		all := maps.Clone(machine)
		maps.Copy(all, c.changes)
		root := fstest.MapFS{}
		for name, content := range all {
			root[name] = &fstest.MapFile{Data: []byte(content)}
		}
		if got := tightestLimit(root, uid, ample); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
