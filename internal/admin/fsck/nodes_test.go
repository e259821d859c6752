package fsck

import (
	"encoding/json"
	"fmt"
	"testing"

	"gojn/internal/admin"
	"gojn/storage"
)

// TestExpectsSelfRepair: if no node has an intact copy of a corrupt segment, fsck waits only until the node reports
// that its repair has failed.
func TestExpectsSelfRepair(t *testing.T) {
	damaged, other := storage.FinalizedName(1, 5), storage.FinalizedName(6, 9)
	for _, c := range []struct {
		name, file, fields string
		want               bool
	}{
		{"no repair was tried", damaged, `"reason": "a wrong bit"`, true},
		{"the repair has failed", damaged, `"reason": "a wrong bit", "repairFailed": true`, false},
		{"the repair of another segment has failed", other, `"reason": "a wrong bit", "repairFailed": true`, true},
	} {
		n := admin.Node{Address: "a"}
		if err := json.Unmarshal(fmt.Appendf(nil, `{"damagedSegments": [{"name": %q, %s}]}`, c.file, c.fields), &n.Health); err != nil {
			t.Fatal(err)
		}
		r := Report{Findings: []Finding{{Where: "a", Problem: Damaged, Range: storage.Range{First: 1, Last: 5}}}}
		if got := new(nodeCheck).expectsSelfRepair(admin.Quorum{Nodes: []admin.Node{n}}, r); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}
