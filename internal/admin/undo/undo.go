// Package undo restores, on the local JournalNode, a journal that a format has replaced. That is possible because gojn,
// unlike the Java JournalNode, keeps a backup copy of the old journal when it is formatted.
//
// It modifies only the directory of a stopped node, and needs only unprivileged queries to the other nodes. The safety
// rules are implemented by quorum.PlanUndo. The package's tests are in cmd/journalnode and sim-tests.
package undo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/owner"
	"gojn/jnserver"
	"gojn/jnserver/extension/formatcopy"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/vfs"
)

// Options holds the settings of the undo-format command.
type Options struct {
	DryRun bool
	// AcceptLoss allows the undo to remove edits that were written after the format.
	AcceptLoss bool
	// Copy is the ID of the replaced journal to restore. If it is empty, the journal with the highest last txid is
	// chosen.
	Copy string
	// JournalsSelected is set if the operator selected journals with --journal.
	JournalsSelected bool
	By               storage.Origin
}

// A Result describes what was done for one journal, or what would be done in a dry run.
type Result struct {
	Journal string `json:"jid"`
	Node    string `json:"node"`
	Dir     string `json:"dir"`
	// Replaced is the journal to restore. It is nil if no reachable node has a matching copy.
	Replaced *Replaced `json:"replaced,omitempty"`
	// Others lists the other replaced journals, which Options.Copy can select instead.
	Others []Replaced `json:"others,omitempty"`
	Nodes  []Node     `json:"nodes,omitempty"`
	// Refused explains why nothing was done. It is empty if the undo is safe.
	Refused string `json:"refused,omitempty"`
	// Undo describes the change to the local node. It is nil if the undo is unnecessary or was refused.
	Undo *storage.FormatUndo `json:"undo,omitempty"`
	// Kept is the directory that preserves the journal that the undo displaced.
	Kept string `json:"kept,omitempty"`
	// Notes lists the conditions that could not be checked.
	Notes []string `json:"notes,omitempty"`
	// Next lists the steps that remain for the operator.
	Next []string `json:"next,omitempty"`
}

// Replaced is a journal that a format has replaced.
type Replaced struct {
	Copy string `json:"copy"`
	quorum.Replaced
}

// A Node describes the state of one JournalNode before the undo.
type Node struct {
	Address string           `json:"node"`
	State   quorum.UndoState `json:"part"`
	Error   string           `json:"error,omitempty"`

	java bool
}

// Run undoes the format of each journal whose list of nodes includes the local node.
func Run(ctx context.Context, c *admin.Cluster, o Options) (results []Result, err error) {
	for _, j := range c.Journals {
		u := &journalUndo{Options: o, cluster: c, journal: j}
		listed, err := u.run(ctx)
		if err != nil {
			return results, fmt.Errorf("%s: %w", j.ID, err)
		}
		if listed {
			results = append(results, u.Result)
		}
	}
	if len(results) == 0 {
		return nil, fmt.Errorf("dfs.namenode.shared.edits.dir does not list this node, %s: run the command on a node's machine; "+
			"or specify the node as it is listed, with -D dfs.journalnode.rpc-address=HOST:PORT", c.Settings.RPC.Address)
	}
	return results, nil
}

// journalUndo holds the state needed to undo the format of one journal.
type journalUndo struct {
	Options
	Result
	cluster      *admin.Cluster
	journal      peers.Journal
	self         int // index of the local node in the journal's list of nodes
	nodeJournals []quorum.NodeJournals
	running      bool // the local node responds, or its directory is locked
	plan         quorum.UndoPlan
}

// run plans the undo and carries it out, unless it is refused or this is a dry run. It reports whether the journal's
// list of nodes includes the local node.
func (u *journalUndo) run(ctx context.Context) (listed bool, err error) {
	c := u.cluster
	q, err := c.PollForReading(ctx, u.journal)
	if err != nil {
		return false, err
	}
	selves, err := c.Self(ctx, q)
	if err != nil || len(selves) == 0 {
		return false, err
	}
	if len(selves) > 1 {
		return true, fmt.Errorf("%s and %s are both this node: correct dfs.namenode.shared.edits.dir", selves[0].Address, selves[1].Address)
	}
	u.Result = Result{
		Journal: u.journal.ID,
		Node:    selves[0].Address,
		Dir:     c.LocalDir(u.journal),
	}
	u.self = slices.IndexFunc(q.Nodes, func(n admin.Node) bool { return n.Peer == selves[0].Peer })
	u.running = selves[0].Reachable
	var dir *jnserver.Dir
	if !u.DryRun && !u.running {
		dir, err = u.open()
		switch {
		case errors.Is(err, vfs.ErrLocked):
			u.running = true
		case err != nil:
			return true, err
		default:
			defer func() { err = errors.Join(err, dir.Close()) }()
		}
	}
	if err := u.collectStates(ctx, q); err != nil {
		return true, err
	}
	u.decide(ctx)
	if u.Refused != "" || u.Undo == nil || u.DryRun {
		return true, ctx.Err()
	}
	if err := ctx.Err(); err != nil {
		return true, err
	}
	if err := dir.Copies.UndoFormat(*u.Undo, u.By); err != nil {
		return true, fmt.Errorf("%w; nothing is lost: run the command again after fixing the cause", err)
	}
	if kept := dir.Copies.Kept(); len(kept) > 0 {
		newest := kept[len(kept)-1]
		u.Kept = filepath.Join(u.Dir, newest.Name)
		u.Undo = newest.Undo
	}
	return true, nil
}

// open opens and locks the journal's directory. It fails if another user owns the directory, since the node could not
// open the new files. It also fails if the edits directory is missing, since its disk may not be mounted.
func (u *journalUndo) open() (*jnserver.Dir, error) {
	err := owner.Check(u.cluster.FS, u.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = owner.Check(u.cluster.FS, filepath.Dir(u.Dir))
	}
	if err == nil {
		err = owner.RemoveForeignLock(u.cluster.FS, u.Dir)
	}
	if err != nil {
		return nil, err
	}
	return jnserver.OpenDir(storage.Options{FS: u.cluster.FS, Root: u.Dir, CurrentPerm: u.cluster.Settings.EditsDirPerm,
		LockOwner: jnserver.LockOwner(), Now: time.Now}, fulldisk.DefaultReserve, nil)
}

// collectStates records each node's current journal and backup copies, and fills in u.Nodes. It reads the local node's
// state from disk, and takes the state of the other nodes from q.
func (u *journalUndo) collectStates(ctx context.Context, q admin.Quorum) (err error) {
	for i, n := range q.Nodes {
		keeper := quorum.NodeJournals{Name: n.Address}
		node := Node{Address: n.Address, java: n.Kind == admin.Java}
		if i == u.self {
			keeper.Now, err = storage.ViewOf(u.cluster.FS, u.Dir).Summarize()
			if err != nil {
				return err
			}
			keeper.Kept, err = formatcopy.Read(u.cluster.FS, u.Dir)
			if err != nil {
				return err
			}
		} else {
			keeper, node.Error = u.peerState(ctx, n)
		}
		u.nodeJournals = append(u.nodeJournals, keeper)
		u.Nodes = append(u.Nodes, node)
	}
	return nil
}

// peerState returns another node's current journal and its copies of replaced journals. If these cannot be determined,
// the second result gives the reason.
func (u *journalUndo) peerState(ctx context.Context, n admin.Node) (_ quorum.NodeJournals, errText string) {
	if n.Health != nil {
		n.Error = cmp.Or(n.Error, n.Health.OpenError)
	}
	if n.Error == "" && n.Formatted && n.Namespace.ID == 0 {
		var err error
		if n.Namespace, err = u.cluster.Namespace(ctx, n, u.journal); err != nil {
			n.Error = err.Error()
		}
	}
	return n.NodeJournals(), n.Error
}
