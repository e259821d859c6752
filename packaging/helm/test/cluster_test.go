package test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

const (
	// controlHost is the address of the host on which the tests and the writer run.
	controlHost = "192.0.2.100"
	// insideVariable is set only in a test process that runs on that host.
	insideVariable = "GOJN_CONTROL_HOST"
	// quickSync shortens the sync interval, so that nodes fetch missing segments before a test times out. Tests also use it
	// as a configuration change that triggers a rollout.
	quickSync = "hdfsSite: {dfs.journalnode.sync.interval: 500}\n"
)

// A cluster is a Kubernetes cluster, as seen by an operator whose shell is in the scratch directory.
type cluster struct {
	t      *testing.T
	site   *hadoop.Site
	writer *writer
	blocks map[string]string // the manual's
}

var buildImage = sync.OnceValue(func() error {
	_, err := output("bash", "-ec", `cd "$0"; CGO_ENABLED=0 go build -trimpath -buildvcs=false -o "$1" ./cmd/journalnode
		scripts/docker-rootfs.sh "$1/journalnode" "$1/rootfs.tar"`, repository, scratch)
	return err
})

// onCluster starts a cluster with so many nodes, and runs the test again on its control host. It returns the cluster there, and nil here.
// The tests run one at a time, because a cluster keeps two cores busy.
func onCluster(t *testing.T, release hadoop.Release, nodes int) *cluster {
	install, err := hadoop.Provision(t.Context(), release)
	if errors.Is(err, hadoop.ErrNoRuntime) {
		skipOrFail(t, err)
	}
	check(t, err)
	if os.Getenv(insideVariable) != "" {
		return newCluster(t, install)
	}
	requirePrograms(t, "helm", "kubectl", "kubelet", "kube-apiserver", "etcd", "coredns", "containerd", "runc", "nft", "ip", "cc", "openssl",
		"/usr/lib/cni/ptp")
	if _, err := output("unshare", "--net", "--mount", "--cgroup", "test", "-w", "/sys/fs/cgroup/memory/tasks"); err != nil {
		skipOrFail(t, fmt.Errorf("the cluster needs root and cgroup v1: %w", err))
	}
	check(t, buildImage())
	dir := must(os.MkdirTemp(scratch, "cluster"))(t)
	cmd := exec.Command("./cluster.sh", "run", manualImage(t), scratch+"/rootfs.tar", "env", insideVariable+"=1", "TMPDIR="+dir)
	for _, name := range []string{"COMPAT", "JAVA_HOME", "GOJN_HADOOP_CACHE"} {
		cmd.Args = append(cmd.Args, name+"="+os.Getenv(name))
	}
	cmd.Args = append(cmd.Args, os.Args[0], "-test.v", "-test.timeout=20m", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "KUBE="+dir, fmt.Sprint("NODES=", nodes))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM} // The script then removes the cluster.
	out, err := cmd.CombinedOutput()
	t.Logf("\n%s", regexp.MustCompile(`(?m)^ *(===|--- PASS|PASS).*\n`).ReplaceAll(out, nil))
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatalf("the test did not pass on the control host: %v\n%s", err, hadoop.KeepLogs(t.Name(), dir))
	}
	return nil
}

// manualImage returns the image that the manual's examples name.
func manualImage(t *testing.T) string { return render(t).container().Image }

func newCluster(t *testing.T, install *hadoop.Installation) *cluster {
	c := &cluster{t: t, site: must(hadoop.NewSite(scratch, install))(t), blocks: manualBlocks(t)}
	t.Cleanup(func() {
		if t.Failed() {
			state, _ := output("bash", "-c", `kubectl -n hdfs get pods,pvc -o wide; kubectl -n hdfs get events | grep Warning | tail
				kubectl -n hdfs get pods -o name | xargs -n 1 timeout 10 kubectl -n hdfs logs --prefix --tail 6`)
			t.Log(state, hadoop.KeepLogs(t.Name(), c.site.Dir))
		}
		c.site.Close()
	})
	check(t, os.Symlink(repository+"/packaging", scratch+"/packaging"))
	c.values("")
	return c
}

// values writes the manual's site.yaml with the writer's release and further values.
func (c *cluster) values(more string) {
	site := strings.Replace(c.blocks["site.yaml"], `"3.4"`, `"`+c.site.Install.Release.Version+`"`, 1)
	nodetest.WriteFile(c.t, scratch+"/site.yaml", site+more)
}

// until waits until done returns true. It fails the test on a timeout or if the writer fails first.
func (c *cluster) until(what string, done func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		lost := c.writer.writeErr()
		if done() {
			return
		}
		if lost != nil || time.Now().After(deadline) {
			c.t.Fatalf("waiting until %s; the writer's error: %v", what, lost)
		}
	}
}

// try runs a script, in which k stands for kubectl in the chart's namespace. It returns the output.
func (c *cluster) try(script string) (string, error) {
	c.t.Helper()
	p := must(c.site.Shell("script", scratch, `{ set +x +o pipefail; } 2>/dev/null; k() { kubectl -n hdfs "$@"; }`+"\n"+script))(c.t)
	c.until("this has ended: "+script, func() bool { return !p.Running() })
	return p.Result(c.t.Context())
}

func (c *cluster) do(script string) string {
	c.t.Helper()
	return must(c.try(script))(c.t)
}

// await repeats a command until it succeeds.
func (c *cluster) await(command string) {
	c.t.Helper()
	c.do("until " + command + "; do sleep 1; done")
}

// refused requires a script to fail with the given text.
func (c *cluster) refused(script, want string) {
	c.t.Helper()
	if out, err := c.try(script); err == nil || !strings.Contains(out, want) {
		c.t.Fatalf("want a refusal with %q:\n%s", want, out)
	}
}

// run runs a block of the manual after some assignments.
func (c *cluster) run(block string, assignments ...string) string {
	c.t.Helper()
	began := time.Now()
	out := c.do(strings.Join(assignments, "\n") + "\n" + cmp.Or(c.blocks[block], "exit 1\n") + "test $? = 0") // set -e ignores the left of &&.
	c.t.Logf("%s took %v", block, time.Since(began).Round(time.Second))
	return out
}

// field returns a field of a pod, as a JSONPath names it.
func (c *cluster) field(pod, path string) string {
	c.t.Helper()
	return c.do("k get pod " + pod + " -o 'jsonpath={" + path + "}'")
}

// replaces requires a step to replace exactly the given pods of the chart, and waits until all pods are ready.
func (c *cluster) replaces(pods string, step func()) {
	c.t.Helper()
	const list = `k get pods -l app.kubernetes.io/instance=gojn -o 'jsonpath={range .items[*]}{.metadata.name} {.metadata.uid}{"\n"}{end}'`
	c.do(list + " >before")
	step()
	c.awaitReady()
	if got := strings.TrimSpace(c.do(list + " | { grep -vxFf before || true; } | cut -d ' ' -f 1 | xargs")); got != pods {
		c.t.Fatalf("the new pods are %q, want %q", got, pods)
	}
}

// awaitReady waits until the chart's pods are up to date and ready, and none is being deleted.
func (c *cluster) awaitReady() {
	c.t.Helper()
	c.await(`k get statefulset gojn -o 'jsonpath={.spec.replicas} {.status.updatedReplicas} {.status.readyReplicas}' |
		grep -Ex '(.) \1 \1' && ! k get pods | grep Terminating`)
}

// crash replaces a pod without waiting for its preStop hook. The new pod receives no edits until the caller clears holdRolls.
func (c *cluster) crash(pod string) {
	c.t.Helper()
	c.writer.holdRolls.Store(true)
	c.writer.awaitProgress()
	c.do("k delete pod --grace-period 1 " + pod)
	c.await("k logs " + pod + " | grep 'JournalNode is up'")
	c.writer.awaitProgress()
}

// deleteNeeded deletes a pod that the writer needs for its quorum, and returns once the pod's log says why its hook waits.
func (c *cluster) deleteNeeded(pod string) {
	c.t.Helper()
	c.do("k delete pod --wait=false " + pod)
	c.await("k logs " + pod + " | grep 'safe-to-restart: waiting: ns1: the active NameNode would abort'")
}
