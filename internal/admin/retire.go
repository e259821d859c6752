package admin

import (
	"context"
	"fmt"
	"time"

	"gojn/jnserver/peers"
)

// defaultRollPeriod is the default of dfs.ha.log-roll.period.
const defaultRollPeriod = 2 * time.Minute

// DefaultLongestSilence is NameNode.LongestSilence with the default settings, and also where no standby asks for rolls.
const DefaultLongestSilence = 2 * defaultRollPeriod

// longestSilence returns twice the period in which the standby among so many NameNodes makes the active one roll. A standby asks for
// a roll only when it wakes up to read edits.
func (c *Cluster) longestSilence(nameNodes int) time.Duration {
	site := &Site{Conf: c.Conf}
	roll, valid := parsePeriod(site.Get("dfs.ha.log-roll.period"))
	if !valid || roll < 0 || nameNodes < 2 {
		return DefaultLongestSilence
	}
	tail, valid := parsePeriod(site.Get("dfs.ha.tail-edits.period"))
	if !valid {
		tail = time.Minute
	}
	return 2 * max(roll, tail, time.Second)
}

// CheckAbandoned returns an error unless journal j appears to have no NameNode any more, and describes what it could not check. An idle
// NameNode looks like a stopped one, except for the rolls that its standby triggers, so the nodes must have had no call for two
// roll periods.
func (c *Cluster) CheckAbandoned(ctx context.Context, j peers.Journal) (unchecked []string, err error) {
	nameNodes := c.QueryNameNodes(ctx, j)
	if len(nameNodes) == 0 {
		unchecked = append(unchecked, "that its NameNodes are stopped, because the site files name none. An idle NameNode makes no calls")
	}
	for _, n := range nameNodes {
		if n.IsRunning() {
			return nil, fmt.Errorf("NameNode %s is running: stop it first", n.Name())
		}
		if n.State != NameNodeDown {
			unchecked = append(unchecked, fmt.Sprintf("that NameNode %s is stopped: %s", n.Name(), n.Error))
		}
	}
	q, err := c.Poll(ctx, j)
	if err != nil {
		return nil, err
	}
	if responding := q.Count(func(n Node) bool { return n.Reachable }); responding < q.Majority() {
		return nil, fmt.Errorf("only %d of %d JournalNodes respond, so a NameNode may be writing to the others", responding, len(q.Nodes))
	}
	period, valid := parsePeriod((&Site{Conf: c.Conf}).Get("dfs.ha.log-roll.period"))
	if !valid || period < 0 {
		period = defaultRollPeriod
	}
	for _, n := range q.Nodes {
		if n.Health == nil {
			unchecked = append(unchecked, "when a NameNode last called "+n.Address+", which does not report that")
		}
		if n.Health == nil || n.Health.LastCall == nil {
			continue
		}
		if age := max(time.Since(n.Health.LastCall.At), 0); age < 2*period {
			return nil, fmt.Errorf("the NameNode on %s has called %s %v ago: stop it, and wait until %v have passed without a call",
				n.Health.LastCall.Client, n.Address, age.Round(time.Second), 2*period)
		}
	}
	return unchecked, nil
}
