package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"gojn/internal/cluster/peers"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
)

const (
	// lookPause is more than a roll takes, during which no segment is open, and than a node that works is behind the others.
	lookPause = time.Second
	// metricsAge is how old the values in a Java node's /jmx may be.
	metricsAge = 11 * time.Second
	// journalsAtOnce is how many journals are looked at at the same time.
	journalsAtOnce = 16
)

// Status is a journal's nodes and NameNodes, what is wrong with them, and what to do.
type Status struct {
	Journal string `json:"jid"`
	// Idle: there is no writer, as most nodes have no segment open or no NameNode is active.
	Idle     bool `json:"idle"`
	Majority int  `json:"majority"`
	// Causes are what is wrong with the journal as a whole, the worst first.
	Causes []string `json:"causes"`
	// Next is what to do about the first cause, or else about the worst nodes.
	Next []Step `json:"next"`
	// Notes are no faults.
	Notes     []string     `json:"notes"`
	Nodes     []NodeStatus `json:"nodes"` // the worst first
	NameNodes []NameNode   `json:"nameNodes"`
	History

	// passing: a failover or a purge under way looks like this.
	passing bool
}

// NodeStatus is a node compared with the others.
type NodeStatus struct {
	Node
	// InQuorum: it receives the writer's edits, or there is no writer and it could vote for one. If not, Problems[0] is why.
	InQuorum bool `json:"inQuorum"`
	// Dependable: it is InQuorum, and nothing speaks against its next write, roll or failover. If not, Problems[0] is why.
	Dependable bool            `json:"dependable"`
	Lag        int64           `json:"lag"`
	Gaps       []storage.Range `json:"gaps"`
	// Problems are the texts of Faults.
	Problems []string   `json:"problems"`
	Faults   fault.List `json:"faults"`
}

// worst is the fault that is put right first; the zero value if there is none.
func (n NodeStatus) worst() fault.Fault {
	f, _ := n.Faults.First(fault.Minor)
	return f
}

// OK reports whether nothing is wrong.
func (s Status) OK() bool {
	return len(s.Causes) == 0 && !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return len(n.Problems) > 0 })
}

// InQuorum is the number of nodes that are.
func (s Status) InQuorum() int { return len(s.those(func(n NodeStatus) bool { return n.InQuorum })) }

// Dependable is the number of nodes that are.
func (s Status) Dependable() int {
	return len(s.those(func(n NodeStatus) bool { return n.Dependable }))
}

// hasWriter reports whether a NameNode needs a majority. An active one has no segment open while it saves its namespace.
func (s Status) hasWriter() bool { return !s.Idle || len(inState(s.NameNodes, NameNodeActive)) > 0 }

// MayRoll returns why the edits must not be rolled: a NameNode stops if no majority finalizes its segment and starts the next.
func (s Status) MayRoll() error {
	switch {
	case s.Idle:
		return fmt.Errorf("no NameNode has a segment open on %d nodes", s.Majority)
	case s.Dependable() < s.Majority:
		return fmt.Errorf("a roll would abort the NameNode: it can use only %d of %d nodes, and needs %d", s.Dependable(), len(s.Nodes), s.Majority)
	}
	return nil
}

func (s Status) those(is func(NodeStatus) bool) []NodeStatus {
	return slices.DeleteFunc(slices.Clone(s.Nodes), func(n NodeStatus) bool { return !is(n) })
}

// Status looks at all journals. Those with a problem come first.
func (c *Cluster) Status(ctx context.Context) ([]Status, error) {
	var shared sharedHealth
	return c.ofAll(ctx, func(ctx context.Context, j peers.Journal) (Status, error) {
		first := true // a second look is there to see what has changed
		s, _, err := c.statusBy(ctx, j, func(ctx context.Context, j peers.Journal) (Quorum, error) {
			if first {
				ctx, first = shared.in(ctx), false
			}
			return c.lookForTwins(ctx, j)
		})
		return s, err
	})
}

// Diagnose is Status for those who are alarmed by it: it waits for a failover or a purge that may be under way, up to the timeout.
// It also compares all of each node's VERSION, and asks for the directories that the next steps need.
func (c *Cluster) Diagnose(ctx context.Context) ([]Status, error) {
	return c.ofAll(ctx, func(ctx context.Context, j peers.Journal) (Status, error) {
		look := c.lookAtVersions()
		for began, again := time.Now(), false; ; again = true {
			s, seen, err := c.statusBy(ctx, j, look)
			if err != nil {
				return s, err
			}
			if s.OK() || time.Since(began) > c.options.Timeout || !s.passing && (again || !s.mayBePurging()) {
				return c.withDirs(ctx, s, seen), nil
			}
			if err := Sleep(ctx, lookPause/2); err != nil {
				return s, err
			}
		}
	})
}

// withDirs puts the nodes' own directories into the next steps, if these name any.
func (c *Cluster) withDirs(ctx context.Context, s Status, seen sight) Status {
	if !slices.ContainsFunc(s.Next, func(step Step) bool { return strings.Contains(step.Note, unknownEditsDir) }) {
		return s
	}
	var mu sync.Mutex
	var asking sync.WaitGroup
	seen.dirs = map[string]string{}
	for _, n := range seen.now.Nodes {
		asking.Go(func() {
			dir := c.JournalDir(ctx, n, seen.now.Journal)
			mu.Lock()
			defer mu.Unlock()
			seen.dirs[n.Address] = dir
		})
	}
	asking.Wait()
	return seen.judge()
}

// mayBePurging reports whether a node lacks the oldest segments, which the others may be about to delete too.
func (s Status) mayBePurging() bool {
	return slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return len(n.Gaps) > 0 && n.Gaps[0].First == s.OldestTxID })
}

func (c *Cluster) ofAll(ctx context.Context, statusOf func(context.Context, peers.Journal) (Status, error)) ([]Status, error) {
	list := make([]Status, len(c.Journals))
	var looking errgroup.Group
	looking.SetLimit(journalsAtOnce)
	for i, j := range c.Journals {
		looking.Go(func() (err error) {
			list[i], err = statusOf(ctx, j)
			return err
		})
	}
	err := looking.Wait()
	slices.SortStableFunc(list, func(a, b Status) int { return falseFirst(a.OK(), b.OK()) })
	return list, err
}

// StatusOf looks at a journal. Nodes answer at different moments, so one that seems to be behind is asked again: it must reach
// what the others had the first time. No cause, and no lack of a writer, is believed at the first look.
func (c *Cluster) StatusOf(ctx context.Context, j peers.Journal) (Status, error) {
	s, _, err := c.statusBy(ctx, j, c.lookForTwins)
	return s, err
}

func (c *Cluster) statusBy(ctx context.Context, j peers.Journal, look func(context.Context, peers.Journal) (Quorum, error)) (Status, sight, error) {
	asked := make(chan []NameNode, 1)
	askNameNodes := func() []NameNode { return c.withOwnLists(ctx, j, c.AskNameNodes(ctx, j)) }
	go func() { asked <- askNameNodes() }()
	first, err := look(ctx, j)
	seen := sight{first: first, now: first, nameNodes: <-asked, at: time.Now()}
	began, status := seen.at, seen.judge()
	for again := false; err == nil && ((status.Idle || len(status.Causes) > 0) && !again || status.mayCatchUp(time.Since(began))); again = true {
		if err = Sleep(ctx, lookPause); err != nil {
			break
		}
		if noneActive(seen.nameNodes) { // a yes may rest on that
			seen.nameNodes = askNameNodes()
		}
		seen.now, err = look(ctx, j)
		status = seen.judge()
	}
	return status, seen, err
}

// mayCatchUp reports whether it is too early to say of a node that it is not in the quorum.
func (s Status) mayCatchUp(waited time.Duration) bool {
	return slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool {
		patience := lookPause
		if n.Kind == Java && (!n.Listed || n.Lag == 0) { // only its metrics speak against it
			patience = metricsAge
		}
		return !n.InQuorum && n.Error == "" && n.Votes && waited < patience
	})
}

func falseFirst(a, b bool) int { return cmp.Compare(oneIf(a), oneIf(b)) }

func oneIf(yes bool) int {
	if yes {
		return 1
	}
	return 0
}
