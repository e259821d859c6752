package backup

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/admin"
)

func TestResolveHDFSTarget(t *testing.T) {
	const table = "fs.viewfs.mounttable."
	c := openCluster(t, "dfs.namenode.rpc-address.single", "s:4", "fs.defaultFS", "hdfs://far", "dfs.client.failover.proxy.provider.far", "any",
		"dfs.ha.namenodes.far", "x,y,z", "dfs.namenode.rpc-address.far.x", "x:2", "dfs.namenode.rpc-address.far.y", "y:3",
		table+"all.link./a", "hdfs://single/b", table+"all.link./a/deep/", "hdfs://far", table+"all.link./s3", "s3a://b/",
		table+"all.linkNfly../n", "hdfs://far/1,hdfs://far/2", table+"default.linkFallback", "hdfs://h/rest",
		table+"regex.linkRegex./(.*)", "hdfs://h/$1", table+"regex.linkFallback", "hdfs://h/",
		"dfs.data.transfer.protection.odd", "privacy,secret")
	for name, want := range map[string]string{
		"hdfs://far/p/": "[x:2 y:3] /p", "hdfs://far:8020/p": "[x:2 y:3] /p", "hdfs:///p": "[x:2 y:3] /p", "hdfs:/p": "[x:2 y:3] /p",
		"hdfs://single/p": "[s:4] /p", "hdfs://h:5/p": "[h:5] /p", "hdfs://h/p": "[h:8020] /p",
		"viewfs://all/a/p": "[s:4] /b/p", "viewfs://all/a": "[s:4] /b", "viewfs://all/a/deep/p": "[x:2 y:3] /p", "viewfs:///p": "[h:8020] /rest/p",
		"viewfs://all/ab": "no link", "viewfs://all/s3/p": "no link", "viewfs://all/n/p": "linkNfly", "viewfs://regex/p": "linkRegex",
		"hdfs://ns1/p": "rpc-address.ns1.a is not set", "hdfs://odd/p": `invalid value "secret"`, "hdfs://far": "write hdfs://",
	} {
		p, err := resolveHDFSTarget(t.Context(), &admin.Site{Conf: c.Conf}, name)
		var addresses []string
		for _, n := range p.nameNodes {
			addresses = append(addresses, n.Address)
		}
		if got := fmt.Sprint(addresses, " ", p.root); err == nil && got != want || err != nil && (!Refused(err) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %s, %v; want %s", name, got, err, want)
		}
	}
}
