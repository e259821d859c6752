package peers

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
	pb "gojn/qjournalpb"
)

var (
	errUnresolved = errors.New("it is not known how many JournalNodes there are")
	errNotAwaited = errors.New("its answer was not needed")
)

// voters are all nodes of the journal, this one included.
func (p *Peers) voters(ctx context.Context, j Journal) ([]node, error) {
	q, err := p.quorum(j)
	if err == nil && q.journalID != j.ID {
		err = fmt.Errorf("%s names the nodes of journal %s, not those of %s", q.key, q.journalID, j.ID)
	}
	if err != nil {
		return nil, remediedError{err, "set " + keySharedEdits + " in this node's hdfs-site.xml as the NameNodes have it, and restart " +
			"the node: then it can ask the others; or " + fault.Roll}
	}
	nodes, unknown := p.resolveAll(ctx, q.nodes)
	if len(unknown) > 0 {
		err := fmt.Errorf("%w: %s does not resolve", errUnresolved, strings.Join(unknown, ", "))
		return nil, remediedError{err, "make the names resolve, or " + fault.Roll}
	}
	p.notePlace(j.ID, nodes)
	return nodes, nil
}

// nodesEver is the most nodes of the journal that this process has seen: a name of many nodes may leave out one that is down.
func (p *Peers) nodesEver(jid string, now int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mostSeen[jid] = max(p.mostSeen[jid], now)
	return p.mostSeen[jid]
}

// answer is a node's answer to getJournalState.
type answer struct {
	node
	state *pb.GetJournalStateResponseProto // nil if err is set
	at    netip.Addr                       // where it was reached
	err   error                            // ErrMyself for this node
}

// askAll asks all nodes but this one at the same time.
func (p *Peers) askAll(ctx context.Context, j Journal, nodes []node, limit time.Duration) []answer {
	return p.askUntil(ctx, j, nodes, limit, func([]answer) bool { return false })
}

// askUntil is askAll that ends when the answers are enough. Those that are missing then have errNotAwaited.
func (p *Peers) askUntil(ctx context.Context, j Journal, nodes []node, limit time.Duration, enough func([]answer) bool) []answer {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := p.within(ctx, limit)
	defer cancel()
	answers, got := make([]answer, len(nodes)), make([]answer, len(nodes))
	came, left := make(chan int, len(nodes)), 0
	for i, n := range nodes {
		if n.self {
			answers[i] = answer{node: n, err: fmt.Errorf("JournalNode %s: %w", n.peer, ErrMyself)}
			continue
		}
		answers[i] = answer{node: n, err: fmt.Errorf("JournalNode %s: %w", n.peer, errNotAwaited)}
		left++
		asking.Go(func() {
			a := answer{node: n}
			a.state, a.at, a.err = p.state(ctx, n.peer, j)
			got[i] = a
			came <- i
		})
	}
	for ; left > 0 && !enough(answers); left-- {
		i := <-came
		answers[i] = got[i]
	}
	return answers
}

// others makes the input of the rules of the answers of all nodes: without this node, and each other one once.
func (p *Peers) others(jid string, answers []answer) quorum.Others {
	listed := slices.ContainsFunc(answers, answer.isSelf)
	o := quorum.Others{Nodes: len(answers), Elsewhere: !listed}
	var counted []answer
	for _, a := range answers {
		if a.isSelf() {
			continue
		}
		if a.err != nil && !a.notFormatted() {
			o.Elsewhere = false
		} else if counted = append(counted, a); countNodes(counted) < len(counted) {
			counted = counted[:len(counted)-1]
			continue
		}
		o.Answers = append(o.Answers, a.said())
	}
	if p.cfg.SharedEdits.ResolveNames {
		if !listed {
			o.Nodes++ // the name of a container's service leaves out those that are not ready
		}
		if slices.ContainsFunc(answers, func(a answer) bool { return errors.Is(a.err, errNotAwaited) }) { // one may be this node
			o.Nodes = max(o.Nodes, p.nodesEver(jid, len(answers)))
		} else {
			o.Nodes = p.nodesEver(jid, o.Nodes)
		}
	}
	return o
}

// said is the answer as the rules take it.
func (a answer) said() quorum.Node {
	n := quorum.Node{Name: a.peer.String(), Standing: a.standing(), Promised: a.promised(), Denies: isUnknown(a.err)}
	if a.err != nil {
		if n.Error, n.Unformatted = a.err.Error(), a.notFormatted(); n.Unformatted {
			n.Writing = quorum.No
		} else if a.broken() {
			n.Faults = n.Faults.With(fault.Unreadable, a.err)
		}
		return n
	}
	writer, last, known := pb.Progress(a.state)
	n.Terse, n.Names = !known, max(n.Promised, storage.Epoch(pb.KnownPromise(a.state)))
	n.Java, n.Writer, n.Last = a.vote() == pb.VoteUnknown, storage.Epoch(writer), storage.TxID(last)
	if writing, known := pb.Writing(a.state); known || n.Promised == 0 { // without a promise there has never been a writer
		n.Writing = quorum.Is(writing)
	}
	return n
}

func (a answer) isSelf() bool { return errors.Is(a.err, ErrMyself) }

func (a answer) notFormatted() bool {
	var remote *hadooprpc.RemoteError
	return errors.As(a.err, &remote) && remote.Class == string(javaerr.JournalNotFormatted)
}

// broken reports whether the node has answered that it cannot open the journal. A refusal of the caller says nothing of that.
func (a answer) broken() bool {
	remote, ok := errors.AsType[*hadooprpc.RemoteError](a.err)
	return ok && remote.Code == hadooprpc.CodeApplication && slices.Contains(
		[]javaerr.Class{javaerr.IOException, javaerr.InconsistentFSState, javaerr.IncorrectVersion, javaerr.DiskError}, javaerr.Class(remote.Class))
}

func (a answer) promised() storage.Epoch {
	if a.err != nil {
		return 0
	}
	return storage.Epoch(a.state.GetLastPromisedEpoch())
}

func (a answer) vote() pb.Vote {
	if a.err != nil {
		return pb.VoteUnknown
	}
	return pb.VoteOf(a.state)
}

// standing is what the node counts for by its answer alone. For a Java node, which always votes, that is a guess: another node may
// have promised what it was asked to, and no writer followed.
func (a answer) standing() quorum.Standing {
	switch vote := a.vote(); {
	case a.err != nil:
		return quorum.Silent
	case vote == pb.VoteWithheld:
		return quorum.Abstains
	case vote == pb.VoteBlank, vote == pb.VoteUnknown && a.promised() == 0:
		return quorum.Blank
	}
	return quorum.Informed
}

// countNodes counts the nodes that gave the answers, each once: those that answered as one process, or have an address and the port
// in common, are one.
func countNodes(answers []answer) int {
	var counted []answer
	for _, a := range answers {
		if !slices.ContainsFunc(counted, a.sameNode) {
			counted = append(counted, a)
		}
	}
	return len(counted)
}

func (a answer) sameNode(o answer) bool {
	if id := pb.ProcessID(a.state); len(id) > 0 && slices.Equal(id, pb.ProcessID(o.state)) {
		return true
	}
	reached := func(addr netip.Addr) bool { return addr == o.at || slices.Contains(o.addrs, addr) }
	return a.peer.Port == o.peer.Port && (reached(a.at) || slices.ContainsFunc(a.addrs, reached))
}
