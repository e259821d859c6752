package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/fsck"
	"gojn/internal/admin/status"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
)

// A Request holds the arguments of change-nodes.
type Request struct {
	From, To, Lost []peers.Peer
	// Progress returns the reporter for the verification of a journal's segments.
	Progress func(jid string) admin.Progress
}

// NextStep examines the cluster and returns the advice. The error says why the change is refused, or the cluster cannot be queried.
func NextStep(ctx context.Context, c *admin.Cluster, r Request) (Advice, error) {
	o, err := newObserver(ctx, c, r)
	if err != nil {
		return Advice{}, err
	}
	verified := map[string]string{}
	for {
		facts, err := o.collect(ctx)
		if err != nil {
			return Advice{}, err
		}
		for i, j := range facts.Journals {
			facts.Journals[i].Corruption, facts.Journals[i].Verified = verified[j.ID]
		}
		advice := Advise(o.Change, facts)
		if !advice.NeedsVerification {
			return advice, context.Cause(ctx)
		}
		for _, j := range o.changing { // This may take long, so the facts are collected again afterwards.
			if verified[j.ID], err = o.verify(ctx, j, r.Progress(j.ID)); err != nil {
				return Advice{}, err
			}
		}
	}
}

type observer struct {
	Change
	cluster *admin.Cluster
	// changing are the journals that have one of the two lists in the site files, and sharing the others on any of the same nodes.
	changing, sharing []peers.Journal
	aliases           map[string]peers.Peer
	unlisted          []string
}

func newObserver(ctx context.Context, c *admin.Cluster, r Request) (*observer, error) {
	if c.Settings.SharedEdits.ResolveNames {
		return nil, errors.New("a list of nodes that DNS supplies (dfs.namenode.edits.qjournals.resolution-enabled) is not supported: " +
			"first name each node in dfs.namenode.shared.edits.dir, unset that key, and restart the daemons")
	}
	var configured []peers.Peer
	var uris []string
	for _, j := range c.Journals {
		if _, uri := c.ListKeys(j); uri != "" {
			configured = append(configured, peers.NodesOf(uri)...)
			uris = append(uris, uri)
		}
	}
	ch, err := New(r.From, r.To, r.Lost, configured)
	if err != nil {
		return nil, err
	}
	for _, node := range ch.Added {
		if c.IsAmong(ctx, node, slices.DeleteFunc(slices.Concat(ch.From, ch.Added), func(other peers.Peer) bool { return other == node })) {
			return nil, fmt.Errorf("%s has the address of another node in the lists. To rename a node, only change the site files, and "+
				"restart the daemons one at a time. If a lost host's name leads to its successor, remove that name from DNS", node)
		}
	}
	o := &observer{Change: ch, cluster: c, aliases: map[string]peers.Peer{}}
	for _, j := range c.Journals {
		o.add(ctx, j)
	}
	if len(o.changing) == 0 {
		return nil, fmt.Errorf("neither --from nor --to is the list in the site files: %s", strings.Join(uris, ", "))
	}
	return o, nil
}

// add decides how the change concerns journal j.
func (o *observer) add(ctx context.Context, j peers.Journal) {
	_, uri := o.cluster.ListKeys(j)
	nodes := peers.NodesOf(uri)
	switch o.classify(ctx, nodes) {
	case NoList:
		o.unlisted = append(o.unlisted, j.ID)
	case OtherList:
		shares := false
		for _, alias := range nodes {
			for _, node := range slices.Concat(o.From, o.Added) {
				if o.cluster.IsAmong(ctx, alias, []peers.Peer{node}) {
					o.aliases[alias.String()] = node
					shares = true
				}
			}
		}
		if shares {
			o.sharing = append(o.sharing, j)
		}
	default:
		o.changing = append(o.changing, j)
	}
}

func (o *observer) classify(ctx context.Context, nodes []peers.Peer) List {
	switch {
	case len(nodes) == 0:
		return NoList
	case o.cluster.SameNodes(ctx, nodes, o.To):
		return NewList
	case o.cluster.SameNodes(ctx, nodes, o.From):
		return OldList
	}
	return OtherList
}

func (o *observer) collect(ctx context.Context) (Facts, error) {
	facts := Facts{Journals: make([]Journal, len(o.changing)), Others: make([]diagnose.Diagnosis, len(o.sharing)),
		Aliases: o.aliases, Unlisted: o.unlisted}
	var group errgroup.Group
	for i, j := range o.changing {
		group.Go(func() (err error) {
			facts.Journals[i], err = o.examine(ctx, j)
			return err
		})
	}
	for i, j := range o.sharing {
		group.Go(func() (err error) {
			facts.Others[i], err = status.Diagnose(ctx, o.cluster, j)
			return err
		})
	}
	return facts, group.Wait()
}

// examine returns the facts about one journal. It queries the NameNodes last, because a dead node delays the diagnoses.
func (o *observer) examine(ctx context.Context, j peers.Journal) (Journal, error) {
	c := o.cluster
	facts := Journal{ID: j.ID}
	facts.Keys, facts.URI = c.ListKeys(j)
	facts.Files = o.classify(ctx, peers.NodesOf(facts.URI))
	var group errgroup.Group
	group.Go(func() (err error) {
		facts.Old, err = status.Diagnose(ctx, c.WithNodes(j, o.From), j)
		return err
	})
	group.Go(func() (err error) {
		facts.New, err = status.Diagnose(ctx, c.WithNodes(j, o.To), j)
		return err
	})
	if err := group.Wait(); err != nil {
		return facts, err
	}
	facts.NodeLists = o.nodeLists(ctx, j.ID, facts.Keys[0], slices.Concat(facts.Old.Nodes, facts.New.Nodes))
	nameNodes := c.PollNameNodes(ctx, j)
	facts.NameNodes = make([]NameNode, len(nameNodes))
	var wg sync.WaitGroup
	for i, n := range nameNodes {
		wg.Go(func() { facts.NameNodes[i] = o.examineNameNode(ctx, n) })
	}
	facts.Upgrading = o.isUpgrading(ctx, nameNodes)
	wg.Wait()
	return facts, nil
}

func (o *observer) nodeLists(ctx context.Context, jid, key string, nodes []diagnose.Node) map[peers.Peer]List {
	lists := map[peers.Peer]List{}
	for _, n := range nodes {
		if _, known := lists[n.Peer]; known || !n.Reachable {
			continue
		}
		lists[n.Peer] = UnknownList
		if running, err := o.cluster.QueryLists(ctx, n.Node); err == nil {
			lists[n.Peer] = o.classify(ctx, running.NodesOf(jid, key))
		}
	}
	return lists
}

func (o *observer) examineNameNode(ctx context.Context, n admin.NameNode) NameNode {
	if n.AutomaticFailover && n.ZKFC == "" { // An observer restarts as a standby, which its ZKFC may activate.
		n.ZKFC = o.cluster.ProbeZKFC(ctx, n.ZKFCAddress)
	}
	if !n.HasReported() {
		return NameNode{NameNode: n}
	}
	usesNew, errNew := o.cluster.NameNodeUses(ctx, n, o.To)
	usesOld, errOld := o.cluster.NameNodeUses(ctx, n, o.From)
	switch err := cmp.Or(errNew, errOld); {
	case usesNew && !usesOld:
		return NameNode{NameNode: n, List: NewList}
	case usesOld && !usesNew:
		return NameNode{NameNode: n, List: OldList}
	case err != nil:
		n.Error = err.Error()
		return NameNode{NameNode: n}
	}
	return NameNode{NameNode: n, List: OtherList}
}

// isUpgrading reports whether an ordinary or a rolling upgrade is known to be unfinalized.
func (o *observer) isUpgrading(ctx context.Context, nameNodes []admin.NameNode) bool {
	ctx, cancel := context.WithTimeout(ctx, o.cluster.Timeout())
	defer cancel()
	finalized := true
	for _, n := range admin.InState(nameNodes, admin.NameNodeActive) {
		// If this query fails, so do those for the NameNode's state.
		_ = o.cluster.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "UpgradeFinalized", &finalized)
	}
	return !finalized || o.cluster.InRollingUpgrade(ctx, nameNodes) == quorum.Yes
}

// verify reads all segments of the staying nodes, and describes the first one that is corrupt or cannot be read. Package change judges
// the missing segments itself.
func (o *observer) verify(ctx context.Context, j peers.Journal, progress admin.Progress) (corruption string, err error) {
	report, err := fsck.Nodes(ctx, o.cluster.WithNodes(j, o.Staying), j, 0, progress)
	for _, f := range report.Findings {
		if !f.Repaired && (f.Problem == fsck.Damaged || f.Problem == fsck.Disputed || f.Problem == fsck.Unchecked) {
			return fmt.Sprintf("%s stays, but its segments are not known to be intact: %s", f.Where, f.Reason), err
		}
	}
	return "", err
}
