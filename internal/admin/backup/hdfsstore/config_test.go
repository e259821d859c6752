package hdfsstore

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

func loadConf(t *testing.T, keys ...string) *hadoopconf.Configuration {
	conf, err := hadoopconf.Load(hadoopconf.Options{ConfDir: nodetest.ConfDir(t, nodetest.With(map[string]string{}, keys...))})
	nodetest.Must(t, err)
	return conf
}

func TestResolve(t *testing.T) {
	const table = "fs.viewfs.mounttable."
	c := loadConf(t, "dfs.ha.namenodes.ns1", "a, b",
		"dfs.namenode.rpc-address.single", "s:4", "fs.defaultFS", "hdfs://far", "dfs.client.failover.proxy.provider.far", "any",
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
		p, err := Resolve(t.Context(), &admin.Site{Conf: c}, name)
		var addresses []string
		for _, n := range p.NameNodes {
			addresses = append(addresses, n.Address)
		}
		if got := fmt.Sprint(addresses, " ", p.Root); err == nil && got != want || err != nil && (!filestore.Refused(err) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %s, %v; want %s", name, got, err, want)
		}
	}
}

func TestCheckNotRedirected(t *testing.T) {
	const table, overload = "fs.viewfs.mounttable.", "org.apache.hadoop.fs.viewfs.ViewFileSystemOverloadScheme"
	for _, c := range []struct{ class, host, dir, want string }{
		{overload, "far", "/a/p", "maps hdfs://far/a/p to hdfs://other/b/p:"},
		{"org.apache.hadoop.hdfs.ViewDistributedFileSystem", "far:8020", "/a", "to hdfs://other/b:"},
		{overload, "far", "/s3/p", "to s3a://b/p:"},
		{overload, "far", "/n/p", "linkNfly"},
		{overload, "far", "/same/p", ""},
		{overload, "far", "/p", ""},
		{overload, "other", "/b/p", ""},
		{overload, "moved", "/p", "to hdfs://moved/below/p:"},
		{"org.apache.hadoop.hdfs.DistributedFileSystem", "far", "/a/p", ""},
	} {
		conf := loadConf(t, "fs.hdfs.impl", c.class, table+"far.link./a", "hdfs://other/b", table+"far.link./s3", "s3a://b/",
			table+"far.link./same", "hdfs://far:8020/same", table+"far.linkNfly../n", "hdfs://far/1", table+"far.linkFallback", "hdfs://far/",
			table+"moved.linkFallback", "hdfs://moved/below")
		err := CheckNotRedirected(&admin.Site{Conf: conf}, c.host, c.dir)
		if filestore.Refused(err) != (c.want != "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %v", c, err)
		}
	}
	conf := loadConf(t, "fs.hdfs.impl", overload, table+"path", "hdfs://far/tables")
	if err := CheckNotRedirected(&admin.Site{Conf: conf}, "far", "/p"); !filestore.Refused(err) {
		t.Error(err)
	}
}
