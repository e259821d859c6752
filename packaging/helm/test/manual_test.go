package test

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

const (
	upgrade  = "helm upgrade gojn packaging/helm/gojn -n hdfs -f site.yaml "
	allThree = "gojn-0 gojn-1 gojn-2"
	noPods   = `pods=$(k get pods -o name) && [ -z "$pods" ]`
)

// TestManual: with Kerberos and TLS, the manual's commands install, upgrade, roll back, drain, grow and remove the nodes, without costing
// the writer its quorum.
func TestManual(t *testing.T) {
	requirePrograms(t, hadoop.KDCTools...)
	c := onCluster(t, hadoop.Hadoop342, 5)
	if c == nil {
		return
	}
	secure := c.secure() + "sslServer: {ssl.server.stores.reload.interval: 100}\n"
	c.values(secure)
	c.run("secrets")
	c.do("kubectl label namespace hdfs pod-security.kubernetes.io/enforce=restricted")
	checkAll(t, map[string]bool{"notes and ConfigMap name the nodes": strings.Count(c.run("install"), "qjournal://gojn-0"+domain) == 2})
	w := c.startWriter()
	c.run("status")
	if out := c.do("k exec gojn-0 -- /journalnode check"); strings.Contains(out, "matches this machine") {
		t.Errorf("check does not recognize the pod's own name:\n%s", out)
	}
	c.values(secure + quickSync)
	c.replaces(allThree, func() { c.run("upgrade") })

	c.replaces("gojn-2", func() {
		c.do(upgrade + `--set 'hdfsSite.dfs\.journalnode\.keytab\.file=/missing'`)
		c.await("k get pod gojn-2 | grep -E 'Error|CrashLoopBackOff'")
		c.refused("kubectl drain --dry-run=server --delete-emptydir-data --timeout 4s "+c.field("gojn-0", ".spec.nodeName"), "disruption budget")
		c.refused("k exec gojn-0 -- /journalnode status", "kubectl -n hdfs describe pod gojn-2")
		c.run("rollback")
	})
	c.replaces("gojn-0 gojn-1", func() {
		c.run("drain", "MACHINE="+c.field("gojn-0", ".spec.nodeName"))
		c.run("drain", "MACHINE="+c.field("gojn-1", ".spec.nodeName"))
	})
	c.replaces("gojn-1", func() {
		checkAll(t, map[string]bool{"join found a new volume": strings.Contains(c.run("volume"), "to do: format")})
	})
	w.verify()
	c.renewCertificate()

	c.refused(upgrade+"--set replicas=5", "growFrom=3")
	c.refused(upgrade+"--set replicas=7,growFrom=3", "cannot go from 3 to 7")
	c.values(secure + quickSync + "replicas: 5")
	c.replaces(allThree+" gojn-3 gojn-4", func() {
		c.run("grow")
		w.stop()
		c.startWriterOn("gojn", 1).stop()
		w = c.startWriter()
	})
	w.verify()
	c.refused(upgrade+"--set replicas=3", "cannot go from 5 to 3")

	w.stop()
	c.run("remove")
	c.do(noPods)
	c.run("install")
	c.startWriter()
}

// TestReplaceByHand: an installation without an update strategy can migrate to OnDelete. The manual's loop then replaces the pods while
// a writer of Hadoop 2.7, which never resolves a name again, keeps its quorum. The manual's backup saves that writer's edits.
func TestReplaceByHand(t *testing.T) {
	c := onCluster(t, hadoop.Hadoop277, 3)
	if c == nil {
		return
	}
	const copyChart = "rm -r packaging; cp -r %s/packaging .; sed -i '%s' packaging/helm/gojn/templates/statefulset.yaml"
	c.run("install", fmt.Sprintf(copyChart, repository, "/^  updateStrategy:/,+1d"))
	w := c.startWriter()

	c.values(quickSync + "updateStrategy: OnDelete")
	out, _ := c.try(fmt.Sprintf(copyChart, repository, "") + "\n" + c.blocks["upgrade"])
	_, first, found := strings.Cut(out, "First run: ")
	if !found {
		t.Fatal(out)
	}
	first, _, _ = strings.Cut(first, "\n")
	c.do(first)
	before := c.field("gojn-2", ".metadata.uid")
	c.run("upgrade")
	w.awaitProgress()
	checkAll(t, map[string]bool{"the upgrade replaces no pod": c.field("gojn-2", ".metadata.uid}{.metadata.deletionTimestamp") == before})
	c.replaces(allThree, func() { c.run("replace") })
	w.idle()
	w.verify()
	c.backUp()
}

// backUp applies the manual's backup, and waits until it has the writer's edits. A fake NameNode serves the fsimage.
func (c *cluster) backUp() {
	const address = controlHost + ":9870"
	listener := must(net.Listen("tcp", address))(c.t)
	defer listener.Close()
	nameNode := nodetest.NameNode{BlockPoolID: "BP-stream", Image: "empty", Namespace: "1073741825:1500000000000:CID-stream"}
	go func() { _ = http.Serve(listener, nameNode) }()
	nodetest.WriteFile(c.t, scratch+"/hdfs-site.xml", nodetest.SiteXML(nodetest.With(siteKeys(c.t, render(c.t).config.Data["hdfs-site.xml"]),
		"dfs.nameservices", "ns1", "dfs.ha.namenodes.ns1", "nn1",
		"dfs.namenode.rpc-address.ns1.nn1", address, "dfs.namenode.http-address.ns1.nn1", address)))
	nodetest.WriteFile(c.t, scratch+"/backup.yaml", c.blocks["backup.yaml"])
	c.do("k create configmap hdfs-site-files --from-file hdfs-site.xml; k apply -f backup.yaml")
	for range 2 {
		c.writer.awaitProgress()
		c.await(fmt.Sprintf("k exec gojn-backup-0 -- /journalnode restore --dry-run --to %d /data/hdfs /data/restored | grep 'Would write'",
			c.writer.acknowledged.Load()))
	}
}

// TestOtherCharts: with the manual's settings, gojn runs in the pods of third-party charts, and the preStop hook alone
// keeps their rollout safe.
func TestOtherCharts(t *testing.T) {
	c := onCluster(t, hadoop.Hadoop342, 3)
	if c == nil {
		return
	}
	var role struct {
		Config       struct{ Logging map[string]bool }
		PodOverrides any
	}
	check(t, yaml.UnmarshalStrict([]byte(c.blocks["stackable"]), &role))
	vector, isSet := role.Config.Logging["enableVectorAgent"]
	checkAll(t, map[string]bool{"Vector's sidecar is turned off": isSet && !vector})
	var template any
	check(t, yaml.Unmarshal([]byte(c.blocks["kubernetes-hdfs"]), &template))

	for name, overrides := range map[string]any{"stackable": role.PodOverrides, "kubernetes-hdfs": template} {
		patch := map[string]any{"spec": map[string]any{"replicas": 3, "template": overrides}}
		check(t, os.WriteFile(scratch+"/patch.yaml", must(yaml.Marshal(patch))(t), 0o644))
		const rolledOut = "\nk rollout status statefulset jn; until getent hosts jn-{0,1,2}.jn" + domain + "; do sleep 1; done"
		c.do("kubectl create namespace hdfs; k apply -f packaging/helm/test/testdata/" + name + ".yaml\n" +
			"k patch statefulset jn --patch-file patch.yaml" + rolledOut)
		w := c.startWriterOn("conf", 0)
		c.do("k rollout restart statefulset jn" + rolledOut)
		w.awaitProgress()
		w.stop()
		w = c.startWriterOn("conf", 0)
		w.stop()
		w.driver.Kill()
		c.writer = nil
		c.do("k delete statefulset jn --cascade=orphan; k delete pods --all --grace-period 1; kubectl delete namespace hdfs")
	}
}

// TestEveryBlockIsUsed: a test names each block of the manual.
func TestEveryBlockIsUsed(t *testing.T) {
	sources := shell(t, "cat *_test.go")
	for name := range manualBlocks(t) {
		checkAll(t, map[string]bool{"a test uses the block " + name: strings.Contains(sources, `"`+name+`"`)})
	}
}
