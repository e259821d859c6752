package admin

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"gojn/internal/admin/javanode"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/peers"
)

const sharedEditsKey = "dfs.namenode.shared.edits.dir"

// ListKeys returns the URI that lists the nodes of journal j, and the keys that have this value. The key that the NameNodes use comes
// first. There are no keys if the site files do not list the journal.
func (c *Cluster) ListKeys(j peers.Journal) (keys []string, uri string) {
	used, uri := c.peers.Key(j)
	if used == "" {
		return nil, ""
	}
	keys = []string{used}
	values := map[string]string{sharedEditsKey: c.Settings.SharedEdits.Base}
	for suffix, value := range c.Settings.SharedEdits.BySuffix {
		values[sharedEditsKey+"."+suffix] = value
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if key != used && values[key] == uri {
			keys = append(keys, key)
		}
	}
	return keys, uri
}

// WithNodes returns a Cluster that has only journal j, on the given nodes instead of the configured ones.
func (c *Cluster) WithNodes(j peers.Journal, nodes []peers.Peer) *Cluster {
	other := *c
	other.peersConfig.SharedEdits = hadoopconf.SharedEdits{Base: peers.URI(nodes, j.ID)}
	other.peers = peers.New(other.peersConfig)
	other.Journals = []peers.Journal{j}
	other.configured = other.Journals
	return &other
}

// SameNodes reports whether two lists lead to the same nodes, in any order and perhaps under different names.
func (c *Cluster) SameNodes(ctx context.Context, a, b []peers.Peer) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(node peers.Peer) bool { return !c.IsAmong(ctx, node, b) })
}

// Respell returns a copy of nodes in which each entry that leads to one of the known nodes is replaced by that node.
func (c *Cluster) Respell(ctx context.Context, nodes, known []peers.Peer) []peers.Peer {
	nodes = slices.Clone(nodes)
	for i, node := range nodes {
		isSame := func(other peers.Peer) bool { return c.IsAmong(ctx, other, []peers.Peer{node}) }
		if found := slices.IndexFunc(known, isSame); found >= 0 && !slices.Contains(known, node) {
			nodes[i] = known[found]
		}
	}
	return nodes
}

// NameNodeList returns the JournalNodes that the running NameNode n uses, spelled like the known nodes. The addresses to which it
// connects decide, as far as possible. Only if one of them belongs to no known node do the names in its configuration decide, because
// that node may have left DNS, or the NameNode may reach it over another network.
func (c *Cluster) NameNodeList(ctx context.Context, n NameNode, known []peers.Peer) ([]peers.Peer, error) {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	var status string
	if err := c.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "NameJournalStatus", &status); err != nil {
		return nil, err
	}
	used := parseJournalStatus(status)
	list := slices.DeleteFunc(slices.Clone(known), func(node peers.Peer) bool {
		return !slices.ContainsFunc(c.peers.Addresses(ctx, node), func(a netip.AddrPort) bool { return slices.Contains(used, a) })
	})
	if used != nil && len(list) == len(used) {
		return list, nil
	}
	client, err := c.HTTP(ctx, n.URL)
	if err != nil {
		return nil, err
	}
	conf, err := javanode.ReadConf(ctx, client)
	if err != nil {
		return nil, err
	}
	// NameNode.initializeGenericKeys has put the NameNode's own value into the key without a suffix.
	named := peers.NodesOf(conf[sharedEditsKey].Text)
	if len(named) == 0 || (used != nil && len(named) != len(used)) {
		return nil, errors.New(n.URL + "/conf does not show the list that the NameNode uses")
	}
	return c.Respell(ctx, named, known), nil
}

// WithoutNameNodes returns a Cluster that ignores the given NameNodes.
func (c *Cluster) WithoutNameNodes(ignored []NameNode) *Cluster {
	other := *c
	other.ignoredNameNodes = ignored
	return &other
}

// RunningLists holds the values of dfs.namenode.shared.edits.dir and its variants with which a JournalNode was started, by key.
type RunningLists map[string]string

// QueryLists returns the lists of nodes with which node n runs. A Java JournalNode reads them only to download segments.
func (c *Cluster) QueryLists(ctx context.Context, n Node) (RunningLists, error) {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	client, err := c.findHTTP(ctx, n)
	if err != nil {
		return nil, err
	}
	conf, err := javanode.ReadConf(ctx, client)
	if err == nil && len(conf) == 0 {
		err = errors.New(client.URL + "/conf is empty")
	}
	lists := RunningLists{}
	// Hadoop 2 cannot download them, whatever the site files say. Its hdfs-default.xml lacks the second key.
	if n.Kind == Java && (!strings.EqualFold(conf["dfs.journalnode.enable.sync"].Text, "true") || conf["dfs.edit.log.transfer.timeout"].Text == "") {
		return lists, err
	}
	for key, value := range conf {
		if strings.HasPrefix(key, sharedEditsKey) {
			lists[key] = value.Text
		}
	}
	return lists, err
}

// NodesOf returns the nodes of journal jid, or nil if no key lists them. It prefers the given key, because others may be outdated.
func (l RunningLists) NodesOf(jid, preferredKey string) []peers.Peer {
	for _, key := range append([]string{preferredKey}, slices.Sorted(maps.Keys(l))...) {
		if listsJournal(l[key], jid) {
			return peers.NodesOf(l[key])
		}
	}
	return nil
}
