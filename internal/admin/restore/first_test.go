package restore

import (
	"strings"
	"testing"

	"gojn/internal/admin/backup"
	"gojn/internal/testing/backuptest"
)

// TestFirstNameNode: the first NameNode comes from the present site files, although the backup's fsimage is from a NameNode a.
func TestFirstNameNode(t *testing.T) {
	const id = "dfs.ha.namenode.id"
	for _, tt := range []struct {
		second string
		keys   []string
		want   string
	}{
		{"127.0.0.1", nil, "y (127.0.0.1)"},
		{"192.0.2.202", nil, "x (192.0.2.201)"},
		{"192.0.2.202", []string{id, "y"}, "y (192.0.2.202)"},
		{"127.0.0.1", []string{id, "x"}, "x (192.0.2.201)"},
		{"127.0.0.1", []string{id, "a"}, "choose one of x, y with -D dfs.ha.namenode.id=ID"},
		{"127.0.0.1", []string{"dfs.ha.namenodes.ns1", ""}, "the first NameNode in dfs.ha.namenodes.ns1"},
	} {
		keys := []string{"dfs.ha.namenodes.ns1", "x,y", "dfs.namenode.rpc-address.ns1.x", "192.0.2.201", "dfs.namenode.rpc-address.ns1.y", tt.second}
		cluster := backuptest.OpenAdmin(t, append(keys, tt.keys...)...)
		live := func() (backup.Source, error) {
			return backup.Source{Cluster: cluster, Journal: cluster.Journals[0]}, nil
		}
		var got string
		if p, err := NewPlan(t.Context(), twoImages(t).Target, "ns1", Point{txid: 8}, t.TempDir()+"/name", live, noProgress); err != nil {
			got = err.Error()
		} else {
			got = p.Steps[6].Where
		}
		if !strings.HasSuffix(got, tt.want) {
			t.Errorf("%s %q: %s", tt.second, tt.keys, got)
		}
	}
}
