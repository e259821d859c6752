package quorum

import (
	"testing"

	"gojn/internal/core/storage"
)

// TestOtherNamespace: a node is in the wrong cluster if a majority of all nodes agree on another namespace.
func TestOtherNamespace(t *testing.T) {
	infos := map[rune]storage.StorageInfo{
		'a': {NamespaceID: 1, ClusterID: "A"}, 'u': {NamespaceID: 1, ClusterID: "A", CTime: 7},
		'b': {NamespaceID: 2, ClusterID: "A"}, 'c': {NamespaceID: 1, ClusterID: "C"},
	}
	for answers, want := range map[string]bool{
		"": false, "b": false, "aa": false, "uu": false, "--": false, "ab": false, "b-": false, "bc": false, "bb--": false,
		"bb": true, "cc": true, "bbab": true,
	} {
		var others []storage.StorageInfo
		for _, r := range answers {
			others = append(others, infos[r])
		}
		if _, got := OtherNamespace(infos['a'], others, len(others)+1); got != want {
			t.Errorf("%q: %t", answers, got)
		}
	}
}
