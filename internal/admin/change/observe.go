package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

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
		if advice.Verify == nil {
			return advice, context.Cause(ctx)
		}
		for _, j := range o.changing { // This may take long, so the facts are collected again afterwards.
			if verified[j.ID], err = o.verify(ctx, j, advice.Verify, r.Progress(j.ID)); err != nil {
				return Advice{}, err
			}
		}
	}
}

type observer struct {
	Change
	cluster *admin.Cluster
	files   List
	// changing are the journals that have that list in the site files, and sharing the others on any of the same nodes.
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
	for _, node := range without(ch.To, ch.From) {
		if c.IsAmong(ctx, node, without(ch.All, List{node})) {
			return nil, fmt.Errorf("%s has the address of another node in the lists. To rename a node, only change the site files, and "+
				"restart the daemons one at a time. If a lost host's name leads to its successor, give that name an unused address", node)
		}
	}
	o := &observer{Change: ch, cluster: c, aliases: map[string]peers.Peer{}}
	for _, j := range c.Journals { // The journals that are furthest from the goal change first.
		if list := o.listOf(ctx, j); ch.passesThrough(list) && (o.files == nil || list.distance(ch.To) > o.files.distance(ch.To)) {
			o.files = list
		}
	}
	if o.files == nil {
		return nil, fmt.Errorf("the list in the site files is neither --from, --to nor a list between them: %s", strings.Join(uris, ", "))
	}
	for _, j := range c.Journals {
		o.add(ctx, j)
	}
	return o, nil
}

// listOf returns the list of journal j in the site files.
func (o *observer) listOf(ctx context.Context, j peers.Journal) List {
	_, uri := o.cluster.ListKeys(j)
	return o.cluster.Respell(ctx, peers.NodesOf(uri), o.All)
}

// add decides how the change concerns journal j.
func (o *observer) add(ctx context.Context, j peers.Journal) {
	switch list := o.listOf(ctx, j); {
	case len(list) == 0:
		o.unlisted = append(o.unlisted, j.ID)
	case list.equals(o.files):
		o.changing = append(o.changing, j)
	case slices.ContainsFunc(list, o.All.has):
		o.sharing = append(o.sharing, j)
		_, uri := o.cluster.ListKeys(j)
		for i, alias := range peers.NodesOf(uri) {
			o.aliases[alias.String()] = list[i]
		}
	}
}

func (o *observer) collect(ctx context.Context) (Facts, error) {
	facts := Facts{Files: o.files, Journals: make([]Journal, len(o.changing)), Others: make([]diagnose.Diagnosis, len(o.sharing)),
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

// examine returns the facts about one journal.
func (o *observer) examine(ctx context.Context, j peers.Journal) (Journal, error) {
	facts := Journal{ID: j.ID, Nodes: map[peers.Peer]admin.Node{}, NodeLists: map[peers.Peer]List{}}
	facts.Keys, facts.URI = o.cluster.ListKeys(j)
	poll, err := o.cluster.WithNodes(j, without(o.All, o.Lost)).Poll(ctx, j)
	if err != nil {
		return facts, err
	}
	for _, n := range poll.Nodes {
		facts.Nodes[n.Peer] = n
		if !n.Reachable {
			continue
		}
		if running, err := o.cluster.QueryLists(ctx, n); err == nil {
			facts.NodeLists[n.Peer] = o.cluster.Respell(ctx, running.NodesOf(j.ID, facts.Keys[0]), o.All)
		}
	}
	var remaining []admin.NameNode
	for _, n := range o.cluster.PollNameNodes(ctx, j) {
		if o.isLost(ctx, n) {
			facts.LostNameNodes = append(facts.LostNameNodes, n)
		} else {
			remaining = append(remaining, n)
		}
	}
	facts.NameNodes = make([]NameNode, len(remaining))
	var wg sync.WaitGroup
	for i, n := range remaining {
		wg.Go(func() { facts.NameNodes[i] = o.examineNameNode(ctx, n, remaining) })
	}
	facts.Upgrading = o.isUpgrading(ctx, remaining)
	wg.Wait()
	facts.LastActive = o.lastActiveList(facts, o.files)
	diagnoseBy := func(list List) (diagnose.Diagnosis, error) {
		return status.Diagnose(ctx, o.cluster.WithNodes(j, list).WithoutNameNodes(facts.LostNameNodes), j)
	}
	facts.Diagnosis, err = diagnoseBy(facts.LastActive)
	if err == nil && !facts.hasActive() && !facts.LastActive.equals(o.files) {
		facts.ByFiles, err = diagnoseBy(o.files)
	}
	return facts, err
}

// isLost reports whether a NameNode is on the host of a lost node, and does not contradict that by running.
func (o *observer) isLost(ctx context.Context, n admin.NameNode) bool {
	return !n.IsRunning() && slices.ContainsFunc(o.Lost, func(node peers.Peer) bool {
		return o.cluster.IsAmong(ctx, node, List{{Host: n.Host(), Port: node.Port}})
	})
}

func (o *observer) examineNameNode(ctx context.Context, n admin.NameNode, all []admin.NameNode) NameNode {
	if !n.HasReported() {
		return NameNode{NameNode: n}
	}
	list, err := o.cluster.NameNodeList(ctx, n, o.All)
	if err != nil {
		n.Error = err.Error()
	}
	return NameNode{NameNode: n, List: list, Waits: o.examineSafeMode(ctx, n, all)}
}

// examineSafeMode ignores errors, because its result only explains a wait.
func (o *observer) examineSafeMode(ctx context.Context, n admin.NameNode, all []admin.NameNode) (s SafeMode) {
	if !n.SafeMode || n.State == admin.NameNodeActive {
		return s
	}
	ctx, cancel := context.WithTimeout(ctx, o.cluster.Timeout())
	defer cancel()
	var millis int64
	_ = o.cluster.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "Safemode", &s.Text)
	_ = o.cluster.NameNodeAttribute(ctx, n.URL, "StartupProgress", "SafeModeElapsedTime", &millis)
	for _, active := range admin.InState(all, admin.NameNodeActive) {
		_ = o.cluster.NameNodeAttribute(ctx, active.URL, "FSNamesystem", "MissingBlocks", &s.MissingBlocks)
	}
	s.Elapsed = time.Duration(millis) * time.Millisecond
	return s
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
func (o *observer) verify(ctx context.Context, j peers.Journal, staying List, progress admin.Progress) (corruption string, err error) {
	report, err := fsck.Nodes(ctx, o.cluster.WithNodes(j, staying), j, 0, progress)
	for _, f := range report.Findings {
		if !f.Repaired && (f.Problem == fsck.Damaged || f.Problem == fsck.Disputed || f.Problem == fsck.Unchecked) {
			return fmt.Sprintf("%s stays, but its segments are not known to be intact: %s", f.Where, f.Reason), err
		}
	}
	return "", err
}
