package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"gojn/internal/peers"
	"gojn/internal/quorum"
)

// Status is a journal's nodes, and what is wrong with them.
type Status struct {
	Journal string `json:"jid"`
	// Idle: most nodes have no segment open, so there is no writer.
	Idle     bool         `json:"idle"`
	Majority int          `json:"majority"`
	Nodes    []NodeStatus `json:"nodes"` // the worst first
}

// NodeStatus is a node compared with the others.
type NodeStatus struct {
	Node
	// InQuorum: it receives the writer's edits, or there is no writer and it could vote for one. If not, Problems[0] is why.
	InQuorum bool     `json:"inQuorum"`
	Lag      int64    `json:"lag"`
	Gaps     []Range  `json:"gaps"`
	Problems []string `json:"problems"`
}

// OK reports whether no node has a problem.
func (s Status) OK() bool {
	return !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return len(n.Problems) > 0 })
}

// InQuorum is the number of nodes that are.
func (s Status) InQuorum() int {
	count := 0
	for _, n := range s.Nodes {
		if n.InQuorum {
			count++
		}
	}
	return count
}

const (
	// lookPause is more than a roll takes, during which no segment is open, and than a node that works is behind the others.
	lookPause = time.Second
	// metricsAge is how old the values in a Java node's /jmx may be.
	metricsAge = 11 * time.Second
	// journalsAtOnce is how many journals are looked at at the same time.
	journalsAtOnce = 16
)

// Status looks at all journals. Those with a problem come first.
func (c *Cluster) Status(ctx context.Context) ([]Status, error) {
	list := make([]Status, len(c.Journals))
	var looking errgroup.Group
	looking.SetLimit(journalsAtOnce)
	for i, j := range c.Journals {
		looking.Go(func() (err error) {
			list[i], err = c.StatusOf(ctx, j)
			return err
		})
	}
	err := looking.Wait()
	slices.SortStableFunc(list, func(a, b Status) int { return falseFirst(a.OK(), b.OK()) })
	return list, err
}

// StatusOf looks at a journal. Nodes answer at different moments, so one that seems to be behind is asked again: it must reach
// what the others had the first time.
func (c *Cluster) StatusOf(ctx context.Context, j peers.Journal) (Status, error) {
	first, err := c.Look(ctx, j)
	began, status := time.Now(), judge(first, first)
	for again := false; err == nil && (status.Idle && !again || status.mayCatchUp(time.Since(began))); again = true {
		if err = Sleep(ctx, lookPause); err == nil {
			var now Quorum
			now, err = c.Look(ctx, j)
			status = judge(first, now)
		}
	}
	return status, err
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

// judge applies the rule of /in-quorum to each node.
func judge(first, now Quorum) Status {
	answers := now.Answers()
	writer := quorum.FindWriter(len(answers), first.Answers(), answers)
	s := Status{Journal: now.Journal.ID, Idle: writer.None, Majority: now.Majority()}
	for i, n := range now.Nodes {
		verdict, reason := writer.InQuorum(answers[i])
		node := NodeStatus{Node: n, InQuorum: verdict == quorum.Yes, Gaps: append([]Range{}, now.Gaps(n)...), Problems: []string{}}
		if n.Formatted {
			node.Lag = max(int64(writer.Last-n.Last), 0)
		}
		if !node.InQuorum {
			node.Problems = append(node.Problems, reason)
		}
		if n.Health != nil {
			node.Problems = append(node.Problems, slices.DeleteFunc(n.Health.Problems(), func(p string) bool { return p == reason })...)
		}
		node.Problems = append(node.Problems, n.degraded...)
		if len(node.Gaps) > 0 {
			node.Problems = append(node.Problems, "lacks txids "+ListRanges(node.Gaps))
		}
		s.Nodes = append(s.Nodes, node)
	}
	slices.SortStableFunc(s.Nodes, func(a, b NodeStatus) int {
		return cmp.Or(falseFirst(a.InQuorum, b.InQuorum), falseFirst(len(a.Problems) == 0, len(b.Problems) == 0))
	})
	return s
}

// ListRanges names the first few ranges.
func ListRanges(ranges []Range) string {
	const most = 3
	var names []string
	for _, r := range ranges[:min(most, len(ranges))] {
		names = append(names, r.String())
	}
	if len(ranges) > most {
		names = append(names, fmt.Sprintf("and %d more", len(ranges)-most))
	}
	return strings.Join(names, ", ")
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
