package quorum

import (
	"fmt"
	"strings"

	"gojn/storage"
)

// A Version holds those fields of a journal's VERSION file that a node has reported. A NamespaceID or LayoutVersion of
// 0 means unknown. If NamespaceID is unknown, an empty ClusterID also means unknown.
type Version struct {
	storage.StorageInfo
	HasCTime bool // whether CTime is known; 0 is valid for a Hadoop 2.x namespace that was never upgraded
}

// VersionOf returns info as a Version in which every field is known. For an unformatted journal, no field is known.
func VersionOf(info storage.StorageInfo) Version { return Version{info, info.NamespaceID != 0} }

// Foreign reports whether v and o are known to belong to different namespaces or clusters, in which case no NameNode
// can use both journals.
func (v Version) Foreign(o Version) bool {
	if v.NamespaceID != 0 && o.NamespaceID != 0 {
		return v.Namespace() != o.Namespace()
	}
	return v.ClusterID != "" && o.ClusterID != "" && v.ClusterID != o.ClusterID
}

// Drift describes how v differs from o within one namespace, for example "cTime 7 and not 0". It returns "" if no
// difference is known or if the namespaces differ. An upgrade changes these values on one node at a time, and nodes do
// not require them to match a NameNode's.
func (v Version) Drift(o Version) string {
	if v.Foreign(o) {
		return ""
	}
	var parts []string
	if v.HasCTime && o.HasCTime && v.CTime != o.CTime {
		parts = append(parts, fmt.Sprintf("cTime %d instead of %d", v.CTime, o.CTime))
	}
	if v.LayoutVersion != 0 && o.LayoutVersion != 0 && v.LayoutVersion != o.LayoutVersion {
		parts = append(parts, fmt.Sprintf("layoutVersion %d instead of %d", v.LayoutVersion, o.LayoutVersion))
	}
	return strings.Join(parts, ", ")
}

// OtherNamespace reports whether a majority of the cluster shares a namespace that differs from own, and returns that
// namespace. This node would reject any NameNode that this majority elects. In others, the zero value stands for an
// unformatted or unresponsive node. The all argument is the size of the cluster.
func OtherNamespace(own storage.StorageInfo, others []storage.StorageInfo, all int) (storage.StorageInfo, bool) {
	count := map[storage.Namespace]int{}
	for _, o := range others {
		count[o.Namespace()]++
		if VersionOf(o).Foreign(VersionOf(own)) && count[o.Namespace()] > all/2 {
			return o, true
		}
	}
	return storage.StorageInfo{}, false
}
