package peers

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gojn/internal/config/hadoopconf"
)

const keySharedEdits = "dfs.namenode.shared.edits.dir"

// A nodeList is the parsed value of one dfs.namenode.shared.edits.dir key.
type nodeList struct {
	key, value  string
	nameservice string // the journal's nameservice, or "" if it is uncertain
	nodes       []Peer // as configured; at least one
	journalID   string // the path of the URI
}

// findNodeList finds a journal's nodes in the configuration the way its NameNodes do. This differs from Java's
// JournalNodeSyncer, where the key without a suffix overrides all others. Until a NameNode has sent its nameservice,
// which Hadoop 2.x never does, the journal ID is matched against the path of each URI. If no URI matches, the key
// without a suffix applies, as in Java.
func (p *Peers) findNodeList(j Journal) (nodeList, error) {
	s := p.cfg.SharedEdits
	if j.Nameservice != "" {
		q, err := nameserviceNodeList(s, j.Nameservice)
		switch {
		case err == nil && (q.journalID == j.ID || s.Base == ""):
			return q, nil
		case err != nil && !errors.Is(err, ErrNotConfigured):
			return q, err
		}
	}
	var found []nodeList
	for _, q := range p.nodeLists {
		if q.journalID == j.ID && (len(found) == 0 || !slices.Equal(found[0].nodes, q.nodes)) {
			found = append(found, q)
		}
	}
	switch {
	case len(found) == 1, len(found) > 1 && found[0].key == keySharedEdits:
		return found[0], nil
	case len(found) > 1:
		return nodeList{}, fmt.Errorf("%s and %s name different nodes of journal %s, and no NameNode has named its nameservice",
			found[0].key, found[1].key, j.ID)
	case s.Base != "":
		return parseNodeList(keySharedEdits, s.Base)
	}
	err := fmt.Errorf("%w %s (%s)", ErrNotConfigured, j.ID, keySharedEdits)
	return nodeList{}, errors.Join(append([]error{err}, p.keyErrors...)...)
}

// allNodeLists returns the configured lists of nodes, and the errors for any invalid keys. The key without a suffix
// comes first. It is omitted if every listed nameservice has its own key, or if a nameservice's key supersedes it.
func allNodeLists(s hadoopconf.SharedEdits) (list []nodeList, errs []error) {
	// Collect the nameservices. A key such as dfs.namenode.shared.edits.dir.ns1 names one by its suffix. A suffix with a dot, such as
	// ns1.nn1, adds none: as in Java, its key is read only if the configuration lists that nameservice or its NameNodes.
	names := slices.Concat(s.Nameservices, slices.Collect(maps.Keys(s.NameNodes)))
	for suffix := range s.BySuffix {
		if !strings.Contains(suffix, ".") {
			names = append(names, suffix)
		}
	}
	slices.Sort(names)
	var without []string // the listed nameservices that have no key of their own
	for _, ns := range slices.Compact(names) {
		q, err := nameserviceNodeList(s, ns)
		switch {
		case err == nil:
			list = append(list, q)
		case !errors.Is(err, ErrNotConfigured): // a missing key is fine: the nameservice may store its edits elsewhere
			errs = append(errs, err)
		case slices.Contains(s.Nameservices, ns):
			without = append(without, ns)
		}
	}
	allHaveOwnKey := len(s.Nameservices) > 0 && len(without) == 0
	if s.Base == "" || allHaveOwnKey {
		return list, errs
	}
	q, err := parseNodeList(keySharedEdits, s.Base)
	if err != nil {
		return list, append(errs, err)
	}
	switch {
	case slices.Contains(without, q.journalID):
		q.nameservice = q.journalID
	case slices.ContainsFunc(list, func(o nodeList) bool { return o.journalID == q.journalID }):
		return list, errs // the base key is a possibly outdated duplicate of a nameservice's key
	case len(without) == 1:
		q.nameservice = without[0]
	}
	return append([]nodeList{q}, list...), errs
}

// nameserviceNodeList returns the list of nodes that the NameNodes of nameservice ns use. As in DFSUtil.setGenericConf,
// a NameNode's own key takes precedence over the nameservice's key, which takes precedence over the key without a
// suffix. It returns ErrNotConfigured if the key without a suffix applies.
func nameserviceNodeList(s hadoopconf.SharedEdits, ns string) (nodeList, error) {
	common := nodeList{key: keySharedEdits, value: s.Base}
	if value := s.BySuffix[ns]; value != "" {
		common = nodeList{key: keySharedEdits + "." + ns, value: value}
	}
	var read []nodeList
	for _, nn := range s.NameNodes[ns] {
		suffix := ns + "." + nn
		if value := s.BySuffix[suffix]; value != "" {
			read = append(read, nodeList{key: keySharedEdits + "." + suffix, value: value})
		} else {
			read = append(read, common)
		}
	}
	chosen := common
	if len(read) > 0 {
		chosen = read[0]
	}
	if i := slices.IndexFunc(read, func(q nodeList) bool { return q.value != chosen.value }); i >= 0 {
		// The NameNodes may reach the same nodes under different names. In that case, use the key that is not specific
		// to a NameNode.
		if !sameJournal(append(read, common)) {
			return nodeList{}, fmt.Errorf("the NameNodes of nameservice %s name different JournalNodes: %s, %s",
				ns, chosen.key, read[i].key)
		}
		chosen = common
	}
	if chosen.key == keySharedEdits {
		return nodeList{}, ErrNotConfigured
	}
	q, err := parseNodeList(chosen.key, chosen.value)
	q.nameservice = ns
	return q, err
}

// sameJournal reports whether all keys are valid and specify the same journal ID and number of nodes.
func sameJournal(keys []nodeList) bool {
	first, _ := parseNodeList(keys[0].key, keys[0].value)
	return !slices.ContainsFunc(keys, func(k nodeList) bool {
		q, err := parseNodeList(k.key, k.value)
		return err != nil || q.journalID != first.journalID || len(q.nodes) != len(first.nodes)
	})
}
