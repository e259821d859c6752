package jnserver

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"

	"gojn/internal/base/jmx"
	"gojn/storage"
)

// NodeInfo holds the details about the process that appear in the MBeans.
type NodeInfo struct {
	HostName    string
	HostAndPort string // address of the RPC server
	Version     string
}

// infoBean returns Hadoop:service=JournalNode,name=JournalNodeInfo (Java JournalNodeMXBean, 3.x).
func (n *Node) infoBean(info NodeInfo, journals []*Journal) jmx.Bean {
	clusters := []string{}
	seen := make(map[string]bool)
	open := make(map[string]storage.StorageInfo)
	for _, jid := range n.nonexistentIDs() {
		open[jid] = storage.StorageInfo{}
	}
	n.mu.Lock()
	maps.Copy(open, n.closedJournalInfo)
	n.mu.Unlock()
	for _, j := range journals {
		open[j.ID()] = j.Snapshot().Info
	}
	infos := []string{}
	for _, jid := range keysInHashMapOrder(open) {
		si := open[jid]
		infos = append(infos, fmt.Sprintf("{ClusterId=%s, CreationTime=%d, NamespaceId=%d, LayoutVersion=%d}",
			si.ClusterID, si.CTime, si.NamespaceID, si.LayoutVersion))
		if si.ClusterID != "" && !seen[si.ClusterID] {
			seen[si.ClusterID] = true
			clusters = append(clusters, si.ClusterID)
		}
	}
	return jmx.Bean{
		Name:        "Hadoop:service=JournalNode,name=JournalNodeInfo",
		ModelerType: "org.apache.hadoop.hdfs.qjournal.server.JournalNode",
		Attrs: []jmx.Attr{
			{Name: "Version", Value: info.Version},
			{Name: "JournalsStatus", Value: n.journalsStatus(journals)},
			{Name: "HostAndPort", Value: info.HostAndPort},
			{Name: "ClusterIds", Value: clusters},
			{Name: "JNStartedTimeInMillis", Value: n.started.UnixMilli()},
			{Name: "StorageInfos", Value: infos},
		},
	}
}

// journalsStatus returns the JournalsStatus attribute (Java JournalNode.getJournalsStatus). As in Java, it is a JSON
// object with quoted booleans and keys in HashMap order. It covers open journals, journals found on disk, and
// nonexistent journals that clients have requested. journalsStatus does no disk I/O.
func (n *Node) journalsStatus(journals []*Journal) string {
	formatted := make(map[string]bool)
	for _, jid := range n.nonexistentIDs() {
		formatted[jid] = false
	}
	for _, jid := range n.foundIDs() {
		formatted[jid] = true
	}
	for _, j := range journals {
		formatted[j.ID()] = j.Snapshot().Formatted()
	}
	var text strings.Builder
	text.WriteByte('{')
	for i, jid := range keysInHashMapOrder(formatted) {
		if i > 0 {
			text.WriteByte(',')
		}
		name, err := json.Marshal(jid)
		if err != nil {
			continue // unreachable: marshaling a string cannot fail
		}
		fmt.Fprintf(&text, `%s:{"Formatted":"%t"}`, name, formatted[jid])
	}
	text.WriteByte('}')
	return text.String()
}

// keysInHashMapOrder returns the keys of m in the iteration order of a java.util.HashMap. Keys within a bucket are
// sorted, whereas Java keeps them in insertion order.
func keysInHashMapOrder[V any](m map[string]V) []string {
	buckets := uint32(16)
	for len(m)*4 > int(buckets)*3 {
		buckets *= 2
	}
	keys := sortedKeys(m)
	bucket := func(key string) uint32 { return javaHash(key) & (buckets - 1) }
	slices.SortStableFunc(keys, func(a, b string) int { return cmp.Compare(bucket(a), bucket(b)) })
	return keys
}

// javaHash returns Java's String.hashCode of s, with the bits spread as in HashMap.hash.
func javaHash(s string) uint32 {
	var h uint32
	for _, unit := range utf16.Encode([]rune(s)) {
		h = 31*h + uint32(unit)
	}
	return h ^ h>>16
}
