package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/remedy"
	"gojn/jnserver/extension/offline"
	"gojn/storage"
)

// findVersion returns the VERSION that must replace the directory's, or nil if no replacement is needed. The ok result
// reports whether planning should continue.
func (p *plan) findVersion(ctx context.Context) (_ *storage.StorageInfo, ok bool) {
	d, v := p.dir, p.view
	// The directory's namespace is overruled by a majority of the nodes, or by a NameNode and one node that agree.
	overruledByNameNode := false
	if d.VersionErr == nil && len(p.From) > 0 {
		namespace := admin.NamespaceOf(p.From[0].Info())
		peerAgrees := slices.Contains(slices.Collect(maps.Values(v.namespaces)), namespace)
		overruledByNameNode = namespace != admin.NamespaceOf(d.Info) && peerAgrees
	}
	overruled := v.hasForeignNamespace(d) || overruledByNameNode
	if d.VersionErr == nil && !overruled {
		return nil, true
	}
	info, witnesses, err := p.journalVersion(ctx)
	if err != nil {
		p.cancelf("start the other nodes; or add --from with a NameNode's directory",
			"cannot determine the correct VERSION file for this journal: %v", err)
		return nil, false
	}
	_, sharedHistory, err := compareSources(ctx, p.localSource(), witnesses...)
	if err == nil && !sharedHistory {
		err = errors.New("its edits cannot be compared, because it shares no finalized operation with another node or a --from path")
	}
	switch {
	case err == nil:
		d.Info = info
		if overruled { // the epochs may also have come from the other cluster
			p.facts.Foreign = "this node had another cluster's VERSION file"
		}
		return &info, true
	case p.AcceptLoss:
		p.addf((*offline.Dir).MoveAside, "MOVE ASIDE all files: nothing proves that they belong to this journal")
		p.next = []string{"run 'journalnode join', and start the node"}
	default:
		p.cancelf("mount the right disk. If it is mounted, these files may be the only copy of some edits: see "+string(remedy.LostEdits),
			"nothing proves that the directory belongs to this journal: %v", err)
	}
	return nil, false
}

// journalVersion determines the journal's correct VERSION, and returns it with the sources against which the local
// edits can be verified. The namespace is that of the first source in From or, if From is empty, that of most
// responding peers.
func (p *plan) journalVersion(ctx context.Context) (info storage.StorageInfo, witnesses []Source, err error) {
	v := p.view
	if len(p.From) > 0 {
		info = p.From[0].Info()
	}
	err = cmp.Or(v.pollErr, errors.New("no other node responds"))
	for _, n := range v.polls[1] {
		namespace, answered := v.namespaces[n.Address]
		differsFromSource := len(p.From) > 0 && namespace != admin.NamespaceOf(info)
		inMinority := len(p.From) == 0 && 2*len(nodesDifferingFrom(v.namespaces, n.Address)) >= len(v.namespaces)
		if !answered || differsFromSource || inMinority {
			continue
		}
		witnesses = append(witnesses, nodeSource{n, v})
		if theirs, failed := v.cluster.StorageInfo(ctx, n, v.journal); failed != nil {
			err = fmt.Errorf("%s: %w", n.Address, failed)
		} else if info.NamespaceID == 0 || theirs.CTime > info.CTime { // a node may have missed an upgrade
			info = theirs
		}
	}
	if info.NamespaceID != 0 {
		return info, append(witnesses, p.From...), nil
	}
	if len(witnesses) == 0 && len(v.namespaces) > 0 {
		err = errors.New("the other nodes have different namespaces")
	}
	return info, nil, err
}
