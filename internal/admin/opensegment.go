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

	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/servlet"
	"gojn/storage/editlog"
)

// ErrOtherHistory is for nodes that no longer have what was read from them.
var ErrOtherHistory = errors.New("the nodes now have transactions that differ from those read earlier")

// OpenSegment reads a segment in progress as far as no recovery can drop it (quorum.Settled), and goes on where it has stopped.
type OpenSegment struct {
	Cluster *Cluster
	First   storage.TxID
	// Again asks the nodes once more; nil: Cluster.LookAgain.
	Again func(context.Context, Quorum) (Quorum, error)

	// What has been read: the last transaction, the bytes with the header, and its layout version. All are 0 at first.
	Last   storage.TxID
	Size   int64
	Layout int32

	lastFrame []byte // is read again, and shows that the file is still the same
}

// HidesEnd reports whether the node may have had transactions after Last: a gojn node does not list a segment that is damaged.
func (n Node) HidesEnd() bool { return n.afterHealth > n.Last || n.damagedAtEnd() }

func (n Node) damagedAtEnd() bool {
	return n.Health != nil && slices.ContainsFunc(n.Health.DamagedSegments, func(d servlet.DamagedSegment) bool {
		s, _ := storage.ParseSegmentName(d.Name)
		return s.Last > n.Last || s.InProgress && s.First >= n.Segment
	})
}

// MayBeAcknowledged is quorum.MayBeAcknowledged, for which a node is silent whose last segment is damaged.
func (q Quorum) MayBeAcknowledged() (last storage.TxID, known bool) {
	answers := q.Answers()
	for i, n := range q.Nodes {
		if answers[i].Last = max(n.Last, n.afterHealth); n.damagedAtEnd() {
			answers[i].Standing = quorum.Silent
		}
	}
	return quorum.MayBeAcknowledged(answers)
}

// Continues reports whether a file of the whole segment has the last transaction that was read, and in the same place.
func (o *OpenSegment) Continues(segment io.ReaderAt) bool {
	there := make([]byte, len(o.lastFrame))
	n, _ := segment.ReadAt(there, o.Size-int64(len(there)))
	return bytes.Equal(there[:n], o.lastFrame)
}

// Read writes to w what has become settled since the last call: whole frames, the first time after the header. q is a new Look.
// It is no error if there is nothing, as in an election or when the segment is finalized. An error of the nodes comes before
// anything is written, and a later call may succeed. After ErrOtherHistory or an error of w it must not be called again.
func (o *OpenSegment) Read(ctx context.Context, q Quorum, w io.Writer) error {
	done := max(o.Last, o.First-1)
	if q.Count(func(n Node) bool { return n.Answer().Unfenced() && n.Last > done }) < q.Majority() {
		return nil
	}
	copies, errs := make([]*Copy, len(q.Nodes)), make([]error, len(q.Nodes))
	var fetching sync.WaitGroup
	for i, n := range q.Nodes {
		if n.Answer().Unfenced() && n.Last > done {
			fetching.Go(func() {
				if copies[i], errs[i] = o.fetch(ctx, n, q.Journal.ID); errs[i] != nil {
					errs[i] = fmt.Errorf("%s: segment %d: %w", n.Address, o.First, errs[i])
				}
			})
		}
	}
	fetching.Wait()
	for _, c := range copies {
		if c != nil {
			defer c.Close()
		}
	}
	again := o.Again
	if again == nil {
		again = o.Cluster.LookAgain
	}
	after, err := again(ctx, q)
	if err != nil {
		return err
	}
	held := make([]quorum.Held, len(q.Nodes))
	for i, c := range copies {
		if c != nil {
			held[i] = quorum.Held{Before: q.Nodes[i].Answer(), After: after.Nodes[i].Answer(), Last: c.Scan.End}
		}
	}
	last, writer := quorum.Settled(held)
	if last <= done {
		return o.failure(q, errs)
	}
	var holders []*Copy
	for i, h := range held {
		if h.Before.Writer == writer && h.Durable() >= last {
			holders = append(holders, copies[i])
		}
	}
	for i, c := range holders[:len(holders)-q.Majority()+1] {
		if same, err := agree(c, holders[i+1:], last); err != nil {
			return err
		} else if same+1 >= q.Majority() {
			return o.take(c, last, w)
		}
	}
	return fmt.Errorf("the nodes have different transactions in segment %d: run journalnode fsck", o.First)
}

// errOtherFile is ErrOtherHistory on one node, which may only be damaged.
var errOtherFile = errors.New("its file does not continue what was read before")

func (o *OpenSegment) failure(q Quorum, errs []error) error {
	if len(slices.DeleteFunc(slices.Clone(errs), func(err error) bool { return !errors.Is(err, errOtherFile) })) >= q.Majority() {
		return fmt.Errorf("segment %d: %w", o.First, ErrOtherHistory)
	}
	return cmp.Or(errs...)
}

// fetch returns a node's file without the frames before lastFrame, nil if the segment is not in progress there.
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
	resp, err := client.Get(ctx, peers.Download{JournalID: jid, First: o.First, Of: n.asAsked(), Offset: offset}.Page())
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusNotFound:
		return nil, fmt.Errorf("/getJournal answers %.200s", resp.Status)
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
	body := io.Reader(watchedReader{resp.Body, func() { stalled.Reset(limit) }})
	if resp.Header.Get(servlet.OffsetHeader) == "" { // Java's node, or an earlier gojn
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
	return o.check(file, size)
}

// check keeps the good frames that a file begins with: Java's node may have sent a batch while it wrote it.
func (o *OpenSegment) check(file *os.File, size int64) (*Copy, error) {
	known := make([]byte, len(o.lastFrame))
	if n, _ := file.ReadAt(known, editlog.HeaderLen); !bytes.Equal(known[:n], o.lastFrame) {
		return nil, errOtherFile
	}
	scan, err := editlog.ScanSegment(file, size)
	if err == nil && scan.HasTxns() && (scan.First != max(o.First, o.Last) || scan.Skip != 0) {
		err = errors.New("its transactions are out of order")
	}
	return &Copy{SectionReader: io.NewSectionReader(file, 0, scan.EndOffset), Scan: scan, file: file}, err
}

// agree counts the others that have the same bytes as c, up to a transaction that all have.
func agree(c *Copy, others []*Copy, last storage.TxID) (same int, err error) {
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

// endOf returns the offset after a transaction, and its frame.
func (c *Copy) endOf(txid storage.TxID) (int64, []byte, error) {
	r, err := editlog.NewReader(c, c.Size())
	if err != nil {
		return 0, nil, err
	}
	for {
		if frame, data, err := r.Next(); err != nil || frame.TxID == txid {
			return r.Offset(), slices.Clone(data), err
		}
	}
}

func (o *OpenSegment) take(c *Copy, last storage.TxID, w io.Writer) error {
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
	o.Last, o.Size, o.Layout, o.lastFrame = last, o.Size+end-from, c.Scan.LayoutVersion, frame
	return nil
}

// watchedReader reports each read.
type watchedReader struct {
	io.Reader
	alive func()
}

func (r watchedReader) Read(p []byte) (int, error) {
	defer r.alive()
	return r.Reader.Read(p)
}
