package peers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
)

// VoteInterval is how often a node that does not vote has to call NothingPromised. The pause of that call follows from it.
const VoteInterval = time.Second

// NothingPromised asks all other nodes and returns nil if quorum.NothingPromised says yes. The nodes have to be those of the
// journal's own URI, all known. The error has each node's answer, and a method Remedy. highest is the highest epoch that one of
// them has promised, 0 if none has. journal.Peers has this method.
func (p *Peers) NothingPromised(ctx context.Context, jid string) (highest storage.Epoch, err error) {
	ctx, cancel := p.within(ctx, time.Hour) // each step has its own limit
	defer cancel()
	j := p.journal(jid)
	nodes, err := p.voters(ctx, j)
	if err != nil {
		return 0, err
	}
	answers := p.askAll(ctx, j, nodes, p.cfg.VoteTimeout)
	if err := context.Cause(ctx); err != nil {
		return 0, err
	}
	others := p.others(jid, answers)
	if verdict, why := quorum.NothingPromised(others); verdict != quorum.Yes {
		_, remedy := others.Help(jid)
		return others.Highest(), remediedError{errors.New(why), remedy}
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

// HighestPromise asks the other nodes until quorum.HeardEnough says yes, and returns the highest epoch that one of them has
// promised, also beside an error. The error has each node's answer, and a method Remedy. If the configuration does not name the
// journal's nodes there is nobody to wait for, and no error. journal.PromisePeers has this method.
func (p *Peers) HighestPromise(ctx context.Context, jid string) (storage.Epoch, error) {
	p.forgetRefusals()
	ctx, cancel := p.within(ctx, time.Hour) // each step has its own limit
	defer cancel()
	j := p.journal(jid)
	nodes, err := p.voters(ctx, j)
	switch {
	case errors.Is(err, errUnresolved):
		return 0, err
	case err != nil:
		return 0, nil
	}
	heard := func(answers []answer) quorum.Others {
		others := p.others(jid, answers)
		if p.cfg.SharedEdits.ResolveNames {
			// A name may have left out a node that is down ever since this one started. Fewer than three nodes cannot have a writer
			// without this one, so nothing is lost by the guess.
			others.Nodes, others.Elsewhere = max(others.Nodes, 3), false
		} else if !slices.ContainsFunc(answers, answer.isSelf) && (others.Nodes == 1 || others.Nodes%2 == 0) {
			// Of so many nodes less than a majority is enough if no other is silent. But a silent one is not known to be this node,
			// which the list may lack.
			others.Nodes++
		}
		return others
	}
	answers := p.askUntil(ctx, j, nodes, p.cfg.VoteTimeout, func(answers []answer) bool {
		verdict, _ := quorum.HeardEnough(heard(answers))
		return verdict == quorum.Yes
	})
	others := heard(answers)
	verdict, why := quorum.HeardEnough(others)
	if verdict == quorum.Yes {
		return others.Highest(), nil
	}
	help, remedy := others.Help(jid)
	if help == quorum.StartOthers {
		remedy += ". If they run, let this node reach their RPC ports"
	}
	if !slices.ContainsFunc(answers, answer.isSelf) {
		why += "; this node has not found itself in the list"
	}
	return others.Highest(), remediedError{errors.New(why),
		fmt.Sprintf("%s. If this node's %s is not that of the NameNodes, correct it and restart the node", remedy, keySharedEdits)}
}

// remediedError is an error about a vote that is withheld, with what helps.
type remediedError struct {
	error
	remedy string
}

func (e remediedError) Unwrap() error { return e.error }

// Remedy is what an operator can do.
func (e remediedError) Remedy() string { return e.remedy }
