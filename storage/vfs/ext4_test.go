package vfs

import (
	"strings"
	"testing"
)

func TestExt4Risks(t *testing.T) {
	for _, c := range []struct{ options, counts, want string }{
		{"barrier data=ordered", "fc stats:\n0 commits\n17 ineligible\n", ""}, // Linux 5.10 without fast_commit
		{"barrier data=ordered", "fc stats:\n10 commits\n0 ineligible\n", "fast_commit"},
		{"nobarrier data=ordered", "", "nobarrier"},
		{"data=writeback delalloc", "", "data=writeback"},
		{"data=writeback delalloc dioread_nolock", "", ""},
	} {
		files := map[string]string{"options": c.options, "fc_info": c.counts}
		got := strings.Join(ext4Risks("sda", func(name string) string { return files[name] }, func() {}), "; ")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
