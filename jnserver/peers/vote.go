package peers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gojn/jnserver/quorum"
	"gojn/storage"
)

// VoteInterval is how often a non-voting node must call NothingPromised. The default Config.VotePause is derived from
// it.
const VoteInterval = time.Second

// NothingPromised queries all other nodes and succeeds if [quorum.NothingPromised] finds that the cluster is new. The
// journal must have its own URI in the configuration, and the number of nodes must be known. The highest epoch that any
// other node has promised is returned whatever the verdict. If the verdict is not Yes, the error includes each node's
// response and has a Remedy method. NothingPromised is part of the journal.Peers interface.
func (p *Peers) NothingPromised(ctx context.Context, jid string) (highest storage.Epoch, err error) {
	ctx, cancel := p.withTimeout(ctx, time.Hour) // each step has its own timeout
	defer cancel()
	j := p.journal(jid)
	nodes, err := p.resolveMembers(ctx, j)
	if err != nil {
		return 0, err
	}
	answers := p.queryAll(ctx, j, nodes, p.cfg.VoteTimeout)
	if err := context.Cause(ctx); err != nil {
		return 0, err
	}
	others := p.toOthers(jid, answers)
	if verdict, why := quorum.NothingPromised(others); verdict != quorum.Yes {
		_, remedy := others.VoteRemedy()
		return others.Highest(), errorWithRemedy{errors.New(why), remedy}
	}
	if p.cfg.VotePause > 0 {
		select {
		case <-time.After(p.cfg.VotePause):
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
	return others.Highest(), nil
}

// HighestPromise queries the other nodes until [quorum.EnoughPromisesKnown] is satisfied, and returns the highest epoch
// that the responding nodes have promised. If too few nodes respond, it also returns an error that includes each node's
// response and has a Remedy method. If the configuration has no valid list of this journal's nodes, there is no node to
// wait for, and it returns 0 and no error. HighestPromise is part of the journal.PromisePeers interface.
func (p *Peers) HighestPromise(ctx context.Context, jid string) (storage.Epoch, error) {
	p.forgetRefusals()
	ctx, cancel := p.withTimeout(ctx, time.Hour) // each step has its own timeout
	defer cancel()
	j := p.journal(jid)
	nodes, err := p.resolveMembers(ctx, j)
	switch {
	case errors.Is(err, errUnresolved):
		return 0, err
	case err != nil:
		return 0, nil
	}
	summarize := func(answers []stateResult) quorum.Others {
		others := p.toOthers(jid, answers)
		if p.cfg.SharedEdits.ResolveNames {
			// The DNS name may omit a node that has been down since this process started, so assume at least three
			// nodes. That does no harm, because a smaller cluster cannot have a writer without this node.
			others.Nodes = max(others.Nodes, 3)
			others.SelfNotListed = false
		} else if !slices.ContainsFunc(answers, stateResult.isSelf) && (others.Nodes == 1 || others.Nodes%2 == 0) {
			// At these cluster sizes, the rule settles for less than a majority once all other nodes have responded. It
			// would assume that one entry of the list is this node, and not wait for that entry. Since this node may be
			// missing from the list, count it as an additional node.
			others.Nodes++
		}
		return others
	}
	answers := p.queryUntil(ctx, j, nodes, p.cfg.VoteTimeout, func(answers []stateResult) bool {
		verdict, _ := quorum.EnoughPromisesKnown(summarize(answers))
		return verdict == quorum.Yes
	})
	others := summarize(answers)
	verdict, why := quorum.EnoughPromisesKnown(others)
	if verdict == quorum.Yes {
		return others.Highest(), nil
	}
	help, remedy := others.VoteRemedy()
	if help == quorum.StartOthers {
		remedy += ". If they run, let this node reach their RPC ports"
	}
	if !slices.ContainsFunc(answers, stateResult.isSelf) {
		why += "; this node has not found itself in the list"
	}
	return others.Highest(), errorWithRemedy{errors.New(why),
		fmt.Sprintf("%s. If this node's %s is not that of the NameNodes, correct it and restart the node", remedy, keySharedEdits)}
}

// errorWithRemedy pairs the reason why a node cannot vote or accept a writer with advice for the operator.
type errorWithRemedy struct {
	error
	remedy string
}

func (e errorWithRemedy) Unwrap() error { return e.error }

// Remedy returns the advice for the operator.
func (e errorWithRemedy) Remedy() string { return e.remedy }
