package fsck

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"gojn/internal/admin"
	"gojn/internal/peers"
	"gojn/storage"
)

// Nodes reads each finalized segment from each node, and compares the copies. A gojn node checks what it has sent and replaces what
// is damaged or missing by itself; wait is how long it may take for that, after all was read.
func Nodes(ctx context.Context, c *admin.Cluster, j peers.Journal, wait time.Duration, progress admin.Progress) (Report, error) {
	check := &nodeCheck{cluster: c, progress: progress, good: map[copyID]content{}, namespaces: map[string]admin.Namespace{}}
	var earlier []Finding
	var deadline time.Time
	for first := true; ; first = false {
		q, err := c.Look(ctx, j)
		if err != nil {
			return Report{}, err
		}
		if all := q.Segments(); first && len(all) > 0 {
			check.end = min(all[len(all)-1].Last, q.Committed())
		}
		r := check.run(ctx, q)
		r.addRepaired(earlier)
		// A roll or a purge may have come between the nodes' answers, so nothing is reported before a second look.
		if r.OK() || !first && (time.Now().After(deadline) || !repairsItself(q, r)) {
			return r, context.Cause(ctx)
		}
		if earlier = r.Findings; first {
			earlier = slices.DeleteFunc(earlier, func(f Finding) bool { return f.Problem == Missing })
			deadline = time.Now().Add(wait)
		}
		if err := admin.Sleep(ctx, 2*time.Second); err != nil {
			return Report{}, err
		}
	}
}

// repairsItself reports whether a node will replace something that was found.
func repairsItself(q admin.Quorum, r Report) bool {
	return slices.ContainsFunc(q.Nodes, func(n admin.Node) bool {
		return n.Health != nil && slices.ContainsFunc(r.Findings, func(f Finding) bool {
			return f.Where == n.Address && f.Repairable() && (f.Problem == Damaged || n.Health.Sync != nil)
		})
	})
}

// nodeCheck remembers what it has read, so that a second run is quick.
type nodeCheck struct {
	cluster    *admin.Cluster
	progress   admin.Progress
	end        storage.TxID // of the last segment that is checked: the writer goes on meanwhile
	good       map[copyID]content
	namespaces map[string]admin.Namespace
}

type copyID struct {
	node    string
	segment admin.Range
}

// content stands for the transactions of a copy.
type content struct {
	hash [sha256.Size]byte
	size int64
}

func (c *nodeCheck) run(ctx context.Context, q admin.Quorum) Report {
	r := newReport(q.Journal.ID)
	nodes := c.checkNamespaces(ctx, &r, q, checkStates(&r, q))
	q.Nodes = nodes
	for _, n := range nodes {
		checkRanges(&r, q, n, c.end)
	}
	segments := slices.DeleteFunc(q.Segments(), func(s admin.Range) bool { return s.First > c.end })
	checkOverlaps(&r, q, segments)
	defer c.progress(len(segments), len(segments))
	for i := 0; i < len(segments) && ctx.Err() == nil; i++ {
		c.progress(i, len(segments))
		compare(&r, segments[i], "its transactions differ from those of", c.readCopies(ctx, &r, nodes, segments[i]))
	}
	return r
}

// checkNamespaces returns the nodes whose segments can be compared.
func (c *nodeCheck) checkNamespaces(ctx context.Context, r *Report, q admin.Quorum, nodes []admin.Node) []admin.Node {
	have := map[string]admin.Namespace{}
	for _, n := range nodes {
		if _, known := c.namespaces[n.Address]; !known {
			namespace, err := c.cluster.Namespace(ctx, n, q.Journal)
			if err != nil {
				r.addf(n.Address, Unchecked, admin.Range{}, "%v", err)
				continue
			}
			c.namespaces[n.Address] = namespace
		}
		have[n.Address] = c.namespaces[n.Address]
	}
	right := compare(r, admin.Range{}, "its VERSION has another namespace than that of", have)
	return slices.DeleteFunc(nodes, func(n admin.Node) bool { return !slices.Contains(right, n.Address) })
}

// readCopies returns the whole copies of a segment by node, and reports the others.
func (c *nodeCheck) readCopies(ctx context.Context, r *Report, nodes []admin.Node, segment admin.Range) map[string]content {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n admin.Node) bool {
		reported := func(f Finding) bool { return f.Where == n.Address && f.Problem == Damaged && f.Range == segment }
		return n.Listed && !n.Has(segment) || slices.ContainsFunc(r.Findings, reported)
	})
	contents, errs := make([]content, len(nodes)), make([]error, len(nodes))
	var reading sync.WaitGroup
	for i, n := range nodes {
		var known bool
		if contents[i], known = c.good[copyID{n.Address, segment}]; !known {
			reading.Go(func() { contents[i], errs[i] = c.read(ctx, n, r.Journal, segment) })
		}
	}
	reading.Wait()
	whole := map[string]content{}
	for i, n := range nodes {
		switch bad, damaged := errors.AsType[*storage.BadCopyError](errs[i]); {
		case damaged:
			r.addf(n.Address, Damaged, segment, "%v", bad.Reason)
		case errs[i] != nil:
			r.addf(n.Address, Unchecked, segment, "%v", errs[i])
		default:
			whole[n.Address], c.good[copyID{n.Address, segment}] = contents[i], contents[i]
			r.Copies, r.Bytes = r.Copies+1, r.Bytes+contents[i].size
		}
	}
	return whole
}

func (c *nodeCheck) read(ctx context.Context, n admin.Node, jid string, segment admin.Range) (content, error) {
	file, err := c.cluster.Download(ctx, n, jid, segment)
	if err != nil {
		return content{}, err
	}
	defer file.Close()
	hash := sha256.New()
	size, err := io.Copy(hash, file)
	return content{[sha256.Size]byte(hash.Sum(nil)), size}, err
}
