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
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// Nodes reads every finalized segment of journal j from every node and compares the copies. A gojn node verifies the
// segments that it sends, and can replace corrupt or missing segments by itself. After reading all segments, Nodes
// allows up to the duration wait for such repairs.
func Nodes(ctx context.Context, c *admin.Cluster, j peers.Journal, wait time.Duration, progress admin.Progress) (Report, error) {
	check := &nodeCheck{cluster: c, progress: progress, intact: map[copyID]digest{}, namespaces: map[string]admin.Namespace{}}
	var earlier []Finding
	var deadline time.Time
	var err error
	if check.first, err = c.PollForReading(ctx, j); err != nil {
		return Report{}, err
	}
	if all := check.first.Segments(); len(all) > 0 {
		check.end = all[len(all)-1].Last
	}
	for first := true; ; first = false {
		q, err := c.PollForReading(ctx, j)
		if err != nil {
			return Report{}, err
		}
		r := check.run(ctx, q)
		r.addRepaired(earlier)
		// A roll or purge may have happened between the nodes' responses, so confirm any findings with a second pass.
		done := r.OK()
		if !done && !first {
			done = time.Now().After(deadline) || !check.expectsSelfRepair(q, r)
		}
		if done {
			check.reviseAdvice(q, r, wait > 0)
			check.fillInDirs(ctx, q, r)
			return r, context.Cause(ctx)
		}
		pause := 200 * time.Millisecond
		if slices.ContainsFunc(r.Findings, Finding.Repairable) { // a node verifies sent segments about once a second
			pause = 2 * time.Second
		}
		earlier = slices.DeleteFunc(r.Findings, func(f Finding) bool {
			unrepairable := !f.Repaired && !f.Repairable()
			unconfirmed := first && f.Problem == Missing
			return unrepairable || unconfirmed
		})
		if first {
			deadline = time.Now().Add(wait)
		}
		if err := admin.Sleep(ctx, pause); err != nil {
			return Report{}, err
		}
	}
}

// expectedFinalizedEnd returns the txid up to which node n is expected to have finalized segments. The newest finalized
// segment is not expected yet if no segment follows it and the next recovery would deliver it. That is the case if n
// still has the segment in progress, n does not vote, or only a minority has finalized the segment.
func expectedFinalizedEnd(q admin.Quorum, n admin.Node) (last storage.TxID) {
	for _, other := range q.Nodes {
		last = max(last, other.Segment-1)
	}
	all := q.Segments()
	if len(all) == 0 {
		return last
	}
	newest := all[len(all)-1]
	onMajority := q.Count(func(o admin.Node) bool { return o.Has(newest) }) >= q.Majority()
	if n.Votes && n.Segment != newest.First && onMajority {
		last = max(last, newest.Last)
	}
	return max(last, newest.First-1)
}

// expectsSelfRepair reports whether a running node can be expected to repair one of the findings by itself.
func (c *nodeCheck) expectsSelfRepair(q admin.Quorum, r Report) bool {
	return slices.ContainsFunc(q.Nodes, func(n admin.Node) bool {
		return n.Health != nil && slices.ContainsFunc(r.Findings, func(f Finding) bool {
			if f.Where != n.Address || !f.Repairable() {
				return false
			}
			if f.Problem == Missing {
				return n.Health.Sync != nil && c.hasIntactCopy(q, f.Range)
			}
			return c.hasIntactCopy(q, f.Range) || !repairFailed(n, f.Range) // several corrupt copies may merge into an intact one
		})
	})
}

// repairFailed reports whether a gojn node has tried and failed to repair a finalized segment.
func repairFailed(n admin.Node, txids storage.Range) bool {
	return slices.ContainsFunc(n.Health.DamagedSegments, func(d health.DamagedSegment) bool {
		s, ok := storage.ParseSegmentName(d.Name)
		return ok && s.First == txids.First && s.Last == txids.Last && d.RepairFailed
	})
}

// hasIntactCopy reports whether any node has sent an intact segment that overlaps txids.
func (c *nodeCheck) hasIntactCopy(q admin.Quorum, txids storage.Range) bool {
	return slices.ContainsFunc(q.Nodes, func(n admin.Node) bool {
		return slices.ContainsFunc(n.Segments, func(s storage.Range) bool {
			_, whole := c.intact[copyID{n.Address, s}]
			return whole && s.First <= txids.Last && txids.First <= s.Last
		})
	})
}

// reviseAdvice replaces adviceOnlineRepair, which waits for a running node to repair itself, in each finding for which
// waiting cannot help or has already failed.
func (c *nodeCheck) reviseAdvice(q admin.Quorum, r Report, waited bool) {
	for i := range r.Findings {
		switch f := &r.Findings[i]; {
		case f.Next != adviceOnlineRepair:
		case f.Repairable() && !c.hasIntactCopy(q, f.Range):
			f.Reason += "; no node has an intact copy"
			f.Next = adviceNoCopy
		case waited || !f.Repairable():
			f.Next = repairAdvice("", dirPlaceholder)
		}
	}
}

const adviceRerun = "fix the cause, and run 'journalnode fsck'"

// intersectNodes returns the elements of nodes whose addresses also appear in others.
func intersectNodes(nodes, others []admin.Node) []admin.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n admin.Node) bool {
		return !slices.ContainsFunc(others, func(o admin.Node) bool { return o.Address == n.Address })
	})
}

// A nodeCheck compares the nodes of one journal. It caches the digests of intact copies, so that later passes are fast.
type nodeCheck struct {
	cluster    *admin.Cluster
	progress   admin.Progress
	first      admin.Quorum // the initial poll
	end        storage.TxID // last txid to check, fixed because the NameNode keeps writing
	intact     map[copyID]digest
	namespaces map[string]admin.Namespace
}

type copyID struct {
	node    string
	segment storage.Range
}

// A digest summarizes a copy of a segment by its hash and size.
type digest struct {
	hash [sha256.Size]byte
	size int64
}

func (c *nodeCheck) run(ctx context.Context, q admin.Quorum) Report {
	r := newReport(q.Journal.ID)
	readable := checkStates(&r, q)
	nodes := c.checkNamespaces(ctx, &r, q, readable)
	lost := checkLoss(&r, len(q.Nodes), intersectNodes(c.first.Nodes, nodes), nodes)
	checkVotes(&r, q)
	q.Nodes = nodes
	common := checkHistories(&r, nodes) - 1
	for _, n := range nodes {
		end := min(expectedFinalizedEnd(c.first, n), common)
		if slices.Contains(lost, n.Address) { // checkLoss has already reported the later txids
			end = min(end, max(n.Segment-1, 0))
		}
		checkRanges(&r, q, n, end)
	}
	segments := slices.DeleteFunc(q.Segments(), func(s storage.Range) bool { return s.First > min(c.end, common) })
	defer c.progress(len(segments), len(segments))
	for i := 0; i < len(segments) && ctx.Err() == nil; i++ {
		c.progress(i, len(segments))
		digests := c.readCopies(ctx, &r, nodes, segments[i])
		checkCopies(&r, segments[i], digests)
	}
	return r
}

// checkNamespaces returns the nodes that share the majority's namespace, and adds a finding for each of the others.
func (c *nodeCheck) checkNamespaces(ctx context.Context, r *Report, q admin.Quorum, nodes []admin.Node) []admin.Node {
	namespaces := map[string]admin.Namespace{}
	for _, n := range nodes {
		if _, known := c.namespaces[n.Address]; !known {
			namespace, err := c.cluster.Namespace(ctx, n, q.Journal)
			if err != nil {
				r.addf(n.Address, Unchecked, storage.Range{}, "%v", err).Next = adviceRerun
				continue
			}
			c.namespaces[n.Address] = namespace
		}
		namespaces[n.Address] = c.namespaces[n.Address]
	}
	majority := checkMajorityNamespace(r, namespaces)
	return slices.DeleteFunc(nodes, func(n admin.Node) bool { return !slices.Contains(majority, n.Address) })
}

// readCopies returns the digests of the intact copies of a segment, keyed by node address. It adds a finding for each
// copy that is corrupt or cannot be read.
func (c *nodeCheck) readCopies(ctx context.Context, r *Report, nodes []admin.Node, segment storage.Range) map[string]digest {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n admin.Node) bool {
		reported := func(f Finding) bool { return f.Where == n.Address && f.Problem == Damaged && f.Range == segment }
		lacksSegment := n.Listed && !n.Has(segment)
		return lacksSegment || slices.ContainsFunc(r.Findings, reported)
	})
	digests := make([]digest, len(nodes))
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		if cached, ok := c.intact[copyID{n.Address, segment}]; ok {
			digests[i] = cached
			continue
		}
		wg.Go(func() { digests[i], errs[i] = c.read(ctx, n, r.Journal, segment) })
	}
	wg.Wait()
	intact := map[string]digest{}
	for i, n := range nodes {
		switch bad, damaged := errors.AsType[*storage.BadCopyError](errs[i]); {
		case damaged:
			r.addf(n.Address, Damaged, segment, "%v", bad.Reason).Next = adviceOnlineRepair
		case errs[i] != nil:
			r.addf(n.Address, Unchecked, segment, "%v", errs[i]).Next = adviceRerun
		default:
			intact[n.Address] = digests[i]
			c.intact[copyID{n.Address, segment}] = digests[i]
			r.Copies++
			r.Bytes += digests[i].size
		}
	}
	return intact
}

func (c *nodeCheck) read(ctx context.Context, n admin.Node, jid string, segment storage.Range) (digest, error) {
	file, err := c.cluster.Download(ctx, n, jid, segment)
	if err != nil {
		return digest{}, err
	}
	defer file.Close()
	hash := sha256.New()
	size, err := io.Copy(hash, file)
	return digest{[sha256.Size]byte(hash.Sum(nil)), size}, err
}
