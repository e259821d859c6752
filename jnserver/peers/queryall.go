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
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

var (
	errUnresolved = errors.New("the number of JournalNodes is unknown")
	errNotAwaited = errors.New("its answer was not needed")
)

// resolveMembers resolves all nodes of the journal, including this node. It returns an error with a remedy if the
// configuration has no valid list for this very journal, or if the number of nodes cannot be determined.
func (p *Peers) resolveMembers(ctx context.Context, j Journal) ([]node, error) {
	q, err := p.nodeListFor(j)
	if err == nil && q.journalID != j.ID {
		err = fmt.Errorf("%s lists the JournalNodes of journal %s, but this journal is %s", q.key, q.journalID, j.ID)
	}
	if err != nil {
		return nil, errorWithRemedy{err, "set " + keySharedEdits + " in this node's hdfs-site.xml as the NameNodes have it, and restart " +
			"the node: then it can ask the others; or " + fault.Roll}
	}
	nodes, unknown := p.resolveAll(ctx, q.nodes)
	if len(unknown) > 0 {
		err := fmt.Errorf("%w: %s does not resolve", errUnresolved, strings.Join(unknown, ", "))
		return nil, errorWithRemedy{err, "make the names resolve, or " + fault.Roll}
	}
	p.recordPosition(j.ID, nodes)
	return nodes, nil
}

// recordClusterSize records the journal's current number of nodes and returns the largest number that this process has
// seen. The current number can be too low, because a DNS name that stands for several nodes may omit those that are
// down.
func (p *Peers) recordClusterSize(jid string, now int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.maxClusterSize[jid] = max(p.maxClusterSize[jid], now)
	return p.maxClusterSize[jid]
}

// stateResult holds the result of calling getJournalState on one node.
type stateResult struct {
	node
	state *pb.GetJournalStateResponseProto // valid only if err is nil
	addr  netip.Addr                       // the address at which the node was reached
	err   error                            // matches ErrMyself for this node
}

// queryAll calls getJournalState concurrently on all nodes except this one, and returns a result for each entry of
// nodes.
func (p *Peers) queryAll(ctx context.Context, j Journal, nodes []node, limit time.Duration) []stateResult {
	return p.queryUntil(ctx, j, nodes, limit, func([]stateResult) bool { return false })
}

// queryUntil is like queryAll, but cancels the outstanding calls as soon as enough returns true. The results of those
// calls wrap errNotAwaited.
func (p *Peers) queryUntil(
	ctx context.Context, j Journal, nodes []node, limit time.Duration, enough func([]stateResult) bool,
) []stateResult {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := p.withTimeout(ctx, limit)
	defer cancel()
	answers := make([]stateResult, len(nodes))
	got := make([]stateResult, len(nodes))
	done := make(chan int, len(nodes))
	left := 0
	for i, n := range nodes {
		if n.self {
			answers[i] = stateResult{node: n, err: fmt.Errorf("JournalNode %s: %w", n.peer, ErrMyself)}
			continue
		}
		answers[i] = stateResult{node: n, err: fmt.Errorf("JournalNode %s: %w", n.peer, errNotAwaited)}
		left++
		wg.Go(func() {
			a := stateResult{node: n}
			a.state, a.addr, a.err = p.queryState(ctx, n.peer, j)
			got[i] = a
			done <- i
		})
	}
	for ; left > 0 && !enough(answers); left-- {
		i := <-done
		answers[i] = got[i]
	}
	return answers
}

// toOthers converts the responses to the input of package quorum. It omits this node and repeated responses from the
// same node.
func (p *Peers) toOthers(jid string, answers []stateResult) quorum.Others {
	listed := slices.ContainsFunc(answers, stateResult.isSelf)
	o := quorum.Others{Nodes: len(answers), SelfNotListed: !listed}
	var counted []stateResult
	for _, a := range answers {
		if a.isSelf() {
			continue
		}
		if a.err != nil && !a.notFormatted() {
			o.SelfNotListed = false
		} else {
			counted = append(counted, a)
			if countDistinctNodes(counted) < len(counted) {
				counted = counted[:len(counted)-1]
				continue
			}
		}
		o.Answers = append(o.Answers, a.toNode())
	}
	if p.cfg.SharedEdits.ResolveNames {
		if !listed {
			o.Nodes++ // count this node; a container service's DNS name omits nodes that are not ready
		}
		if slices.ContainsFunc(answers, func(a stateResult) bool { return errors.Is(a.err, errNotAwaited) }) {
			// A canceled call may have been to this node, which would then be counted twice, so do not record the
			// increased count.
			o.Nodes = max(o.Nodes, p.recordClusterSize(jid, len(answers)))
		} else {
			o.Nodes = p.recordClusterSize(jid, o.Nodes)
		}
	}
	return o
}

// toNode converts the response to a quorum.Node.
func (a stateResult) toNode() quorum.Node {
	n := quorum.Node{Name: a.peer.String(), VotingState: a.votingState(), Promised: a.promised(), DeniesAccess: isUnsupported(a.err)}
	if a.err != nil {
		n.Error = a.err.Error()
		n.Unformatted = a.notFormatted()
		if n.Unformatted {
			n.Writing = quorum.No
		} else if a.journalUnreadable() {
			n.Faults = n.Faults.With(fault.Unreadable, a.err)
		}
		return n
	}
	writer, last, known := pb.Progress(a.state)
	n.LacksProgress = !known
	n.Writer = storage.Epoch(writer)
	n.Last = storage.TxID(last)
	n.ReportedPromise = max(n.Promised, storage.Epoch(pb.KnownPromise(a.state)))
	n.Java = a.vote() == pb.VoteUnknown
	if writing, known := pb.Writing(a.state); known || n.Promised == 0 { // a node without a promise has never had a writer
		n.Writing = quorum.VerdictOf(writing)
	}
	return n
}

func (a stateResult) isSelf() bool { return errors.Is(a.err, ErrMyself) }

func (a stateResult) notFormatted() bool {
	var remote *hadooprpc.RemoteError
	return errors.As(a.err, &remote) && remote.Class == string(javaerr.JournalNotFormatted)
}

// journalUnreadable reports whether the node responded that it cannot open the journal, as opposed to rejecting the
// caller.
func (a stateResult) journalUnreadable() bool {
	remote, ok := errors.AsType[*hadooprpc.RemoteError](a.err)
	if !ok || remote.Code != hadooprpc.CodeApplication {
		return false
	}
	storageErrors := []javaerr.Class{
		javaerr.IOException, javaerr.InconsistentFSState, javaerr.IncorrectVersion, javaerr.DiskError,
	}
	return slices.Contains(storageErrors, javaerr.Class(remote.Class))
}

func (a stateResult) promised() storage.Epoch {
	if a.err != nil {
		return 0
	}
	return storage.Epoch(a.state.GetLastPromisedEpoch())
}

func (a stateResult) vote() pb.Vote {
	if a.err != nil {
		return pb.VoteUnknown
	}
	return pb.VoteOf(a.state)
}

// votingState derives the node's voting state from this response alone. For a Java JournalNode, which always votes, the
// result is a guess: the node may have promised an epoch to a NameNode that never started a segment.
func (a stateResult) votingState() quorum.VotingState {
	switch vote := a.vote(); {
	case a.err != nil:
		return quorum.Silent
	case vote == pb.VoteWithheld:
		return quorum.Abstains
	case vote == pb.VoteBlank, vote == pb.VoteUnknown && a.promised() == 0:
		return quorum.VotesWithoutEdits
	}
	return quorum.VotesWithEdits
}

// countDistinctNodes returns the number of distinct nodes that sent the responses. Two responses come from the same
// node if they have the same process ID, or share an address and a port.
func countDistinctNodes(answers []stateResult) int {
	var counted []stateResult
	for _, a := range answers {
		if !slices.ContainsFunc(counted, a.sameNode) {
			counted = append(counted, a)
		}
	}
	return len(counted)
}

func (a stateResult) sameNode(o stateResult) bool {
	if id := pb.ProcessID(a.state); len(id) > 0 && slices.Equal(id, pb.ProcessID(o.state)) {
		return true
	}
	reached := func(addr netip.Addr) bool { return addr == o.addr || slices.Contains(o.addrs, addr) }
	return a.peer.Port == o.peer.Port && (reached(a.addr) || slices.ContainsFunc(a.addrs, reached))
}
