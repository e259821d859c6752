package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync"

	"gojn/internal/testing/recovery"
)

// ErrNoMajority indicates that a call succeeded on fewer than a majority of the nodes.
var ErrNoMajority = errors.New("no majority")

// A Writer makes a NameNode's calls to the nodes of a journal, as QuorumJournalManager does. It does not depend on
// timing: it waits for all nodes in Reach, and acts on the first majority of successful responses in that order.
type Writer struct {
	Journal   string
	Namespace Namespace
	Nodes     []string // RPC addresses
	Reach     []int    // indexes of the nodes to call, in the order in which their responses count

	epoch, serial int64
	committed     int64 // 0 before the first write
	segment       int64
}

// Recovery is the result of [Writer.Recover].
type Recovery struct {
	Last     int64 // the last txid of the journal
	Prepared []int // all nodes on which prepareRecovery succeeded, not just the first majority
}

// A reply is one node's response.
type reply struct {
	node int
	Fields
}

// int returns a field's value, 0 if it is absent.
func (r reply) int(number int) int64 {
	v, _ := r.Int(number)
	return v
}

// Format formats the journal.
func (w *Writer) Format(ctx context.Context) error {
	_, err := w.call(ctx, "format", w.id().Bytes(2, w.Namespace.Message()))
	return err
}

// Recover fences other writers and finalizes the newest segment (recoverUnfinalizedSegments).
func (w *Writer) Recover(ctx context.Context) (Recovery, error) {
	states, err := w.call(ctx, "getJournalState", w.id())
	if err != nil {
		return Recovery{}, err
	}
	w.epoch = highest(states[:w.majority()], 1) + 1
	promises, err := w.call(ctx, "newEpoch", w.id().Bytes(2, w.Namespace.Message()).Int(3, w.epoch))
	if err != nil {
		return Recovery{}, err
	}
	first := highest(promises[:w.majority()], 1)
	if first == 0 {
		return Recovery{}, nil
	}
	return w.recoverSegment(ctx, first, states)
}

// recoverSegment mirrors QuorumJournalManager.recoverUnclosedSegment. It takes the nodes' URLs from states, their
// responses to getJournalState.
func (w *Writer) recoverSegment(ctx context.Context, first int64, states []reply) (Recovery, error) {
	result := Recovery{Last: first - 1}
	replies, err := w.call(ctx, "prepareRecovery", w.info().Int(2, first))
	if err != nil {
		return result, err
	}
	var copies []recovery.Copy
	for _, r := range replies {
		c, err := copyOf(r)
		if err != nil {
			return result, err
		}
		copies, result.Prepared = append(copies, c), append(result.Prepared, r.node)
	}
	chosen, err := recovery.Choose(copies[:w.majority()])
	best, last := replies[chosen], copies[chosen].Last
	if err != nil {
		return result, fmt.Errorf("segment %d of node %d: %w", first, best.node, err)
	}
	if last == 0 {
		return result, nil
	}
	source := slices.IndexFunc(states, func(r reply) bool { return r.node == best.node })
	if source < 0 {
		return result, fmt.Errorf("node %d has not named its URL", best.node)
	}
	n := w.Namespace
	from := fmt.Sprintf("%s/getJournal?jid=%s&segmentTxId=%d&storageInfo=%s&inProgressOk=true", states[source].Text(3), w.Journal, first,
		url.QueryEscape(fmt.Sprintf("%d:%d:%d:%s", n.LayoutVersion, n.NamespaceID, n.CTime, n.ClusterID)))
	if _, err := w.call(ctx, "acceptRecovery", w.info().Bytes(2, best.Bytes[1][0]).String(3, from)); err != nil {
		return result, err
	}
	w.segment, result.Last = first, last
	return result, w.Finalize(ctx, last)
}

// copyOf decodes a prepareRecovery response.
func copyOf(r reply) (recovery.Copy, error) {
	state, err := Parse([]byte(r.Text(1)))
	last, _ := state.Int(2)
	open, _ := state.Int(3)
	return recovery.Copy{Last: last, InProgress: open != 0, AcceptedIn: r.int(2), WriterEpoch: r.int(3), Committed: r.int(4)}, err
}

// Start starts a segment.
func (w *Writer) Start(ctx context.Context, first int64) error {
	w.segment = first
	_, err := w.call(ctx, "startLogSegment", w.info().Int(2, first).Sint(3, int64(w.Namespace.LayoutVersion)))
	return err
}

// Write sends the frames as one batch. The nodes learn with the next call that it is committed.
func (w *Writer) Write(ctx context.Context, first int64, frames ...[]byte) error {
	count := int64(len(frames))
	request := w.info().Int(2, first).Int(3, count).Bytes(4, slices.Concat(frames...)).Int(5, w.segment)
	if _, err := w.call(ctx, "journal", request); err != nil {
		return err
	}
	w.committed = first + count - 1
	return nil
}

// Finalize finalizes the segment that was started last.
func (w *Writer) Finalize(ctx context.Context, last int64) error {
	_, err := w.call(ctx, "finalizeLogSegment", w.info().Int(2, w.segment).Int(3, last))
	return err
}

// Purge removes the segments that end before keep.
func (w *Writer) Purge(ctx context.Context, keep int64) error {
	_, err := w.call(ctx, "purgeLogs", w.info().Int(2, keep))
	return err
}

// Manifest returns the first and last txid of each finalized segment that one node lists.
func (w *Writer) Manifest(ctx context.Context, node int) ([][2]int64, error) {
	answer, err := w.callNode(ctx, node, "getEditLogManifest", w.id().Int(2, 1))
	if err != nil {
		return nil, err
	}
	manifest, err := Parse([]byte(answer.Text(1)))
	if err != nil {
		return nil, err
	}
	var ranges [][2]int64
	for _, entry := range manifest.Bytes[1] {
		log, err := Parse(entry)
		if err != nil {
			return nil, err
		}
		first, _ := log.Int(1)
		last, _ := log.Int(2)
		ranges = append(ranges, [2]int64{first, last})
	}
	return ranges, nil
}

func (w *Writer) majority() int { return len(w.Nodes)/2 + 1 }

// id returns a request whose first field is the journal ID.
func (w *Writer) id() Message { return Message{}.Bytes(1, JournalID(w.Journal)) }

// info returns a request whose first field is a RequestInfo with the next serial number.
func (w *Writer) info() Message {
	w.serial++
	return Message{}.Bytes(1, RequestInfo(w.Journal, w.epoch, w.serial, cmp.Or(w.committed, -1)))
}

// call calls the nodes concurrently and returns the successful responses in the order of Reach. It returns
// ErrNoMajority if there are too few.
func (w *Writer) call(ctx context.Context, method string, request Message) ([]reply, error) {
	answers, errs := make([]Fields, len(w.Reach)), make([]error, len(w.Reach))
	var all sync.WaitGroup
	for i, node := range w.Reach {
		all.Go(func() { answers[i], errs[i] = w.callNode(ctx, node, method, request) })
	}
	all.Wait()
	var replies []reply
	for i, node := range w.Reach {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("node %d: %w", node, errs[i])
			continue
		}
		replies = append(replies, reply{node, answers[i]})
	}
	if len(replies) < w.majority() {
		return nil, errors.Join(fmt.Errorf("%s: %w", method, ErrNoMajority), errors.Join(errs...))
	}
	return replies, nil
}

// callNode calls one node. It opens a new connection each time, since tests restart nodes between calls.
func (w *Writer) callNode(ctx context.Context, node int, method string, request Message) (Fields, error) {
	conn, err := Dial(ctx, w.Nodes[node], QJournalProtocol, "hdfs")
	if err != nil {
		return Fields{}, err
	}
	defer conn.Close()
	answer, err := conn.Call(method, request)
	if err != nil {
		return Fields{}, err
	}
	return Parse(answer)
}

// highest returns the highest value of a field.
func highest(replies []reply, number int) (value int64) {
	for _, r := range replies {
		value = max(value, r.int(number))
	}
	return value
}
