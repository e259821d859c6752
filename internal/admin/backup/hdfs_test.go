package backup

import (
	"fmt"
	"testing"

	"gojn/internal/admin"
)

func TestClientOptions(t *testing.T) {
	c := openCluster(t, "dfs.namenode.rpc-address.ns1.a", "own:1", "dfs.namenode.rpc-address.single", "s:4",
		"dfs.ha.namenodes.far", "x,y", "dfs.namenode.rpc-address.far.x", "x:2", "dfs.namenode.rpc-address.far.y", "y:3")
	for authority, want := range map[string]string{"far": "[x:2 y:3]", "single": "[s:4]", "h:5": "[h:5]", "h": "[h:8020]"} {
		if o, err := clientOptions(&admin.Site{Conf: c.Conf}, authority); err != nil || fmt.Sprint(o.Addresses) != want {
			t.Errorf("%s: %v, %v; want %s", authority, o.Addresses, err, want)
		}
	}
	if _, err := clientOptions(&admin.Site{Conf: c.Conf}, "ns1"); !Refused(err) {
		t.Errorf("a NameNode without an address: %v", err)
	}
}
