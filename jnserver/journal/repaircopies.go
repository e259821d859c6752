package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"gojn/internal/cluster/copyset"
	"gojn/internal/cluster/quorum"
	"gojn/storage"
	"gojn/storage/editlog"
)

// Holders asks the other nodes of a journal what they have of a segment. It changes nothing there. It is used by many goroutines
// at once; its calls wait for the network, within ctx and limits of their own.
type Holders interface {
	// Holders returns the answers of the other nodes, each node once, and the number of all nodes, 0 if that is not known. The
	// error says who has not answered, or why nobody was asked.
	Holders(ctx context.Context, jid string, info storage.StorageInfo, first storage.TxID) (list []quorum.Holder, nodes int, err error)
	// Holder asks one of them again.
	Holder(ctx context.Context, jid, node string, first storage.TxID) (quorum.Holder, error)
}

// Holder is what this node says of the segment at first to another one that repairs it. It reads the disk, and waits for no
// writer.
func (j *Journal) Holder(first storage.TxID) quorum.Holder {
	// The record first: a finalize removes it after the index has the new name.
	record, _, err := storage.ReadAccepted(j.env.FS, j.dir.Root(), first)
	s := j.Snapshot()
	h := quorum.Holder{Node: "this node", Votes: s.Vote == storage.Vote{} && s.PutIn == nil, Promised: s.Promised, Had: max(s.CommittedTxID(), 0)}
	if s.HighestIn == first {
		h.Had = max(h.Had, s.Highest)
	}
	if err == nil && s.EpochErr == nil {
		h.Origin = &quorum.Origin{Writer: s.Writer, AcceptedIn: record.AcceptedIn, AcceptedEnd: record.End}
	}
	for _, seg := range slices.Backward(j.dir.Segments()) {
		if seg.First < first {
			break
		}
		if h.MovedOn = h.MovedOn || seg.First > first; seg.First == first && !seg.InProgress {
			h.Finalized, h.Last = true, seg.Last
		}
	}
	return h
}

// OpenCopy is OpenSegment for another node that repairs its copy: that one gets a segment in progress also if it cannot be
// trusted, and takes single frames of it.
func (j *Journal) OpenCopy(first storage.TxID) (*storage.SegmentReader, error) {
	s := j.Snapshot()
	if seg, ok := s.segmentAt(first, true); ok && seg.InProgress && (!s.IsWriting || s.Writing != first) {
		if r, err := storage.OpenAsItIs(j.env.FS, s.Root, seg); !errors.Is(err, fs.ErrNotExist) {
			return r, err
		}
		return j.dir.OpenSegment(seg) // finalized meanwhile, or removed
	}
	return j.OpenSegment(first, true)
}

// gathering is the copies of one segment that a repair has so far. It does not need the journal's lock.
type gathering struct {
	*copyset.Set
	j       *Journal
	files   *storage.Repair
	fetcher SegmentFetcher
	// problems are why nodes or their copies are of no use.
	problems []error
}

func (j *Journal) newGathering(files *storage.Repair, first storage.TxID, own quorum.Holder, fetcher SegmentFetcher) (*gathering, error) {
	g := &gathering{j: j, files: files, fetcher: fetcher}
	g.Set = copyset.New(first, g.differ)
	g.Committed = j.Snapshot().CommittedTxID()
	content, err := files.Damaged()
	if err != nil {
		return nil, err
	}
	g.Add(own, content)
	return g, nil
}

// gather asks the other nodes and downloads one copy after the other, finalized ones first, until enough returns true. That is
// called first, too. Each node has its share of limit, so that one that stalls leaves time for the others. The error is one of
// this node.
func (g *gathering) gather(ctx context.Context, info storage.StorageInfo, limit time.Duration, enough func() (bool, error)) (bool, error) {
	if done, err := enough(); done || err != nil {
		return done, err
	}
	holders, nodes, err := g.j.env.Holders.Holders(ctx, g.j.jid, info, g.First)
	if g.Nodes = nodes; err != nil {
		g.problems = append(g.problems, err)
	}
	slices.SortStableFunc(holders, func(a, b quorum.Holder) int { return cmp.Compare(b.End(), a.End()) })
	from := len(g.All)
	for _, h := range holders {
		g.Add(h, nil)
	}
	for i := from; i < len(g.All); i++ {
		share, cancel := g.j.within(ctx, limit/time.Duration(len(holders)))
		err := g.download(share, i)
		cancel()
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return false, err
		}
		if done, err := enough(); done || err != nil {
			return done, err
		}
	}
	return false, nil
}

func (g *gathering) download(ctx context.Context, i int) error {
	c := &g.All[i]
	var failed error
	content, err := g.files.Receive(func(w io.Writer) { _, failed = g.fetcher.Fetch(ctx, c.URL, w) })
	if errors.Is(err, editlog.ErrUnclear) {
		g.problems = append(g.problems, fmt.Errorf("%s: %w", c.Node, err))
		return nil
	}
	if err != nil {
		return err
	}
	c.Content, g.Contents[i] = content, content
	if c.Complete = failed == nil || errors.Is(failed, fs.ErrNotExist); !c.Complete {
		g.problems = append(g.problems, fmt.Errorf("%s: %w", c.Node, failed))
	}
	if c.Origin != nil && !c.Finalized { // a writer or a recovery may have replaced the file since the answer
		now, err := g.j.env.Holders.Holder(ctx, g.j.jid, c.Node, g.First)
		if err != nil || now.Origin == nil || *now.Origin != *c.Origin || now.Finalized {
			c.Origin, c.Complete = nil, false
		}
	}
	return nil
}

func (g *gathering) differ(a, b string, why error) {
	err := fmt.Errorf("%s and %s: %w", a, b, why)
	if errors.Is(err, editlog.ErrDiffers) {
		err = fmt.Errorf("%w: %w", storage.ErrDisputed, err)
	}
	g.problems = append(g.problems, err)
}

// sources names the other nodes whose files were read.
func (g *gathering) sources() string {
	var nodes []string
	for _, c := range g.All[1:] {
		if c.Content != nil {
			nodes = append(nodes, c.Node)
		}
	}
	return strings.Join(nodes, ", ")
}

// lacks is the error for a transaction that cannot be had.
func lacks(id storage.TxID) error { return fmt.Errorf("no copy of the same history has txid %d", id) }

// explain adds to the error of a repair all that has stood in its way.
func (g *gathering) explain(err error) error {
	for _, problem := range g.problems {
		err = fmt.Errorf("%w; %w", err, problem)
	}
	for _, content := range g.Contents {
		if content != nil && content.Unreadable() != nil {
			err = fmt.Errorf("%w; %w", err, content.Unreadable())
		}
	}
	return err
}

// within is Env.Within.
func (j *Journal) within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if j.env.Within == nil {
		return context.WithCancel(ctx)
	}
	return j.env.Within(ctx, limit)
}
