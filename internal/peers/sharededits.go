package peers

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gojn/internal/hadoopconf"
)

const keySharedEdits = "dfs.namenode.shared.edits.dir"

// nodeList is the nodes that a property names, and of which journal.
type nodeList struct {
	key, value  string
	nameservice string // whose key it is; "" for that without suffix, unless there is one nameservice only
	nodes       []Peer // as written, never none
	journalID   string // the path of the URI
}

// quorumOf finds the nodes of a journal in Java's order (JournalNodeSyncer.getOtherJournalNodeAddrs): the key without suffix,
// whatever its path, that of the nameservice, those of the nameservice's NameNodes. Where Java gives up because no NameNode has
// named the nameservice, as those of 2.x never do, the path of the URI decides.
func quorumOf(s hadoopconf.SharedEdits, j Journal) (nodeList, error) {
	if s.Base != "" {
		return parseQuorum(keySharedEdits, s.Base)
	}
	if j.Nameservice != "" {
		if q, err := nameserviceQuorum(s, j.Nameservice); !errors.Is(err, ErrNotConfigured) {
			return q, err
		}
	}
	all, errs := allQuorums(s)
	var found []nodeList
	for _, q := range all {
		if q.journalID == j.ID && (len(found) == 0 || found[0].value != q.value) {
			found = append(found, q)
		}
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		err := fmt.Errorf("%w %s (%s)", ErrNotConfigured, j.ID, keySharedEdits)
		return nodeList{}, errors.Join(append([]error{err}, errs...)...)
	}
	return nodeList{}, fmt.Errorf("%s and %s name different nodes of journal %s, and no NameNode has named its nameservice",
		found[0].key, found[1].key, j.ID)
}

// allQuorums are those that the keys name, and what is wrong with the keys.
func allQuorums(s hadoopconf.SharedEdits) (list []nodeList, errs []error) {
	if s.Base != "" {
		q, err := parseQuorum(keySharedEdits, s.Base)
		if err != nil {
			return nil, []error{err}
		}
		if len(s.Nameservices) == 1 {
			q.nameservice = s.Nameservices[0]
		}
		return []nodeList{q}, nil
	}
	// A suffix with a dot is a NameNode's, of a nameservice that is listed or has NameNodes; else it has no meaning, as in Java.
	names := slices.Concat(s.Nameservices, slices.Collect(maps.Keys(s.NameNodes)))
	for suffix := range s.BySuffix {
		if !strings.Contains(suffix, ".") {
			names = append(names, suffix)
		}
	}
	slices.Sort(names)
	for _, ns := range slices.Compact(names) {
		switch q, err := nameserviceQuorum(s, ns); {
		case err == nil:
			list = append(list, q)
		case !errors.Is(err, ErrNotConfigured): // a cluster that keeps its edits elsewhere has no key
			errs = append(errs, err)
		}
	}
	return list, errs
}

// nameserviceQuorum is what the key of a nameservice names, or those of its NameNodes, which have to be one and the same.
func nameserviceQuorum(s hadoopconf.SharedEdits, ns string) (nodeList, error) {
	suffixes := []string{ns}
	if s.BySuffix[ns] == "" {
		suffixes = nil
		for _, nn := range s.NameNodes[ns] {
			suffixes = append(suffixes, ns+"."+nn)
		}
	}
	for _, suffix := range suffixes {
		if s.BySuffix[suffix] != s.BySuffix[suffixes[0]] {
			return nodeList{}, fmt.Errorf("the NameNodes of nameservice %s name different JournalNodes: %s.%s, %s.%s",
				ns, keySharedEdits, suffixes[0], keySharedEdits, suffix)
		}
	}
	if len(suffixes) == 0 || s.BySuffix[suffixes[0]] == "" {
		return nodeList{}, ErrNotConfigured
	}
	q, err := parseQuorum(keySharedEdits+"."+suffixes[0], s.BySuffix[suffixes[0]])
	q.nameservice = ns
	return q, err
}
