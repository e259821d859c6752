package quorum

import "gojn/internal/core/storage"

// OtherNamespace returns the namespace that a majority of all nodes have, if that is not own: no NameNode that they elect gets this
// node's vote. others are the answers of the other nodes, the zero value for one that is not formatted or has not answered.
func OtherNamespace(own storage.StorageInfo, others []storage.StorageInfo, all int) (storage.StorageInfo, bool) {
	count := map[storage.Namespace]int{}
	for _, o := range others {
		count[o.Namespace()]++
		if o != (storage.StorageInfo{}) && o.Namespace() != own.Namespace() && count[o.Namespace()] > all/2 {
			return o, true
		}
	}
	return storage.StorageInfo{}, false
}
