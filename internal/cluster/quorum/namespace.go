package quorum

import (
	"fmt"
	"strings"

	"gojn/internal/core/storage"
)

// Version is as much of a journal's VERSION as a node has told. A NamespaceID or LayoutVersion of 0 is not known, and without a
// NamespaceID neither is an empty ClusterID.
type Version struct {
	storage.StorageInfo
	HasCTime bool // 0 is the cTime of a namespace of 2.x that was never upgraded
}

// Whole is a VERSION of which all is known, unless the journal has none.
func Whole(info storage.StorageInfo) Version { return Version{info, info.NamespaceID != 0} }

// Foreign reports whether the two are known to be of different namespaces or clusters: no NameNode is accepted by both.
func (v Version) Foreign(o Version) bool {
	if v.NamespaceID != 0 && o.NamespaceID != 0 {
		return v.Namespace() != o.Namespace()
	}
	return v.ClusterID != "" && o.ClusterID != "" && v.ClusterID != o.ClusterID
}

// Drift says in what v differs from o although both are of one namespace, as in "cTime 7 and not 0"; "" if that is nothing. An upgrade
// changes these values on one node after the other, and no node compares them with a NameNode's.
func (v Version) Drift(o Version) string {
	if v.Foreign(o) {
		return ""
	}
	var parts []string
	if v.HasCTime && o.HasCTime && v.CTime != o.CTime {
		parts = append(parts, fmt.Sprintf("cTime %d and not %d", v.CTime, o.CTime))
	}
	if v.LayoutVersion != 0 && o.LayoutVersion != 0 && v.LayoutVersion != o.LayoutVersion {
		parts = append(parts, fmt.Sprintf("layoutVersion %d and not %d", v.LayoutVersion, o.LayoutVersion))
	}
	return strings.Join(parts, ", ")
}

// OtherNamespace returns the namespace that a majority of all nodes have, if that is not own: no NameNode that they elect gets this
// node's vote. others are the answers of the other nodes, the zero value for one that is not formatted or has not answered.
func OtherNamespace(own storage.StorageInfo, others []storage.StorageInfo, all int) (storage.StorageInfo, bool) {
	count := map[storage.Namespace]int{}
	for _, o := range others {
		count[o.Namespace()]++
		if Whole(o).Foreign(Whole(own)) && count[o.Namespace()] > all/2 {
			return o, true
		}
	}
	return storage.StorageInfo{}, false
}
