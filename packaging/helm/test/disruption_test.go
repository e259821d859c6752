package test

import (
	"fmt"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// TestDisruptions: a deleted pod keeps serving while the writer needs it, and its log says so. The manual's steps repair a node that
// must be stopped for that, and replace a lost host. The pods of a deleted namespace stop if its NameNodes have.
func TestDisruptions(t *testing.T) {
	c := onCluster(t, hadoop.Hadoop342, 4)
	if c == nil {
		return
	}
	c.values(quickSync)
	c.run("install")
	w := c.startWriter()
	c.replaces("gojn-0 gojn-2", func() {
		c.crash("gojn-2")
		c.deleteNeeded("gojn-0")
		w.idle()
		w.awaitProgress()
		c.refused(`kubectl create --raw '/api/v1/namespaces/hdfs/pods/gojn-1/eviction?dryRun=All' -f - \
			<<<'{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "gojn-1"}}'`, "disruption budget")
		w.holdRolls.Store(false)
		c.await("k get pod gojn-0 | grep Running")
	})

	volume := strings.Split(c.do("k get pvc data-gojn-1 -o 'jsonpath={.spec.volumeName}'"), "-")
	c.do(fmt.Sprintf("echo damaged >$KUBE/%s/lib/volumes/%s/journal/ns1/current/last-promised-epoch", volume[0], volume[1]))
	c.crash("gojn-1")
	w.holdRolls.Store(false)
	const repair = "journalnode fsck --repair /data/journal/ns1"
	c.refused("k exec gojn-0 -- /journalnode status", "gojn-1 must be stopped for '"+repair+"'")
	checkAll(t, map[string]bool{"the manual shows that repair": strings.Contains(c.blocks["stopped"], repair)})
	c.replaces("gojn-1", func() { t.Log(c.run("stopped")) })
	w.verify()

	c.replaces("gojn-1", func() {
		host := c.field("gojn-1", ".spec.nodeName")
		c.do("touch $KUBE/" + host + "/off")
		c.await("k exec gojn-0 -- /journalnode status --timeout 2s | grep 'describe pod gojn-1.*replace-a-lost-volume'")
		c.run("lost-host", "MACHINE="+host)
		c.run("volume")
	})
	w.verify()

	w.stop()
	// One pod goes first. The last ones wait for four minutes without a call.
	c.do("kubectl cordon -l kubernetes.io/os; k delete pod gojn-0; kubectl delete namespace hdfs --wait=false")
	c.do("sleep 240")
	c.await(noPods)
}

// TestGuards: the readiness probe protects a rollout even without the preStop hook. With neither, the writer loses its quorum, as it does
// when the hook gives up after maxWaitSeconds. No acknowledged edit is lost.
func TestGuards(t *testing.T) {
	c := onCluster(t, hadoop.Hadoop277, 3)
	if c == nil {
		return
	}
	c.values(quickSync + "maxWaitSeconds: 1")
	c.run("install")
	w := c.startWriter()
	c.crash("gojn-2")
	c.do("k delete pod gojn-0 --wait=false")
	w.awaitLostQuorum()
	c.awaitReady()

	remove := func(field string) {
		c.do(`k patch statefulset gojn --type json -p '[{"op": "remove", "path": "/spec/template/spec/containers/0/` + field + `"}]'`)
	}
	c.replaces(allThree, func() { remove("lifecycle"); c.do("k rollout status statefulset gojn") })
	w.holdRolls.Store(true)
	w.awaitProgress()
	remove("readinessProbe")
	w.awaitLostQuorum()
}
