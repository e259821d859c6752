package test

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

// TestBackupExample: the manual's pod keeps saving the edits that the chart's pods acknowledge. A fake NameNode serves the fsimage.
func TestBackupExample(t *testing.T) {
	c := isolated(t, hadoop.Hadoop277)
	if c == nil {
		return
	}
	c.apply(c.render())
	w := c.startWriter()
	listener := must(net.Listen("tcp", "127.0.0.1:9870"))(t) // The pods reach it at the gateway's address.
	defer listener.Close()
	nameNode := nodetest.NameNode{BlockPoolID: "BP-stream", Image: "empty", Namespace: "1073741825:1500000000000:CID-stream"}
	go func() { _ = http.Serve(listener, nameNode) }()
	const address = gateway + ":9870"
	c.config.Data["hdfs-site.xml"] = nodetest.SiteXML(nodetest.With(siteKeys(t, c.config.Data["hdfs-site.xml"]), "dfs.nameservices", "ns1",
		"dfs.ha.namenodes.ns1", "nn1", "dfs.namenode.rpc-address.ns1.nn1", address, "dfs.namenode.http-address.ns1.nn1", address))

	var set appsv1.StatefulSet
	check(t, yaml.UnmarshalStrict([]byte(manualBlocks(t)["backup.yaml"]), &set))
	c.start(podOf(&set, 0))
	for range 2 {
		w.awaitProgress()
		wanted := w.acknowledged.Load()
		c.until("the backup can restore the acknowledged edits", func() bool {
			out, err := c.command("gojn-backup-0", "restore", "--dry-run", "--to", fmt.Sprint(wanted), "/data/hdfs", "/tmp/restored")
			return err == nil && strings.Contains(out, "Would write")
		})
	}
}
