package test

import (
	"os"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

// TestManual: the manual's commands work against a real control plane, without costing the writer its quorum.
func TestManual(t *testing.T) {
	needsControlPlane(t)
	c := isolated(t, hadoop.Hadoop342)
	if c == nil {
		return
	}
	blocks, left := manualBlocks(t), manualBlocks(t)
	site := blocks["site.yaml"] + c.secure()
	values := func(more string) { nodetest.WriteFile(t, scratch+"/site.yaml", site+more) }
	run := func(name string) string {
		t.Helper()
		delete(left, name)
		return must(c.runScript(name, blocks[name]))(t)
	}
	do := func(script string) { t.Helper(); must(c.runScript("script", script))(t) }
	refused := func(script, want string) {
		t.Helper()
		if out, err := c.runScript("refused", script); err == nil || !strings.Contains(out, want) {
			t.Fatalf("want a refusal with %q:\n%s", want, out)
		}
	}
	settled := func(pods int) {
		t.Helper()
		c.until("the pods are started", func() bool { return c.network.pods >= pods && c.all((*pod).available) })
		do("kubectl -n hdfs rollout status statefulset gojn")
		if c.network.pods != pods {
			t.Fatalf("%d pods were started, want %d", c.network.pods, pods)
		}
	}
	const upgrade = "helm upgrade gojn packaging/helm/gojn -n hdfs -f site.yaml "
	check(t, os.Symlink(repository+"/packaging", scratch+"/packaging"))
	c.startControlPlane()

	values("")
	run("secrets")
	do("kubectl label namespace hdfs pod-security.kubernetes.io/enforce=restricted")
	checkAll(t, map[string]bool{"notes and ConfigMap name the nodes": strings.Count(run("install"), "qjournal://gojn-0"+domain) == 2})
	w := c.startWriter()
	run("status")
	values(quickSync)
	run("upgrade")
	settled(6)

	do(upgrade + `--set 'hdfsSite.dfs\.journalnode\.keytab\.file=/missing'`)
	c.until("the new pod has failed", func() bool { return c.network.pods == 7 && !c.pods["gojn-2"].node.Running() })
	drain := func(pod string) string {
		return "kubectl drain --dry-run=server --delete-emptydir-data --timeout 4s " + c.pods[pod].Spec.NodeName
	}
	refused(drain("gojn-0"), "disruption budget")
	do(evictCommand("gojn-2"))
	run("rollback")
	settled(8)

	blocks["drain"] = "for MACHINE in " + c.pods["gojn-0"].Spec.NodeName + " " + c.pods["gojn-1"].Spec.NodeName + "; do\n" + blocks["drain"] + "done"
	run("drain")
	settled(10)
	checkAll(t, map[string]bool{"join found a new volume": strings.Contains(run("volume"), "to do: format")})
	settled(11)
	w.verify()

	refused(upgrade+"--set replicas=5", "growFrom=3")
	refused(upgrade+"--set replicas=7,growFrom=3", "cannot go from 3 to 7")
	values(quickSync + "replicas: 5")
	run("grow")
	w.stop()
	w = c.startWriterWithout(1)
	w.stop()
	w = c.startWriter()
	settled(16)
	w.verify()
	refused(upgrade+"--set replicas=3", "cannot go from 5 to 3")

	w.stop()
	run("remove")
	checkAll(t, map[string]bool{"the pods are gone": len(c.pods) == 0})
	run("install")
	c.startWriter()
	delete(left, "replace") // covered by TestReplaceByHand
	for name, text := range left {
		checkAll(t, map[string]bool{"the block " + name + " was run": !strings.Contains(text, "kubectl") && !strings.Contains(text, "helm")})
	}
}

// TestReplaceByHand: with a real control plane, unready pods are not evicted together, an installation without an
// update strategy can migrate to OnDelete, and the manual's loop replaces the pods while the writer keeps its quorum.
func TestReplaceByHand(t *testing.T) {
	needsControlPlane(t)
	c := isolated(t, hadoop.Hadoop342)
	if c == nil {
		return
	}
	blocks := manualBlocks(t)
	do := func(script string) { t.Helper(); must(c.runScript("script", script))(t) }
	c.secure()
	c.site.Realm = nil // only the certificate is needed
	c.startControlPlane()
	nodetest.WriteFile(t, scratch+"/site.yaml", blocks["site.yaml"])
	chart := "cp -r " + repository + "/packaging .\n"
	do(chart + "sed -i /updateStrategy/d packaging/helm/gojn/templates/statefulset.yaml\n" + blocks["install"])
	w := c.startWriter()

	c.unready = true
	do("kubectl -n hdfs wait pdb gojn --for 'jsonpath={.status.currentHealthy}=0' --timeout 2m")
	if out, err := c.runScript("evict", evictCommand("gojn-0")); err == nil || !strings.Contains(out, "disruption budget") {
		t.Errorf("a pod that the writer needs may be evicted: %s", out)
	}
	c.unready = false

	nodetest.WriteFile(t, scratch+"/site.yaml", blocks["site.yaml"]+quickSync+"updateStrategy: OnDelete")
	out, _ := c.runScript("refused", chart+blocks["upgrade"])
	_, first, found := strings.Cut(out, "First run: ")
	if !found {
		t.Fatal(out)
	}
	first, _, _ = strings.Cut(first, "\n")
	do(first)
	do(blocks["upgrade"])
	w.awaitProgress()
	checkAll(t, map[string]bool{"the upgrade replaces no pod": c.network.pods == 3 && c.all((*pod).available)})
	do(blocks["replace"])
	c.until("all pods are new and ready", func() bool { return c.network.pods == 6 && c.all((*pod).available) })
	do("kubectl -n hdfs wait statefulset gojn --for 'jsonpath={.status.updatedReplicas}=3'")
	w.verify()
}

func needsControlPlane(t *testing.T) {
	skipUnlessLong(t)
	requirePrograms(t, append([]string{"openssl", "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"}, hadoop.KDCTools...)...)
}

// evictCommand returns a shell command that performs a dry run of the pod's eviction.
func evictCommand(pod string) string {
	return `kubectl create --raw '/api/v1/namespaces/hdfs/pods/` + pod + `/eviction?dryRun=All' -f - \
		<<<'{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "` + pod + `"}}'`
}
