// Package join brings a new, replaced or emptied JournalNode into the quorum.
//
// It never grants the node a vote in failovers. The new journal votes only after a NameNode has started a segment on
// it. This prevents nodes that lack edits from forming a majority.
//
// Most of the package's tests are in cmd/journalnode and sim-tests.
package join

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/owner"
	"gojn/internal/admin/status"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/vfs"
)

// A Plan describes what the local node needs in order to join one journal, and tracks its progress.
type Plan struct {
	Journal string `json:"jid"`
	Node    string `json:"node"`
	Dir     string `json:"dir"`
	// Refused explains why the node cannot join. It is empty if the plan is safe.
	Refused   string          `json:"refused,omitempty"`
	Namespace admin.Namespace `json:"namespace,omitzero"`
	Format    bool            `json:"format"`
	// Missing is the number of committed segments that the local node lacked when the plan was made.
	Missing int `json:"missingSegments"`
	// Fetched is the number of segments that Fill has downloaded.
	Fetched int64 `json:"fetchedSegments"`
	// InQuorum is set once the node is in the quorum: it votes, and it receives edits if a NameNode is writing.
	InQuorum bool `json:"counts"`
	// Next tells the operator what remains to be done.
	Next string `json:"next,omitempty"`

	cluster *admin.Cluster
	quorum  admin.Quorum
	self    admin.Node
	info    storage.StorageInfo
}

// Plans returns a plan for each journal whose list of nodes includes the local node. It changes nothing.
func Plans(ctx context.Context, c *admin.Cluster) ([]*Plan, error) {
	var plans []*Plan
	for _, j := range c.Journals {
		q, err := c.PollForReading(ctx, j)
		if err != nil {
			return nil, err
		}
		selves, err := c.Self(ctx, q)
		switch {
		case err != nil:
			return nil, err
		case len(selves) == 0:
			continue
		case len(selves) > 1:
			return nil, fmt.Errorf("%s and %s are both this node: correct dfs.namenode.shared.edits.dir",
				selves[0].Address, selves[1].Address)
		}
		p := &Plan{Journal: j.ID, Node: selves[0].Address, Dir: c.LocalDir(j),
			cluster: c, quorum: q, self: selves[0]}
		if err := p.decide(ctx); err != nil {
			p.Refused = err.Error()
		}
		plans = append(plans, p)
	}
	if len(plans) == 0 {
		return nil, fmt.Errorf("dfs.namenode.shared.edits.dir does not list this node, %s: "+
			"run the command on the node's machine, with site files that list the node; "+
			"or specify the node as it is listed, with -D dfs.journalnode.rpc-address=HOST:PORT", c.Settings.RPC.Address)
	}
	return plans, nil
}

// decide fills in the plan, or returns an error that explains why the node cannot join safely.
func (p *Plan) decide(ctx context.Context) error {
	if err := p.checkNoRestore(ctx); err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(p.quorum.Nodes), func(n admin.Node) bool { return n.Peer == p.self.Peer })
	if err := checkOthers(others, p.quorum); err != nil {
		return err
	}
	if err := p.findNamespace(ctx, others); err != nil {
		return err
	}
	if err := cmp.Or(storage.CheckNodeType(p.cluster.FS, p.Dir), checkDir(p.cluster.FS, p.Dir)); err != nil {
		return err
	}
	here := storage.ViewOf(p.cluster.FS, p.Dir).Examine()
	p.Format = here.Info.NamespaceID == 0
	_, err := p.cluster.FS.Stat(p.Dir)
	dirExists := err == nil
	switch {
	case len(here.Problems) > 0:
		return fmt.Errorf("%w; the directory may have edits that no other node has: "+
			"start the node, and run 'journalnode status'", here.Problems[0])
	case !p.Format && admin.NamespaceOf(here.Info) != p.Namespace:
		return fmt.Errorf("%s has %s, but the other nodes have %s. Either may be right: "+
			"check the configuration, start the node, and run 'journalnode status'",
			p.Dir, admin.NamespaceOf(here.Info), p.Namespace)
	case p.self.Kind == admin.Java && p.self.VotingState() != quorum.VotesWithEdits:
		return errors.New("this is a Java JournalNode, which would take part in failovers before it has the latest edits: " +
			"run gojn here until the node has joined the quorum")
	case p.Format && p.self.Reachable && (dirExists || p.self.Formatted):
		return fmt.Errorf("%s was emptied while the node was running: first %s", p.Dir, fault.StopSafely)
	}
	local := admin.Node{Segments: admin.Finalized(here.Segments)}
	committed := p.quorum.Committed()
	for _, r := range p.quorum.Segments() {
		if r.Last <= committed && !local.Has(r) {
			p.Missing++
		}
	}
	p.Next = nextStep(p.self, p.quorum.Nodes)
	return nil
}

// checkNoRestore returns an error if a restore may be between its steps. A join would then bring the old journal back, or make
// -initializeSharedEdits refuse. The local node may be stopped, so its directory is read directly.
func (p *Plan) checkNoRestore(ctx context.Context) error {
	local := storage.ViewOf(p.cluster.FS, p.Dir)
	_, versionErr := local.ReadVersion()
	name := ""
	if errors.Is(versionErr, os.ErrNotExist) {
		name = local.MovedAside()
	}
	for _, n := range p.quorum.Nodes {
		if n.Health != nil {
			name = max(name, n.Health.MovedAside)
		}
	}
	if name == "" {
		return nil
	}
	d, err := status.Diagnose(ctx, p.cluster, p.quorum.Journal)
	if err != nil || d.IsInUse() {
		return err
	}
	return fmt.Errorf("a restore has moved the journal aside (%s): continue or undo the restore with its script. "+
		"If that restore ended long ago, start the node, and run 'journalnode status'", name)
}

// checkOthers returns an error unless the responding nodes have all surviving acknowledged edits and agree on the
// segment boundaries.
func checkOthers(others []admin.Node, q admin.Quorum) error {
	responding := quorum.Others{Nodes: len(q.Nodes)}
	var unknown error
	for _, n := range others {
		switch {
		case n.Error != "":
			unknown = fmt.Errorf("%s may be the only node with some edits, and cannot be reached (%s): "+
				"start that node first, even if it is new", n.Address, n.Error)
		case n.Formatted && !n.Listed:
			unknown = fmt.Errorf("%s: %w", n.Address, admin.ErrNotListed)
		default:
			responding.Answers = append(responding.Answers, n.QuorumNode())
		}
	}
	if verdict := quorum.HaveAllEdits(responding); verdict != quorum.Yes {
		if unknown != nil {
			return unknown
		}
		return errors.New("no other node has a record of an active NameNode: their disks may not be mounted. " +
			"A new cluster needs no join: run 'journalnode status'")
	}
	if a, b, found := admin.Overlap(q.Segments()); found {
		return fmt.Errorf("the nodes disagree: segments %s and %s overlap: run 'journalnode fsck'", a, b)
	}
	return nil
}

// findNamespace sets p.info and p.Namespace from the VERSION files of the voting nodes that a NameNode has written to.
// It fails if those nodes disagree.
func (p *Plan) findNamespace(ctx context.Context, others []admin.Node) error {
	from := ""
	for _, n := range others {
		if n.VotingState() != quorum.VotesWithEdits || !n.Listed {
			continue
		}
		info, err := p.cluster.StorageInfo(ctx, n, p.quorum.Journal)
		switch {
		case err != nil:
			return fmt.Errorf("cannot determine the namespace of %s: %w", n.Address, err)
		case from != "" && (admin.NamespaceOf(info) != p.Namespace || info.CTime != p.info.CTime):
			return fmt.Errorf("the nodes disagree: %s has %s, %s has %s", from, p.info, n.Address, info)
		}
		from = n.Address
		p.info = info
		p.Namespace = admin.NamespaceOf(info)
	}
	return nil
}

// checkDir returns an error if the node could not open files that the current user creates in dir. It also fails if the
// edits directory is missing, since its disk may not be mounted.
func checkDir(fsys vfs.FS, dir string) error {
	if err := hadoopconf.CheckJournalDir(dir); err != nil {
		return err
	}
	if err := owner.Check(fsys, dir); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	edits := filepath.Dir(dir)
	err := owner.Check(fsys, edits)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("%s does not exist: mount its disk and create the directory for the node's user", edits)
	case os.Geteuid() == 0:
		return err
	}
	return fsys.Access(edits) // a container's volume may belong to root and the node's group
}

// nextStep returns the instructions for bringing the formatted local node into the quorum.
func nextStep(self admin.Node, all []admin.Node) string {
	others := quorum.Others{Nodes: len(all)}
	for _, n := range all {
		if n.Peer != self.Peer {
			others.Answers = append(others.Answers, n.QuorumNode())
		}
	}
	if help, remedy := others.VoteRemedy(); !self.Votes && help != quorum.RollEdits {
		return remedy
	}
	text := "a NameNode that has this node in dfs.namenode.shared.edits.dir must start a segment (journalnode safe-to-restart --wait --roll)"
	if !self.Reachable {
		text = "start this node; then " + text
	}
	return text
}
