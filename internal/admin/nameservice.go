package admin

import (
	"context"
	"net/url"
	"slices"
	"strings"
	"sync"

	"gojn/jnserver/peers"
)

// This file finds the nameservice of a journal that is named unlike it. Many sites list other clusters in dfs.nameservices, so
// that their clients can reach those clusters.

// A claim is what the running NameNodes of a nameservice say about a journal.
type claim int

const (
	claimsNothing claim = iota
	claimsOtherJournal
	claimsJournal
)

// findNameservice returns the nameservice that writes journal j, or "" if that is unknown. The NameNodes' own configuration
// decides. While they are down, or do not reveal it, the nameservice of fs.defaultFS is assumed.
func (c *Cluster) findNameservice(ctx context.Context, j peers.Journal) string {
	if ns, found := c.nameservices.Load(j); found {
		return ns.(string)
	}
	var candidates []string
	nameNodes := map[string][]NameNode{}
	for _, ns := range c.Settings.Nameservices {
		if all, err := c.nameNodesOf(&Site{Conf: c.Conf}, ns, j); err == nil {
			candidates = append(candidates, ns)
			nameNodes[ns] = all
		}
	}
	assumed := ""
	if fs, err := url.Parse((&Site{Conf: c.Conf}).Get("fs.defaultFS")); err == nil && slices.Contains(candidates, fs.Host) {
		assumed = fs.Host
		candidates = append([]string{assumed}, slices.DeleteFunc(candidates, func(ns string) bool { return ns == assumed })...)
	} else if len(candidates) == 1 {
		assumed = candidates[0]
	}
	ctx, cancel := c.withNameNodeTimeout(ctx)
	defer cancel()
	claims := make([]chan claim, len(candidates))
	for i, ns := range candidates {
		claims[i] = make(chan claim, 1)
		go func() { claims[i] <- c.queryClaim(ctx, nameNodes[ns], j) }()
	}
	for i, ns := range candidates { // The likely one is first, so that an unreachable cluster delays nothing.
		switch claim := <-claims[i]; {
		case claim == claimsJournal:
			c.nameservices.Store(j, ns)
			return ns
		case claim == claimsOtherJournal && ns == assumed:
			assumed = ""
		}
	}
	return assumed
}

// queryClaim returns the claim of the first NameNode that reveals its shared edits directory.
func (c *Cluster) queryClaim(ctx context.Context, nameNodes []NameNode, j peers.Journal) claim {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var once sync.Once
	var result claim
	var wg sync.WaitGroup
	for _, n := range nameNodes {
		wg.Go(func() {
			if claim := c.claimOf(ctx, n, j); claim != claimsNothing {
				once.Do(func() { result = claim })
				cancel()
			}
		})
	}
	wg.Wait()
	return result
}

// claimOf reads a NameNode's /conf, in which NameNode.initializeGenericKeys has put its own value into the key without a suffix.
func (c *Cluster) claimOf(ctx context.Context, n NameNode, j peers.Journal) claim {
	page, err := c.getFromNameNode(ctx, n.URL, "/conf")
	if err != nil {
		return claimsNothing
	}
	values, _ := parseConf(page.body)
	uri := values["dfs.namenode.shared.edits.dir"]
	if !strings.HasPrefix(uri, "qjournal://") || strings.Contains(uri, "${") {
		return claimsNothing
	}
	nodes, _ := c.peers.All(ctx, j) // polling the JournalNodes reports the same error
	isListed := func(node peers.Peer) bool { return c.IsAmong(ctx, node, peers.NodesOf(uri)) }
	switch {
	case listsJournal(uri, j.ID) && slices.ContainsFunc(nodes, isListed):
		return claimsJournal
	case ctx.Err() != nil: // Names could not be resolved.
		return claimsNothing
	}
	return claimsOtherJournal
}
