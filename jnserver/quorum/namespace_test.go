package quorum

import (
	"testing"

	"gojn/storage"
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

// TestVersion: Foreign detects a different namespace or cluster, Drift describes the fields that an upgrade changes,
// and both ignore unknown fields.
func TestVersion(t *testing.T) {
	whole := func(id int32, cluster string, cTime int64, layout int32) Version {
		return VersionOf(storage.StorageInfo{NamespaceID: id, ClusterID: cluster, CTime: cTime, LayoutVersion: layout})
	}
	own := whole(1, "A", 7, -64)
	for _, c := range []struct {
		other   Version
		foreign bool
		drift   string
	}{
		{own, false, ""},
		{whole(0, "", 0, 0), false, ""},
		{whole(0, "A", 0, 0), false, ""},
		{whole(0, "B", 0, 0), true, ""},
		{whole(2, "A", 7, -64), true, ""},
		{whole(1, "B", 8, -63), true, ""},
		{whole(1, "A", 0, 0), false, "cTime 7 instead of 0"},
		{whole(1, "A", 8, -63), false, "cTime 7 instead of 8, layoutVersion -64 instead of -63"},
		{Version{NamespaceID: 1, ClusterID: "A"}, false, ""},
	} {
		if own.Foreign(c.other) != c.foreign || c.other.Foreign(own) != c.foreign || own.Drift(c.other) != c.drift {
			t.Errorf("%+v: foreign %t, drift %q", c.other, own.Foreign(c.other), own.Drift(c.other))
		}
	}
}
