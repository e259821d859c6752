package backup

import (
	"fmt"
	"strings"
	"testing"
)

func TestConfiguredNameNodes(t *testing.T) {
	for keys, want := range map[string]string{
		"":                                       "http://h1:9870 http://[::1]:9870",
		"gojn.compat.release 2.7":                "http://h1:50070",
		"dfs.http.policy HTTPS_ONLY":             "https://h1:9871",
		"dfs.namenode.http-address 0.0.0.0:7":    "http://h1:7 http://[::1]:7",
		"dfs.namenode.http-address.ns1.b web:80": "http://h1:9870 http://web:80",
		"dfs.ha.namenodes.ns1 a,c":               "dfs.namenode.rpc-address.ns1.c names no host",
		"dfs.nameservices x,y":                   "-D dfs.nameservice.id",
	} {
		c := openCluster(t, strings.Fields("dfs.namenode.rpc-address.ns1.a h1:1 dfs.namenode.rpc-address.ns1.b [::1]:2 "+keys)...)
		all, err := configuredNameNodes(c, c.Journals[0])
		got := fmt.Sprint(err)
		for _, n := range all {
			got += " " + n.url
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", keys, got, want)
		}
	}
}
