package fsck

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"gojn/internal/admin"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/vfs"
)

// A clusterView holds the state of a journal's nodes, against which one local directory is checked.
type clusterView struct {
	cluster *admin.Cluster
	journal peers.Journal
	// pollErr, if not nil, explains why the nodes could not be polled.
	pollErr error
	size    int // number of configured nodes
	// self is the address of the node that owns the directory, or "" if unknown.
	self string
	// own is the state of the directory's node, taken from its response or else from its files.
	own admin.Node
	// first and others hold the first and second poll of the usable peers, which are those that listed their segments
	// and share the directory's namespace.
	first, others []admin.Node
	// neighbors lists all peers. For an unusable peer, Error gives the reason.
	neighbors []quorum.Neighbor
	// namespaces maps the address of each peer that listed its segments to its namespace.
	namespaces map[string]admin.Namespace
	// polls holds both polls of all peers.
	polls [2][]admin.Node
}

// newClusterView returns the state of the nodes of d's journal. It polls them twice, as quorum.DetectLoss requires. The
// stopped argument is true if the directory's own node is known not to be running.
func newClusterView(ctx context.Context, c *admin.Cluster, d *directory, stopped bool) *clusterView {
	v := &clusterView{cluster: c, own: d.asNode(), namespaces: map[string]admin.Namespace{}}
	if d.unreadable == nil {
		v.pollErr = v.poll(ctx, d, stopped)
		v.selectPeers(admin.NamespaceOf(d.Info))
	}
	return v
}

func (v *clusterView) poll(ctx context.Context, d *directory, stopped bool) error {
	c := v.cluster
	jid := d.report.Journal
	if c == nil {
		return errors.New("dfs.namenode.shared.edits.dir is not set")
	}
	i := slices.IndexFunc(c.Journals, func(j peers.Journal) bool { return j.ID == jid })
	if i < 0 {
		return fmt.Errorf("dfs.namenode.shared.edits.dir lists no JournalNodes for journal %s", jid)
	}
	v.journal = c.Journals[i]
	first, err := c.PollForReading(ctx, v.journal)
	if err != nil {
		return err
	}
	q, err := c.PollForReading(ctx, v.journal)
	if err != nil {
		return err
	}
	var selves []admin.Node
	if sameDir(d.fs, d.root, filepath.Join(c.Settings.DirFor(v.journal.Nameservice), jid)) {
		selves, _ = c.Self(ctx, q) // the check can continue without identifying the local node
	} else if stopped {
		selves = slices.DeleteFunc(slices.Clone(q.Nodes), func(n admin.Node) bool { return n.Reachable })
	}
	v.size = len(q.Nodes)
	if len(selves) == 1 {
		v.self = selves[0].Address
		v.own.Address = v.self
		if !stopped && selves[0].Error == "" && selves[0].Formatted {
			v.own = selves[0] // the files were read before the polls, and may be out of date
		}
	}
	isSelf := func(n admin.Node) bool { return n.Address == v.self }
	v.polls = [2][]admin.Node{slices.DeleteFunc(first.Nodes, isSelf), slices.DeleteFunc(q.Nodes, isSelf)}
	for i := range v.polls[1] {
		switch n := &v.polls[1][i]; {
		case n.Error != "":
		case n.Health != nil && n.Health.OpenError != "":
			n.Error = n.Health.OpenError
		case !n.Formatted:
			n.Error = "not formatted"
		case !n.Listed:
			n.Error = admin.ErrNotListed.Error()
		default:
			if namespace, err := c.Namespace(ctx, *n, v.journal); err != nil {
				n.Error = err.Error()
			} else {
				v.namespaces[n.Address] = namespace
			}
		}
	}
	return nil
}

func sameDir(fsys vfs.FS, a, b string) bool {
	infoA, errA := fsys.Stat(a)
	infoB, errB := fsys.Stat(b)
	return errA == nil && errB == nil && fsys.SameFile(infoA, infoB)
}

// selectPeers sets v.first, v.others and v.neighbors, treating peers outside the given namespace as unusable.
func (v *clusterView) selectPeers(namespace admin.Namespace) {
	v.others = nil
	v.neighbors = nil
	for _, n := range v.polls[1] {
		theirs, known := v.namespaces[n.Address]
		if known && theirs != namespace {
			n.Error = "the node belongs to " + theirs.String()
			n.Votes = false
		}
		v.neighbors = append(v.neighbors, quorum.Neighbor{Node: n.QuorumNode(), Down: !n.Reachable, Votes: n.Votes})
		if n.Error == "" {
			v.others = append(v.others, n)
		}
	}
	v.first = intersectNodes(v.polls[0], v.others)
}

// asNode returns the state that a node serving this directory would report.
func (d *directory) asNode() admin.Node {
	n := admin.Node{
		Address:   d.root,
		Formatted: true,
		Listed:    true,
		Votes:     !d.Withheld,
		Promised:  d.Promised,
		Writer:    min(d.Writer, d.Promised),
		Last:      d.last,
		Committed: d.Committed,
		Segments:  admin.Finalized(d.Segments),
	}
	if open, ok := d.OpenSegment(); ok {
		n.Segment = open.First
	}
	return n
}

func (v *clusterView) majority() int { return quorum.Majority(v.size) }

// hasForeignNamespace reports whether a majority of all nodes shares a namespace that differs from d's. It returns
// false if d's VERSION is unreadable, or if it is not known which node owns d.
func (v *clusterView) hasForeignNamespace(d *directory) bool {
	for node, namespace := range v.namespaces {
		if len(v.namespaces)-len(nodesDifferingFrom(v.namespaces, node)) >= v.majority() {
			return v.self != "" && d.VersionErr == nil && namespace != admin.NamespaceOf(d.Info)
		}
	}
	return false
}

// nodesReaching returns the addresses of the nodes, including the directory's own, whose logs reach txid.
func (v *clusterView) nodesReaching(txid storage.TxID) (names []string) {
	for _, n := range append(slices.Clip(v.others), v.own) {
		if max(n.Last, n.Segment-1) >= txid {
			names = append(names, n.Address)
		}
	}
	return names
}

// loss uses quorum.DetectLoss to detect a majority that has lost edits or epochs. If withWiped is set, non-voting peers
// count as having lost everything, because a repair of the same loss may just have revoked their votes.
func (v *clusterView) loss(withWiped bool) quorum.Loss {
	first := quorumNodes(append(slices.Clip(v.first), v.own))
	now := quorumNodes(append(slices.Clip(v.others), v.own))
	for i, n := range now[:len(v.others)] {
		if withWiped && n.VotingState == quorum.Abstains {
			now[i] = quorum.Node{Name: n.Name, VotingState: quorum.VotesWithoutEdits}
		}
	}
	return quorum.DetectLoss(v.size, first, now)
}

// affectedBy reports whether loss affects the directory's node. If no node has the committed transactions, the loss is
// attributed only to nodes whose own committed txid is beyond the end of their log.
func (v *clusterView) affectedBy(loss quorum.Loss) bool {
	if v.self == "" || !slices.Contains(loss.Nodes, v.self) {
		return false
	}
	return len(v.nodesReaching(loss.Committed)) > 0 || v.own.Committed > v.own.Last
}
