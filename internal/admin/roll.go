package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
)

// The pause after a request to roll doubles: a node that the NameNode cannot reach or does not know waits in vain after each roll.
const firstRollPause, lastRollPause = 4 * time.Second, time.Minute

// Roller has the edits rolled for nodes that wait for the next segment. It is for one goroutine.
type Roller struct {
	notef    func(format string, args ...any)
	now      func() time.Time
	call     func(ctx context.Context, jid string) (by string, segment storage.TxID, err error)
	journals map[string]*rolling
}

type rolling struct {
	pause time.Duration
	next  time.Time
	said  string
}

// NewRoller returns a Roller that reports each roll to notef, and each reason for not rolling once.
func (c *Cluster) NewRoller(notef func(format string, args ...any)) *Roller {
	return &Roller{notef: notef, now: time.Now, journals: map[string]*rolling{},
		call: func(ctx context.Context, jid string) (string, storage.TxID, error) {
			return c.rollEdits(ctx, c.Journals[slices.IndexFunc(c.Journals, func(j peers.Journal) bool { return j.ID == jid })])
		}}
}

// Roll asks for a roll of each journal in which a wanted node waits for one, if the NameNode will survive it. The statuses must be
// fresh, so all are asked at once. It reports whether any journal was rolled.
func (r *Roller) Roll(ctx context.Context, journals []Status, wanted func(NodeStatus) bool) bool {
	notes, rolled := make([]string, len(journals)), make([]bool, len(journals))
	var wg sync.WaitGroup
	for i, s := range journals {
		if r.journals[s.Journal] == nil {
			r.journals[s.Journal] = new(rolling)
		}
		wg.Go(func() { notes[i], rolled[i] = r.roll(ctx, s, wanted) })
	}
	wg.Wait()
	for i, s := range journals {
		if j := r.journals[s.Journal]; notes[i] != "" && notes[i] != j.said && ctx.Err() == nil {
			j.said = notes[i]
			r.notef("%s: %s", s.Journal, j.said)
		}
	}
	return slices.Contains(rolled, true)
}

func (r *Roller) roll(ctx context.Context, s Status, wanted func(NodeStatus) bool) (note string, rolled bool) {
	var waiting []string
	for _, n := range s.Nodes {
		if wanted(n) && s.waitsForRoll(n) {
			waiting = append(waiting, n.Address)
		}
	}
	j := r.journals[s.Journal]
	if len(waiting) == 0 || r.now().Before(j.next) {
		return "", false
	}
	if err := s.MayRoll(); err != nil {
		return "not rolled: " + err.Error(), false
	}
	by, segment, err := r.call(ctx, s.Journal)
	j.pause = min(max(2*j.pause, firstRollPause), lastRollPause)
	j.next = r.now().Add(j.pause)
	if err != nil {
		return "not rolled: " + err.Error(), false
	}
	return fmt.Sprintf("NameNode %s has rolled the edits for %s: the new segment begins at txid %d", by, strings.Join(waiting, ", "), segment), true
}

// waitsForRoll reports whether a node is out and would take the writer's next segment, for all that is known. A refusal that its
// health reports is no reason against: that stays until a call of the writer has passed.
func (s Status) waitsForRoll(n NodeStatus) bool {
	if n.twoOpen {
		return !s.Idle
	}
	_, refuses := n.Faults.Find(fault.DiskFails, fault.Unreadable, fault.NoAccess, fault.PromisedMore, fault.ListedTwice)
	if n.InQuorum || s.Idle || n.Error != "" || !n.Formatted || refuses {
		return false
	}
	return s.InQuorum() == 0 || slices.ContainsFunc(s.Nodes, func(o NodeStatus) bool { return o.InQuorum && o.Promised >= n.Promised })
}
