package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
	"gojn/storage/editlog"
)

// ErrOtherHistory indicates that the nodes no longer have the transactions that were read from them earlier.
var ErrOtherHistory = errors.New("the nodes now have transactions that differ from those read earlier")

// An OpenSegment reads an in-progress segment incrementally. It reads only settled transactions, which are those that
// no recovery can discard (see quorum.Settled).
type OpenSegment struct {
	Cluster *Cluster
	First   storage.TxID
	// Again polls the nodes after their copies have been downloaded. If nil, Cluster.PollAgain is used.
	Again func(context.Context, Quorum) (Quorum, error)

	// The following fields describe what has been read so far. They are initially zero.
	Last   storage.TxID // last transaction
	Size   int64        // number of bytes, including the header
	Layout int32        // layout version in the header

	// lastFrame is the encoding of transaction Last. It is downloaded again to verify that the file has not been
	// replaced.
	lastFrame []byte
}

// MayHaveUnlistedEdits reports whether the node may have stored transactions after n.Last. This can happen because a gojn node
// omits corrupt segments from its segment list.
func (n Node) MayHaveUnlistedEdits() bool {
	return n.lastAfterHealth > n.Last || n.lastSegmentCorrupt()
}

func (n Node) lastSegmentCorrupt() bool {
	return n.Health != nil && slices.ContainsFunc(n.Health.DamagedSegments, func(d health.DamagedSegment) bool {
		s, _ := storage.ParseSegmentName(d.Name)
		return s.Last > n.Last || (s.InProgress && s.First >= n.Segment)
	})
}

// MayBeAcknowledged returns an upper bound on the txids that were acknowledged before the poll, using
// quorum.MayBeAcknowledged. It treats a node whose last segment is corrupt as unresponsive.
func (q Quorum) MayBeAcknowledged() (last storage.TxID, known bool) {
	answers := q.QuorumNodes()
	for i, n := range q.Nodes {
		answers[i].Last = max(n.Last, n.lastAfterHealth)
		if n.lastSegmentCorrupt() {
			answers[i].VotingState = quorum.Silent
		}
	}
	return quorum.MayBeAcknowledged(answers)
}

// Continues reports whether the given segment file contains the most recently read transaction at the same offset.
func (o *OpenSegment) Continues(segment io.ReaderAt) bool {
	there := make([]byte, len(o.lastFrame))
	n, _ := segment.ReadAt(there, o.Size-int64(len(there)))
	return bytes.Equal(there[:n], o.lastFrame)
}

// Read writes to w the transactions that have become settled since the previous call. The first output starts with the
// segment header. The argument q must be a fresh poll. If there is nothing to read, as during a failover or after the
// segment is finalized, Read returns nil.
//
// An error from the nodes occurs before anything is written, and a later call may succeed. Read must not be called
// again after ErrOtherHistory. After an error from w, the next call writes the same transactions again.
func (o *OpenSegment) Read(ctx context.Context, q Quorum, w io.Writer) error {
	done := max(o.Last, o.First-1)
	hasNewEdits := func(n Node) bool { return n.QuorumNode().Unfenced() && n.Last > done }
	if q.Count(hasNewEdits) < q.Majority() {
		return nil
	}
	copies := make([]*Copy, len(q.Nodes))
	errs := make([]error, len(q.Nodes))
	var wg sync.WaitGroup
	for i, n := range q.Nodes {
		if hasNewEdits(n) {
			wg.Go(func() {
				copies[i], errs[i] = o.fetch(ctx, n, q.Journal.ID)
				if errs[i] != nil {
					errs[i] = fmt.Errorf("%s: cannot read in-progress segment %d: %w", n.Address, o.First, errs[i])
				}
			})
		}
	}
	wg.Wait()
	for _, c := range copies {
		if c != nil {
			defer c.Close()
		}
	}
	again := o.Again
	if again == nil {
		again = o.Cluster.PollAgain
	}
	after, err := again(ctx, q)
	if err != nil {
		return err
	}
	held := make([]quorum.InProgressCopy, len(q.Nodes))
	for i, c := range copies {
		if c != nil {
			held[i] = quorum.InProgressCopy{Before: q.Nodes[i].QuorumNode(), After: after.Nodes[i].QuorumNode(), Last: c.Scan.End}
		}
	}
	last, writer := quorum.Settled(held)
	if last <= done {
		return o.summarizeErrors(q, errs)
	}
	var holders []*Copy
	for i, h := range held {
		if h.Before.Writer == writer && h.Durable() >= last {
			holders = append(holders, copies[i])
		}
	}
	for i, c := range holders[:len(holders)-q.Majority()+1] {
		same, err := countIdentical(c, holders[i+1:], last)
		if err != nil {
			return err
		}
		if same+1 >= q.Majority() {
			return o.writeUpTo(c, last, w)
		}
	}
	return fmt.Errorf("the nodes have different transactions in segment %d: run journalnode fsck", o.First)
}

// errFileMismatch indicates that one node's file does not match what was read earlier. Unlike ErrOtherHistory, it may
// mean merely that the file is corrupt.
var errFileMismatch = errors.New("the node's in-progress segment does not match the transactions read earlier")

// summarizeErrors returns ErrOtherHistory, wrapped, if a majority of the nodes failed with errFileMismatch. Otherwise
// it returns the first non-nil error in errs, if any.
func (o *OpenSegment) summarizeErrors(q Quorum, errs []error) error {
	mismatches := 0
	for _, err := range errs {
		if errors.Is(err, errFileMismatch) {
			mismatches++
		}
	}
	if mismatches >= q.Majority() {
		return fmt.Errorf("segment %d: %w", o.First, ErrOtherHistory)
	}
	return cmp.Or(errs...)
}

// fetch downloads node n's copy of the segment, omitting the transactions before o.lastFrame. It returns nil if the
// segment is not in progress on that node.
func (o *OpenSegment) fetch(ctx context.Context, n Node, jid string) (_ *Copy, err error) {
	limit := o.Cluster.options.Timeout
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(limit, func() { cancel(fmt.Errorf("no answer within %v", limit)) })
	defer stalled.Stop()
	client, err := o.Cluster.HTTP(ctx, n.URL)
	if err != nil {
		return nil, err
	}
	offset := o.Size - int64(len(o.lastFrame))
	resp, err := client.Get(ctx,
		peers.SegmentRequest{JournalID: jid, First: o.First, StorageInfo: n.expectedStorageInfo(), Offset: offset}.Path())
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusNotFound:
		return nil, fmt.Errorf("/getJournal returned %.200s", resp.Status)
	case !strings.HasPrefix(resp.Header.Get("X-Image-Edits-Name"), "edits_inprogress_"):
		return nil, nil
	}
	file, err := TempFile()
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = file.Close()
		}
	}()
	body := io.Reader(notifyingReader{resp.Body, func() { stalled.Reset(limit) }})
	if resp.Header.Get(servlet.OffsetHeader) == "" { // the Java JournalNode ignores the offset
		if _, err := io.CopyN(io.Discard, body, offset); err != nil {
			return nil, cmp.Or(context.Cause(ctx), err)
		}
	}
	if offset > 0 {
		body = io.MultiReader(bytes.NewReader(editlog.AppendHeader(nil, o.Layout)), body)
	}
	size, err := io.Copy(file, body)
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	return o.verifyDownload(file, size)
}

// verifyDownload verifies that a downloaded file continues from o.lastFrame, and returns its valid prefix. The end may
// be incomplete, because the Java JournalNode can send a batch that it is still writing.
func (o *OpenSegment) verifyDownload(file *os.File, size int64) (*Copy, error) {
	known := make([]byte, len(o.lastFrame))
	n, _ := file.ReadAt(known, editlog.HeaderLen)
	if !bytes.Equal(known[:n], o.lastFrame) {
		return nil, errFileMismatch
	}
	scan, err := editlog.ScanSegment(file, size)
	if err != nil {
		return nil, err
	}
	if scan.HasTxns() && (scan.First != max(o.First, o.Last) || scan.Skip != 0) {
		return nil, errors.New("the segment's transactions are out of order")
	}
	return &Copy{SectionReader: io.NewSectionReader(file, 0, scan.EndOffset), Scan: scan, file: file}, nil
}

// countIdentical returns the number of copies in others that are identical to c up to and including transaction last.
func countIdentical(c *Copy, others []*Copy, last storage.TxID) (same int, err error) {
	end, _, err := c.endOf(last)
	if err != nil {
		return 0, err
	}
	a, b := make([]byte, 64<<10), make([]byte, 64<<10)
	for _, other := range others {
		equal := other.Size() >= end
		for at := int64(0); equal && at < end; at += int64(len(a)) {
			n := min(int64(len(a)), end-at)
			_, errA := c.ReadAt(a[:n], at)
			_, errB := other.ReadAt(b[:n], at)
			if err := cmp.Or(errA, errB); err != nil {
				return 0, err
			}
			equal = bytes.Equal(a[:n], b[:n])
		}
		if equal {
			same++
		}
	}
	return same, nil
}

// endOf returns the offset at which transaction txid ends, and the encoded transaction.
func (c *Copy) endOf(txid storage.TxID) (int64, []byte, error) {
	r, err := editlog.NewReader(c, c.Size())
	if err != nil {
		return 0, nil, err
	}
	for {
		frame, data, err := r.Next()
		if err != nil || frame.TxID == txid {
			return r.Offset(), slices.Clone(data), err
		}
	}
}

// writeUpTo writes the unread part of c, up to and including transaction last, to w and advances the read position.
func (o *OpenSegment) writeUpTo(c *Copy, last storage.TxID, w io.Writer) error {
	end, frame, err := c.endOf(last)
	if err != nil {
		return err
	}
	from := int64(0)
	if o.Size > 0 {
		from = editlog.HeaderLen + int64(len(o.lastFrame))
	}
	if _, err := io.Copy(w, io.NewSectionReader(c, from, end-from)); err != nil {
		return err
	}
	o.Last = last
	o.Size += end - from
	o.Layout = c.Scan.LayoutVersion
	o.lastFrame = frame
	return nil
}

// A notifyingReader calls a function after each read.
type notifyingReader struct {
	io.Reader
	onRead func()
}

func (r notifyingReader) Read(p []byte) (int, error) {
	defer r.onRead()
	return r.Reader.Read(p)
}
